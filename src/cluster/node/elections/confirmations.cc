// A primary that may have been replaced unheard has a majority confirm it in its place.
#include <fmt/format.h>

#include "confirmations.h"
#include "links/heartbeats.h"
#include "state/decisions.h"
#include "state/epochs.h"
#include "state/guard_state.h"
#include "state/manual_failover_state.h"
#include "state/shard_records.h"
#include "votes.h"

namespace skein::member {

namespace {

// Less than what voters remember of the epochs they have voted in.
constexpr std::uint64_t kEpochsApart = 32;

}  // namespace

// A redis-server refuses a primary its vote. One that is voted out needs another vote for its own, which a
// voter that was not heard since the start may have.
bool Confirmations::can_be_confirmed() {
  std::size_t others = 0;
  std::size_t confirming = 0;
  std::size_t unheard = 0;
  each_other([&](NodeIndex index) {
    if (!topology_.node(index).is_voter()) return;
    ++others;
    confirming += announced(index).is_skein() ? 1 : 0;
    unheard += conditions_.was_heard(index) ? 0 : 1;
  });
  const std::size_t needed = (others + 1) / 2;
  if (lease_.is_voted_out(kSelf) && confirming + unheard <= needed) return false;
  return others > 0 && confirming >= needed;
}

void Confirmations::ask_to_be_confirmed(Now now) {
  if ((!lease_.wants_votes(now.mono) && !is_requested_) || uses_.mf_state.is_yielding() ||
      uses_.guard_state.is_silent())
    return confirmation_.stop();
  // A round lasts from when its requests can leave, or a slow disk would let every round expire first.
  if (confirmation_.round() && !outbox_.is_saved(round_barrier_))
    return confirmation_.begin_round(*confirmation_.round(), settings_.node_timeout, now.mono);
  const bool goes_on =
      confirmation_.round() && now.mono - confirmation_.round_begun() < vote_lifetime(settings_.node_timeout);
  if (!goes_on) {
    uses_.epochs.begin_confirmation(place_among_voters(), now.mono);
    round_barrier_ = outbox_.last_barrier();
    confirmation_.begin_round(voter_.current_epoch, settings_.node_timeout, now.mono);
    uses_.decisions.decide(
        EventLevel::kNotice, "kAskToStay",
        fmt::format("{}: requesting votes to confirm that this node is still the primary",
                    is_requested_ ? "Most of the nodes that vote on this shard's in-sync set are lost"
                                  : fmt::format("The result of an election before epoch {} is unknown",
                                                voter_.current_epoch.value)),
        now);
  }
  each_other([&](NodeIndex index) {
    if (!topology_.node(index).is_voter() || !links(index).can_send() || !announced(index).is_skein()) return;
    if (confirmation_.has_vote_of(index, now.mono)) return;
    send_in_epoch(MessageType::kAuthRequest, index, *confirmation_.round(),
                  now.mono + settings_.node_timeout);
  });
}

// By their names, so that those who ask at one moment do so in epochs of their own.
std::uint64_t Confirmations::place_among_voters() {
  std::uint64_t before = 0;
  each_other([&](NodeIndex index) {
    const Node& node = topology_.node(index);
    before += node.is_voter() && node.id < self().id ? 1 : 0;
  });
  return before % kEpochsApart;
}

// Other primaries that ask at the same time move this node's epoch on, but not what is asked for and granted.
void Confirmations::send_in_epoch(MessageType type, NodeIndex to, Epoch epoch, MonoTime deadline) {
  auto header = uses_.heartbeats.own_header(type);
  header.current_epoch = epoch;
  uses_.heartbeats.send_bare(header, to, deadline);
}

void Confirmations::on_confirmation_request(const Arrival& arrival) {
  const Packet& packet = arrival.packet;
  const VoteRequest ask{arrival.sender, packet.current_epoch, packet.config_epoch, packet.slots};
  uses_.votes.report_tied_owners(ask, arrival.sender, arrival.now.mono);
  const insync::Record* record = uses_.records.record_of(packet.sender);
  const VoteFacts facts{.now = arrival.now.mono,
                        .node_timeout = settings_.node_timeout,
                        .restarted = shared_.restarted,
                        .promoted = shared_.promoted,
                        .without_lease = lease_.verdict() == LeaseVerdict::kTooFewAnswers,
                        .is_chosen = record == nullptr
                                         ? std::nullopt
                                         : std::optional(record->primary().node == packet.sender)};
  const VoteVerdict verdict = judge_confirmation(ask, voter_, topology_, facts);
  uses_.votes.tell_vote(verdict, ask, facts, arrival.now);
  if (!is_grant(verdict)) return;
  if (verdict == VoteVerdict::kGrant)
    uses_.epochs.give_confirmation(arrival.sender, ask.current_epoch, arrival.now.mono);
  send_in_epoch(MessageType::kAuthAck, arrival.sender, ask.current_epoch,
                arrival.now.mono + settings_.node_timeout);
}

void Confirmations::on_confirmation(const Arrival& arrival) {
  const MonoTime now = arrival.now.mono;
  if (!lease_.counts(arrival.sender, now)) return;
  // This node has been demoted and elected again since it asked, and the vote is for that election.
  if (confirmation_.round() < self().config_epoch) return confirmation_.stop();
  if (!confirmation_.on_vote(arrival.sender, arrival.packet.current_epoch, now)) return;
  const std::size_t own = lease_.is_voted_out(kSelf) ? 0 : 1;
  if (confirmation_.votes(now) + own < topology_.voter_count() / 2 + 1) return;
  const Epoch epoch = *confirmation_.round();
  const MonoTime heard_since = confirmation_.round_begun();
  confirmation_.stop();
  uses_.epochs.take_confirmed_epoch(epoch);
  lease_.on_confirmed(heard_since, now);
  confirmed_at_ = now;
  is_requested_ = false;
  uses_.decisions.decide(
      EventLevel::kNotice, "kStays",
      fmt::format("A majority has confirmed in epoch {} that this node is still the primary", epoch.value),
      arrival.now);
  uses_.heartbeats.broadcast_pong(arrival.now);
}

// Elected before this node has confirmed the primary in its place, a replica must not have an answer that
// lets it write: the confirmed one's newer claim may be here any moment.
bool Confirmations::is_overruled(const Arrival& arrival) const {
  if (!arrival.sender_is_settled || !arrival.packet.replica_of.is_none()) return false;
  const NodeIndex former = topology_.node(arrival.sender).primary;
  // This node's own word alone confirms nothing: its heir has been heard, which is what it did not know.
  if (former == kSelf) return false;
  const Voter::Vote* vote = former.is_none() ? nullptr : voter_.last_vote_for(former);
  return vote != nullptr && vote->candidate == former && vote->epoch > arrival.packet.config_epoch &&
         arrival.now.mono - vote->at < 2 * vote_lifetime(settings_.node_timeout);
}

}  // namespace skein::member
