#include <skein/server/snapshots/snapshot_memory_guard.h>

#include <algorithm>
#include <utility>

namespace skein {

namespace {

// A snapshot may always hold this much. It covers the queue that the walk itself fills.
constexpr std::uint64_t kAlwaysAllowed = std::uint64_t{8} << 20;
// The resident memory is read again after this much growth or time.
constexpr std::uint64_t kCheckedGrowth = std::uint64_t{1} << 20;
constexpr milliseconds kCheckInterval{10};

// The rest of the limit is for the kernel's buffers, and for the commands that run before the next check.
bool is_near_limit(std::uint64_t resident, std::uint64_t limit) {
  return resident + std::max(limit / 32, std::uint64_t{12} << 20) > limit;
}

}  // namespace

SnapshotMemoryGuard::Verdict SnapshotMemoryGuard::check(const Inputs& inputs,
                                                        FunctionRef<std::uint64_t()> read_resident) {
  Attempt& attempt = attempt_;
  const bool is_due = inputs.held >= attempt.checked_held + kCheckedGrowth ||
                      inputs.now - attempt.checked_at >= kCheckInterval;
  if (inputs.limit != 0 && inputs.held > kAlwaysAllowed && !attempt.is_paused && is_due) {
    attempt.checked_at = inputs.now;
    attempt.checked_held = inputs.held;
    if (is_near_limit(read_resident(), inputs.limit)) {
      if (!std::exchange(is_paced_, true) || inputs.now < paces_from_) return Verdict::kCancel;
      // The budget shrinks in small steps, so that each pause is short.
      attempt.budget = std::max(std::min(attempt.budget, inputs.held) - kCheckedGrowth, kAlwaysAllowed);
    }
  }
  const bool was_paused = std::exchange(attempt.is_paused, inputs.limit != 0 && inputs.held > attempt.budget);
  if (std::exchange(attempt.progress, inputs.progress) != inputs.progress || !was_paused)
    attempt.progress_at = inputs.now;
  if (!attempt.is_paused) return Verdict::kContinue;
  if (inputs.now - attempt.progress_at < kStall) return Verdict::kPauseWrites;
  paces_from_ = inputs.now + kAfterStall;
  return Verdict::kCancelStalled;
}

void SnapshotMemoryGuard::on_ended(bool is_complete) {
  if (is_complete && !has_paused_writes()) is_paced_ = false;
  attempt_ = {};
}

}  // namespace skein
