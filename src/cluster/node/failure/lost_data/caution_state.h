// The state of the restart guard, and the heartbeat extensions in which a restarted primary and its replicas
// describe their data. Heartbeats, voting and the write lease read this state; restart_guard.h drives it.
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

  // Returns the description of this node's data for a heartbeat to `to`. Only a primary that has lost data
  // and its replicas exchange these descriptions.
  [[nodiscard]] std::optional<HeldData> held_data_for(NodeIndex to) const;
  [[nodiscard]] std::optional<DataPlace> data_place_for(NodeIndex to) const;
  [[nodiscard]] std::optional<HeldData> answer_about_data(const Arrival& arrival) const;
  // Records whether this replica's primary reports in its heartbeat that it has lost data.
  void learn_loss(const Arrival& arrival);
  // Returns whether this replica has a complete dataset with keys in its primary's slots.
  [[nodiscard]] bool has_lost_data() const;
  // Returns whether the primary may full-sync from this replica: it has lost data that this replica has.
  [[nodiscard]] bool gives_data_to_primary() const { return is_primary_lost() && has_lost_data(); }

 private:
  [[nodiscard]] bool is_primary_lost() const {
    return !self().primary.is_none() && topology_.node(self().primary).id == lost_primary_;
  }
  [[nodiscard]] HeldData own_held_data() const;

  CautiousStart caution_;
  // The replication position of the data that this primary loaded from disk. Cleared once it serves clients.
  std::optional<DataPlace> own_place_;
  // The ID of this replica's primary while that primary reports data loss; otherwise none.
  NodeId lost_primary_;
};

}  // namespace skein::member
