// A primary that starts without its data lets itself be replaced by a replica that has it.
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
  // old_data.cc: the data from this node's disk may end before those of its replicas.
  void compare_data(const DataPlace& place, Now now);
  // Some replicas have not told yet whether they have more: nobody is served.
  [[nodiscard]] bool is_comparing(MonoTime now) const;
  [[nodiscard]] bool refuses_replicas() const;
  void watch_caution(Now now);  // each tick and each packet

  void learn_held_data(const Arrival& arrival);
  // While it holds back this primary chooses its heir itself.
  [[nodiscard]] bool may_yield_to(NodeIndex replica) const;
  // The replica that this primary copies its data from; none: nobody.
  [[nodiscard]] NodeIndex copies_from() const;

 private:
  // A replica's word about its data, and how often it did not take the place it was offered.
  struct Told {
    NodeId replica;
    std::optional<HeldData> held;
    bool is_ahead = false;  // of the data that this primary has loaded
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
