#include <fmt/format.h>

#include <algorithm>

#include <skein/cluster/node/rules/epochs.h>

#include "epochs.h"
#include "manual_failover_state.h"

namespace skein::member {

void Epochs::restore(const SavedState& saved) {
  edited_voter_.current_epoch = saved.current_epoch;
  edited_voter_.last_vote_epoch = saved.last_vote_epoch;
  for (const SavedVote& vote : saved.last_votes) {
    const NodeIndex primary = topology_.find(vote.primary);
    const NodeIndex candidate = topology_.find(vote.candidate);
    if (!primary.is_none() && !candidate.is_none() && voter_.last_vote_for(primary) == nullptr)
      edited_voter_.last_votes.push_back({primary, candidate, vote.epoch, MonoTime{}});
  }
  // After a restart, assume that the replicas have not seen this primary's config epoch in two cases: the
  // epoch is the cluster's newest and was taken without a vote, or this node was last sure of being the
  // primary in an earlier epoch.
  const Epoch own = self().config_epoch;
  const bool was_voted_for = voter_.last_vote_epoch >= own;
  const bool is_newest = own == voter_.current_epoch && own.value > 0 && !was_voted_for;
  if (self().is_primary() && (is_newest || saved.sure_epoch.value_or(own) < own)) note_own_epoch();
}

// Returns the votes to keep in nodes.conf. They show who was elected if a candidate and its old primary claim
// slots in the same config epoch. Such a tie is possible until the winner takes a later epoch, or the old
// primary and its replicas have all rejoined.
std::vector<SavedVote> Epochs::votes_to_save() const {
  std::vector<SavedVote> votes;
  for (const Voter::Vote& vote : voter_.last_votes) {
    const Node& primary = topology_.node(vote.primary);
    const Node& candidate = topology_.node(vote.candidate);
    if (vote.primary == vote.candidate || candidate.config_epoch > vote.epoch) continue;
    if (primary.is_primary() || !topology_.replicas_of(vote.primary).empty())
      votes.push_back({primary.id, candidate.id, vote.epoch});
  }
  return votes;
}

void Epochs::reset() {
  edited_voter_ = {};
  set_config_epoch_of(kSelf, Epoch{});
}

void Epochs::forget(NodeIndex index) { edited_voter_.forget(index); }

void Epochs::learn_current_epoch(Epoch epoch) {
  if (epoch <= voter_.current_epoch) return;
  edited_voter_.current_epoch = epoch;
  save_first();
}

void Epochs::set_config_epoch_of(NodeIndex index, Epoch epoch) {
  if (topology_.node(index).config_epoch == epoch) return;
  edited_topology_.edit(index, [&](Node& node) { node.config_epoch = epoch; });
  ++edit<EpochFacts>({}).epoch_changes;
}

// Stores the sender's config epoch. The caller must also apply the slot claim in the same packet. Otherwise
// slots that the sender lost earlier would get its new epoch, and this node would spread that error.
void Epochs::learn_config_epoch(const Arrival& arrival) {
  SKEIN_ASSERT(arrival.sender_is_settled);
  const Node& sender = topology_.node(arrival.sender);
  // The config epoch stored for a replica is its primary's, because replicas advertise that epoch. When a
  // replica becomes a primary, accept its own epoch even if that is lower. Otherwise its slot claims could
  // win against newer ones.
  const bool became_primary = sender.is_replica() && arrival.packet.replica_of.is_none();
  if (!became_primary && arrival.packet.config_epoch <= sender.config_epoch) return;
  if (sender.is_primary()) save_lazily();
  set_config_epoch_of(arrival.sender, arrival.packet.config_epoch);
}

void Epochs::assign_epoch(NodeIndex index, Epoch epoch) {
  set_config_epoch_of(index, epoch);
  edited_voter_.current_epoch = std::max(voter_.current_epoch, epoch);
  save_first();
}

bool Epochs::is_new_epoch_safe() const {
  if (uses_.mf_state.is_yielding() || (lease_.is_needed() && lease_.verdict() != LeaseVerdict::kHeld))
    return false;
  return !could_overtake_election() && uses_.own_claim.is_recorded();
}

void Epochs::resolve_collision(NodeIndex other, Epoch others_epoch) {
  if (!must_leave_epoch(topology_, other, others_epoch)) return;
  if (!is_new_epoch_safe()) return;
  take_unvoted_epoch();
  log(EventLevel::kVerbose, fmt::format("WARNING: configEpoch collision with node {}. configEpoch set to {}",
                                        topology_.node(other).id.view(), voter_.current_epoch.value));
}

// Bumps this node's config epoch and returns it. Fails if the epoch is already the highest in the cluster.
Result<Epoch> Epochs::take_new_epoch() {
  if (!needs_new_epoch(topology_, voter_.current_epoch))
    return Error("the config epoch is the greatest already");
  bump_epoch();
  return voter_.current_epoch;
}

void Epochs::bump_epoch() {
  take_unvoted_epoch();
  log(EventLevel::kWarning, fmt::format("New configEpoch set to {}", voter_.current_epoch.value));
}

void Epochs::take_unvoted_epoch() {
  edited_voter_.current_epoch = max_epoch(topology_, voter_.current_epoch).next();
  save_first();
  if (uses_.own_claim.defer_epoch(voter_.current_epoch)) return;
  set_config_epoch_of(kSelf, voter_.current_epoch);
  note_own_epoch();
}

// Returns whether taking a new epoch now could override a failover on the other side of a partition. The
// write lease does not rule this out, because it stays valid for a while after a partition begins. If only
// the minority side knows the current epoch, this node's new epoch would exceed the one in which the majority
// elects a replica, and this node would win its slots back when the partition heals. Once all replicas or
// half of the voters know the current epoch, the election's epoch is at least as high as this node's.
bool Epochs::could_overtake_election() const {
  if (lease_.verdict() != LeaseVerdict::kHeld) return false;
  bool has_unaware_replica = false;
  std::size_t aware_voters = 0;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const bool is_aware = index == kSelf || health_.at(index).current_epoch >= voter_.current_epoch;
    has_unaware_replica = has_unaware_replica || (node.primary == kSelf && !is_aware);
    aware_voters += node.is_voter() && is_aware ? 1 : 0;
  });
  return has_unaware_replica && 2 * aware_voters < topology_.voter_count();
}

