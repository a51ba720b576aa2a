#include <algorithm>

#include <skein/base/dataset_order.h>

#include "guard_state.h"
#include "versions.h"

namespace skein::member {

namespace {

// A primary that is down for the node timeout plus this long has normally been replaced.
constexpr seconds kLongestAbsence{10};
// A primary that is loading has asked its replicas for their data this long after its links came up.
constexpr milliseconds kLongestTimeToAsk{1500};
// This is counted in ticks, so that a replica reads its socket after a stall of its own.
constexpr int kIdleTicksOfStaleLink = 3;

}  // namespace

bool GuardState::asks(NodeIndex to) const {
  return phase_ != GuardPhase::kInactive && !to.is_none() && settings_.mark_packets &&
         announced(to).is_skein() && topology_.node(to).primary == kSelf;
}

std::optional<HeldData> GuardState::held_data_for(NodeIndex to) const {
  // A primary that is loading an AOF has no position with which it could ask.
  const bool is_sent = is_active() || (phase_ == GuardPhase::kLoading && !position_);
  return is_sent && asks(to) ? std::optional(HeldData{.is_lost = is_active()}) : std::nullopt;
}

bool GuardState::awaits_lent_replica(NodeIndex index) const {
  const Node& node = topology_.node(index);
  return node.id == shared_.exchange_partner && node.is_replica() &&
         (node.primary == kSelf || health_.at(index).offset == ReplOffset{});
}

std::uint64_t GuardState::count_shard_keys() const {
  const NodeIndex owner = self().primary.is_none() ? kSelf : self().primary;
  const std::size_t slots = topology_.node(owner).slot_count;
  // A replica group owns all slots, and does not count its keys by slot.
  if (slots == 0 || slots == kSlotCount || keys_.total_keys() == 0) return keys_.total_keys();
  if (const std::tuple now(topology_.revision(), keys_.total_keys(), data_.stamp);
      std::exchange(counted_at_, now) != now) {
    shard_keys_ = 0;
    topology_.slots_of(owner).for_each([&](Slot slot) { shard_keys_ += keys_.keys_in(slot); });
  }
  return shard_keys_;
}

HeldData GuardState::own_held_data() const {
  return {.is_whole = data_.is_whole,
          .is_current = data_age_.at(shared_.last_tick) != milliseconds::max(),
          .is_loading = data_.is_loading && !data_.is_whole,
          .keys = count_shard_keys(),
          .last_write = data_.stamp.last_write,
          .is_placed = data_.is_placed_file,
          .is_overdue = has_synced_from_primary() && shared_.last_tick - served_at_ > settings_.node_timeout};
}

bool GuardState::has_shard_data() const { return data_.is_whole && count_shard_keys() > 0; }

bool GuardState::expects_data(const Arrival& ping) const {
  // A lent replica shows with offset 0 that it still has its former primary's data.
  const bool is_lent = !shared_.exchange_partner.is_none() && data_.offset != ReplOffset{};
  return data_.awaits_full_sync && !is_lent && (!ping.sender_is_settled || ping.packet.held_data);
}

bool GuardState::can_supply_data() const {
  return has_shard_data() || (data_.is_whole && uses_.versions.own());
}

void GuardState::learn_loss(const Arrival& arrival) {
  if (self().primary != arrival.sender) return;
  const std::optional<HeldData>& held = arrival.packet.held_data;
  if (arrival.packet.type == MessageType::kPing && !arrival.packet.paused) {
    if (held || arrival.packet.data_position) {
      has_reported_ = true;
      recovering_primary_ = arrival.packet.sender;
    } else if (arrival.packet.replica_of.is_none()) {
      recovering_primary_ = {};
    }
  }
  if (held && held->is_lost) lost_primary_ = topology_.node(arrival.sender).id;
  // Only a PING without a data loss report clears `lost_primary_`. A PONG may be a broadcast, which never
  // carries that report.
  if (!held && arrival.packet.type == MessageType::kPing) lost_primary_ = {};
}

std::optional<DataPosition> GuardState::position_for(NodeIndex to) const {
  if (!asks(to)) return std::nullopt;
  // An empty primary that serves no longer reports a loss, so it asks with the position of its empty dataset.
  std::optional<DataPosition> loaded = position_ || is_active() ? position_ : own_position();
  const MonoTime now = std::max(shared_.last_tick, shared_.started);
  if (loaded) loaded->running = std::chrono::duration_cast<milliseconds>(now - shared_.started);
  return loaded;
}

void GuardState::check_primary_link(const Arrival& arrival) {
  const Packet& ping = arrival.packet;
  if (!arrival.sender_is_settled || self().primary != arrival.sender || ping.type != MessageType::kPing ||
      ping.paused || !ping.dataset || (!ping.held_data && !ping.data_position))
    return;
  // A primary takes its generation before it serves a sync.
  const bool is_current = ping.dataset->is_from_primary && ping.dataset->stamp.id == data_.replication_id;
  if (!is_current && !stale_link_ && data_.is_replicating && data_.primary_link_up)
    stale_link_ = StaleLink{data_.offset};
}

void GuardState::close_stale_link() {
  if (!stale_link_) return;
  if (stale_link_->offset != data_.offset) stale_link_ = StaleLink{data_.offset};
  if (++stale_link_->idle_ticks < kIdleTicksOfStaleLink) return;
  outbox_.push(ClosePrimaryLink{});
  stale_link_.reset();
}

// The primary may have accepted writes while only this replica was cut off from it.
void GuardState::update_served_at(bool is_synced) {
  const MonoTime now = shared_.last_tick;
  if (is_synced || self().primary.is_none()) {
    served_at_ = now;
    return;
  }
  const NodeIndex primary = self().primary;
  const MonoTime heard_at = health_.at(primary).data_received;
  if (!recovering_primary_.is_none() || !tables_.links[primary.value].out_is_up) unasked_since_ = now;
  if (heard_at - unasked_since_ > kLongestTimeToAsk)
    served_at_ = std::min(now, heard_at + settings_.node_timeout / 2);
  // The other nodes must still hear a primary that they have not marked FAIL by now.
  if (now - heard_at > 2 * settings_.node_timeout && !topology_.node(primary).has_failed()) served_at_ = now;
}

void GuardState::on_data(bool is_synced) {
  if (!data_.primary_link_up || !data_.is_replicating) stale_link_.reset();
  const NodeId primary = self().primary.is_none() ? NodeId{} : topology_.node(self().primary).id;
  if (primary != synced_primary_) synced_primary_ = is_synced ? primary : NodeId{};
  if (primary != recovering_primary_) recovering_primary_ = {};
  update_served_at(is_synced);
  has_synced_in_recovery_ =
      !recovering_primary_.is_none() && (has_synced_in_recovery_ || (is_synced && !stale_link_));
}

// Without versions, a higher offset counts only if this replica continues the replication ID that its primary
// has loaded, or was replicating from that primary until the restart.
bool GuardState::is_ahead_of_primary(const DataPosition& loaded) const {
  if (uses_.versions.own() && uses_.versions.generation_of(loaded.history)) {
    return is_newer(compare_datasets(DatasetPosition::of(data_.stamp),
                                     DatasetPosition::of({loaded.history, loaded.offset, loaded.offset})));
  }
  const bool was_replicating =
      has_synced_from_primary() &&
      data_age_.at(shared_.last_tick) - loaded.running <= settings_.node_timeout + kLongestAbsence;
  return keys_.is_ahead_of(loaded) ||
         (was_replicating && data_.last_write.value_or(data_.offset) > loaded.offset);
}

std::optional<HeldData> GuardState::answer_about_data(const Arrival& arrival) const {
  const auto& loaded = arrival.packet.data_position;
  if (!arrival.sender_is_settled || self().primary != arrival.sender || !settings_.mark_packets ||
      (!loaded && !arrival.packet.held_data) || stale_link_)
    return std::nullopt;
  // A full sync from the primary's earlier process can still be completed.
  const auto& primary = arrival.packet.dataset;
  if (primary && !primary->is_from_primary && data_.awaits_full_sync && !data_.is_loading)
    return std::nullopt;
  HeldData held = own_held_data();
  // The version stays, so that the primary does not keep waiting for the data that a PSYNC has shown.
  if (data_.has_outdated_file) {
    held.keys = 0;
    held.last_write = ReplOffset{};
  }
  held.is_ahead = loaded && held.is_whole && held.keys > 0 && is_ahead_of_primary(*loaded);
  return held;
}

std::optional<DataPosition> GuardState::own_position() const {
  if (data_.stamp.id.is_none()) return std::nullopt;
  return DataPosition{data_.stamp.id, data_.stamp.offset};
}

}  // namespace skein::member
