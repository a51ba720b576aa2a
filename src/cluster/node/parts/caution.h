// A primary that starts without its data lets itself be replaced by a replica that has it.
#pragma once

#include <skein/cluster/failover/cautious_start.h>

#include "member_part.h"

namespace skein::member {

class Caution final : public Part {
 public:
  using Part::Part;

  void hold_back_without_data(Now now);
  // old_data.cc: the data from this node's disk may end before those of its replicas.
  void compare_data(const DataPlace& place, Now now);
  // Some replicas have not told yet whether they have more: nobody is served.
  [[nodiscard]] bool is_comparing(MonoTime now) const;
  [[nodiscard]] bool refuses_replicas() const;
  [[nodiscard]] std::optional<DataPlace> data_place_for(NodeIndex to) const;
  [[nodiscard]] std::optional<HeldData> answer_about_data(const Arrival& arrival) const;
  [[nodiscard]] bool has_old_data() const { return is_holding_back() && own_place_.has_value(); }
  [[nodiscard]] bool is_holding_back() const { return caution_.is_holding_back(); }
  [[nodiscard]] bool is_silent() const { return caution_.is_silent(); }
  void watch_caution(Now now);  // each tick and each packet
  // Takes the place of every packet while it is silent.
  void ask_as_nobody(MessageType type, LinkId link, NodeIndex to, Now now);

  // Heartbeats between a primary without data and its replicas tell what each of them holds.
  [[nodiscard]] std::optional<HeldData> held_data_for(NodeIndex to) const;
  void learn_held_data(const Arrival& arrival);
  // This replica has what its primary has lost.
  [[nodiscard]] bool has_lost_data() const;
  // And its primary says that it has lost it, and may copy it.
  [[nodiscard]] bool gives_data_to_primary() const { return is_primary_lost() && has_lost_data(); }
  // While it holds back this primary chooses its heir itself.
  [[nodiscard]] bool may_yield_to(NodeIndex replica) const {
    return !is_holding_back() || topology_.node(replica).id == offered_to_;
  }
  // Whom this primary copies its data from; none: nobody.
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
  [[nodiscard]] std::vector<FormerReplica> former_replicas(Now now) const;
  [[nodiscard]] CautiousStart::Situation situation(std::span<const FormerReplica> known, Now now) const;
  void speak_again(Now now);
  void end_caution(CautionVerdict verdict, Now now);
  [[nodiscard]] std::string served_old_data() const;
  void watch_comparison(Now now);
  void hold_back_with_old_data(Now now);
  [[nodiscard]] bool is_replica_ahead() const;
  [[nodiscard]] bool waits_for_predecessor() const;
  [[nodiscard]] bool waits_for_answers(MonoTime now) const;

  [[nodiscard]] bool is_primary_lost() const {
    return !self().primary.is_none() && topology_.node(self().primary).id == lost_primary_;
  }
  [[nodiscard]] HeldData own_held_data() const;
  Told& told_by(const NodeId& replica);
  void ask_replicas(Now now);
  void offer_place(std::span<const FormerReplica> known, Now now);
  void note_refusal(Now now);
  void copy_from(const FormerReplica& replica, Now now);
  void watch_copying(std::span<const FormerReplica> known, Now now);
  [[nodiscard]] bool has_copied() const;
  void tell_waiting(std::span<const FormerReplica> known, Now now);

  CautiousStart caution_;
  // Where the data from this primary's disk end, until it serves them.
  std::optional<DataPlace> own_place_;
  MonoTime compared_at_{};
  std::vector<Told> told_;
  MonoTime spoke_at_{};
  MonoTime asked_at_{};
  MonoTime next_offer_{};
  NodeId offered_to_;
  NodeId copies_from_;
  MonoTime told_waiting_{};
  // The primary of this replica, while it says that it has lost its data.
  NodeId lost_primary_;
};

}  // namespace skein::member
