// The operator's side of a live copy: signals, progress and messages.
#pragma once

#include <csignal>
#include <cstdint>
#include <set>
#include <string>

#include <skein/base/result.h>

#include "backup/progress.h"

namespace skein::copy {

enum class State : std::uint8_t { kScanning, kFollowing, kCutover, kSaving, kDone };

struct Progress {
  std::uint64_t copied = 0;  // A key counts each time that it is copied.
  std::uint64_t pending = 0;
  std::uint64_t cutover_ms = 0;
};

class Console {
 public:
  // Blocks the signals that it handles, so it must be created before any other thread.
  Console();

  // Receives signals for this long, and shows the progress if that is due. Fails after a termination signal.
  Result<void> wait(milliseconds time);
  [[nodiscard]] int cutover_signals() const { return cutover_signals_; }

  void enter(State state);
  [[nodiscard]] Progress& progress() { return progress_; }
  void warn_once(const std::string& text);

  // Returns an error after which the copy must not be retried.
  [[nodiscard]] Error fail(std::string cause);
  [[nodiscard]] bool has_failed() const { return has_failed_; }

 private:
  [[nodiscard]] std::string describe() const;

  sigset_t signals_{};
  int cutover_signals_ = 0;
  bool has_failed_ = false;
  bool is_terminal_;
  ProgressLine line_{"", 0};
  std::optional<State> state_;
  Progress progress_;
  MonoTime shown_at_{};
  std::set<std::string> warnings_;
};

// Returns a key's name as it appears in messages.
[[nodiscard]] std::string show_key(std::string_view key);

}  // namespace skein::copy
