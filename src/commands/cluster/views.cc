// CLUSTER subcommands that show: INFO, LINKS, MYID, NODES, REPLICAS, SHARDS, SLOTS.
#include <skein/commands/cluster/cluster_info.h>
#include <skein/stats/info_text.h>

#include "family.h"

#include <skein/base/wire_words.h>
#include <skein/command/table/grammar.h>
#include <skein/services/cluster_actions.h>

namespace skein {

namespace {

ClientLink link_of(const Call& call) { return {call.session.uses_tls, call.session.uses_ipv6()}; }

// "cluster_stats_messages_ping_sent:3" for every kind there was, then their sum.
void info(Call& call, ClusterNode& /*member*/) {
  InfoText text;
  write_cluster_info(services_of(call), call.keyspace, text);
  call.reply.verbatim("txt", text.text());
}

void links(Call& call, ClusterNode& member) {
  const auto views = member.views.links_view(call.now);
  call.reply.array(views.size());
  for (const LinkView& view : views) {
    const auto figures = services_of(call).cluster_actions->link_figures(view.link);
    std::string events;
    if (figures.readable) events += 'r';
    if (figures.writable) events += 'w';
    call.reply.map(6);
    call.reply.bulk("direction");
    call.reply.bulk(view.to_node ? "to" : "from");
    call.reply.bulk("node");
    call.reply.bulk(view.node.view());
    call.reply.bulk("create-time");
    call.reply.integer(view.created.value);
    call.reply.bulk("events");
    call.reply.bulk(events);
    call.reply.bulk("send-buffer-allocated");
    call.reply.integer(static_cast<std::int64_t>(figures.send_buffer_allocated));
    call.reply.bulk("send-buffer-used");
    call.reply.integer(static_cast<std::int64_t>(figures.send_buffer_used));
  }
}

void myid(Call& call, ClusterNode& member) { call.reply.bulk(member.id().view()); }

void myshardid(Call& call, ClusterNode& member) { call.reply.bulk(member.shard_id().view()); }

void nodes(Call& call, ClusterNode& member) {
  call.reply.verbatim("txt", member.views.nodes_text(call.now, link_of(call)));
}

void replicas(Call& call, ClusterNode& member) {
  const auto lines = member.views.replicas(call.arg(2), call.now, link_of(call));
  if (!lines) {
    call.reply.error(lines.error().message());
    return;
  }
  call.reply.array((*lines).size());
  for (const auto& line : *lines) call.reply.bulk(line);
}

std::string_view health_word(ShardHealth health) {
  switch (health) {
    case ShardHealth::kOnline: return "online";
    case ShardHealth::kFailed: return "fail";
    case ShardHealth::kLoading: return "loading";
  }
  return "";
}

void write_shard_node(ReplyWriter& reply, const ShardNode& node) {
  reply.map(6 + (node.port != 0 ? 1U : 0U) + (node.tls_port != 0 ? 1U : 0U) +
            (node.hostname.empty() ? 0U : 1U));
  reply.bulk("id");
  reply.bulk(node.id.view());
  if (node.port != 0) {
    reply.bulk("port");
    reply.integer(node.port);
  }
  if (node.tls_port != 0) {
    reply.bulk("tls-port");
    reply.integer(node.tls_port);
  }
  reply.bulk("ip");
  reply.bulk(node.ip);
  reply.bulk("endpoint");
  reply.bulk(node.endpoint ? std::string_view(*node.endpoint) : std::string_view());
  if (!node.hostname.empty()) {
    reply.bulk("hostname");
    reply.bulk(node.hostname);
  }
  reply.bulk("role");
  reply.bulk(node.is_primary ? wire_words::kPrimary : wire_words::kNewReplica);
  reply.bulk("replication-offset");
  reply.integer(node.offset.value);
  reply.bulk("health");
  reply.bulk(health_word(node.health));
}

void shards(Call& call, ClusterNode& member) {
  const auto views = member.views.shards_view(link_of(call));
  call.reply.array(views.size());
  for (const Shard& shard : views) {
    call.reply.map(2);
    call.reply.bulk("slots");
    call.reply.array(shard.ranges.size() * 2);
    for (const auto& [first, last] : shard.ranges) {
      call.reply.integer(first.value);
      call.reply.integer(last.value);
    }
    call.reply.bulk("nodes");
    call.reply.array(shard.nodes.size());
    for (const ShardNode& node : shard.nodes) write_shard_node(call.reply, node);
  }
}

void write_slots_node(ReplyWriter& reply, const SlotsNode& node) {
  reply.array(4);
  if (node.endpoint) {
    reply.bulk(*node.endpoint);
  } else {
    reply.null();
  }
  reply.integer(node.port);
  reply.bulk(node.id.view());
  reply.map(node.metadata.size());
  for (const auto& [name, value] : node.metadata) {
    reply.bulk(name);
    reply.bulk(value);
  }
}

void write_slots(ReplyWriter& reply, const std::vector<SlotsEntry>& entries) {
  reply.array(entries.size());
  for (const SlotsEntry& entry : entries) {
    reply.array(2 + entry.nodes.size());
    reply.integer(entry.first.value);
    reply.integer(entry.last.value);
    for (const SlotsNode& node : entry.nodes) write_slots_node(reply, node);
  }
}

void slots(Call& call, ClusterNode& member) {
  Services& services = services_of(call);
  if (std::string version = member.views.slots_view_version(); version != services.slots_version) {
    services.slots_version = std::move(version);
    services.slots_replies = std::vector<CachedReply>(4);
  }
  const auto [uses_tls, uses_ipv6] = link_of(call);
  CachedReply& cached = services.slots_replies[(uses_tls ? 2U : 0U) + (uses_ipv6 ? 1U : 0U)];
  cached.write(call.reply, [&](ReplyWriter& to) { write_slots(to, member.views.slots_view(link_of(call))); });
}

constexpr HistoryEntry kSlotsHistory[] = {{"4.0.0", "Ids of the nodes."},
                                          {"7.0.0", "A fourth element: what the endpoint leaves out."}};

}  // namespace

constexpr CommandSpec kClusterInfo{
    .name = "INFO",
    .summary = "Shows the state of the cluster and the packets exchanged.",
    .complexity = "O(1)",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = exactly(2),
    .flags = flag::kStale,
    .tips = {"nondeterministic_output"},
    .handler = on_member<info>,
};

constexpr CommandSpec kClusterLinks = kClusterInfo.variant({
    .name = "LINKS",
    .summary = "Lists the bus connections to and from the other nodes.",
    .complexity = "O(N) where N is the total number of Cluster nodes",
    .since = "7.0.0",
    .handler = on_member<links>,
});

constexpr CommandSpec kClusterMyid{
    .name = "MYID",
    .summary = "Shows this node's id.",
    .complexity = "O(1)",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = exactly(2),
    .flags = flag::kStale,
    .handler = on_bus<myid>,
};

constexpr CommandSpec kClusterMyshardid = kClusterInfo.variant({
    .name = "MYSHARDID",
    .summary = "Returns the ID that this node shares with the other nodes of its shard.",
    .since = "7.2.0",
    .handler = on_member<myshardid>,
});

constexpr CommandSpec kClusterNodes = kClusterInfo.variant({
    .name = "NODES",
    .summary = "Shows all nodes as this one sees them.",
    .complexity = "O(N) where N is the total number of Cluster nodes",
    .handler = on_member<nodes>,
});

constexpr CommandSpec kClusterReplicas{
    .name = "REPLICAS",
    .summary = "Lists the replicas of a primary.",
    .complexity = "O(1)",
    .since = "5.0.0",
    .group = Group::kCluster,
    .arity = exactly(3),
    .flags = flag::kAdmin | flag::kStale,
    .traits = {.skips_audit = true},
    .args = kNodeIdArg,
    .tips = {"nondeterministic_output"},
    .handler = on_member<replicas>,
};

constexpr CommandSpec kClusterShards = kClusterNodes.variant({
    .name = "SHARDS",
    .summary = "Shows slots and nodes, shard by shard.",
    .complexity = "O(N) where N is the total number of cluster nodes",
    .since = "7.0.0",
    .handler = on_member<shards>,
});

constexpr CommandSpec kClusterSlaves = kClusterReplicas.variant({
    .name = "SLAVES",
    .summary = "Lists the replicas of a primary.",
    .since = "3.0.0",
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "5.0.0",
    .replaced_by = "`CLUSTER REPLICAS`",
    .handler = on_member<replicas>,
});

constexpr CommandSpec kClusterSlots = kClusterNodes.variant({
    .name = "SLOTS",
    .summary = "Shows ranges of slots with their nodes.",
    .history = kSlotsHistory,
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "7.0.0",
    .replaced_by = "`CLUSTER SHARDS`",
    .handler = on_member<slots>,
});

}  // namespace skein
