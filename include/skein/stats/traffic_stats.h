// The statistics that depend on an individual command's duration, size or keys: SLOWLOG's threshold,
// COMMANDLOG, CLUSTER SLOT-STATS and HOTKEYS.
//
// The dispatcher inspects a command only if its duration reaches `inspect_ticks`, or if its request or reply
// is large. While an enabled statistic needs every command, `inspect_ticks` is 0. Disabled statistics cost
// nothing.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include <skein/base/ticks.h>
#include <skein/stats/hot_keys.h>
#include <skein/stats/slowlog.h>

namespace skein {

class TrafficStats {
 public:
  static constexpr std::uint64_t kOff = UINT64_MAX;
  // The dispatcher always detects requests and replies of at least this size. A lower COMMANDLOG threshold
  // makes it inspect every command.
  static constexpr std::uint64_t kNoticedBytes = std::uint64_t{256} * 1024;

  struct Thresholds {
    Ticks slow = kOff;           // The minimum duration of a SLOWLOG entry.
    Ticks latency_event = kOff;  // The minimum duration of a LATENCY event.
    std::uint64_t large_request = kOff;
    std::uint64_t large_reply = kOff;
    bool counts_slots = false;
  };
  void configure(const Thresholds& thresholds);
  [[nodiscard]] const Thresholds& thresholds() const { return thresholds_; }
  [[nodiscard]] Ticks inspect_ticks() const { return inspect_ticks_; }

  // Returns whether slot statistics or a HOTKEYS session are active, in which case record() needs each
  // command's keys.
  [[nodiscard]] bool wants_keys() const { return !slots_.empty() || is_tracking_keys(); }
  // Adds a command's cost to the slot statistics and the HOTKEYS session, if they are active. `keys` is empty
  // for a command that has only a shard channel.
  void record(std::span<const std::string_view> keys, Slot slot, const CallCost& cost);

  [[nodiscard]] CallCost cost_of(Slot slot) const { return slots_.empty() ? CallCost{} : slots_[slot.value]; }
  void reset_slot(Slot slot);
  void reset_slots();

  // Returns the current or last HOTKEYS session, or null.
  [[nodiscard]] HotKeys* hot_keys() const { return hot_keys_.get(); }
  [[nodiscard]] bool is_tracking_keys() const { return hot_keys_ != nullptr && hot_keys_->is_active(); }
  void set_hot_keys(std::unique_ptr<HotKeys> session);
  void stop_hot_keys(MonoTime now, CpuTime cpu);

  Slowlog large_requests;
  Slowlog large_replies;

 private:
  void update_inspect_ticks();

  Ticks inspect_ticks_ = kOff;
  Thresholds thresholds_;
  std::vector<CallCost> slots_;  // Empty unless slots are counted.
  std::unique_ptr<HotKeys> hot_keys_;
};

}  // namespace skein
