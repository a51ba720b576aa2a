// Prints JSON values as text, exactly as Redis formats them.
#pragma once

#include <span>

#include <skein/modules/json/buffer.h>
#include <skein/modules/json/value.h>

namespace skein::json {

// The options of JSON.GET.
struct TextStyle {
  std::string_view indent{};
  std::string_view newline{};
  std::string_view space{};
};

class Printer {
 public:
  // Once the text exceeds `keep` bytes, the printer may discard it and only measure it. Soon after `limit`
  // bytes, it stops.
  explicit Printer(std::size_t keep = SIZE_MAX, std::size_t limit = SIZE_MAX, const TextStyle& style = {})
      : keep_(keep),
        limit_(limit),
        style_(style),
        has_lines_(!style.indent.empty() || !style.newline.empty()) {}

  [[nodiscard]] std::size_t size() const { return discarded_ + out_.size(); }
  [[nodiscard]] bool exceeds_limit() const { return size() > limit_; }
  [[nodiscard]] bool has_text() const { return discarded_ == 0 && !exceeds_limit(); }
  [[nodiscard]] std::string_view text() const { return out_.view(); }
  void reserve(std::size_t bytes) { out_.spare(bytes + kShortText); }

  void print(const Value& value);
  void print_array(std::span<const Value> elements);

  // These print a container that is not stored anywhere. Call next() before each child, with the name of a
  // member.
  void open(char bracket);
  void next(const Value& name = {});
  void close(char bracket);

 private:
  static constexpr std::size_t kShortText = 256;

  char* spare();
  void put(char c);
  void put(std::string_view text);
  void put_string(const Value& string);
  void put_long_string(const Value& string);
  void put_prefix(const Value& name);
  void put_container(const Value& container);
  void start_line();

  Buffer out_;
  std::size_t discarded_ = 0;
  std::size_t keep_;
  std::size_t limit_;
  TextStyle style_;
  std::size_t depth_ = 0;
  bool has_lines_;
  bool is_first_ = true;
};

[[nodiscard]] Printer printed(const Value& value);
[[nodiscard]] std::size_t text_size(const Value& value);
// Bounds of text_size() that take constant time. At the extremes, a float of 4 bytes prints as 25 with its
// comma, and a node with one child takes 5 bytes for its 2 brackets.
[[nodiscard]] inline std::size_t max_text_size(const Value& value) { return 7 * (value.size + 1); }
[[nodiscard]] inline std::size_t min_text_size(const Value& value) { return value.size / 3; }

}  // namespace skein::json
