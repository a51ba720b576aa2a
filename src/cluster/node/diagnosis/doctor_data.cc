// Whether each key is where it has to be, and a second time: replicas, their links, slots on their way.
#include <algorithm>
#include <map>

#include "doctor_parts.h"

#include <fmt/ranges.h>

#include <skein/cluster/gossip/health.h>

namespace skein::doctor {

namespace {

// So long a replica may be behind without anybody being told, and the node timeout: by then each has been
// heard again.
constexpr seconds kShortLag{10};
// A slot that was on its way for so long, as all others were, is not being moved any more.
constexpr seconds kStandingStill{10};

// A new replica needs a moment to call its primary: redis-server a second.
bool has_just_begun(const Patient& p, NodeIndex replica) {
  constexpr seconds kToCall{3};
  const MonoTime since = p.health.at(replica).follows_since;
  return since != MonoTime{} && p.now - since < kToCall;
}

Findings own_primary_link(const Patient& p) {
  const Node& self = p.topology.self();
  if (!self.is_replica()) return {};
  if (self.primary.is_none()) {
    return {
        {FindingId::kPrimaryLinkDown, "this replica does not know its primary",
         p.settings.is_group()
             ? "start the other nodes. If they have a primary with the data, run CLUSTER RESET HARD here, which deletes the keys, and then CLUSTER BOOTSTRAP COMMIT"
             : "CLUSTER REPLICATE <id of a primary>, which replaces the keys here: back them up first if no other node has them"}};
  }
  if (p.data.primary_link_up) return {};
  // A copy that comes is what a new replica is to have; one that comes again and again in vain is not.
  if ((p.data.awaits_full_sync || has_just_begun(p, kSelf)) && p.data.sync_trouble.empty()) return {};
  const Node& primary = p.topology.node(self.primary);
  if (p.is_switching && !primary.is_flagged()) return {};
  const bool never = p.data.primary_silence == milliseconds::max();
  std::string text = fmt::format("this replica's link to its primary {} is down", name_node(primary));
  if (never) {
    text +=
        ", and it has not synced since it started or changed primary: it will not fail over automatically";
  } else {
    text += fmt::format(" for {}", span_text(p.data.primary_silence));
    const milliseconds limit =
        p.settings.replica_ping_period + p.settings.node_timeout * (p.settings.replica_validity_factor + 1);
    if (p.settings.replica_validity_factor > 0 && p.data.primary_silence > limit) {
      text += fmt::format(
          ": its data is too old for automatic failover (cluster-replica-validity-factor allows {})",
          span_text(limit));
    }
  }
  if (!p.data.sync_trouble.empty())
    text += fmt::format("; its last full sync failed: {}", p.data.sync_trouble);
  std::string cure = fmt::format(
      "check INFO replication and the log here, that masterauth matches the primary's requirepass, and that "
      "{} connects",
      cli_at(primary));
  if (primary.is_flagged()) cure = failover_advice(p, self.primary);
  if (!p.data.sync_trouble.empty() && !primary.is_flagged()) {
    cure =
        "fix the reported error: a full disk here, data of a type that this node does not support, or "
        "different rename-command settings. The sync is retried automatically; INFO replication shows when";
  }
  return {{FindingId::kPrimaryLinkDown, std::move(text), std::move(cure),
           ids_of(p.topology, Nodes{kSelf, self.primary})}};
}

Findings replicas_without_data(const Patient& p) {
  const auto offset = [&](NodeIndex index) { return offset_of(p, index); };
  const Nodes empty = nodes_that(p, [&](NodeIndex index, const Node& node) {
    return index != kSelf && node.is_replica() && is_settled(node) && !node.is_flagged() &&
           !node.primary.is_none() && (node.primary != kSelf || p.data.replicas_syncing == 0) &&
           p.health.at(index).data_received != MonoTime{} && offset(index).value == 0 &&
           offset(node.primary).value > 0 &&
           p.now - p.health.at(index).in_step_at > kShortLag;  // what it says of itself may be older
  });
  if (empty.empty()) return {};
  return {{FindingId::kReplicaWithoutData,
           fmt::format("{} report having none of their primary's data: they cannot be promoted",
                       list_nodes(p, empty)),
           "none during the first full sync (master_sync_in_progress in their INFO replication); otherwise "
           "check their logs, and that masterauth matches the primary's requirepass",
           ids_of(p.topology, empty)}};
}

// By what its packets and its primary's say: their offsets are those of one stream.
Findings lagging_replicas(const Patient& p) {
  Findings found;
  const auto offset = [&](NodeIndex index) { return offset_of(p, index); };
  p.topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (!node.is_replica() || node.primary.is_none() || !is_settled(node) || node.is_flagged()) return;
    const Node& primary = p.topology.node(node.primary);
    const NodeHealth& heard = p.health.at(index);
    // Without data it is another finding; without an offset of the primary nothing is known.
    if (offset(index) <= DataStatus::kUnknownOffset || heard.in_step_at == MonoTime{} || primary.is_flagged())
      return;
    const std::int64_t behind = offset(node.primary) - offset(index);
    const nanoseconds lag = p.now - heard.in_step_at;
    if (behind <= 0 || lag <= std::max<nanoseconds>(kShortLag, p.settings.node_timeout)) return;
    found.push_back(
        {FindingId::kReplicaLags,
         fmt::format("replica {} is behind its primary {}: it lacks {} bytes, written up to {} ago, which a "
                     "failover to it would lose",
                     name_node(node), name_node(primary), behind, span_text(lag)),
         fmt::format(
             "{} INFO replication: check that master_link_status is up, and look for a stopped process, a "
             "full disk or a slow network",
             cli_at(node)),
         about(p, index)});
  });
  return found;
}

