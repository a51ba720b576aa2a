// The epochs this node takes and the votes it gives: what must be on disk before anybody hears of it.
#include <fmt/format.h>

#include <skein/cluster/failover/epochs.h>

#include "caution.h"
#include "confirmations.h"
#include "decisions.h"
#include "heartbeats.h"
#include "member.h"
#include "open_votes.h"
#include "takeovers.h"
#include "votes.h"
#include "write_lease.h"

namespace skein::member {

void Votes::leave_shared_epoch(NodeIndex other, Epoch others_epoch) {
  if (!must_leave_epoch(topology_, other, others_epoch)) return;
  // Whoever may have been replaced must not win its slots back by a new epoch.
  if (member_.takeovers->is_yielding() || (lease_.is_needed() && lease_.verdict() != LeaseVerdict::kHeld))
    return;
  voter_.current_epoch = max_epoch(topology_, voter_.current_epoch).next();
  member_.set_config_epoch_of(kSelf, voter_.current_epoch);
  member_.lease->note_own_epoch();
  save_first();
  log(EventLevel::kVerbose, fmt::format("WARNING: configEpoch collision with node {}. configEpoch set to {}",
                                        topology_.node(other).id.view(), voter_.current_epoch.value));
}

// The epoch this node's claims have from now on; an error when they win already.
Result<Epoch> Votes::take_new_epoch() {
  if (!needs_new_epoch(topology_, voter_.current_epoch))
    return Error("the config epoch is the greatest already");
  voter_.current_epoch = max_epoch(topology_, voter_.current_epoch).next();
  member_.set_config_epoch_of(kSelf, voter_.current_epoch);
  member_.lease->note_own_epoch();
  save_first();
  log(EventLevel::kWarning, fmt::format("New configEpoch set to {}", voter_.current_epoch.value));
  return voter_.current_epoch;
}

void Votes::on_vote_request(const Arrival& arrival) {
  member_.takeovers->on_asked(arrival.sender);
  // A vote that cannot be sent would be spent for nothing.
  if (!links(arrival.sender).out_is_up || member_.caution->is_silent()) return;
  const Packet& packet = arrival.packet;
  if (packet.replica_of.is_none() && topology_.node(arrival.sender).is_primary())
    return member_.confirmations->on_confirmation_request(arrival);
  const VoteRequest ask{arrival.sender, packet.current_epoch, packet.config_epoch, packet.slots,
                        packet.forced};
  const NodeIndex primary = topology_.node(arrival.sender).primary;
  tell_of_missing_slots(arrival);
  const VoteFacts facts{.now = arrival.now.mono,
                        .node_timeout = settings_.node_timeout,
                        .primary_heard = primary.is_none() || primary == kSelf
                                             ? MonoTime{}
                                             : health(primary).data_received,
                        .restarted = shared_.restarted,
                        .promoted = shared_.promoted,
                        .without_lease = !lease_.is_good(arrival.now.mono),
                        .is_out_of_touch = member_.caution->is_holding_back() &&
                                           lease_.verdict() == LeaseVerdict::kTooFewAnswers};
  const VoteVerdict verdict = judge_vote(ask, voter_, topology_, facts);
  tell_vote(verdict, ask, facts, arrival.now);
  if (!is_grant(verdict)) return;
  if (verdict == VoteVerdict::kGrant) {
    voter_.note_vote(primary, arrival.sender, arrival.now.mono);
    save_first();
  }
  // A forced vote is an operator's decision, or the primary's own.
  if (!ask.forced && member_.open_votes->open({primary, arrival.sender}, arrival.now.mono)) save_first();
  // After that long the candidate has given up.
  member_.heartbeats->send_bare(MessageType::kAuthAck, arrival.sender,
                                arrival.now.mono + settings_.node_timeout);
}

// A slot the failed primary got just before, and its replica has not heard of, would be nobody's
// once the replica has won: its data are there, its owner is dead.
void Votes::tell_of_missing_slots(const Arrival& arrival) {
  const NodeIndex primary = topology_.node(arrival.sender).primary;
  if (primary.is_none() || primary == kSelf ||
      arrival.packet.config_epoch > topology_.node(primary).config_epoch)
    return;
  std::size_t known = 0;
  SlotBitmap::from_wire(arrival.packet.slots).for_each([&](Slot slot) {
    known += topology_.owner(slot) == primary ? 1 : 0;
  });
  if (known < topology_.node(primary).slot_count)
    member_.heartbeats->send_update(arrival.sender, primary, arrival.now.mono);
}

// A candidate asks again and again; it is told of when the answer changes.
void Votes::tell_vote(VoteVerdict verdict, const VoteRequest& ask, const VoteFacts& facts, Now now) {
  if (verdict == VoteVerdict::kNotAVoter) return;
  ToldVote told{ask.candidate, ask.current_epoch, verdict};
  if (verdict == VoteVerdict::kGrantAgain) told.verdict = VoteVerdict::kGrant;
  if (told == told_vote_) return;
  told_vote_ = told;
  member_.decisions->decide(EventLevel::kWarning, name_of(verdict),
                            describe_vote(verdict, ask, voter_, topology_, facts), now);
}

}  // namespace skein::member
