#include "dashboard.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <skein/base/clock.h>
#include <skein/cluster/node/shard_record/record.h>
#include <skein/cluster/node/types/names.h>
#include <skein/config/config.h>
#include <skein/server/dry_start.h>
#include <skein/services/followed_primary.h>
#include <skein/services/process_actions.h>
#include <skein/services/sentinel_actions.h>
#include <skein/services/slot_migration_actions.h>
#include <skein/services/snapshot_actions.h>
#include <skein/session/session_registry.h>

#include "node_history.h"
#include "status/service_status.h"

namespace skein {

namespace {

using DashboardJson = nlohmann::ordered_json;

// These limits keep a summary below the size that PeerSummaries accepts.
constexpr std::size_t kMaxListed = 20;
constexpr std::size_t kMaxTextBytes = 1000;

// Names and addresses come from other nodes, so invalid UTF-8 is replaced instead of causing an error.
std::string dump(const DashboardJson& json) {
  return json.dump(-1, ' ', false, DashboardJson::error_handler_t::replace);
}

// Serializes `object` with an extra member `name`, whose value `json` is already serialized. This avoids
// building a tree from another node's summary, which is slower and could overflow the stack if the JSON is
// deeply nested.
std::string dump_with(const DashboardJson& object, std::string_view name, std::string_view json) {
  std::string text = dump(object);
  text.pop_back();
  return text.append(",\"").append(name).append("\":").append(json.empty() ? "null" : json).append("}");
}

std::string join_address(std::string_view host, std::uint16_t port) {
  return fmt::format("{}:{}", host, port);
}

void add_replication(const Services& services, DashboardJson& to) {
  const ReplicationFacts facts = services.replication.replication_facts();
  if (const auto primary = followed_primary(facts, services)) {
    using Link = ReplicationFacts::Primary::Link;
    to["primary"] = {{"address", join_address(primary->host, primary->port)},
                     {"link", primary->link == Link::kConnected ? "up"
                              : primary->link == Link::kSyncing ? "syncing"
                                                                : "down"},
                     {"received", primary->sync_read},
                     {"total", primary->sync_total}};
  }
  DashboardJson& replicas = to["replicas"] = DashboardJson::array();
  for (const auto& replica : std::span(facts.replicas).first(std::min(facts.replicas.size(), kMaxListed))) {
    replicas.push_back({{"address", join_address(replica.ip.substr(0, kMaxTextBytes / 4), replica.port)},
                        {"online", replica.is_online},
                        {"lag_bytes", std::max<std::int64_t>(facts.offset.value - replica.offset.value, 0)},
                        {"lag_seconds", replica.lag_seconds}});
  }
}

void add_cluster_activity(const Services& services, DashboardJson& to) {
  const ClusterNode& node = *services.cluster;
  if (const SyncInfo sync = node.views.sync_info(); !sync.nodes.empty()) {
    to["in_sync"] = std::ranges::any_of(sync.nodes, [&](const SyncInfo::Node& each) {
      return each.id == node.id() && (each.state == "primary" || each.state == "in-sync");
    });
  }
  if (const MigrationJob* const job = node.migrator().current_job(); job != nullptr && job->is_export) {
    to["migration"] = {{"slots", describe_slots(job->slots)},
                       {"target", job->target.view()},
                       {"state", job->state_name()}};
  }
  to["open_slots"] = node.topology().migrating().size();
  if (const RebalanceStatus run = services.slot_migrations->rebalance_status(); run.state != "none") {
    to["rebalance"] = {{"operation", run.operation},
                       {"state", run.state},
                       {"moved", run.slots_moved},
                       {"total", run.slots_total},
                       {"seconds_left", run.time_left ? run.time_left->count() : -1},
                       {"message", run.message.substr(0, kMaxTextBytes)}};
  }
}

// Returns the nodes that do not answer on the cluster bus. A failover can replace such a node long before the
// node timeout marks it as failed.
std::vector<NodeId> find_silent_ids(const ClusterNode& cluster, Now now) {
  for (Diagnosis& finding : cluster.views.doctor_report(now).findings) {
    if (finding.id == FindingId::kNodesUnreachable || finding.id == FindingId::kIsolated)
      return std::move(finding.nodes);
  }
  return {};
}

}  // namespace

std::string shown_address(const Node& node) {
  return node.address.is_known() ? join_address(node.address.ip, node.address.port)
                                 : fmt::format("node {:.8}", node.id.view());
}

Dashboard::Dashboard(Parts parts) : parts_(parts), peers_(parts.loop, parts.services.config.settings()) {}

std::vector<Diagnosis> Dashboard::own_findings(Now now) const {
  const Services& services = parts_.services;
  if (services.sentinel != nullptr) {
    std::vector<Diagnosis> converted;
    for (const sentinel::Finding& found : services.sentinel->sentinel().findings(now.mono))
      converted.push_back({found.id,
                           found.text,
                           found.fix,
                           {},
                           found.is_critical ? Severity::kCritical : Severity::kWarning});
    return order_by_cause(std::move(converted));
  }
  if (services.cluster == nullptr) return examine(services.process.condition());
  return diagnose(services.process.condition(), services.cluster->views.doctor_report(now)).findings;
}

std::string Dashboard::own_summary() const {
  const Services& services = parts_.services;
  const Now now = read_clocks();
  const InfoFacts facts = services.process.info_facts();
  std::size_t keys = 0;
  for (int i = 0; i < parts_.keyspace.count(); ++i) keys += parts_.keyspace.db(i).count_visible().keys;
  DashboardJson summary{{"readiness", readiness_name(parts_.status.readiness())},
                        {"memory", facts.used_memory},
                        {"maxmemory", services.config->effective_maxmemory()},
                        {"keys", keys},
                        {"requests", std::llround(parts_.history.requests_per_second())},
                        {"request_history", DashboardJson::array()},
                        {"memory_history", DashboardJson::array()},
                        {"findings", DashboardJson::array()}};
  for (const NodeHistory::Sample& sample : parts_.history.samples()) {
    summary["request_history"].push_back(sample.requests_per_second);
    summary["memory_history"].push_back(sample.memory);
  }
  for (const Diagnosis& finding : own_findings(now)) {
    if (summary["findings"].size() == kMaxListed) break;
    summary["findings"].push_back(
        {{"name", finding.name()},
         {"severity", severity_name(finding.severity)},
         {"text", finding.text.substr(0, kMaxTextBytes)},
         {"cure", finding.cure.substr(0, kMaxTextBytes)},
         {"title", finding.title},
         {"key", finding.key},
         {"caused_by", finding.caused_by ? DashboardJson(*finding.caused_by) : DashboardJson()}});
  }
  if (const PersistenceFacts files = services.snapshots.persistence_facts(); files.loading)
    summary["loading"] = {{"loaded", files.loading_loaded_bytes}, {"total", files.loading_total_bytes}};
  add_replication(services, summary);
  if (services.cluster != nullptr) add_cluster_activity(services, summary);
  return dump(summary);
}

std::string Dashboard::cluster_nodes(Now now) const {
  const ClusterNode& cluster = *parts_.services.cluster;
  const Topology& topology = cluster.topology();
  const std::vector<Location> hosts = cluster.views.locations();
  std::vector<DashboardJson> ranges(hosts.size(), DashboardJson::array());
  for (const auto& [first, last, owner] : topology.owned_ranges())
    ranges[owner.value].push_back({first.value, last.value});
  const ShardOutages outages = cluster.views.shard_outages(now.mono);
  const std::vector<NodeId> silent = find_silent_ids(cluster, now);
  const std::vector<ShardGuarantee> guarantees = cluster.views.guarantees();
  std::string list;
  topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.in_handshake()) return;
    const PeerSummaries::Peer* const peer = peers_.find(node.id);
    const bool has_summary = peer != nullptr && !peer->summary.empty();
    const bool is_silent = node.is_suspected() || std::ranges::count(silent, node.id) > 0;
    DashboardJson row{
        {"id", node.id.view()},
        {"address", shown_address(node)},
        {"hostname", node.hostname},
        {"host", hosts[index.value].host},
        {"zone", hosts[index.value].zone},
        {"health", node.has_failed() ? "down"
                   : is_silent       ? "suspected"
                                     : "up"},
        {"is_shard_down", std::ranges::count(outages.down, node.id) > 0},
        {"lacks_quorum", std::ranges::count(outages.without_quorum, node.id) > 0},
        {"is_replica", node.is_replica()},
        {"is_witness", node.is_witness},
        {"primary_id",
         node.is_replica() && !node.primary.is_none() ? topology.node(node.primary).id.view() : ""},
        {"slots", std::move(ranges[index.value])},
        {"age_ms",
         has_summary ? std::chrono::duration_cast<milliseconds>(now.mono - peer->received_at).count() : 0},
        {"problem", peer != nullptr ? peer->problem : ""}};
    const insync::Record* const record = node.is_voter() ? cluster.sync.shard_record(node.id) : nullptr;
    if (record != nullptr && record->claim) {
      for (const NodeId& acceptor : record->acceptors) row["acceptors"].push_back(acceptor.view());
    }
    if (const auto shard = std::ranges::find(guarantees, node.id, &ShardGuarantee::primary);
        shard != guarantees.end())
      row["guarantee"] = {{"state", name_of(shard->status.state)}, {"reason", shard->reason}};
    list += list.empty() ? '[' : ',';
    list += dump_with(row, "summary", index == kSelf ? own_summary() : has_summary ? peer->summary : "");
  });
  return list + ']';
}

