#include "sync/role_alignment.h"

#include <fmt/format.h>

#include <utility>

#include <skein/cluster/node/types/names.h>

namespace skein::member {

namespace {

// If this node's role disagrees with the shard record for this long, update() corrects the mismatch. The
// slot claims in heartbeats normally do so sooner.
constexpr milliseconds kAlignmentDelay{2000};

}  // namespace

// Returns the record's primary if this replica follows another replica of its shard instead (rule H6). Claims
// cannot correct that if the two follow each other.
NodeIndex RoleAlignment::find_recorded_primary() const {
  const ShardRecords& records = uses_.records;
  if (!records.is_synchronous() || !records.follows_own_shard() ||
      topology_.node(self().primary).is_primary())
    return kNoNode;
  const NodeId& id = records.record()->primary().node;
  const NodeIndex primary = topology_.find(id);
  return !primary.is_none() && topology_.node(primary).is_voter() && records.is_in_shard(id) ? primary
                                                                                             : kNoNode;
}

void RoleAlignment::update(Now now) {
  ShardRecords& records = uses_.records;
  const bool claims = records.may_claim_slots();
  if (std::exchange(was_claiming_, claims) != claims ||
      (records.is_synchronous() && !claims && uses_.elections.is_asking())) {
    uses_.elections.end_election();
    uses_.elections.run_election(now);
  }
  // If this primary was replaced, find the successor that it should replicate. Slot claims alone may not
  // demote this node, because it may own slots that the successor never heard of, or no slots at all.
  NodeIndex successor = kNoNode;
  if (records.is_synchronous() && self().is_primary() && (records.is_fenced() || !self().is_voter()) &&
      !uses_.mf_state.is_yielding()) {
    each_other([&](NodeIndex index) {
      const Node& node = topology_.node(index);
      if (!node.is_primary() || !records.is_in_shard(node.id)) return;
      const bool leads = node.id == records.record()->primary().node;
      // If the shard has given all its slots away, only the shard record shows who the primary is.
      if (self().is_voter() ? leads && node.is_voter() : node.is_voter() || (leads && successor.is_none()))
        successor = index;
    });
  }
  if (self().is_replica()) successor = find_recorded_primary();
  const bool cannot_serve = records.leads() && self().is_replica() && !uses_.candidates.has_slots_to_claim();
  if (successor.is_none() && !cannot_serve) return misaligned_since_.reset();
  misaligned_since_ = misaligned_since_.value_or(now.mono);
  if (now.mono - *misaligned_since_ <
      kAlignmentDelay + (cannot_serve ? settings_.node_timeout : milliseconds{0}))
    return;
  misaligned_since_.reset();
  if (cannot_serve) return records.renew_incarnation();
  uses_.decisions.decide(EventLevel::kWarning, "kSyncReplaced",
                         fmt::format("{} is the shard's primary now. This node becomes its replica",
                                     name_node(topology_.node(successor))),
                         now);
  uses_.owners.move_all_slots(kSelf, kNoNode);
  uses_.roles.become_replica_of(successor, Successor::kHeir, now.mono);
}

}  // namespace skein::member
