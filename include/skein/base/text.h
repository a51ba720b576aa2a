// Text as the protocol and its files know it: glob patterns, numbers, quoting.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/double_text.h>

namespace skein {

// Redis's glob: `*`, `?`, `[a-c]`, `[^a]`, backslash escapes. Work is bounded by the
// product of the lengths: a run of stars costs no more than one.
[[nodiscard]] bool glob_match(std::string_view pattern, std::string_view text, bool ignore_case = false);

// A whole signed 64-bit decimal: no blanks, no leading zeros or plus, nothing after it.
[[nodiscard]] bool parse_int64_into(std::string_view text, std::int64_t& number);
// This is inline because GCC returns an optional with a byte store and a wider load, which stalls the CPU.
[[nodiscard]] inline std::optional<std::int64_t> parse_int64(std::string_view text) {
  std::int64_t number = 0;
  if (!parse_int64_into(text, number)) return std::nullopt;
  return number;
}
[[nodiscard]] std::optional<std::uint64_t> parse_uint64(std::string_view text);

// Writes `value` in decimal and returns its length, at most 20. May overwrite the first 9 bytes of `out` even
// if the number is shorter.
std::size_t write_int64(char* out, std::int64_t value);

[[nodiscard]] bool equals_ignore_case(std::string_view a, std::string_view b);
[[nodiscard]] std::string to_lower(std::string_view text);
[[nodiscard]] std::string to_upper(std::string_view text);

// Returns the text before the next `separator`, and removes both from `rest`.
std::string_view take_until(char separator, std::string_view& rest);

// "text" with \n, \r, \t, \a, \b, \\, \" and \xHH for what does not print.
[[nodiscard]] std::string quote(std::string_view text);
// Returns `word` as one word of a POSIX shell command. It is quoted only if that is necessary.
[[nodiscard]] std::string shell_quote(std::string_view word);
// The words of a line: blanks apart, "double quotes" with escapes, 'single quotes' with \'.
// Nothing when quotes do not balance or a closing quote is followed by more text.
[[nodiscard]] std::optional<std::vector<std::string>> split_words(std::string_view line);

// How many single-character edits lead from one word to the other: for "did you mean".
[[nodiscard]] std::size_t edit_distance(std::string_view a, std::string_view b);

// A whole number as text, as long as this lives.
class Digits {
 public:
  explicit Digits(std::int64_t value) : size_(write_int64(text_.data(), value)) {}
  operator std::string_view() const { return {text_.data(), size_}; }

 private:
  std::array<char, 20> text_;
  std::size_t size_;
};

}  // namespace skein
