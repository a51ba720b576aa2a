// One HOTKEYS session: finds the keys that use the most CPU time and network bytes, in bounded memory.
#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/random.h>
#include <skein/base/time.h>

namespace skein {

// Finds the keys with the highest total weight (CPU time or bytes), using the Space-Saving algorithm. When
// the table is full, the lighter half of the keys is dropped. A new key is ranked with an allowance equal to
// the weight of the heaviest dropped key, so that it can still displace old keys. Reported weights exclude
// the allowance, so they are never too high.
class TopKeys {
 public:
  static constexpr std::size_t kCapacity = 2048;
  static constexpr std::size_t kMaxKeyBytes = 1024;  // Longer names are truncated.

  void add(std::string_view key, std::uint64_t weight);
  // Returns up to `count` keys with their weights, the heaviest first.
  [[nodiscard]] std::vector<std::pair<std::string_view, std::uint64_t>> heaviest(std::size_t count) const;
  [[nodiscard]] std::size_t size() const { return keys_.size(); }

 private:
  struct Weight {
    std::uint64_t counted = 0;
    std::uint64_t allowance = 0;
  };
  struct Hash : std::hash<std::string_view> {
    using is_transparent = void;
  };
  void drop_lighter_half();

  std::unordered_map<std::string, Weight, Hash, std::equal_to<>> keys_;
  std::uint64_t heaviest_dropped_ = 0;
};

// The CPU time and network bytes used by one command.
struct CallCost {
  std::uint64_t ticks = 0;
  std::uint64_t bytes_in = 0;
  std::uint64_t bytes_out = 0;

  [[nodiscard]] std::uint64_t bytes() const { return bytes_in + bytes_out; }
  void add(const CallCost& other) {
    ticks += other.ticks;
    bytes_in += other.bytes_in;
    bytes_out += other.bytes_out;
  }
};

struct CpuTime {
  milliseconds user{0};
  milliseconds system{0};
};

class HotKeys {
 public:
  struct Options {
    bool by_cpu = false;
    bool by_net = false;
    std::size_t count = 10;
    std::optional<seconds> duration;
    std::uint64_t sample_ratio = 1;
    std::bitset<kSlotCount> slots;  // If none is set, all slots are tracked.
  };
  struct Moment {
    MonoTime at;
    CpuTime cpu;
  };

  HotKeys(const Options& chosen, Now now, CpuTime cpu, double tick_rate, std::uint64_t seed)
      : options(chosen),
        ticks_per_micro(tick_rate),
        selects_slots(chosen.slots.any()),
        started_at(now.wall),
        start{now.mono, cpu},
        random_(seed) {}

  // Adds a command's cost to the totals. If the command is sampled, also divides the cost evenly among its
  // keys.
  void record(std::span<const std::string_view> keys, Slot slot, const CallCost& cost);
  [[nodiscard]] bool is_active() const { return !end; }
  // Returns whether an active session has reached its DURATION.
  [[nodiscard]] bool is_due(MonoTime now) const {
    return is_active() && options.duration && now - start.at >= *options.duration;
  }

  const Options options;
  // The server keeps refining its estimate of this rate, but the report of a stopped session must not change.
  const double ticks_per_micro;
  const bool selects_slots;
  const UnixMillis started_at;
  const Moment start;
  std::optional<Moment> end;
  CallCost all;       // The total cost of all commands with keys.
  CallCost selected;  // The cost of the commands in the selected slots.
  CallCost sampled;   // The cost of the sampled commands in the selected slots.
  TopKeys by_cpu;     // The weights are CPU clock ticks.
  TopKeys by_net;

 private:
  Random random_;
};

}  // namespace skein
