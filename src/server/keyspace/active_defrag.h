// Implements activedefrag. It measures fragmentation once a second, and runs passes over the keyspace in
// short slices while the thresholds are exceeded.
#pragma once

#include <cstdint>

#include <skein/base/backoff.h>
#include <skein/keyspace/defragmenter.h>
#include <skein/services/info_facts.h>

#include "slice_timer.h"

namespace skein {

class CommandStats;
class Config;
class Loading;
class Log;
class Snapshots;
struct Settings;

struct Fragmentation {
  std::uint64_t allocated = 0;
  std::uint64_t wasted = 0;  // The unused bytes in pages that also hold allocations.

  [[nodiscard]] std::uint64_t percent() const { return allocated == 0 ? 0 : 100 * wasted / allocated; }
};

// Returns the percentage of the main thread's time that a defragmentation pass should use, or 0 if no pass is
// needed. `continues` means that defragmentation is already under way, in which case
// active-defrag-ignore-bytes does not apply.
[[nodiscard]] int choose_defrag_effort(const Settings& settings, const Fragmentation& memory, bool continues);
// Returns whether DOCTOR should suggest activedefrag.
[[nodiscard]] bool should_suggest_defrag(const Settings& settings, const Fragmentation& memory);

class ActiveDefrag {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Log& log;
    Keyspace& keyspace;
    CommandStats& stats;
    Turn& turn;
    const Loading& loading;
    const Snapshots& snapshots;
  };
  explicit ActiveDefrag(Parts parts)
      : parts_(parts),
        defragmenter_(parts.keyspace),
        slices_(parts.loop, parts.turn, [this] { run_slice(); }) {}

  void on_cron(MonoTime now);

  // Returns the latest measurement. Fragmentation is measured even while activedefrag is off.
  [[nodiscard]] const Fragmentation& fragmentation() const { return memory_; }
  [[nodiscard]] DefragFigures figures() const;
  void reset_statistics();

 private:
  [[nodiscard]] bool must_pause() const;
  void measure(MonoTime now);
  void start_pass(bool continues, MonoTime now);
  void run_slice();
  void finish_pass(MonoTime now);
  void stop(MonoTime now);

  Parts parts_;
  Defragmenter defragmenter_;
  SliceTimer slices_;
  // Delays the next pass if the previous pass freed little memory.
  Backoff backoff_{seconds{1}, seconds{64}};
  Fragmentation memory_;
  MonoTime measured_at_{};
  int effort_ = 0;                    // The CPU percentage of the current pass, or 0 if there is none.
  std::uint64_t wasted_at_most_ = 0;  // The peak of `memory_.wasted` during the current pass.
  MonoTime pass_started_at_{};
  nanoseconds finished_passes_time_{};
};

}  // namespace skein
