// One attempt at a live copy, during which the primaries and slots of both ends stay the same. It subscribes,
// scans both ends, follows the changes and cuts over. Any doubt ends it, and the caller starts another one.
#pragma once

#include "fence.h"
#include "key_copier.h"

namespace skein::copy {

class Session {
 public:
  Session(Context& context, Fence& fence);

  // Succeeds when the target equals the source and has no marker. After a failure, the fence may be raised.
  // A dry run succeeds when nothing blocks the copy.
  Result<void> run();

  [[nodiscard]] Target& target() { return target_; }
  // Returns whether the session has ended during a cutover with a fence.
  [[nodiscard]] bool has_fenced() const { return has_fenced_; }
  [[nodiscard]] bool has_overflowed() const { return feed_.has_overflowed(); }

 private:
  Result<void> open();
  // Prints the plan, and fails if it has an obstacle.
  Result<void> present_plan();
  // Fails if something has happened since the plan for which it would have refused the fence.
  Result<void> check_fence_is_safe();
  // Fails if a standalone end has been replaced by one of its replicas.
  Result<void> check_successors();
  // Checks both ends, and updates the marker and the estimate.
  Result<void> poll(LayoutCheck check);
  // Waits for a signal or for at most `time`, and polls if that is due.
  Result<void> wait(milliseconds time);
  // Lifts a fence that could not be lifted after an earlier cutover, if another attempt is due.
  void retry_lift();
  void update_estimate();

  Result<void> scan();
  Result<void> scan_target();
  Result<void> scan_source();
  // Copies some pending keys, and the large keys that have been quiet for long enough.
  Result<void> follow();
  // Notes that `cause` has held up the cutover since that time. Returns false if the request has lapsed,
  // and fails if --cutover has waited too long.
  Result<bool> keep_waiting(std::string_view cause, MonoTime since);
  // Follows the source until `is_met` returns true, and prints the result of `describe` when it changes.
  // These three functions return the same as keep_waiting().
  Result<bool> hold_cutover(const std::function<bool()>& is_met, const std::function<std::string()>& describe,
                            std::string_view cause);
  Result<bool> await_workers();
  Result<bool> await_writers();
  [[nodiscard]] bool have_workers_stopped();

  // Copies as much as possible before the fence, and waits for the target's replicas. Returns the same as
  // keep_waiting().
  Result<bool> catch_up();
  // Copies all streams if a consumer group may have changed since they were last copied.
  Result<void> copy_streams();
  // These functions return why the pass does not count, or an empty string if it does.
  Result<std::string> run_last_pass();
  Result<std::string> find_lagging_replica();
  // Requires watches_keys(). `changed_keys` is the number of changes before the pass.
  Result<std::string> check_selected_keys(std::uint64_t changed_keys);
  Result<void> compare_counts();
  // Returns the same as run_last_pass().
  Result<std::string> cut_over();

  // Returns whether announcements show the writes, because the counters include those to keys that stay
  // behind.
  [[nodiscard]] bool watches_keys() const;
  // Returns the counters that must stand still during the last pass.
  [[nodiscard]] CallCounts list_writes() const;
  [[nodiscard]] std::uint64_t count_silent_writes() const;

  Context& context_;
  Fence& fence_;
  ChangeFeed feed_;
  Source source_;
  Target target_;
  KeyCopier copier_;
  MonoTime polled_at_{};
  MonoTime lift_due_at_{};
  milliseconds poll_time_{0};
  std::chrono::nanoseconds held_time_{0};
  CallCounts writes_before_scan_;
  std::uint64_t silent_writes_ = 0;
  bool may_streams_differ_ = false;
  bool is_open_ = false;
  bool seeks_workers_ = false;
  bool has_fenced_ = false;
  bool has_watched_keys_ = false;
  bool has_stray_keys_ = false;  // A node has keys in slots that it does not own.
  bool has_named_large_keys_ = false;
};

}  // namespace skein::copy
