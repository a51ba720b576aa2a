// The state of the restart guard, and the heartbeat extensions in which a restarted primary and its replicas
// describe their data. Heartbeats, voting and the write lease read this state; restart_guard.h drives it.
#pragma once

#include <skein/cluster/node/rules/cautious_start.h>

#include "member_part.h"

namespace skein::member {

class GuardState final : public Part {
 public:
  using Part::Part;

  [[nodiscard]] CautiousStart& start() { return start_; }
  [[nodiscard]] bool has_position() const { return position_.has_value(); }
  [[nodiscard]] const std::optional<DataPosition>& position() const { return position_; }
  void set_position(const std::optional<DataPosition>& place) { position_ = place; }

  [[nodiscard]] bool is_active() const { return start_.is_holding_back(); }
  [[nodiscard]] bool is_silent() const { return start_.is_silent(); }
  [[nodiscard]] bool has_old_data() const { return is_active() && position_.has_value(); }

  // Returns the description of this node's data for a heartbeat to `to`. Only a primary that has lost data
  // and its replicas exchange these descriptions.
  [[nodiscard]] std::optional<HeldData> held_data_for(NodeIndex to) const;
  [[nodiscard]] std::optional<DataPosition> position_for(NodeIndex to) const;
  [[nodiscard]] std::optional<HeldData> answer_about_data(const Arrival& arrival) const;
  [[nodiscard]] std::optional<DataPosition> own_position() const;
  // Remembers the replication IDs that the server has reported.
  void on_data(bool is_synced);
  // Records whether this replica's primary reports in its heartbeat that it has lost data.
  void learn_loss(const Arrival& arrival);
  // Returns whether this replica has a complete dataset with keys in its primary's slots.
  [[nodiscard]] bool has_shard_data() const;
  // Returns whether this replica's primary has lost data that this replica has, and so may full-sync from
  // this replica.
  [[nodiscard]] bool gives_data_to_primary() const { return is_primary_lost() && has_shard_data(); }

 private:
  [[nodiscard]] bool is_primary_lost() const {
    return !self().primary.is_none() && topology_.node(self().primary).id == lost_primary_;
  }
  [[nodiscard]] HeldData own_held_data() const;
  [[nodiscard]] bool predates_last_sync(const ReplicationId& id) const;

  CautiousStart start_;
  // The replication position of the data that this primary loaded from disk. Cleared once it serves clients.
  std::optional<DataPosition> position_;
  // The ID of this replica's primary while that primary reports data loss; otherwise none.
  NodeId lost_primary_;
  // The latest replication IDs that this node's data has had since it started.
  std::vector<ReplicationId> known_ids_;
  // The replication ID when this node was last in sync with a primary.
  ReplicationId synced_id_;
  NodeId synced_primary_;
};

}  // namespace skein::member
