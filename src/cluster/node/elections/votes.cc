#include "votes.h"

#include <skein/cluster/topology/slot_ranges.h>

#include "links/heartbeats.h"
#include "state/decisions.h"
#include "state/epochs.h"
#include "state/guard_state.h"
#include "state/open_votes.h"

#include "state/manual_failover_state.h"
#include "state/shard_records.h"

namespace skein::member {

void Votes::on_vote_request(const Arrival& arrival) {
  const Packet& packet = arrival.packet;
  const VoteRequest ask{arrival.sender, packet.current_epoch, packet.config_epoch, packet.slots,
                        packet.forced};
  const NodeIndex primary = topology_.node(arrival.sender).primary;
  tell_of_missing_slots(arrival);
  report_tied_owners(ask, primary, arrival.now.mono);
  // If this primary's write lease has expired or a manual failover is running, one of its replicas may have
  // been elected without its knowledge. That replica would now cast this shard's vote.
  const bool may_be_replaced = !lease_.is_good(arrival.now.mono) || uses_.mf_state.is_yielding();
  const insync::Record* record =
      primary.is_none() ? nullptr : uses_.records.record_of(topology_.node(primary).id);
  const VoteFacts facts{
      .now = arrival.now.mono,
      .node_timeout = settings_.node_timeout,
      .primary_heard = primary.is_none() || primary == kSelf ? MonoTime{} : health(primary).data_received,
      .restarted = shared_.restarted,
      .promoted = shared_.promoted,
      .without_lease = may_be_replaced,
      .is_out_of_touch = uses_.guard_state.is_active() && lease_.verdict() == LeaseVerdict::kTooFewAnswers,
      .is_chosen = record == nullptr ? std::nullopt : std::optional(record->primary().node == packet.sender)};
  const VoteVerdict verdict = judge_vote(ask, voter_, topology_, facts);
  tell_vote(verdict, ask, facts, arrival.now);
  if (!is_grant(verdict)) return;
  if (verdict == VoteVerdict::kGrant) uses_.epochs.give_vote(primary, arrival.sender, arrival.now.mono);
  // Remember the vote until the election's result is known. A forced vote is exempt, because the operator or
  // the primary itself asked for that failover.
  if (!ask.forced && uses_.open_votes.open({primary, arrival.sender}, arrival.now.mono)) save_first();
  // The vote is dropped if it cannot be sent within the node timeout, because the candidate has given up by
  // then.
  uses_.heartbeats.send_bare(MessageType::kAuthAck, arrival.sender,
                             arrival.now.mono + settings_.node_timeout);
}

// Sends the candidate an UPDATE if it does not know all of its primary's slots. Otherwise a slot that the
// primary gained just before failing would have no live owner after the election, although the candidate has
// its keys. A candidate that has missed its primary's last config epoch gets one too, or it would be refused
// forever.
void Votes::tell_of_missing_slots(const Arrival& arrival) {
  const NodeIndex primary = topology_.node(arrival.sender).primary;
  if (primary.is_none() || primary == kSelf ||
      arrival.packet.config_epoch > topology_.node(primary).config_epoch)
    return;
  std::size_t known = 0;
  SlotBitmap::from_wire(arrival.packet.slots).for_each([&](Slot slot) {
    known += topology_.owner(slot) == primary ? 1 : 0;
  });
  const bool lacks_epoch = known > 0 && arrival.packet.config_epoch < topology_.node(primary).config_epoch;
  if (lacks_epoch || known < topology_.node(primary).slot_count)
    uses_.heartbeats.send_update(arrival.sender, primary, arrival.now.mono);
}

// Sends the candidate an UPDATE about each other primary that owns some of the requested slots in the same
// config epoch. The UPDATE says whether this node knows that the owner was elected. It is sent even if the
// winner is unknown here, because a primary can still recognize its own former replica.
void Votes::report_tied_owners(const VoteRequest& ask, NodeIndex primary, MonoTime now) {
  if (!settings_.mark_packets || !announced(ask.candidate).is_skein()) return;
  const NodeIndex winner = find_tie_winner(ask, primary, voter_, topology_);
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == primary || !node.is_voter() || node.config_epoch != ask.config_epoch) return;
    if (!(topology_.slots_of(index) & SlotBitmap::from_wire(ask.slots)).empty())
      uses_.heartbeats.send_update(ask.candidate, index, now,
                                   index == winner ? Heartbeats::Tie::kElected
                                                   : Heartbeats::Tie::kWinnerUnknown);
  });
}

// Logs the decision on a vote request. Candidates retry their requests, so repeated decisions are not logged.
void Votes::tell_vote(VoteVerdict verdict, const VoteRequest& ask, const VoteFacts& facts, Now now) {
  if (verdict == VoteVerdict::kNotAVoter) return;
  ToldVote told{ask.candidate, ask.current_epoch, verdict};
  if (verdict == VoteVerdict::kGrantAgain) told.verdict = VoteVerdict::kGrant;
  if (told == told_vote_) return;
  told_vote_ = told;
  uses_.decisions.decide(EventLevel::kWarning, name_of(verdict),
                         describe_vote(verdict, ask, voter_, topology_, facts), now);
}

}  // namespace skein::member
