// Turns the waits and faults that the protocol's components report into findings.
#include <algorithm>

#include <fmt/format.h>

#include "doctor_parts.h"
#include "node_findings.h"

namespace skein::member {

std::vector<Diagnosis> NodeFindings::check_forming() const {
  const auto& obstacle = uses_.forming.obstacle();
  if (obstacle && shared_.group_state != GroupState::kMember) {
    return {{FindingId::kNotFormed, "the group is not formed yet: " + obstacle->reason, obstacle->cure}};
  }
  if (!obstacle || !uses_.forming.is_waiting_spare()) return {};
  return {{FindingId::kSpareWaiting, "This node has not chosen a primary yet, because " + obstacle->reason,
           obstacle->cure}};
}

Diagnosis NodeFindings::describe_removal() const {
  if (settings_.is_group()) {
    return {
        FindingId::kRemovedFromCluster,
        "This node has been removed from its group by CLUSTER FORGET: the primary no longer knows it",
        "Stop it. To use it again, run CLUSTER RESET HARD here, which deletes its data, and then CLUSTER BOOTSTRAP COMMIT"};
  }
  return {
      FindingId::kRemovedFromCluster,
      "This node has been removed from the cluster, as by CLUSTER DRAIN or CLUSTER FORGET: the primaries "
      "no longer know it. Its shard owns no slots",
      "Stop it. To use it again, run CLUSTER RESET HARD here, which deletes any keys on a replica, and then either CLUSTER BOOTSTRAP COMMIT, if "
      "its cluster-seeds names a current member, or redis-cli --cluster add-node"};
}

std::vector<Diagnosis> NodeFindings::check_last_copy(MonoTime now) const {
  if (!uses_.spare_search.awaits_replacement(now)) return {};
  return {
      {FindingId::kAwaitingReplica,
       "This primary is shutting down with the only running copy of its data, and waits for a replica until "
       "'shutdown-timeout'",
       "Start its replica, or a new node with cluster-seeds. SHUTDOWN NOW exits without a handover, which loses the data unless it is saved on a disk that stays"}};
}

std::vector<Diagnosis> NodeFindings::check_migration(MonoTime now) const {
  const MigrationJobs& jobs = uses_.migration_jobs;
  if (!jobs.is_slow(now)) return {};
  const std::string cause = jobs.describe_wait();
  if (cause.empty()) return {};
  return {{FindingId::kMigrationWaiting,
           fmt::format("{} is waiting, because {}", jobs.name_current_job(), cause),
           "the job continues by itself when the cause has ended. See also CLUSTER DOCTOR on the other "
           "primary. CLUSTER CANCELSLOTMIGRATIONS on the source ends the job"}};
}

std::vector<Diagnosis> NodeFindings::check_handover(MonoTime now) const {
  const SlotTransfer& transfer = uses_.transfer;
  if (!transfer.is_handover_overdue(now)) return {};
  const MarkStore& store = uses_.marks;
  const MigrationMarks& marks = store.marks();
  const bool is_target = marks.phase == MigrationPhase::kTaken;
  const bool is_blocked =
      is_target ? !transfer.unowned_slots().empty() : transfer.unowned_slots() != marks.slots;
  const NodeIndex other = store.other_primary();
  const std::string cause =
      transfer.is_durable()
          ? fmt::format("the {} {} has not answered", is_target ? "source" : "target",
                        other.is_none() ? marks.peers.front().str() : name_node(topology_.node(other)))
          : transfer.describe_wait();
  const Slot first = SlotRuns(marks.slots.wire()).ranges().front().first;
  const NodeIndex owner = topology_.owner(first);
  return {
      {FindingId::kHandoverStalled,
       fmt::format("The migration of slots {} cannot finish, because {}. {}", describe_slots(marks.slots),
                   cause,
                   is_blocked ? "These slots are unavailable" : "No other migration can start at this node"),
       fmt::format(
           "restore the other shard or the network, and the migration finishes by itself. If that "
           "shard is permanently gone, run CLUSTER SETSLOT {} NODE {} here, which settles all these slots. Do so on one side only: writes that the other shard has accepted for them are lost",
           first.value, topology_.node(is_target || owner.is_none() ? kSelf : owner).id.view()),
       {},
       is_blocked ? Severity::kCritical : Severity::kWarning}};
}

std::vector<Diagnosis> NodeFindings::check_repair() const {
  const std::string& wait = uses_.replacement.wait();
  if (wait.empty()) return {};
  return {
      {FindingId::kReplacementWaiting, "The automatic repair is waiting, because " + wait,
       "start the missing nodes or new ones with their hostnames, or repair the network. If a node is not meant to "
       "return, remove it with CLUSTER FORGET, which gives up its data"}};
}

std::vector<Diagnosis> NodeFindings::check_successors() const {
  std::vector<Diagnosis> found;
  const auto add = [&](const Node& node, std::string text, Obstacle obstacle) {
    if (found.size() == doctor::kNamed) return;
    found.push_back(
        {FindingId::kCannotTakeOver, std::move(text), std::string(describe(obstacle).fix), {node.id}});
  };
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const Obstacle obstacle = conditions_.obstacle_of(index);
    if (obstacle < Obstacle::kForbidden || conditions_.is_unreachable(node.id)) return;
    if (node.is_replica() && is_flaw(obstacle)) add(node, describe_flaw(name_node(node), obstacle), obstacle);
    if (!node.is_voter() || obstacle != Obstacle::kForbidden) return;
    const auto promotable = std::ranges::count_if(topology_.replicas_of(index), [&](NodeIndex replica) {
      return conditions_.obstacle_of(replica) != Obstacle::kForbidden;
    });
    if (promotable == 1) add(node, describe_forbidden_primary(name_node(node)), obstacle);
  });
  return found;
}

// A node that cannot save falls silent and is marked FAIL, so its last report counts while it accepts
// connections.
std::vector<Diagnosis> NodeFindings::check_sickness() const {
  std::vector<Diagnosis> found;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const insync::Sickness sickness = uses_.reports.sickness_of(node.id);
    if (sickness == insync::Sickness::kNone || (index != kSelf && !links(index).can_send()) ||
        found.size() == doctor::kNamed)
      return;
    const insync::SicknessText text = describe(sickness);
    found.push_back(
        {FindingId::kSickNode,
         fmt::format("{} {} is sick: {}", node.is_voter() ? "Primary" : "Node", name_node(node), text.cause),
         std::string(text.fix),
         {node.id},
         sickness == insync::Sickness::kSlow ? Severity::kNotice : Severity::kWarning});
  });
  return found;
}

}  // namespace skein::member
