#include <algorithm>

#include "guard_state.h"

namespace skein::member {

namespace {

// A primary that is down for the node timeout plus this long has normally been replaced.
constexpr seconds kLongestAbsence{10};
constexpr std::size_t kMaxKnownIds = 16;

}  // namespace

std::optional<HeldData> GuardState::held_data_for(NodeIndex to) const {
  if (to.is_none() || !settings_.mark_packets || !health_.at(to).marks_packets) return std::nullopt;
  if (is_active() && topology_.node(to).primary == kSelf) return HeldData{.is_lost = true};
  if (self().primary == to && is_primary_lost()) return own_held_data();
  return std::nullopt;
}

// Counts only keys in the primary's slots, because a replica that changed shards may still hold other keys.
HeldData GuardState::own_held_data() const {
  std::uint64_t keys = 0;
  if (const NodeIndex primary = self().primary; topology_.node(primary).slot_count == 0) {
    keys = keys_.total_keys();
  } else {
    topology_.slots_of(primary).for_each([&](Slot slot) { keys += keys_.keys_in(slot); });
  }
  return {.is_whole = data_.is_whole,
          .is_current = data_age_.at(shared_.last_tick) != milliseconds::max(),
          .is_loading = data_.is_loading && !data_.is_whole,
          .keys = keys};
}

bool GuardState::has_shard_data() const {
  const HeldData held = own_held_data();
  return held.is_whole && held.keys > 0;
}

void GuardState::learn_loss(const Arrival& arrival) {
  if (self().primary != arrival.sender) return;
  const std::optional<HeldData>& held = arrival.packet.held_data;
  if (held && held->is_lost) lost_primary_ = topology_.node(arrival.sender).id;
  // Only a PING without a data loss report clears `lost_primary_`. A PONG may be a broadcast, which never
  // carries that report.
  if (!held && arrival.packet.type == MessageType::kPing) lost_primary_ = {};
}

std::optional<DataPosition> GuardState::position_for(NodeIndex to) const {
  if (!position_ || to.is_none() || !settings_.mark_packets || !health_.at(to).marks_packets)
    return std::nullopt;
  if (topology_.node(to).primary != kSelf) return std::nullopt;
  DataPosition place = *position_;
  const MonoTime now = std::max(shared_.last_tick, shared_.started);
  place.running = std::chrono::duration_cast<milliseconds>(now - shared_.started);
  return place;
}

void GuardState::on_data(bool is_synced) {
  if (is_synced && !self().primary.is_none()) {
    synced_id_ = data_.replication_id;
    synced_primary_ = topology_.node(self().primary).id;
  }
  for (const ReplicationId& id : {data_.former_replication_id, data_.replication_id}) {
    if (id.is_none() || std::ranges::find(known_ids_, id) != known_ids_.end()) continue;
    if (known_ids_.size() == kMaxKnownIds) known_ids_.erase(known_ids_.begin());
    known_ids_.push_back(id);
  }
}

bool GuardState::predates_last_sync(const ReplicationId& id) const {
  return synced_id_ == data_.replication_id && id != synced_id_ &&
         std::ranges::find(known_ids_, id) != known_ids_.end();
}

// Builds this replica's answer to a restarted primary that asks whether the replica has newer data.
// Replication IDs alone cannot tell, because only one previous ID is kept and several promotions may have
// followed the primary's last save. So a replica with a higher offset also counts as ahead if it was
// replicating until the primary went down, or if the primary has loaded a replication ID that the replica
// used before its last sync.
std::optional<HeldData> GuardState::answer_about_data(const Arrival& arrival) const {
  const auto& place = arrival.packet.data_position;
  if (!arrival.sender_is_settled || self().primary != arrival.sender) return std::nullopt;
  if (!place) return arrival.packet.held_data ? held_data_for(arrival.sender) : std::nullopt;
  HeldData held = own_held_data();
  const milliseconds silence = data_age_.at(shared_.last_tick);
  // If this replica has not synced since its primary was promoted, the two nodes' offsets beyond the
  // promotion refer to different writes and cannot be compared.
  const std::optional<ReplOffset> promoted_at = links(arrival.sender).offset_as_replica;
  const bool has_diverged = promoted_at && place->offset >= *promoted_at;
  // A restarted replica does not know the offset of the promotion, so it checks instead whether its last sync
  // was from a different primary.
  const bool has_other_source = !promoted_at && !synced_primary_.is_none() &&
                                synced_primary_ != arrival.packet.sender &&
                                data_.primary_silence == milliseconds::max();
  const bool followed_to_the_end =
      !has_other_source && silence - place->running <= settings_.node_timeout + kLongestAbsence;
  const bool has_later_writes = !has_diverged && silence != milliseconds::max() &&
                                data_.last_write.value_or(data_.offset) > place->offset &&
                                (followed_to_the_end || predates_last_sync(place->history));
  held.is_ahead = held.is_whole && held.keys > 0 && (has_later_writes || keys_.is_ahead_of(*place));
  return held;
}

std::optional<DataPosition> GuardState::own_position() const {
  if (data_.replication_id.is_none() || data_.offset == DataStatus::kUnknownOffset) return std::nullopt;
  return DataPosition{data_.replication_id, data_.offset};
}

}  // namespace skein::member
