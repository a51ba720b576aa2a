#include <skein/cluster/node/rules/voting.h>

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include <skein/cluster/topology/slot_ranges.h>

namespace skein {

namespace {

// A claimed slot whose owner's claim is newer than the one the candidate wants to replace.
std::optional<Slot> find_newer_claim(const VoteRequest& ask, const Topology& topology) {
  std::optional<Slot> newer;
  SlotBitmap::from_wire(ask.slots).for_each([&](Slot slot) {
    const NodeIndex owner = topology.owner(slot);
    if (!newer && !owner.is_none() && topology.node(owner).config_epoch > ask.config_epoch) newer = slot;
  });
  return newer;
}

constexpr std::uint64_t kKnownEpochs = 64;  // bits of Voter::spent_below

// Rival elections about one primary are this many node timeouts apart.
constexpr int kVoteSpacing = 2;

bool is_within_timeout(MonoTime at, const VoteFacts& facts) {
  return at != MonoTime{} && facts.now - at <= facts.node_timeout;
}

}  // namespace

bool Voter::is_spent(Epoch epoch) const {
  if (epoch >= last_vote_epoch) return epoch == last_vote_epoch;
  const std::uint64_t bit = last_vote_epoch.value - epoch.value - 1;
  return bit >= kKnownEpochs || (spent_below >> bit & 1) != 0;
}

void Voter::spend(Epoch epoch) {
  if (epoch > last_vote_epoch) {
    const std::uint64_t step = epoch.value - last_vote_epoch.value;
    spent_below = step < kKnownEpochs ? spent_below << step : 0;
    if (step <= kKnownEpochs) spent_below |= std::uint64_t{1} << (step - 1);
    last_vote_epoch = epoch;
  } else if (epoch < last_vote_epoch && last_vote_epoch.value - epoch.value <= kKnownEpochs) {
    spent_below |= std::uint64_t{1} << (last_vote_epoch.value - epoch.value - 1);
  }
}

const Voter::Vote* Voter::last_vote_for(NodeIndex primary) const {
  const auto at = std::find_if(last_votes.begin(), last_votes.end(),
                               [&](const Vote& vote) { return vote.primary == primary; });
  return at == last_votes.end() ? nullptr : &*at;
}

void Voter::note_vote(NodeIndex primary, NodeIndex candidate, MonoTime now) {
  std::erase_if(last_votes, [&](const Vote& vote) { return vote.primary == primary; });
  last_votes.push_back({primary, candidate, current_epoch, now});
  spend(current_epoch);
}

void Voter::note_confirmation(NodeIndex primary, Epoch epoch, MonoTime now) {
  std::erase_if(last_votes, [&](const Vote& vote) { return vote.primary == primary; });
  last_votes.push_back({primary, primary, epoch, now});
  spend(epoch);
}

void Voter::forget(NodeIndex node) {
  std::erase_if(last_votes, [&](const Vote& vote) { return vote.primary == node || vote.candidate == node; });
}

std::string_view name_of(VoteVerdict verdict) {
  switch (verdict) {
    case VoteVerdict::kGrant: return "kGrant";
    case VoteVerdict::kGrantAgain: return "kGrantAgain";
    case VoteVerdict::kNotAVoter: return "kNotAVoter";
    case VoteVerdict::kStaleEpoch: return "kStaleEpoch";
    case VoteVerdict::kEpochSpent: return "kEpochSpent";
    case VoteVerdict::kNotAReplica: return "kNotAReplica";
    case VoteVerdict::kPrimaryUnknown: return "kPrimaryUnknown";
    case VoteVerdict::kNotChosen: return "kNotChosen";
    case VoteVerdict::kPrimaryStillUp: return "kPrimaryStillUp";
    case VoteVerdict::kPrimaryHeard: return "kPrimaryHeard";
    case VoteVerdict::kJustRestarted: return "kJustRestarted";
    case VoteVerdict::kJustPromoted: return "kJustPromoted";
    case VoteVerdict::kNoLease: return "kNoLease";
    case VoteVerdict::kVotedTooRecently: return "kVotedTooRecently";
    case VoteVerdict::kSlotsMovedOn: return "kSlotsMovedOn";
  }
  return "";
}

NodeIndex find_tie_winner(const VoteRequest& ask, NodeIndex primary, const Voter& us,
                          const Topology& topology) {
  const Voter::Vote* vote = us.last_vote_for(primary);
  if (vote == nullptr || vote->candidate == primary || vote->epoch != ask.config_epoch) return kNoNode;
  const bool has_won = topology.node(vote->candidate).config_epoch == vote->epoch &&
                       !(topology.slots_of(vote->candidate) & SlotBitmap::from_wire(ask.slots)).empty();
  return has_won ? vote->candidate : kNoNode;
}

VoteVerdict judge_vote(const VoteRequest& ask, const Voter& us, const Topology& topology,
                       const VoteFacts& facts) {
  if (!topology.self().is_voter()) return VoteVerdict::kNotAVoter;
  if (ask.current_epoch < us.current_epoch) return VoteVerdict::kStaleEpoch;

  const Node& candidate = topology.node(ask.candidate);
  const Voter::Vote* last = candidate.primary.is_none() ? nullptr : us.last_vote_for(candidate.primary);
  const bool same_candidate = last != nullptr && last->candidate == ask.candidate;
  const bool is_spent = us.last_vote_epoch == us.current_epoch;
  if (is_spent && !(same_candidate && last->epoch == us.current_epoch)) return VoteVerdict::kEpochSpent;

  // Also of a vote that was given already: it is asked for again so that it is no older than what
  // this node has heard.
  if (!candidate.is_replica()) return VoteVerdict::kNotAReplica;
  if (candidate.primary.is_none()) return VoteVerdict::kPrimaryUnknown;
  if (facts.is_chosen == false) return VoteVerdict::kNotChosen;
  if (facts.is_out_of_touch) return VoteVerdict::kNoLease;
  if (!ask.forced) {
    if (!topology.node(candidate.primary).has_failed()) return VoteVerdict::kPrimaryStillUp;
    if (is_within_timeout(facts.primary_heard, facts)) return VoteVerdict::kPrimaryHeard;
    if (is_within_timeout(facts.restarted, facts)) return VoteVerdict::kJustRestarted;
    if (is_within_timeout(facts.promoted, facts)) return VoteVerdict::kJustPromoted;
    if (facts.without_lease) return VoteVerdict::kNoLease;
  }

  // Not needed for safety, the epoch check is; this spaces out rival elections. One that was
  // given a vote and asks in a newer epoch is no rival, nor is the primary itself.
  const bool has_rival =
      last != nullptr && !same_candidate && last->candidate != last->primary && last->at != MonoTime{};
  if (has_rival && !facts.is_chosen.has_value() && facts.now - last->at < kVoteSpacing * facts.node_timeout) {
    return VoteVerdict::kVotedTooRecently;
  }

  if (find_newer_claim(ask, topology) || !find_tie_winner(ask, candidate.primary, us, topology).is_none())
    return VoteVerdict::kSlotsMovedOn;
  return is_spent ? VoteVerdict::kGrantAgain : VoteVerdict::kGrant;
}

VoteVerdict judge_confirmation(const VoteRequest& ask, const Voter& us, const Topology& topology,
                               const VoteFacts& facts) {
  if (!topology.self().is_voter()) return VoteVerdict::kNotAVoter;
  // A replaced primary would win its slots back, and its successor would delete their keys.
  if (facts.is_chosen == false) return VoteVerdict::kNotChosen;
  const Voter::Vote* last = us.last_vote_for(ask.candidate);
  const bool is_again =
      last != nullptr && last->candidate == ask.candidate && last->epoch == ask.current_epoch;
  const bool is_late = last != nullptr && ask.current_epoch <= last->epoch;
  if (!is_again && (is_late || us.is_spent(ask.current_epoch))) return VoteVerdict::kEpochSpent;
  if (is_within_timeout(facts.restarted, facts)) return VoteVerdict::kJustRestarted;
  if (is_within_timeout(facts.promoted, facts)) return VoteVerdict::kJustPromoted;
  if (facts.without_lease) return VoteVerdict::kNoLease;
  if (find_newer_claim(ask, topology) || !find_tie_winner(ask, ask.candidate, us, topology).is_none())
    return VoteVerdict::kSlotsMovedOn;
  return is_again ? VoteVerdict::kGrantAgain : VoteVerdict::kGrant;
}

std::string describe_vote(VoteVerdict verdict, const VoteRequest& ask, const Voter& us,
                          const Topology& topology, const VoteFacts& facts) {
  const Node& candidate = topology.node(ask.candidate);
  const auto id = candidate.id.view();
  if (is_grant(verdict))
    return fmt::format("Failover auth granted to {} for epoch {}", id, us.current_epoch.value);
  const auto denied = [&](std::string_view why) {
    return fmt::format("Failover auth denied to {}: {}", id, why);
  };
  switch (verdict) {
    case VoteVerdict::kStaleEpoch:
      return denied(
          fmt::format("reqEpoch ({}) < curEpoch({})", ask.current_epoch.value, us.current_epoch.value));
    case VoteVerdict::kEpochSpent:
      return denied(fmt::format("already voted for epoch {}", us.current_epoch.value));
    case VoteVerdict::kNotAReplica: return denied("it is a master node");
    case VoteVerdict::kPrimaryUnknown: return denied("I don't know its master");
    case VoteVerdict::kNotChosen:
      return denied("its shard uses synchronous replication and has not chosen it as primary");
    case VoteVerdict::kPrimaryStillUp: return denied("its master is up");
    case VoteVerdict::kPrimaryHeard:
      return denied(
          fmt::format("its master was heard {} ms ago", (facts.now - facts.primary_heard) / milliseconds{1}));
    case VoteVerdict::kJustRestarted:
      return denied(
          fmt::format("this node was restarted {} ms ago", (facts.now - facts.restarted) / milliseconds{1}));
    case VoteVerdict::kJustPromoted:
      return denied(
          fmt::format("this node was promoted {} ms ago", (facts.now - facts.promoted) / milliseconds{1}));
    case VoteVerdict::kNoLease:
      return denied(
          "this node may have been replaced itself and is waiting for a majority of primaries to answer");
    case VoteVerdict::kVotedTooRecently: {
      const Voter::Vote* last = us.last_vote_for(candidate.primary);
      const auto left =
          last == nullptr ? nanoseconds{0} : last->at + kVoteSpacing * facts.node_timeout - facts.now;
      return denied(
          fmt::format("can't vote about this master before {} milliseconds", left / milliseconds{1}));
    }
    case VoteVerdict::kSlotsMovedOn:
      if (const auto slot = find_newer_claim(ask, topology)) {
        const Node& owner = topology.node(topology.owner(*slot));
        return denied(fmt::format("slot {} epoch ({}) > reqEpoch ({})", slot->value, owner.config_epoch.value,
                                  ask.config_epoch.value));
      }
      return denied(fmt::format("its slots belong to the replica that was elected in epoch {}",
                                ask.config_epoch.value));
    case VoteVerdict::kNotAVoter: return denied("this node has no vote");
    case VoteVerdict::kGrant:
    case VoteVerdict::kGrantAgain: break;
  }
  return denied("");
}

}  // namespace skein