std::string Dashboard::status() {
  const Services& services = parts_.services;
  const Now now = read_clocks();
  const ClusterNode* const cluster = services.settings.bus_decides_role() ? services.cluster : nullptr;
  const milliseconds interval =
      PeerSummaries::interval_for(cluster != nullptr ? cluster->topology().node_count() : 1);
  DashboardJson status{{"mode",
                        services.settings.follows_group ? "group" : mode_of(services, parts_.keyspace)},
                       {"group_name", services.settings.group_name},
                       {"version", SKEIN_VERSION},
                       {"self_id", cluster != nullptr ? cluster->id().view() : ""},
                       {"serves", cluster == nullptr || cluster->state() == ClusterState::kOk},
                       {"stale_after_ms", (2 * interval + seconds{3}).count()},
                       {"failovers", DashboardJson::array()}};
  if (services.sentinel == nullptr) {
    const Safeguards safeguards = safeguards_of(services.settings, services.settings.follows_group);
    const LossPrediction of_host = cluster != nullptr ? cluster->views.predict_loss() : LossPrediction{};
    status["survival"] = describe_survival(safeguards, of_host);
    const auto describe = [&](const LossPrediction& loss) {
      return DashboardJson{{"is_survived", loss.is_survived()},
                           {"text", describe_loss(safeguards, loss)},
                           {"lost", loss.lost}};
    };
    if (cluster != nullptr)
      status["loss"] = {{"host", describe(of_host)}, {"zone", describe(cluster->views.predict_loss(true))}};
  }
  for (const NodeHistory::Failover& failover : parts_.history.failovers())
    status["failovers"].push_back(
        {{"unix_ms", failover.at.value}, {"primary", failover.primary}, {"former", failover.former}});
  if (cluster != nullptr) {
    peers_.refresh(*cluster, now.mono);
    services.process.fetch_password_hashes();
    return dump_with(status, "nodes", cluster_nodes(now));
  }
  const DashboardJson self{
      {"id", ""},         {"address", fmt::format("Port {}", services.config->main_port())},
      {"hostname", ""},   {"host", "This server"},
      {"health", "up"},   {"is_replica", services.replication.replication_facts().primary.has_value()},
      {"primary_id", ""}, {"slots", DashboardJson::array()},
      {"age_ms", 0},      {"problem", ""}};
  return dump_with(status, "nodes", "[" + dump_with(self, "summary", own_summary()) + "]");
}

}  // namespace skein
