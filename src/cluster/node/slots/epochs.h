// The editor of epochs: config epochs, the current epoch, and the votes this node has given. A new epoch of
// its own and a vote are on disk before anybody hears of them.
//
// The parts in failure/ decide whether to vote, or to ask for votes.
#pragma once

#include "member_part.h"

namespace skein::member {

class TakeoverState;

class Epochs final : public Editor {
 public:
  struct Uses {
    const TakeoverState& takeover;
  };
  Epochs(Knowledge& shared, const Uses& uses) : Editor(shared), uses_(uses) {}

  void restore(const SavedState& saved);
  void reset();                  // CLUSTER RESET HARD
  void forget(NodeIndex index);  // the node has left the table

  void learn_current_epoch(Epoch epoch);
  void learn_config_epoch(const Arrival& arrival);
  // An operator or an UPDATE gives the node this config epoch; the current epoch is not left behind it.
  void assign_epoch(NodeIndex index, Epoch epoch);

  // Config epochs that this node takes without votes.
  void leave_shared_epoch(NodeIndex other, Epoch others_epoch);
  Result<Epoch> take_new_epoch();
  // The config epoch that was taken so, while a replica of this node may not have heard of it.
  [[nodiscard]] const std::optional<Epoch>& unheard_epoch() const { return unheard_epoch_; }
  void watch_own_epoch();  // until all replicas have heard of it

  // The current epoch moves on to the one that this node asks for votes in, `gap` epochs being left to
  // others.
  void begin_election(std::uint64_t gap);
  void begin_confirmation(std::uint64_t gap, MonoTime now);
  void take_won_epoch(Epoch epoch);
  void take_confirmed_epoch(Epoch epoch);

  void give_vote(NodeIndex primary, NodeIndex candidate, MonoTime now);
  void give_confirmation(NodeIndex primary, Epoch epoch, MonoTime now);

 private:
  void set_config_epoch_of(NodeIndex index, Epoch epoch);
  void take_unvoted_epoch();
  void note_own_epoch();
  void forget_own_epoch();

  const Uses uses_;
  std::optional<Epoch> unheard_epoch_;
};

}  // namespace skein::member
