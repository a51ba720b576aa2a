#include "failover/role_checker.h"
#include "elections/elections.h"
#include "links/heartbeats.h"
#include "state/guard_state.h"
#include "state/manual_failover_state.h"

namespace skein::member {

// This primary sends its role check only to Skein nodes, because other servers do not
// understand it.
bool RoleChecker::check_role(Now now) {
  // A replica that still follows this node's predecessor can be elected too, but the check would not ask it.
  bool has_stray_replica = false;
  each_other([&](NodeIndex index) {
    const NodeIndex primary = topology_.node(index).primary;
    if (!primary.is_none() && primary != kSelf && !topology_.node(primary).is_voter() &&
        health(index).last_shard == shared_.own_shard_id())
      has_stray_replica = true;
  });
  if (!settings_.mark_packets || uses_.guard_state.is_silent() || uses_.mf_state.is_yielding() ||
      has_stray_replica) {
    stop();
    return false;
  }
  if (check_.update(topology_, now.mono, settings_.node_timeout)) {
    lease_.on_unchallenged(check_.begun_at());
    note_unchallenged(now.mono);
    return true;
  }
  for (const NodeIndex index : check_.nodes_to_ask(topology_, now.mono)) {
    if (!links(index).can_send() || !announced(index).is_skein()) continue;
    check_.on_asked(index, now.mono);
    uses_.heartbeats.send_heartbeat(MessageType::kPing, links(index).sending(), index, {}, {}, now,
                                    {.question = check_.question(topology_)});
  }
  return false;
}

// Drops a removed node from the role check. If votes were granted to replace this primary, the check also
// stops waiting for that node's answer. Too few voters may then be left to confirm this primary, so answers
// from the remaining replicas must be enough.
void RoleChecker::forget(NodeIndex index) {
  if (lease_.is_voted_out(kSelf)) check_.give_up_on(topology_.node(index).id);
  check_.forget(index);
}

std::optional<HeirAnswer> RoleChecker::answer_to(const Arrival& arrival) const {
  const auto& question = arrival.packet.heir_question;
  if (!question || !arrival.sender_is_settled) return std::nullopt;
  return HeirAnswer{.number = question->number,
                    .knows_heir = knows_successor(arrival.sender, arrival.packet.slots,
                                                  arrival.packet.config_epoch, *question, topology_),
                    .stands = uses_.elections.is_asking() || uses_.mf_state.has_bid()};
}

void RoleChecker::on_answer(const Arrival& arrival) {
  if (!arrival.packet.heir_answer || arrival.sender.is_none()) return;
  check_.on_answer(arrival.sender, *arrival.packet.heir_answer, arrival.packet.replica_of == self().id);
}

}  // namespace skein::member
