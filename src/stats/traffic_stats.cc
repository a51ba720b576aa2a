#include <skein/stats/traffic_stats.h>

#include <algorithm>

namespace skein {

void TrafficStats::configure(const Thresholds& thresholds) {
  if (thresholds.counts_slots != thresholds_.counts_slots)
    slots_ = std::vector<CallCost>(thresholds.counts_slots ? kSlotCount : 0);
  thresholds_ = thresholds;
  update_inspect_ticks();
}

void TrafficStats::update_inspect_ticks() {
  const bool needs_all =
      wants_keys() || std::min(thresholds_.large_request, thresholds_.large_reply) < kNoticedBytes;
  inspect_ticks_ = needs_all ? 0 : std::min(thresholds_.slow, thresholds_.latency_event);
}

void TrafficStats::record(std::span<const std::string_view> keys, Slot slot, const CallCost& cost) {
  if (!slots_.empty()) slots_[slot.value].add(cost);
  if (is_tracking_keys() && !keys.empty()) hot_keys_->record(keys, slot, cost);
}

void TrafficStats::reset_slot(Slot slot) {
  if (!slots_.empty()) slots_[slot.value] = {};
}

void TrafficStats::reset_slots() { std::ranges::fill(slots_, CallCost{}); }

void TrafficStats::set_hot_keys(std::unique_ptr<HotKeys> session) {
  hot_keys_ = std::move(session);
  update_inspect_ticks();
}

void TrafficStats::stop_hot_keys(MonoTime now, CpuTime cpu) {
  hot_keys_->end = {now, cpu};
  update_inspect_ticks();
}

}  // namespace skein
