#include "layout.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/tools/manifest/manifest.h>

#include "node_replies.h"

namespace skein {

namespace {

bool has_running_migration(BlockingClient& client) {
  // An error reply counts as no running migration, because Redis does not have this command.
  const auto jobs = client.call({"CLUSTER", "GETSLOTMIGRATIONS"});
  return jobs && std::ranges::any_of(jobs->parts, [](const Reply& job) {
           const std::string_view state = job.field("state");
           return state != "success" && state != "failed" && state != "cancelled";
         });
}

// A Sentinel has no CLUSTER command, and only a Sentinel has this section of INFO.
bool answers_as_sentinel(BlockingClient& client) {
  const auto info = client.call({"INFO", "sentinel"});
  return info && !value_in_info(info->text, "sentinel_masters").empty();
}

// Describes the replica group in an INFO reply as a cluster with one shard. The result is empty for a server
// that is in no group.
Result<std::vector<NodesLine>> parse_group_nodes(std::string_view info, bool uses_tls) {
  std::vector<NodesLine> lines;
  bool has_primary = false;
  while (!info.empty()) {
    std::string_view line = take_until('\n', info);
    if (!take_until(':', line).starts_with("group_node")) continue;
    line = take_until('\r', line);
    const auto port = parse_uint64(find_property(line, uses_tls ? "tls_port" : "port"));
    if (!port || *port > UINT16_MAX) return Error("the reply to INFO is invalid");
    NodesLine& node = lines.emplace_back();
    node.shard.node_id = find_property(line, "id");
    node.shard.address = {std::string(find_property(line, "ip")), static_cast<std::uint16_t>(*port)};
    node.shard.hostname = find_property(line, "hostname");
    node.flags = find_property(line, "health");
    node.is_group_replica = find_property(line, "role") == "replica";
    if (find_property(line, "role") != "primary") continue;
    node.shard.slots = backup::every_slot();
    has_primary = true;
  }
  if (!lines.empty() && !has_primary) return Error("it has not joined its group yet. See CLUSTER DOCTOR");
  return lines;
}

std::size_t count_replicas(const std::vector<NodesLine>& lines, const LiveShard& shard) {
  return static_cast<std::size_t>(std::ranges::count_if(lines, [&](const NodesLine& line) {
    return !is_myself(line) && line.primary == shard.node_id && line.flags.find("fail") == std::string::npos;
  }));
}

std::vector<AnnouncedNode> list_replicas(const std::vector<NodesLine>& lines, const LiveShard& shard) {
  std::vector<AnnouncedNode> replicas;
  for (const NodesLine& line : lines) {
    if (is_myself(line) || line.flags.contains("fail") || line.flags == "down") continue;
    if (!line.is_group_replica && line.primary != shard.node_id) continue;
    // The tools cannot tell two replicas of a shard apart, so they do not use a name that may lead to either.
    const auto sharers = std::ranges::count_if(lines, [&](const NodesLine& other) {
      return other.shard.hostname == line.shard.hostname &&
             other.shard.address.port == line.shard.address.port;
    });
    replicas.push_back({line.shard.address, sharers == 1 ? line.shard.hostname : ""});
  }
  return replicas;
}

Result<ShardConnection> connect_at(const Login& login, const NodeRoute& route, const LiveShard& expected,
                                   seconds timeout) {
  auto client = std::make_unique<BlockingClient>(timeout);
  const auto lines = connect_and_list_nodes(*client, login, route.address, route.alias);
  if (!lines) return lines.error();
  const auto own = std::ranges::find_if(*lines, is_myself);
  if (own == lines->end() || own->shard.node_id != expected.node_id)
    return Error("another node answers at that address. Each primary needs an address of its own");
  if (own->shard.slots.empty())
    return Error("it is no longer a primary with slots. Try again when the cluster has settled");
  LiveShard shard = own->shard;
  shard.address = expected.address;
  shard.is_named = expected.is_named;
  shard.announced_replicas = list_replicas(*lines, shard);
  shard.replicas = count_replicas(*lines, shard);
  return ShardConnection{std::move(client), std::move(shard)};
}

Error describe_migration(const LiveShard& shard) {
  return Error("it is migrating slots. Wait for the resharding to finish").within(name_of(shard));
}

Result<void> check_not_migrating(const ShardConnection& primary) {
  if (!primary.shard.has_open_slots && !has_running_migration(*primary.client)) return {};
  return describe_migration(primary.shard);
}

}  // namespace

Result<std::vector<NodesLine>> connect_and_list_nodes(BlockingClient& client, const Login& login,
                                                      const ServerAddress& address,
                                                      const std::string& alias) {
  if (auto connected = client.connect(login, address, alias); !connected) return connected.error();
  const auto reply = client.call({"CLUSTER", "NODES"});
  if (reply) return parse_cluster_nodes(reply->text);
  if (is_unavailable_command(reply.error()) && answers_as_sentinel(client))
    return Error(
        "it is a Sentinel, which has no data. Name the primary, whose address SENTINEL GET-MASTER-ADDR-BY-NAME returns");
  // Managed services refuse the command on standalone servers, each with an error of its own.
  if (client.has_failed() || mentions(reply.error(), "LOADING")) return reply.error();
  const bool is_standalone = mentions(reply.error(), "cluster support disabled");
  // A user without the permission for INFO can still back up the server that the command line names.
  if (const auto info = client.call({"INFO", "cluster"})) {
    const std::string enabled = value_in_info(info->text, "cluster_enabled");
    if (enabled == "1" || (enabled != "0" && !is_standalone && !mentions(reply.error(), "unknown command")))
      return reply.error();
    if (auto group = parse_group_nodes(info->text, login.tls != nullptr); !group || !group->empty())
      return group;
  } else if (!is_standalone) {
    return reply.error();
  }
  return std::vector{NodesLine{{.address = address, .slots = backup::every_slot()}, "myself", ""}};
}

Result<std::size_t> recheck_shard(BlockingClient& client, const LiveShard& shard, LayoutCheck check) {
  if (shard.config_epoch.empty()) return std::size_t{0};
  // A migration that ends between the two commands shows in the slots.
  if (check == LayoutCheck::kMigrations && has_running_migration(client)) return describe_migration(shard);
  const auto reply = client.call({"CLUSTER", "NODES"});
  const auto lines = reply ? parse_cluster_nodes(reply->text) : reply.error();
  if (!lines) return lines.error().within(name_of(shard));
  const auto own = std::ranges::find_if(*lines, is_myself);
  if (own != lines->end() && own->shard.has_open_slots) return describe_migration(shard);
  if (own == lines->end() || own->shard.slots != shard.slots || own->shard.config_epoch != shard.config_epoch)
    return Error("its slots or its config epoch have changed").within(name_of(shard));
  return count_replicas(*lines, shard);
}

std::string name_of(const LiveShard& shard) {
  return fmt::format("{}:{}", shard.address.host, shard.address.port);
}

// If this primary has answered at the address on the command line, that address is tried first, because it
// may be a tunnel and the only route to the node. The announced addresses are the fallback, because a service
// name or load balancer can lead to a different node on each connection.
Routes routes_to_primary(const Login& login, const LiveShard& shard) {
  Routes routes = routes_to({shard.address, shard.hostname});
  if (!shard.is_named) return routes;
  const auto named = std::ranges::find_if(routes, [&](const NodeRoute& route) {
    return is_same_endpoint(route.address, login.address);
  });
  if (named == routes.end()) {
    routes.insert(routes.begin(), {login.address});
  } else {
    std::rotate(routes.begin(), named, named + 1);
  }
  return routes;
}

Result<ShardConnection> connect_to_primary(const Login& login, const LiveShard& shard, seconds timeout) {
  return login.routes->try_each(routes_to_primary(login, shard), [&](const NodeRoute& route) {
    return connect_at(login, route, shard, timeout);
  });
}

Result<std::vector<LiveShard>> read_layout(const Login& login, Completeness* completeness) {
  BlockingClient client;
  auto lines = connect_and_list_nodes(client, login, login.address);
  if (!lines) return lines.error().within(name_of(LiveShard{.address = login.address}));
  const auto note_missing = [&](const std::string& what) -> Result<void> {
    if (completeness == nullptr) return Error(what);
    return completeness->note_missing(what);
  };
  std::vector<LiveShard> shards;
  SlotBitmap covered;
  for (NodesLine& line : *lines) {
    if (line.shard.slots.empty()) continue;
    line.shard.is_named = is_myself(line);
    // Use the address from the command line if the node reports no IP address, as a node without peers does.
    if (line.shard.is_named && line.shard.address.host.empty()) line.shard.address = login.address;
    const auto primary = connect_to_primary(login, line.shard);
    if (!primary) {
      if (auto allowed = note_missing(primary.error().within(name_of(line.shard)).message()); !allowed)
        return allowed.error();
      continue;
    }
    if (auto settled = check_not_migrating(*primary); !settled) return settled.error();
    if (const SlotBitmap twice = covered & primary->shard.slots; !twice.empty())
      return Error(fmt::format("two primaries claim slot {}. See CLUSTER DOCTOR", first_slot(twice).value));
    covered = covered | primary->shard.slots;
    shards.push_back(primary->shard);
  }
  if (covered.count() != kSlotCount) {
    const std::string what = fmt::format("{} slots have no owner that can be reached. See CLUSTER DOCTOR",
                                         kSlotCount - covered.count());
    if (shards.empty()) return Error(what);
    if (auto allowed = note_missing(what); !allowed) return allowed.error();
  }
  std::ranges::sort(shards, {}, [](const LiveShard& shard) { return first_slot(shard.slots); });
  return shards;
}

Result<bool> is_layout_unchanged(const Login& login, const std::vector<LiveShard>& shards) {
  for (const LiveShard& shard : shards) {
    const auto primary = connect_to_primary(login, shard);
    if (!primary) return primary.error().within(name_of(shard));
    if (auto settled = check_not_migrating(*primary); !settled) return settled.error();
    if (primary->shard.config_epoch != shard.config_epoch || primary->shard.slots != shard.slots)
      return false;
  }
  return true;
}

}  // namespace skein
