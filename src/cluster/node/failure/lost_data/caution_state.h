// The state of a primary that has lost data, and what heartbeats between it and its replicas say of their
// data.
//
// Heartbeats, votes and the lease go by it. The steps that begin and end it are in caution.h.
#pragma once

#include <skein/cluster/failover/cautious_start.h>

#include "member_part.h"

namespace skein::member {

class CautionState final : public Part {
 public:
  using Part::Part;

  [[nodiscard]] CautiousStart& start() { return caution_; }
  [[nodiscard]] bool has_own_place() const { return own_place_.has_value(); }
  void set_own_place(const std::optional<DataPlace>& place) { own_place_ = place; }

  [[nodiscard]] bool is_holding_back() const { return caution_.is_holding_back(); }
  [[nodiscard]] bool is_silent() const { return caution_.is_silent(); }
  [[nodiscard]] bool has_old_data() const { return is_holding_back() && own_place_.has_value(); }

  // Heartbeats between a primary without data and its replicas tell what each of them holds.
  [[nodiscard]] std::optional<HeldData> held_data_for(NodeIndex to) const;
  [[nodiscard]] std::optional<DataPlace> data_place_for(NodeIndex to) const;
  [[nodiscard]] std::optional<HeldData> answer_about_data(const Arrival& arrival) const;
  // A heartbeat of this replica's primary says whether that one has lost its data.
  void learn_loss(const Arrival& arrival);
  // This replica has what its primary has lost.
  [[nodiscard]] bool has_lost_data() const;
  // This replica has those data, and its primary says that it has lost them and may copy them.
  [[nodiscard]] bool gives_data_to_primary() const { return is_primary_lost() && has_lost_data(); }

 private:
  [[nodiscard]] bool is_primary_lost() const {
    return !self().primary.is_none() && topology_.node(self().primary).id == lost_primary_;
  }
  [[nodiscard]] HeldData own_held_data() const;

  CautiousStart caution_;
  // The place at which the data from this primary's disk end, until it serves them.
  std::optional<DataPlace> own_place_;
  // The primary of this replica, while it says that it has lost its data.
  NodeId lost_primary_;
};

}  // namespace skein::member
