// The restart guard keeps a primary that restarted with missing data from wiping its replicas. The primary
// refuses clients and full syncs so that a replica with the data can take over.
#pragma once

#include <skein/cluster/failover/cautious_start.h>

#include "member_part.h"

namespace skein::member {

class CautionState;
class Decisions;
class Heartbeats;
class Links;
class SlotMoves;
class TakeoverState;

class Caution final : public Part {
 public:
  struct Uses {
    Links& bus_links;
    CautionState& caution_state;
    Decisions& decisions;
    Heartbeats& heartbeats;
    const SlotMoves& moves;
    TakeoverState& takeover;
  };
  Caution(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void hold_back_without_data(Now now);
  // Starts asking the replicas whether they have newer data than this node loaded from disk (old_data.cc).
  void compare_data(const DataPlace& place, Now now);
  // Returns whether clients must be refused because a replica has newer data or has yet to answer.
  [[nodiscard]] bool is_comparing(MonoTime now) const;
  [[nodiscard]] bool refuses_replicas() const;
  void watch_caution(Now now);  // Advances the guard. Called for each tick and each packet.

  void learn_held_data(const Arrival& arrival);
  // Returns whether `replica` may take over by manual failover. While the guard is active, only the replica
  // that this primary has chosen may.
  [[nodiscard]] bool may_yield_to(NodeIndex replica) const;
  // Returns the replica from which this primary is restoring its data, or kNoNode.
  [[nodiscard]] NodeIndex copies_from() const;

 private:
  // What a replica reported about its data, and how many failover offers it has ignored.
  struct Told {
    NodeId replica;
    std::optional<HeldData> held;
    bool is_ahead = false;  // The replica has newer data than this primary loaded from disk.
    int refusals = 0;
  };

  [[nodiscard]] bool may_be_predecessor(NodeIndex index) const;
  [[nodiscard]] bool may_be_of_shard(NodeIndex index) const;
  [[nodiscard]] std::vector<FormerReplica> former_replicas(Now now) const;
  [[nodiscard]] CautiousStart::Situation situation(std::span<const FormerReplica> known, Now now) const;
  void speak_again(Now now);
  void end_caution(CautionVerdict verdict, Now now);
  [[nodiscard]] std::string served_old_data() const;
  void watch_comparison(Now now);
  void hold_back_with_old_data(Now now);
  [[nodiscard]] bool is_replica_ahead() const;
  [[nodiscard]] bool waits_for_unheard() const;
  [[nodiscard]] bool waits_for_answers(MonoTime now) const;

  Told& told_by(const NodeId& replica);
  void ask_replicas(Now now);
  void offer_place(std::span<const FormerReplica> known, Now now);
  void note_refusal(Now now);
  void copy_from(const FormerReplica& replica, Now now);
  void watch_copying(std::span<const FormerReplica> known, Now now);
  [[nodiscard]] bool has_copied() const;
  void tell_waiting(std::span<const FormerReplica> known, Now now);

  const Uses uses_;
  MonoTime compared_at_{};
  std::vector<Told> told_;
  MonoTime spoke_at_{};
  MonoTime asked_at_{};
  MonoTime next_offer_{};
  NodeId offered_to_;
  NodeId copies_from_;
  MonoTime told_waiting_{};
};

}  // namespace skein::member
