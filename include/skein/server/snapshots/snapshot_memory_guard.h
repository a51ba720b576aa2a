// Keeps a background snapshot from taking the process over its container's memory limit. Does no I/O.
//
// A snapshot's memory grows while keys change faster than the disk or peer takes their old values. Near the
// limit, the snapshot is cancelled. The next one is *paced*: it pauses writes instead, until its memory has
// shrunk, and is cancelled only if it makes no progress during a pause.
#pragma once

#include <cstdint>

#include <skein/base/function_ref.h>
#include <skein/base/time.h>

namespace skein {

class SnapshotMemoryGuard {
 public:
  static constexpr seconds kStall{2};
  // After a stall, no snapshot pauses writes for this long, because the disk or peer may still be stalled.
  static constexpr seconds kAfterStall{60};

  enum class Verdict : std::uint8_t { kContinue, kPauseWrites, kCancel, kCancelStalled };
  struct Inputs {
    MonoTime now;
    std::uint64_t limit;     // The container's limit, or 0.
    std::uint64_t held;      // The snapshot's memory.
    std::uint64_t progress;  // It grows whenever the snapshot's writer makes progress.
  };

  // `read_resident` returns the resident memory of the process. It is called rarely.
  [[nodiscard]] Verdict check(const Inputs& inputs, FunctionRef<std::uint64_t()> read_resident);
  // Must be called when a snapshot ends. `is_complete` is false if it has failed or was cancelled.
  void on_ended(bool is_complete);
  [[nodiscard]] bool has_paused_writes() const { return attempt_.budget != kNoBudget; }

 private:
  static constexpr std::uint64_t kNoBudget = UINT64_MAX;
  struct Attempt {
    std::uint64_t budget = kNoBudget;  // Writes are paused while the snapshot holds more.
    MonoTime checked_at{};
    std::uint64_t checked_held = 0;
    std::uint64_t progress = 0;
    MonoTime progress_at{};
    bool is_paused = false;
  };

  bool is_paced_ = false;
  MonoTime paces_from_{};
  Attempt attempt_;
};

}  // namespace skein
