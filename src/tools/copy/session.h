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
  Result<void> run();

  [[nodiscard]] Target& target() { return target_; }
  // Returns whether the session has ended during a cutover with a fence.
  [[nodiscard]] bool has_fenced() const { return has_fenced_; }
  [[nodiscard]] bool has_overflowed() const { return feed_.has_overflowed(); }

 private:
  Result<void> open();
  Result<void> check_fence();
  // Fails if a standalone end has been replaced by one of its replicas.
  Result<void> check_successors();
  // Checks both ends, and updates the marker and the estimate.
  Result<void> poll(LayoutCheck check);
  // Waits for a signal or for at most `time`, and polls if that is due.
  Result<void> wait(milliseconds time);
  void update_estimate();

  Result<void> scan_target();
  Result<void> scan_source();
  // Copies some pending keys, and the large keys that have been quiet for long enough.
  Result<void> follow();
  // Follows the source until `is_met` returns true. Prints `reason` if it has to wait.
  Result<void> follow_until(const std::function<bool()>& is_met, std::string_view reason);
  Result<void> await_workers();
  Result<void> await_writers();

  // Copies as much as possible before the fence, and waits for the target's replicas.
  Result<void> catch_up();
  // Copies all streams if a consumer group may have changed since they were last copied.
  Result<void> copy_streams();
  // Returns why the pass does not count, or an empty string if it does.
  Result<std::string> run_last_pass();
  Result<void> compare_counts();
  // Returns the same as run_last_pass().
  Result<std::string> cut_over();

  [[nodiscard]] std::uint64_t count_writes(bool with_blocking) const;
  [[nodiscard]] std::uint64_t count_silent_writes() const;

  Context& context_;
  Fence& fence_;
  ChangeFeed feed_;
  Source source_;
  Target target_;
  KeyCopier copier_;
  MonoTime polled_at_{};
  milliseconds poll_time_{0};
  QuietTime writers_;
  std::uint64_t writes_before_scan_ = 0;
  std::uint64_t silent_writes_ = 0;
  bool may_streams_differ_ = false;
  bool is_open_ = false;
  bool has_fenced_ = false;
  bool has_stray_keys_ = false;  // A node has keys in slots that it does not own.
  bool has_named_large_keys_ = false;
};

}  // namespace skein::copy
