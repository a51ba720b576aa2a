// The steps of formation that only a replica group takes. The decisions are in cluster/forming/adoption.h,
// and rule numbers refer to src/cluster/forming/README.md#replica-groups.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/cluster/forming/adoption.h>

#include "elections/roles.h"
#include "failover/role_checker.h"
#include "links/links.h"
#include "members/forming.h"
#include "members/seeds.h"
#include "restart_guard/restart_guard.h"
#include "slots/owners.h"
#include "state/decisions.h"
#include "state/node_editor.h"
#include "state/versions.h"

namespace skein::member {

namespace {

// Sentinels cannot fail over during an adoption, so the primary aborts one that takes longer than this.
constexpr seconds kAdoptionTimeout{5};

}  // namespace

void Forming::describe_own_data(forming::Answer& answer) const {
  answer.group = settings_.wish.group;
  answer.has_keys = answer.has_keys || data_.has_functions;
  answer.is_plain = is_standalone(shared_.group_state);
  answer.is_replica = data_.is_replicating;
  answer.is_failing_over = data_.is_failing_over || data_.is_stopping;
  answer.avoids_promotion = settings_.replica_no_failover;
  answer.replication_id = data_.replication_id;
  answer.offset = static_cast<std::uint64_t>(data_.offset.value);
}

bool Forming::would_lose_data_by_joining() const {
  if (!settings_.is_group()) return has_only_dump();
  const forming::Answer own = own_status();
  return std::ranges::none_of(uses_.seeds.survey(), [&](const forming::SeedView& view) {
    return view.reply && view.reply->answer && !view.reply->answer->cluster.is_none() &&
           forming::may_join_group(own, *view.reply->answer);
  });
}

void Forming::await_adoption(Now now) {
  using forming::AdoptionVerdict;
  planner_.stop();
  if (!data_.is_whole) return note_obstacle(find_data_obstacle(), now);
  if (learn_plan(now)) return;
  const forming::Plan plan = state_.plan();
  const bool is_primary = plan.nodes.front().id == self().id;
  AdoptionVerdict verdict = forming::decide_adoption(state_, self().id, uses_.seeds.survey());
  if (verdict == AdoptionVerdict::kCommit) return adopt_plan(plan, now);
  // A primary that has restarted may have lost its data, so it does not simply resume its role (rule A6).
  if (is_primary && accepted_at_ && now.mono - *accepted_at_ > kAdoptionTimeout)
    verdict = AdoptionVerdict::kAbort;
  if (verdict == AdoptionVerdict::kAbort) {
    save_state(forming::without_adoption(state_));
    return uses_.decisions.decide(
        EventLevel::kWarning, "kAdoptionAborted",
        "The group was not formed, because a seed did not answer or its role changed. This node keeps its data",
        now);
  }
  note_obstacle(
      {{forming::SurveyVerdict::kInProgress,
        fmt::format("this node has accepted the group's plan, and {} until {}",
                    is_standalone(shared_.group_state) ? "refuses REPLICAOF" : "serves no data",
                    is_primary
                        ? "the other seeds have answered"
                        : fmt::format("the primary {} has decided", plan.nodes.front().address.text())),
        "start all seeds and open their bus ports. If one is permanently gone, CLUSTER RESET cancels the plan on "
        "this node and keeps its data"}},
      now);
}

// A group's nodes save each other and their roles together with the plan. No replica then stops replicating,
// and a primary that restarts knows which nodes may have its data (rule A7).
void Forming::enter_planned_group(bool was_interrupted, Now now) {
  const forming::Plan& plan = state_.plan();
  NodeIndex primary = kNoNode;
  for (std::size_t i = 0; i < plan.nodes.size(); ++i) {
    const forming::PlanNode& planned = plan.nodes[i];
    if (topology_.find(planned.id).is_none()) {
      const forming::SeedReply* reply = forming::find_reply(uses_.seeds.survey(), planned.id);
      const bool is_replica = i > 0 && !plan.is_witness(i);
      Node node;
      node.id = planned.id;
      node.address = reply != nullptr ? reply->address
                                      : NodeAddress{planned.address.host, planned.address.port, 0,
                                                    planned.address.bus_port, settings_.tls_cluster};
      // The hostname identifies the node's replacement, even if the node never sends a heartbeat.
      if (reply != nullptr) node.hostname = reply->hostname;
      node.config_epoch = i == 0 ? plan.first_epoch : Epoch{};
      node.primary = is_replica ? primary : kNoNode;
      node.flags = is_replica ? NodeFlag::kReplica : NodeFlag::kPrimary;
      node.is_witness = plan.is_witness(i);
      if (const auto index = uses_.rows.add(std::move(node), now.mono))
        uses_.bus_links.open_link(*index, now.mono);
    }
    if (i == 0) primary = topology_.find(planned.id);
  }
  if (primary != kSelf) {
    uses_.decisions.set_slot_verdict("kPlanned");
    plan.slots_for(plan.nodes.front().id).for_each([&](Slot slot) { uses_.owners.move_slot(slot, primary); });
    if (!settings_.is_witness) follow(primary, now.mono);
  } else if (!was_interrupted) {
    uses_.versions.on_new_shard();
  } else {
    uses_.guard.begin(keys_.total_keys() == 0
                          ? std::nullopt
                          : std::optional(DataPosition{data_.stamp.id, data_.stamp.offset}),
                      now);
  }
  // A new group has had no failover, so its primary need not pause to learn of one.
  uses_.role_checker.note_unchallenged(now.mono);
}

// Keeps the plan until each of its nodes has answered as a member, because that is how a late node learns it.
void Forming::finish_group_plan(Now now) {
  note_obstacle(std::nullopt, now);
  const bool is_awaited = std::ranges::any_of(state_.plan().nodes, [&](const forming::PlanNode& planned) {
    const NodeIndex index = topology_.find(planned.id);
    return !index.is_none() && index != kSelf && !conditions_.was_heard(index);
  });
  if (!is_awaited) save_state({});
}

}  // namespace skein::member
