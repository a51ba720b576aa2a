// Shows the progress of a backup, restore or copy on standard error: on one line in a terminal, and otherwise
// on a new line every few seconds.
#pragma once

#include <cstdint>
#include <string_view>

#include <skein/base/time.h>

namespace skein {

class ProgressLine {
 public:
  // `total_bytes` is 0 if it is unknown. `action` must outlive this object.
  ProgressLine(std::string_view action, std::uint64_t total_bytes);
  ~ProgressLine();
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  void update(std::uint64_t bytes);
  // Shows other text than the number of bytes.
  void show(std::string_view text);

 private:
  [[nodiscard]] bool is_due() const;

  std::string_view action_;
  std::uint64_t total_bytes_;
  bool is_terminal_;
  MonoTime began_at_;
  MonoTime shown_at_;
};

// Returns false if this terminal belongs to another process group, such as the shell's.
[[nodiscard]] bool is_in_foreground(int terminal);
// Shows the progress on the terminal's line above the cursor, which leaves the operator's typing alone.
void show_above_input(std::string_view text);
// Must be called when the terminal has shown other text, so that the next update does not erase it.
void forget_progress_line();

// These functions remove a ProgressLine first. They ignore write errors, because a closed pipe must not
// end a tool before it has cleaned up.
void print_line(std::string_view text);
void print_warning(std::string_view text);
// Prints to standard output if that is a terminal, and otherwise to standard error.
void print_to_terminal(std::string_view text);

[[nodiscard]] inline std::string counted(std::uint64_t count, std::string_view one, std::string_view many) {
  return std::to_string(count) + " " + std::string(count == 1 ? one : many);
}

}  // namespace skein
