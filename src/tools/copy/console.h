// The operator's side of a live copy: signals, typed commands, progress and messages.
#pragma once

#include <csignal>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <skein/base/result.h>

#include "backup/progress.h"
#include "cutover_request.h"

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
  explicit Console(bool cuts_over_at_once);

  // Receives signals for this long, reads the terminal, and shows the progress if that is due. Fails after a
  // termination signal.
  Result<void> wait(milliseconds time);
  [[nodiscard]] bool is_interrupted() const { return is_interrupted_; }
  // Returns whether the operator can type commands now.
  [[nodiscard]] bool is_interactive() const;

  [[nodiscard]] CutoverRequest& request() { return request_; }
  // Withdraws a request that is too old, and says that `cause` has delayed it. Returns whether it has done
  // so.
  bool lapse_request(std::string_view cause);
  // If the source has popped, a typed request needs a confirmation.
  void note_pops(bool has_popped) { has_popped_ = has_popped_ || has_popped; }

  void enter(State state);
  [[nodiscard]] Progress& progress() { return progress_; }
  // Until the first call of release_warnings(), warnings are kept for the plan instead of being printed.
  void warn_once(const std::string& text);
  [[nodiscard]] std::vector<std::string> release_warnings();

  // Returns an error after which the copy must not be retried.
  [[nodiscard]] Error fail(std::string cause);
  [[nodiscard]] bool has_failed() const { return has_failed_; }
  // Returns has_failed(), and resets it.
  [[nodiscard]] bool take_failure() { return std::exchange(has_failed_, false); }

 private:
  [[nodiscard]] std::string describe() const;
  Result<void> receive_signals(milliseconds time);
  void read_input();
  void show_progress();

  sigset_t signals_{};
  CutoverRequest request_;
  bool has_popped_ = false;
  bool is_interrupted_ = false;
  bool has_failed_ = false;
  bool is_terminal_;
  bool has_terminal_input_;
  std::string input_;  // The typed text without a line end yet.
  ProgressLine line_{"", 0};
  std::optional<State> state_;
  Progress progress_;
  MonoTime shown_at_{};
  std::set<std::string> warnings_;
  bool holds_warnings_ = true;
};

// Returns a key's name as it appears in messages.
[[nodiscard]] std::string show_key(std::string_view key);

}  // namespace skein::copy
