// Makes all changes to config epochs, the current epoch and this node's vote record. A new epoch or vote of
// this node is saved to disk before it is announced. The callers decide whether to grant or request votes.
#pragma once

#include "member_part.h"
#include "state/own_claim.h"

namespace skein::member {

class ManualFailoverState;

class Epochs final : public Editor {
 public:
  struct Uses {
    const ManualFailoverState& mf_state;
    OwnClaim& own_claim;
  };
  Epochs(SharedState& shared, const Uses& uses) : Editor(shared), uses_(uses) {}

  void restore(const SavedState& saved);
  void reset();                  // Clears the epochs and votes for CLUSTER RESET HARD.
  void forget(NodeIndex index);  // Drops the vote records of a node that was removed.

  void learn_current_epoch(Epoch epoch);
  void learn_config_epoch(const Arrival& arrival);
  // Sets a node's config epoch for a command or an UPDATE packet, and raises the current epoch if it is
  // lower.
  void assign_epoch(NodeIndex index, Epoch epoch);

  // Returns false if this primary may have been replaced. A new epoch would take its successor's slots.
  [[nodiscard]] bool is_new_epoch_safe() const;
  // These three give this node a new config epoch without an election. The first resolves an epoch collision.
  void resolve_collision(NodeIndex other, Epoch others_epoch);
  Result<Epoch> take_new_epoch();
  void bump_epoch();
  void take_unvoted_epoch();
  // Returns whether this node may take a new config epoch without an election now. If too few nodes know the
  // current epoch, returns false and records that epoch as `awaited_epoch()`. WriteLease then sends the epoch
  // to the voters and replicas, and the caller must retry later.
  [[nodiscard]] bool prepare_unvoted_epoch();
  [[nodiscard]] Epoch awaited_epoch() const { return awaited_epoch_; }
  [[nodiscard]] bool awaits_epoch() const {
    return awaited_epoch_ == voter_.current_epoch && could_overtake_election();
  }
  [[nodiscard]] std::vector<SavedVote> votes_to_save() const;
  // Returns the config epoch that this node took without an election, while a replica may not have seen it
  // yet.
  [[nodiscard]] const std::optional<Epoch>& unheard_epoch() const { return unheard_epoch_; }
  void update_unheard_epoch();  // Clears `unheard_epoch()` once all replicas have seen that epoch.

  // Advances the current epoch for a vote request, skipping `gap` epochs that other candidates may use.
  void begin_election(std::uint64_t gap);
  void begin_confirmation(std::uint64_t gap, MonoTime now);
  void take_won_epoch(Epoch epoch);
  void take_recorded_epoch(Epoch epoch);
  void take_confirmed_epoch(Epoch epoch);

  void give_vote(NodeIndex primary, NodeIndex candidate, MonoTime now);
  void give_confirmation(NodeIndex primary, Epoch epoch, MonoTime now);

 private:
  void set_config_epoch_of(NodeIndex index, Epoch epoch);
  [[nodiscard]] bool could_overtake_election() const;
  void note_own_epoch();
  void forget_own_epoch();

  const Uses uses_;
  std::optional<Epoch> unheard_epoch_;
  Epoch awaited_epoch_;
};

}  // namespace skein::member