bool Epochs::prepare_unvoted_epoch() {
  if (!could_overtake_election()) return true;
  awaited_epoch_ = voter_.current_epoch;
  return false;
}

// Remembers an epoch taken without a vote, because an uninformed replica may run an election in the same
// epoch.
void Epochs::note_own_epoch() {
  unheard_epoch_ = self().config_epoch;
  lease_.set_unheard_epoch(unheard_epoch_);
}

void Epochs::forget_own_epoch() {
  unheard_epoch_.reset();
  lease_.set_unheard_epoch(unheard_epoch_);
}

// While this primary holds its write lease, none of its replicas is running an election. A replica that
// reports `unheard_epoch_` has therefore learned that epoch from this node, and will use a later one for its
// next election.
void Epochs::update_unheard_epoch() {
  if (!unheard_epoch_ || (lease_.is_needed() && lease_.verdict() != LeaseVerdict::kHeld)) return;
  bool all_know = true;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.primary == kSelf && health(index).current_epoch < *unheard_epoch_) all_know = false;
  });
  if (all_know) forget_own_epoch();
}

void Epochs::begin_election(std::uint64_t gap) {
  edited_voter_.current_epoch = {voter_.current_epoch.value + 1 + gap};
  // Save the epoch first, so that a candidate that crashes cannot request votes in the same epoch again.
  save_first();
}

void Epochs::begin_confirmation(std::uint64_t gap, MonoTime now) {
  edited_voter_.current_epoch = {max_epoch(topology_, voter_.current_epoch).value + 1 + gap};
  // This primary votes for itself, so that none of its replicas can get its vote in this epoch.
  give_confirmation(kSelf, voter_.current_epoch, now);
}

void Epochs::take_won_epoch(Epoch epoch) {
  set_config_epoch_of(kSelf, epoch);
  // Mark this node's vote as used in the epoch that it won. Otherwise both this node and the old primary,
  // which does not know of the failover yet, could vote, and a second candidate could win the same epoch.
  edited_voter_.spend(epoch);
}

void Epochs::take_recorded_epoch(Epoch epoch) {
  assign_epoch(kSelf, epoch);
  forget_own_epoch();
}

void Epochs::take_confirmed_epoch(Epoch epoch) {
  set_config_epoch_of(kSelf, epoch);
  forget_own_epoch();
  save_first();
}

void Epochs::give_vote(NodeIndex primary, NodeIndex candidate, MonoTime now) {
  SKEIN_ASSERT(self().is_voter() && voter_.last_vote_epoch != voter_.current_epoch);
  edited_voter_.note_vote(primary, candidate, now);
  save_first();
}

void Epochs::give_confirmation(NodeIndex primary, Epoch epoch, MonoTime now) {
  SKEIN_ASSERT(primary == kSelf || (self().is_voter() && !voter_.is_spent(epoch)));
  edited_voter_.note_confirmation(primary, epoch, now);
  save_first();
}

}  // namespace skein::member
