// The plan that a live copy prints before its first write. Does no I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>

namespace skein::copy {

class Plan {
 public:
  // The plan shows its rows in this order.
  enum class Topic : std::uint8_t {
    kSource,
    kTarget,
    kData,
    kMemory,
    kMethod,
    kPause,
    kFence,
    kWorkers,
    kDiffers,
    kNote,
    kUnchecked
  };

  void add(Topic topic, std::string text);
  // `downtime_advice` tells how to avoid the obstacle by stopping the writers. It is left out while an
  // obstacle without such advice remains, because the application would be stopped in vain.
  void add_obstacle(std::string text, std::string downtime_advice = {});

  [[nodiscard]] std::string text() const;
  // Fails with all obstacles.
  [[nodiscard]] Result<void> verdict() const;

 private:
  struct Row {
    Topic topic;
    std::string text;
  };
  struct Obstacle {
    std::string text;
    std::string downtime_advice;
  };

  std::vector<Row> rows_;
  std::vector<Obstacle> obstacles_;
};

// The memory that one primary of the target can give to keys.
struct Capacity {
  std::uint64_t bytes;  // UINT64_MAX if it has no maxmemory.
  std::size_t slots;
};

enum class Fit : std::uint8_t { kNoLimit, kFits, kMayNotFit, kDoesNotFit };

// The keys take `bytes` at the source, and at least `least_bytes` on any server. They are assumed to spread
// evenly over the slots, but kDoesNotFit holds however they spread.
[[nodiscard]] Fit decide_fit(std::uint64_t bytes, std::uint64_t least_bytes,
                             const std::vector<Capacity>& shards);

// Returns a size such as "1.5 MB".
[[nodiscard]] std::string show_bytes(std::uint64_t bytes);

}  // namespace skein::copy
