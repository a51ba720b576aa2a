// Writes replies as RESP2 or RESP3 straight into an output.
//
// No tree of values, no allocation. One writer serves a session; a muted writer (CLIENT
// REPLY, a replication stream) runs through the same code and writes nothing.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>

#include <skein/base/double_text.h>
#include <skein/resp/output.h>

namespace skein {

inline constexpr std::size_t kLongestErrorCode = 30;
// Returns the code under which INFO errorstats counts an error: its first word. As in Redis, that is ERR if
// the word is too long or nothing follows it.
[[nodiscard]] std::string_view error_code_of(std::string_view error);

class ReplyWriter {
 public:
  explicit ReplyWriter(Output& output) : output_(&output) {}

  [[nodiscard]] int protocol() const { return protocol_; }
  void set_protocol(int version) { protocol_ = version; }
  [[nodiscard]] bool muted() const { return muted_; }
  void set_muted(bool muted) { muted_ = muted; }
  [[nodiscard]] Output& output() { return *output_; }

  void ok() { raw("+OK\r\n"); }
  void status(std::string_view text) { line('+', text); }
  // `text` begins with its code, as "ERR ...". Line ends inside become blanks.
  void error(std::string_view text);
  void integer(std::int64_t value) { number_line(':', value); }
  void bulk(std::string_view value);
  // A value that the keyspace keeps as it is until the command has ended: it may be sent without a copy.
  void stored_bulk(std::string_view value) {
    if (value.size() < Output::kLent) [[likely]]
      return bulk(value);
    large_bulk(value, true);
  }
  void bulk_integer(std::int64_t value);
  void null() { raw(protocol_ == 2 ? "$-1\r\n" : "_\r\n"); }
  void null_array() { raw(protocol_ == 2 ? "*-1\r\n" : "_\r\n"); }
  void boolean(bool value) {
    raw(protocol_ == 2 ? (value ? ":1\r\n" : ":0\r\n") : (value ? "#t\r\n" : "#f\r\n"));
  }
  void real(double value, DoubleFormat format = DoubleFormat::kSeventeenDigits);
  // Writes a double that is already formatted.
  void real_text(std::string_view text) { protocol_ == 2 ? bulk(text) : line(',', text); }
  // Text with a three-letter kind ("txt"); a bulk string in RESP2.
  void verbatim(std::string_view kind, std::string_view text);
  void big_number(std::string_view digits);

  // Heads of aggregates; as many elements (pairs, for a map) must follow.
  void array(std::size_t count) { number_line('*', static_cast<std::int64_t>(count)); }
  void map(std::size_t pairs) {
    number_line(protocol_ == 2 ? '*' : '%', static_cast<std::int64_t>(protocol_ == 2 ? pairs * 2 : pairs));
  }
  void set(std::size_t count) { number_line(protocol_ == 2 ? '*' : '~', static_cast<std::int64_t>(count)); }
  void push(std::size_t count) { number_line(protocol_ == 2 ? '*' : '>', static_cast<std::int64_t>(count)); }
  void attribute(std::size_t pairs) { number_line('|', static_cast<std::int64_t>(pairs)); }

  // Bytes that are a reply already.
  void raw(std::string_view bytes) {
    if (muted_) [[unlikely]]
      return;
    output_->append(bytes);
  }

  // How many errors were written so far, and the code of the last ("ERR", "WRONGTYPE").
  [[nodiscard]] std::uint64_t errors() const { return errors_; }
  [[nodiscard]] std::string_view last_error_code() const { return {last_code_, last_code_size_}; }

 private:
  // Shorter values are written in one piece, whatever that leaves of a block.
  static constexpr std::size_t kUndivided = 1024;
  static constexpr std::size_t kLargeBulk = 16 * 1024;
  static constexpr std::size_t kHeadRoom = 32;

  void line(char kind, std::string_view text);
  void number_line(char kind, std::int64_t value);
  // These handle the cases that need a function call, so that the common case saves no registers.
  [[gnu::noinline]] void any_number_line(char kind, std::int64_t value);
  [[gnu::noinline]] void any_bulk(std::string_view value);
  void large_bulk(std::string_view value, bool is_stored = false);

  Output* output_;
  std::uint64_t errors_ = 0;
  char last_code_[kLongestErrorCode] = {};
  std::uint8_t last_code_size_ = 0;
  std::uint8_t protocol_ = 2;
  bool muted_ = false;
};

}  // namespace skein
