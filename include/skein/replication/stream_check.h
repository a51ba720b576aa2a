// Scans the replication stream for commands that a Redis, Valkey or older Skein replica does not support.
//
// Such a replica would log an error, continue, and diverge from its primary. A primary adapts new writes to
// its replicas (see oldest-peer), but unsupported commands can still be in the backlog from before the
// replica connected, or in a stream that this node only relays.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/builtin_modules.h>
#include <skein/base/redis_version.h>

namespace skein {

class StreamCheck {
 public:
  // `reader` is nullopt for a Skein, which can lack only built-in modules.
  explicit StreamCheck(std::optional<RdbAudience> reader, ModuleSet lacked = {})
      : reader_(reader), lacked_(lacked) {}

  // Scans the next bytes, in chunks of any size. The first chunk must start at a command boundary. Scanning
  // stops for good at input that is not a RESP command.
  void take(std::string_view bytes);
  // Returns the first unsupported command found, such as "SET with IFEQ", or an empty string.
  [[nodiscard]] const std::string& unknown() const { return unknown_; }

  struct Row;

 private:
  enum class Expects : std::uint8_t { kHead, kNumber, kWord, kNothing };

  void take_head(char byte);
  void take_digit(char byte);
  void on_name(std::string_view name);
  void on_argument(std::string_view end);

  std::optional<RdbAudience> reader_;
  ModuleSet lacked_;
  std::string payload_head_;  // The first bytes of a RESTORE payload.
  Expects expects_ = Expects::kHead;
  bool is_count_ = false;  // True if `number_` is an argument count, false if it is a bulk length.
  // The number parsed so far. Inside an argument, it counts the bytes left, including the CRLF.
  std::uint64_t number_ = 0;
  std::size_t position_ = 0;  // The index of the current argument. The command name has index 0.
  std::string word_end_;      // The last bytes of the current argument, if it needs checking.
  // The rule for the current command, or null if its remaining arguments need no check.
  const Row* row_ = nullptr;
  bool is_before_number_ = false;  // True if the previous argument was an option that takes a number.
  std::string unknown_;
};

// Rewrites a propagated Redis 7.0 command for Redis 6.2. It lowercases GEO units and drops the options that
// set stream counters, which 6.2 does not have.
[[nodiscard]] std::vector<std::string_view> for_redis_62(std::span<const std::string_view> effect);

}  // namespace skein