// As the primary itself sees it: whose connection it has, and who is online.
Findings missing_links(const Patient& p) {
  // A primary that holds back lets no replica copy from it.
  if (!p.topology.self().is_voter() || !p.data.replicas_in_sync || p.holding_back || p.is_switching)
    return {};
  const Nodes replicas = nodes_that(p, [&](NodeIndex index, const Node& node) {
    return node.primary == kSelf && is_settled(node) && !node.is_flagged() && !has_just_begun(p, index);
  });
  const std::size_t in_sync = *p.data.replicas_in_sync;
  if (in_sync + p.data.replicas_syncing >= replicas.size()) return {};
  return {
      {FindingId::kReplicasNotInSync,
       fmt::format("{} of {} replicas of this primary are in sync{}. Its replicas: {}", in_sync,
                   replicas.size(), in_sync == 0 ? ", so new writes exist only on this node" : "",
                   list_nodes(p, replicas)),
       "check master_link_status and the log on each replica; masterauth must match this node's requirepass"}};
}

Findings no_replica(const Patient& p) {
  // Primaries that have lost a node are listed apart from the others, because they need another fix.
  struct Unprotected {
    Nodes primaries;
    Nodes lost;
  };
  std::map<std::pair<bool, bool>, Unprotected> groups;  // By whether they have replicas, and have lost any.
  const Nodes silent = silent_nodes(p);
  const auto replicas_of = p.topology.replicas_of_each();
  for (const NodeIndex index :
       nodes_that(p, [](NodeIndex, const Node& n) { return n.is_voter() && !n.has_failed(); })) {
    const Nodes& replicas = replicas_of[index.value];
    const bool any = std::any_of(replicas.begin(), replicas.end(), [&](NodeIndex replica) {
      const Node& node = p.topology.node(replica);
      return !node.is_flagged() && !node.flags.has(NodeFlag::kNoFailover);
    });
    if (any) continue;
    const Nodes lost = lost_from_shard(p, index, silent);
    Unprotected& group = groups[{!replicas.empty(), !lost.empty()}];
    group.primaries.push_back(index);
    group.lost.insert(group.lost.end(), lost.begin(), lost.end());
  }
  // A node by itself is no cluster yet.
  if (p.topology.node_count() == 1) return {};
  const auto add_node = [&](NodeIndex index) {
    return fmt::format("redis-cli --cluster add-node <new node> {} --cluster-slave --cluster-master-id {}",
                       own_address(p), p.topology.node(index).id.view());
  };
  // add-node refuses a node that has already joined through its seeds.
  const forming::ClusterSpec& configured = p.settings.wish;
  const bool new_nodes_become_replicas = !configured.seeds.empty() && configured.replicas > 0;
  Findings found;
  for (const auto& [kind, group] : groups) {
    if (!kind.first) {
      found.push_back(
          {FindingId::kNoReplica,
           fmt::format(
               "primaries with no replica: {}. If one fails, its slots are down; if its disk fails, its keys are lost",
               list_nodes(p, group.primaries)),
           new_nodes_become_replicas
               ? "start an empty node with the same cluster-seeds for each of them. It becomes a replica by itself"
               : list(group.primaries, add_node, "; ")});
    } else {
      found.push_back({FindingId::kNoReplica,
                       fmt::format("primaries with no replica that could take over: {}. Their replicas are "
                                   "down or have cluster-replica-no-failover yes",
                                   list_nodes(p, group.primaries)),
                       group.lost.empty()
                           ? "start the replicas, or CONFIG SET cluster-replica-no-failover no there"
                           : "start the replicas, or add new ones"});
    }
    found.back().nodes = ids_of(p.topology, group.lost);
  }
  return found;
}

