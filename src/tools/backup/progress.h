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

// These functions remove the progress line first. They ignore write errors, because a closed pipe must not
// end a tool before it has cleaned up.
void print_line(std::string_view text);
void print_warning(std::string_view text);

[[nodiscard]] inline std::string counted(std::uint64_t count, std::string_view one, std::string_view many) {
  return std::to_string(count) + " " + std::string(count == 1 ? one : many);
}

}  // namespace skein
