#include "active_defrag.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/memory.h>
#include <skein/config/config.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/log/log.h>
#include <skein/server/snapshots/loading.h>
#include <skein/server/snapshots/snapshots.h>
#include <skein/stats/command_stats.h>

namespace skein {

namespace {

// The upper limit for active-defrag-max-scan-fields. With Redis's default of 1,000, one step would take
// longer than a time slice.
constexpr std::uint64_t kMaxPartsPerStep = 64;

}  // namespace

int choose_defrag_effort(const Settings& settings, const Fragmentation& memory, bool continues) {
  // Sanitizer builds have no allocator statistics. They always defragment, so that stale pointers are found.
  if (memory.allocated == 0) return settings.active_defrag_cycle_max;
  const auto percent = static_cast<std::int64_t>(memory.percent());
  const int lower = settings.active_defrag_threshold_lower;
  const int upper = settings.active_defrag_threshold_upper;
  if (percent < lower || (!continues && memory.wasted < settings.active_defrag_ignore_bytes)) return 0;
  const int least = settings.active_defrag_cycle_min;
  const int most = settings.active_defrag_cycle_max;
  if (percent >= upper) return most;
  return std::min(most, least + static_cast<int>((percent - lower) * (most - least) / (upper - lower)));
}

bool should_suggest_defrag(const Settings& settings, const Fragmentation& memory) {
  constexpr std::uint64_t kHighPercent = 40;
  return !settings.activedefrag && memory.percent() >= kHighPercent &&
         memory.wasted >= settings.active_defrag_ignore_bytes;
}

// Defragmentation pauses during loading, because the loader holds pointers to entries. It also pauses while a
// snapshot runs, which needs the same idle time.
bool ActiveDefrag::must_pause() const { return parts_.loading.is_loading() || parts_.snapshots.is_running(); }

void ActiveDefrag::measure(MonoTime now) {
  const AllocatorFigures figures = read_allocator_figures();
  memory_ = {.allocated = figures.allocated,
             .wasted = figures.active - std::min(figures.allocated, figures.active)};
  wasted_at_most_ = std::max(wasted_at_most_, memory_.wasted);
  measured_at_ = now;
}

void ActiveDefrag::on_cron(MonoTime now) {
  const bool is_due = now - measured_at_ >= seconds{1};
  if (!parts_.config->activedefrag) {
    stop(now);
    backoff_.reset();
    if (is_due) measure(now);
    return;
  }
  if (is_due || (effort_ == 0 && now >= backoff_.retry_at())) measure(now);
  if (must_pause()) return;
  if (effort_ == 0 && now >= backoff_.retry_at()) start_pass(false, now);
  if (effort_ == 0) return;
  // As in Redis, raise the CPU percentage if fragmentation grows during a pass, but do not lower it as
  // fragmentation falls.
  effort_ = std::min(std::max(effort_, choose_defrag_effort(parts_.config.settings(), memory_, true)),
                     parts_.config->active_defrag_cycle_max);
  if (!slices_.is_scheduled()) slices_.schedule({}, 1);
}

void ActiveDefrag::start_pass(bool continues, MonoTime now) {
  effort_ = choose_defrag_effort(parts_.config.settings(), memory_, continues);
  if (effort_ == 0) return;
  pass_started_at_ = now;
  wasted_at_most_ = memory_.wasted;
  parts_.log.verbose(fmt::format("Starting active defrag, frag={}%, frag_bytes={}, cpu={}%",
                                 memory_.percent(), memory_.wasted, effort_));
}

void ActiveDefrag::run_slice() {
  if (effort_ == 0 || !parts_.config->activedefrag || must_pause()) return;
  const std::uint64_t parts = std::min(parts_.config->active_defrag_max_scan_fields, kMaxPartsPerStep);
  const MonoTime start = read_boot_clock();
  MonoTime now = start;
  bool has_more = true;
  while (has_more && now - start < SliceTimer::kSlice) {
    has_more = defragmenter_.step(parts);
    now = read_boot_clock();
  }
  const auto took = std::chrono::duration_cast<microseconds>(now - start);
  parts_.stats.events.add("active-defrag-cycle", took, parts_.keyspace.context().now);
  if (!has_more) finish_pass(now);
  if (effort_ != 0) slices_.schedule(took, effort_ / 100.0);
}

void ActiveDefrag::finish_pass(MonoTime now) {
  measure(now);
  parts_.log.verbose(fmt::format("Active defrag done in {}ms, frag={}%, frag_bytes={}",
                                 std::chrono::duration_cast<milliseconds>(now - pass_started_at_).count(),
                                 memory_.percent(), memory_.wasted));
  stop(now);
  if (memory_.wasted < wasted_at_most_ - wasted_at_most_ / 16) {
    backoff_.reset();
    start_pass(true, now);
  } else {
    backoff_.on_failure(now);
  }
}

void ActiveDefrag::stop(MonoTime now) {
  if (effort_ == 0) return;
  effort_ = 0;
  finished_passes_time_ += now - pass_started_at_;
  defragmenter_.restart();
}

DefragFigures ActiveDefrag::figures() const {
  const Defragmenter::Statistics& counted = defragmenter_.statistics();
  const nanoseconds current = effort_ == 0 ? nanoseconds{0} : read_boot_clock() - pass_started_at_;
  return {.cpu_percent = effort_,
          .hits = counted.allocations.hits,
          .misses = counted.allocations.misses,
          .key_hits = counted.key_hits,
          .key_misses = counted.key_misses,
          .total_time = std::chrono::duration_cast<milliseconds>(finished_passes_time_ + current),
          .current_time = std::chrono::duration_cast<milliseconds>(current)};
}

void ActiveDefrag::reset_statistics() {
  defragmenter_.reset_statistics();
  finished_passes_time_ = {};
}

}  // namespace skein
