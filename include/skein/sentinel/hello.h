// What Sentinels tell each other on the channel __sentinel__:hello of the servers they watch, and directly.
// The text is the one that redis-sentinel 7.0 writes: eight words between commas.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <skein/base/ids.h>
#include <skein/base/wire_words.h>

namespace skein::sentinel {

using wire_words::kHelloChannel;
inline constexpr std::size_t kRunIdSize = 40;  // hex digits, of servers and Sentinels
// Whether others' word for a Sentinel may go into the log, the configuration and messages.
[[nodiscard]] bool is_run_id(std::string_view text);

struct Hello {
  std::string host;  // of who speaks
  int port = 0;
  std::string run_id;
  Epoch current_epoch;
  std::string shard;  // the name of a primary, and where it is
  std::string primary_host;
  int primary_port = 0;
  Epoch config_epoch;
};

[[nodiscard]] std::string write_hello(const Hello& hello);
[[nodiscard]] std::optional<Hello> read_hello(std::string_view text);

// What a Skein primary says on the same channel when its writers wait for its end. A redis-sentinel passes it
// over.
[[nodiscard]] std::string write_goodbye(std::string_view run_id);
// The run id in it; empty: the text is no goodbye.
[[nodiscard]] std::string_view read_goodbye(std::string_view text);
// No Sentinel has taken on a failover: the primary is judged by its answers again.
[[nodiscard]] std::string write_stay(std::string_view run_id);
[[nodiscard]] std::string_view read_stay(std::string_view text);

}  // namespace skein::sentinel
