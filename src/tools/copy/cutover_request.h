// The operator's request for the cutover, which comes from SIGUSR1, from the terminal or from --cutover. A
// request lapses, so that the source is never fenced when the operator has stopped watching. Does no I/O.
#pragma once

#include <optional>
#include <string_view>

#include <skein/base/time.h>

namespace skein::copy {

class CutoverRequest {
 public:
  static constexpr seconds kLifetime{60};

  // The request of --cutover is permanent: it exists from the start, and does not lapse.
  explicit CutoverRequest(bool is_permanent) : is_permanent_(is_permanent) {}

  void on_signal(MonoTime now);
  // Takes a line from the terminal, and returns the answer, which may be empty. If `may_have_workers` is set,
  // the operator has to confirm that they are stopped.
  [[nodiscard]] std::string_view on_line(std::string_view line, bool may_have_workers, MonoTime now);
  // The operator has been told that workers hold up the cutover, so the next signal overrides that wait.
  void on_held_by_workers() { is_held_ = true; }
  // Withdraws a request that is older than kLifetime, and returns whether it has done so.
  [[nodiscard]] bool lapse(MonoTime now);

  [[nodiscard]] bool is_pending() const { return is_permanent_ || made_at_; }
  // Returns whether the cutover must not wait for workers.
  [[nodiscard]] bool is_forced() const { return is_forced_; }
  // --cutover leaves the terminal's input to the shell, unless the operator may want to type `force`.
  [[nodiscard]] bool wants_input() const { return !is_permanent_ || (is_held_ && !is_forced_); }

 private:
  bool is_permanent_;
  std::optional<MonoTime> made_at_;
  bool is_held_ = false;
  bool is_forced_ = false;
  bool has_asked_ = false;
};

}  // namespace skein::copy
