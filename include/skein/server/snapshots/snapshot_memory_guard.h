// Keeps a background snapshot from taking the process over its container's memory limit. Does no I/O.
//
// A snapshot's memory grows while keys change faster than the disk or peer takes their old values. Near the
// limit, the snapshot is cancelled. The next one is *paced*: it pauses writes instead, until its memory has
// shrunk, and is cancelled only if it makes no progress during a pause.
#pragma once

#include <cstdint>

#include <skein/base/time.h>

namespace skein {

class SnapshotMemoryGuard {
 public:
  // A socket with a large buffer shows the progress of a slow peer only every few seconds.
  static constexpr seconds kStall{5};
  // After a stall, no snapshot pauses writes for this long, because the disk or peer may still be stalled.
  static constexpr seconds kAfterStall{60};

  // The guard calls these rarely.
  class Process {
   public:
    virtual ~Process() = default;
    // Returns the memory that counts towards the limit.
    [[nodiscard]] virtual std::uint64_t read_resident() = 0;
    // Returns the allocator's unused pages to the kernel.
    virtual void purge() = 0;
  };
  explicit SnapshotMemoryGuard(Process& process) : process_(process) {}

  enum class Verdict : std::uint8_t { kContinue, kPauseWrites, kCancel, kCancelStalled };
  struct Inputs {
    MonoTime now;
    std::uint64_t limit;     // The container's limit, or 0.
    std::uint64_t held;      // The snapshot's memory.
    std::uint64_t progress;  // It grows whenever the snapshot's writer makes progress.
  };
  // Call this between commands.
  [[nodiscard]] Verdict check(const Inputs& inputs);
  // Returns whether the process can grow by `bytes` in the middle of a command, which cannot be paused. If
  // not, the snapshot must be cancelled.
  [[nodiscard]] bool has_room(std::uint64_t bytes, std::uint64_t limit);
  // Must be called when a snapshot ends. `is_complete` is false if it has failed or was cancelled.
  void on_ended(bool is_complete);

 private:
  static constexpr std::uint64_t kNoBudget = UINT64_MAX;
  struct Attempt {
    std::uint64_t budget = kNoBudget;  // Writes are paused while the snapshot holds more.
    MonoTime checked_at{};
    std::uint64_t checked_held = 0;
    MonoTime purged_at{};
    std::uint64_t progress = 0;
    MonoTime progress_at{};
    bool is_paused = false;
    bool has_paused = false;
  };

  [[nodiscard]] bool is_near_limit(const Inputs& inputs);

  Process& process_;
  bool is_paced_ = false;
  MonoTime paces_from_{};
  Attempt attempt_;
};

}  // namespace skein