Findings open_slots(const Patient& p) {
  std::map<std::pair<bool, NodeIndex>, SlotBitmap> open;
  for (const OpenSlot& slot : p.topology.migrating()) open[{true, slot.other}].set(slot.slot);
  for (const OpenSlot& slot : p.topology.importing()) open[{false, slot.other}].set(slot.slot);
  if (open.empty()) return {};
  std::vector<std::string> parts;
  std::string first;
  for (const auto& [way, slots] : open) {
    parts.push_back(fmt::format("{} {} {}", describe_slots(slots),
                                way.first ? "migrating to" : "importing from",
                                name_node(p.topology.node(way.second))));
    if (!first.empty()) continue;
    slots.for_each([&](Slot slot) {
      if (first.empty()) first = std::to_string(slot.value);
    });
  }
  return {
      {FindingId::kOpenSlots,
       fmt::format(
           "slots are open at this node: {}. Unless resharding is running, a migration was interrupted",
           fmt::join(parts, "; ")),
       fmt::format(
           "if no resharding is running: redis-cli --cluster fix {0}, which moves the keys to one node, even outdated ones from a restored file. "
           "CLUSTER SETSLOT {1} STABLE at both nodes cancels "
           "the move, but loses keys unless CLUSTER COUNTKEYSINSLOT {1} is 0 at the importing node",
           own_address(p), first)}};
}

// As its two ends show it. Each slot is told once: by whom it leaves, else by whom it is to arrive at.
Findings open_slots_elsewhere(const Patient& p) {
  SlotBitmap told;
  for (const OpenSlot& slot : p.topology.migrating()) told.set(slot.slot);
  for (const OpenSlot& slot : p.topology.importing()) told.set(slot.slot);
  std::vector<std::string> parts;
  nanoseconds since{0};
  for (const bool arrives : {false, true}) {
    p.topology.for_each_node([&](NodeIndex index, const Node& node) {
      if (index == kSelf || !node.is_primary() || node.is_flagged()) return;
      const LinkFacts link = p.links(index);
      if (link.open_slots.empty() || p.now - link.open_since < kStandingStill) return;
      std::map<NodeId, SlotBitmap> ways;
      for (const ShownSlot& shown : link.open_slots) {
        if (shown.arrives != arrives || told.has(shown.slot)) continue;
        ways[shown.other].set(shown.slot);
        told.set(shown.slot);
      }
      for (const auto& [other, slots] : ways) {
        const NodeIndex end = p.topology.find(other);
        parts.push_back(fmt::format("{} {} {} {} {}", describe_slots(slots),
                                    arrives ? "importing at" : "leaving", name_node(node),
                                    arrives ? "from" : "for",
                                    end.is_none() ? other.str() : name_node(p.topology.node(end))));
        since = std::max(since, p.now - link.open_since);
      }
    });
  }
  if (parts.empty()) return {};
  return {
      {FindingId::kOpenSlotsElsewhere,
       fmt::format("a slot migration has been stalled for {}: {}", span_text(since),
                   list(
                       parts, [](const std::string& part) { return part; }, "; ")),
       fmt::format(
           "if no resharding is running: redis-cli --cluster fix {}, which moves the keys to one node, even outdated ones from a restored file",
           own_address(p))}};
}

Findings no_functions(const Patient& p) {
  if (!p.topology.self().is_voter() || p.data.has_functions || !p.data.is_whole) return {};
  const Nodes others = find_primaries_with_functions(p.topology, p.health);
  if (others.empty()) return {};
  return {
      {FindingId::kNoFunctions,
       fmt::format("FCALL fails on this shard: it has no function libraries, unlike {}",
                   list_nodes(p, others)),
       fmt::format("FUNCTION LOAD them here; {} FUNCTION LIST WITHCODE shows them. If an automatic copy has "
                   "failed, the log says why",
                   cli_at(p.topology.node(others.front())))}};
}

}  // namespace

Findings examine_data(const Patient& patient) {
  constexpr Examination kExaminations[] = {
      own_primary_link, replicas_without_data, lagging_replicas, missing_links, no_replica,
      open_slots,       open_slots_elsewhere,  no_functions,
  };
  return collect(kExaminations, patient);
}

}  // namespace skein::doctor
