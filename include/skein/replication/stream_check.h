// Looks through the replication stream for commands that a replica of another kind would not carry out.
//
// Such a replica logs an error and goes on with other data than its primary's. A primary's own effects suit
// its replicas (oldest-peer); the backlog from before one came, and a stream that is only handed on, may not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/redis_version.h>

namespace skein {

class StreamCheck {
 public:
  explicit StreamCheck(RdbAudience reader) : reader_(reader) {}

  // The stream from a command's beginning on, in pieces of any size. Bytes that are no commands end the
  // check.
  void take(std::string_view bytes);
  // The first thing that the reader does not know, as "SET with IFEQ"; empty: there was none.
  [[nodiscard]] const std::string& unknown() const { return unknown_; }

  struct Row;

 private:
  enum class Expects : std::uint8_t { kHead, kNumber, kWord, kNothing };

  void take_head(char byte);
  void take_digit(char byte);
  void on_name(std::string_view name);
  void on_argument(std::string_view end);

  RdbAudience reader_;
  Expects expects_ = Expects::kHead;
  bool is_count_ = false;     // the number is that of a command's words, else a word's length
  std::uint64_t number_ = 0;  // as far as it has been read; then the bytes left of the word and its line end
  std::size_t position_ = 0;  // of the word in its command
  std::string word_end_;      // its last bytes, where they matter
  const Row* row_ = nullptr;  // of the command, while its arguments matter
  bool is_before_number_ = false;  // the last argument was an option that takes one
  std::string unknown_;
};

// An effect in Redis 7.0's words, spelt as 6.2 wants it, and without the options that 6.2 does not know. They
// set counters of streams that 6.2 does not have.
[[nodiscard]] std::vector<std::string_view> for_redis_62(std::span<const std::string_view> effect);

}  // namespace skein
