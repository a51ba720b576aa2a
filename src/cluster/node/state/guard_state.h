// The phase of the restart guard, and the heartbeat extensions in which a restarted primary and its replicas
// describe their data. Heartbeats, voting and the write lease read this state; restart_guard.h drives it.
#pragma once

#include <tuple>

#include "member_part.h"

namespace skein::member {

class Versions;

enum class GuardPhase : std::uint8_t {
  kInactive,
  kLoading,    // The primary is loading its files, and checks whether a replica should take over at once.
  kComparing,  // The primary has loaded data, and collects its replicas' versions.
  kSilent,     // It is empty, and stays off the cluster bus so that a replica is elected.
  kOffering,   // It is empty or outdated, and needs a replica to take over or to supply the data.
  kOpen,       // It serves without having heard from every replica, and no client has written yet.
};

class GuardState final : public Part {
 public:
  struct Uses {
    const Versions& versions;
  };
  GuardState(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  [[nodiscard]] GuardPhase phase() const { return phase_; }
  void set_phase(GuardPhase next) { phase_ = next; }
  // The position of the data that this primary loaded from disk. It is unset if the primary started empty.
  [[nodiscard]] const std::optional<DataPosition>& position() const { return position_; }
  void set_position(const std::optional<DataPosition>& loaded) { position_ = loaded; }

  // Returns whether this primary knows or assumes that it has lost data.
  [[nodiscard]] bool is_active() const { return is_silent() || phase_ == GuardPhase::kOffering; }
  [[nodiscard]] bool is_silent() const { return phase_ == GuardPhase::kSilent; }
  [[nodiscard]] bool has_old_data() const { return is_active() && position_.has_value(); }
  [[nodiscard]] bool refuses_clients() const { return is_active() || phase_ == GuardPhase::kComparing; }
  // Returns whether this node is a recovering primary, or has synced from one. A node that takes over from
  // that primary may have much newer data.
  [[nodiscard]] bool has_provisional_data() const {
    return phase_ != GuardPhase::kInactive || has_synced_in_recovery_;
  }

  // Returns whether a ping to `to` asks for a report. It then carries one or both of the next two values.
  [[nodiscard]] bool asks(NodeIndex to) const;
  [[nodiscard]] std::optional<HeldData> held_data_for(NodeIndex to) const;
  [[nodiscard]] std::optional<DataPosition> position_for(NodeIndex to) const;
  // These two values form a replica's report.
  [[nodiscard]] std::optional<HeldData> answer_about_data(const Arrival& arrival) const;
  [[nodiscard]] std::optional<DataPosition> own_position() const;

  void on_data(bool is_synced);
  [[nodiscard]] bool has_synced_from_primary() const {
    return !self().primary.is_none() && synced_primary_ == topology_.node(self().primary).id;
  }
  // A report must be final. If a recovering primary asks for one while the link to its earlier process is
  // still open, this replica first applies the rest of that stream. It closes the link when the stream has
  // stopped.
  void check_primary_link(const Arrival& arrival);
  void close_stale_link();  // Called at each tick.
  // Returns whether this primary has lent that replica, which comes back unless it has begun to load its new
  // shard's data.
  [[nodiscard]] bool awaits_lent_replica(NodeIndex index) const;
  // Counts only keys in the shard's slots, because a replica that changed shards may still hold other keys.
  [[nodiscard]] std::uint64_t count_shard_keys() const;
  // Records whether this replica's primary reports in its heartbeat that it is recovering or has lost data.
  void learn_loss(const Arrival& arrival);
  // Returns whether this replica must not answer `ping` with offset 0. The ping may be from its
  // restarted primary, and a full sync from that node's earlier process can still be completed.
  [[nodiscard]] bool expects_data(const Arrival& ping) const;
  // Returns whether this replica has a complete dataset with keys in its primary's slots.
  [[nodiscard]] bool has_shard_data() const;
  // Returns whether this replica may replace or restore a primary that has lost data. Versioned data needs no
  // keys for that, because the lost writes may have deleted them.
  [[nodiscard]] bool can_supply_data() const;
  // An offer that was made before this process reported may be meant for data that it lost in a restart.
  [[nodiscard]] bool may_accept_offer() const { return has_reported_ && can_supply_data(); }
  [[nodiscard]] bool gives_data_to_primary() const { return is_primary_lost() && can_supply_data(); }

 private:
  void update_served_at(bool is_synced);
  struct StaleLink {
    ReplOffset offset;
    int idle_ticks = 0;
  };

  [[nodiscard]] bool is_primary_lost() const {
    return !self().primary.is_none() && topology_.node(self().primary).id == lost_primary_;
  }
  [[nodiscard]] HeldData own_held_data() const;
  [[nodiscard]] bool is_ahead_of_primary(const DataPosition& loaded) const;

  const Uses uses_;
  GuardPhase phase_ = GuardPhase::kInactive;
  std::optional<DataPosition> position_;
  // The ID of this replica's primary while that primary reports data loss; otherwise none.
  NodeId lost_primary_;
  bool has_reported_ = false;
  NodeId synced_primary_;     // This replica's primary, once it has synced from that node.
  MonoTime served_at_{};      // When this replica's primary may last have accepted writes.
  MonoTime unasked_since_{};  // Since then, the primary has had a link and has not been recovering.
  // The ID of this replica's primary while that primary asks for reports; otherwise none.
  NodeId recovering_primary_;
  bool has_synced_in_recovery_ = false;
  std::optional<StaleLink> stale_link_;
  // The result of count_shard_keys(), and the topology revision, key count and position for which it holds.
  mutable std::uint64_t shard_keys_ = 0;
  mutable std::tuple<std::uint64_t, std::uint64_t, DataStamp> counted_at_;
};

}  // namespace skein::member
