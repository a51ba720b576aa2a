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
constexpr milliseconds kPurgeInterval{100};

// This part of the limit is left for the kernel's buffers, and for the commands before the next check.
std::uint64_t margin_of(std::uint64_t limit) { return std::max(limit / 32, std::uint64_t{12} << 20); }

}  // namespace

bool SnapshotMemoryGuard::is_near_limit(const Inputs& inputs) {
  const auto is_near = [&] { return process_.read_resident() + margin_of(inputs.limit) > inputs.limit; };
  if (!is_near()) return false;
  if (inputs.now - attempt_.purged_at < kPurgeInterval && is_paced_) return true;
  attempt_.purged_at = inputs.now;
  process_.purge();
  return is_near();
}

bool SnapshotMemoryGuard::has_room(std::uint64_t bytes, std::uint64_t limit) {
  const auto fits = [&] { return process_.read_resident() + bytes + margin_of(limit) / 3 <= limit; };
  if (limit == 0 || fits()) return true;
  process_.purge();
  if (fits()) return true;
  is_paced_ = true;
  return false;
}

SnapshotMemoryGuard::Verdict SnapshotMemoryGuard::check(const Inputs& inputs) {
  Attempt& attempt = attempt_;
  const bool is_due = inputs.held >= attempt.checked_held + kCheckedGrowth ||
                      inputs.now - attempt.checked_at >= kCheckInterval;
  if (inputs.limit != 0 && inputs.held > kAlwaysAllowed && is_due) {
    attempt.checked_at = inputs.now;
    attempt.checked_held = inputs.held;
    if (!is_near_limit(inputs)) {
      attempt.budget = kNoBudget;
    } else if (!std::exchange(is_paced_, true) || inputs.now < paces_from_) {
      return Verdict::kCancel;
    } else if (!attempt.is_paused) {
      // The budget shrinks in small steps, so that each pause is short.
      attempt.budget = std::max(std::min(attempt.budget, inputs.held) - kCheckedGrowth, kAlwaysAllowed);
      attempt.has_paused = true;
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
  if (is_complete && !attempt_.has_paused) is_paced_ = false;
  attempt_ = {};
}

}  // namespace skein
