#include "cluster_start.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/host_text.h>
#include <skein/base/random.h>
#include <skein/cluster/node/links/twin_probe.h>
#include <skein/cluster/node/types/saved_state.h>
#include <skein/config/bus_secrets.h>
#include <skein/config/settings.h>
#include <skein/disk/file_reader.h>
#include <skein/net/bus_probe.h>

namespace skein {

namespace {

constexpr milliseconds kTwinTimeout{1000};

// The one loopback address this node listens on, if that is what it does.
std::string loopback_address(const std::vector<std::string>& bind) {
  if (bind.size() != 1) return "";
  const std::string address = bind[0].starts_with('-') ? bind[0].substr(1) : bind[0];
  return address.starts_with("127.") ? address : "";
}

std::uint16_t base_port(const Settings& s) { return node_settings(s, 0).base_port(); }

milliseconds capped(milliseconds span) { return std::chrono::duration_cast<milliseconds>(as_timeout(span)); }

}  // namespace

NodeSettings node_settings(const Settings& s, std::uint16_t listening_at) {
  NodeSettings node;
  node.port = s.port;
  node.tls_port = s.tls_port;
  node.bus_port = listening_at;
  node.tls_cluster = s.tls_cluster;
  node.tls_replication = s.tls_replication;
  node.announce_ip = s.cluster_announce_ip;
  node.announce_hostname = s.cluster_announce_hostname;
  node.announce_port = s.cluster_announce_port;
  node.announce_tls_port = s.cluster_announce_tls_port;
  node.announce_bus_port = s.cluster_announce_bus_port;
  node.identity = {.ipv4 = s.cluster_announce_client_ipv4,
                   .ipv6 = s.cluster_announce_client_ipv6,
                   .port = s.cluster_announce_client_port,
                   .tls_port = s.cluster_announce_client_tls_port,
                   .name = s.cluster_announce_human_nodename.substr(0, PublicIdentity::kMaxName),
                   .discovery_port = s.group_discovery_port != 0 && s.group_announce_discovery_port != 0
                                         ? s.group_announce_discovery_port
                                         : s.group_discovery_port,
                   .is_unlisted = s.has_group_name() && !s.replica_announced};
  node.node_timeout = capped(s.cluster_node_timeout);
  node.require_full_coverage = s.cluster_require_full_coverage;
  node.replica_no_failover = s.cluster_replica_no_failover || (s.has_group_name() && s.replica_priority == 0);
  node.allow_replica_migration = s.cluster_allow_replica_migration;
  node.shares_settings = s.cluster_settings;
  node.failback = s.cluster_failback;
  node.availability_zone = s.availability_zone;
  node.host_name = s.cluster_host_name;
  node.replica_exchange = s.cluster_replica_exchange;
  node.min_replicas_to_write = static_cast<std::size_t>(s.min_replicas_to_write);
  node.sync_replication = s.sync_replication;
  node.quorum = s.cluster_quorum;
  node.min_sync_replicas = static_cast<std::size_t>(s.min_sync_replicas);
  node.sync_recovery_timeout = capped(s.sync_recovery_timeout);
  node.sync_script_timeout = capped(s.sync_script_timeout);
  node.migration_barrier = s.cluster_migration_barrier;
  node.replica_validity_factor = s.cluster_replica_validity_factor;
  node.replica_ping_period = s.repl_ping_replica_period;
  node.endpoint_type = s.cluster_preferred_endpoint_type;
  node.wish = {s.cluster_seeds, static_cast<std::size_t>(s.cluster_shards),
               static_cast<std::size_t>(s.cluster_replicas)};
  node.wish.replicas_vote = s.cluster_quorum == ClusterQuorum::kNodes;
  node.replaces_by_hostname = s.cluster_replace_by_hostname;
  node.is_witness = s.cluster_witness;
  // A seed name that stands for several nodes must resolve to at least three before a group forms.
  if (s.has_group_name())
    node.wish = {s.cluster_seeds, 1, std::max<std::size_t>(node.wish.replicas, 2), true, s.group_name};
  return node;
}

// Links leave a quarter of the descriptors to clients. Nodes that join send from links of strangers, so there
// must be some of them; but they take from what is kept beside the places of clients, which is little where
// descriptors are few.
BusSettings bus_settings(const Settings& s, std::uint64_t descriptors,
                         std::shared_ptr<const BusSecrets> secrets) {
  constexpr std::uint64_t kShareOfStrangers = 64;
  const milliseconds timeout = capped(s.cluster_node_timeout);
  return {.backlog = s.tcp_backlog,
          .mark = s.socket_mark_id,
          .source_address = s.bind_source_addr,
          .loopback_source_address = loopback_address(s.bind),
          .send_limit = s.cluster_link_sendbuf_limit,
          .connect_timeout = std::max(timeout, milliseconds{1000}),
          .keepalive = 2 * timeout,
          .max_strangers = std::clamp<std::uint64_t>(descriptors / kShareOfStrangers, 16, 128),
          .max_links = std::max<std::uint64_t>(descriptors / 4 * 3, 32),
          .strangers_patience = std::max(timeout, milliseconds{1000}),
          .calls_with_tls = s.tls_cluster,
          .may_call_with_tls = s.tls_port == s.port,
          .may_call_plain = s.is_tls_cluster_implied && s.tls_cluster_accept_plain,
          .takes_plain = !s.tls_cluster || s.tls_cluster_accept_plain,
          .secrets = std::move(secrets)};
}

Result<std::vector<std::string>> read_bus_secrets(const Settings& s) {
  constexpr std::size_t kLongestFile = 4096;
  if (s.cluster_secret_file.empty()) return s.cluster_secret;
  if (!s.cluster_secret.empty())
    return Error("cluster-secret and cluster-secret-file are both set; remove one of them");
  const std::string name = "cluster-secret-file " + s.cluster_secret_file;
  const auto file = FileReader::open(s.cluster_secret_file);
  if (!file) return file.error().within("cluster-secret-file");
  if (file->size() > kLongestFile) return Error("it is longer than 4 KiB").within(name);
  std::string text(file->size(), '\0');
  const auto got = file->read_at(0, text);
  if (!got) return got.error().within(name);
  text.resize(*got);
  auto secrets = parse_bus_secret_file(std::move(text));
  if (!secrets) return secrets.error().within(name);
  // A file that is being written must not open the bus.
  if (secrets->empty()) return Error("there is no secret in it").within(name);
  return secrets;
}

std::vector<std::string> bound_ips(const std::vector<std::string>& bind) {
  std::vector<std::string> sure;
  std::vector<std::string> perhaps;
  for (std::string_view text : bind) {
    const bool may_be_missing = text.starts_with('-');
    if (may_be_missing) text.remove_prefix(1);
    if (!is_ip_address(text) || text == "0.0.0.0" || text == "::") return {};
    (may_be_missing ? perhaps : sure).emplace_back(text);
  }
  sure.insert(sure.end(), perhaps.begin(), perhaps.end());
  return sure;
}

std::uint16_t bus_port(const Settings& s) {
  return s.cluster_port != 0 ? s.cluster_port : static_cast<std::uint16_t>(base_port(s) + kBusPortAbove);
}

Result<void> check_cluster_ports(const Settings& s) {
  if (s.main_port() == 0) return Error("cluster mode needs a port for clients: port is 0");
  if (s.bind.empty()) return Error("No bind address is configured, but it is required for the Cluster bus.");
  if (s.cluster_port == 0 && base_port(s) + kBusPortAbove > 65535) {
    return Error(
        fmt::format("port {} is too high for cluster mode: the bus listens on port + {}, which must be at "
                    "most 65535. Lower the port or set cluster-port",
                    base_port(s), kBusPortAbove));
  }
  return {};
}

Result<void> check_saved_role(const SavedState& saved, const Settings& s) {
  const Topology& topology = saved.topology;
  const bool is_in_use =
      topology.node_count() > 1 || topology.assigned_slots() > 0 || !saved.forming.plan().nodes.empty();
  const auto describe_group = [](const std::string& name) {
    return name.empty() ? "a cluster" : "the group " + name;
  };
  if (is_in_use && saved.group.name != s.group_name) {
    return Error(fmt::format(
        "{} belongs to a node of {}, but this server is configured for {}. Correct group-name, or use an empty dir to start a new node",
        s.cluster_config_file, describe_group(saved.group.name), describe_group(s.group_name)));
  }
  const bool has_data_role = topology.self().is_replica() || topology.self().is_voter() ||
                             !topology.importing().empty() || !topology.replicas_of(kSelf).empty() ||
                             !saved.migration.slots.empty() ||
                             !saved.forming.plan().slots_for(topology.self().id).empty();
  if (!s.cluster_witness || topology.self().is_witness || !has_data_role) return {};
  return Error(fmt::format(
      "cluster-witness is set, but {} belongs to a primary or a replica. Start the witness in an empty directory",
      s.cluster_config_file));
}

Result<void> check_no_twin(asio::io_context& loop, const SavedState& saved, const Settings& settings,
                           const BusSettings& bus, const std::string& file) {
  const NodeSettings own = node_settings(settings, bus_port(settings));
  const auto there = choose_twin_address(saved, own, listening_ips(settings.bind));
  if (!there) return {};
  Random random = Random::from_system();
  const auto answer = ask_bus(loop.get_executor(), bus,
                              {.host = there->ip,
                               .port = there->bus_port,
                               .packet = encode_ping_of_nobody(random, own),
                               .timeout = kTwinTimeout});
  if (!answer || judge_twin_answer(*answer, saved.topology.self().id) != TwinVerdict::kOwnIdAnswers)
    return {};
  return Error(
      fmt::format("{} was copied from a node that is running: the one at {}:{} answers with the same id {}. "
                  "Use an empty dir to start this node with an identity of its own",
                  file, there->ip, there->port, saved.topology.self().id.view()));
}

}  // namespace skein
