// The hello messages that Sentinels exchange, both directly and through the __sentinel__:hello channel of the
// monitored servers. The format is that of redis-sentinel 7.0: eight comma-separated fields.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <skein/base/ids.h>
#include <skein/base/wire_words.h>

namespace skein::sentinel {

using wire_words::kHelloChannel;
// The number of hex digits in a server's or Sentinel's run ID.
inline constexpr std::size_t kRunIdSize = 40;
// Returns whether a run ID received from a peer is safe to write to the log, the configuration and messages.
[[nodiscard]] bool is_run_id(std::string_view text);

struct Hello {
  std::string host;  // The host of the sending Sentinel.
  int port = 0;
  std::string run_id;
  Epoch current_epoch;
  std::string shard;  // The name of the monitored primary.
  std::string primary_host;
  int primary_port = 0;
  Epoch config_epoch;
};

[[nodiscard]] std::string write_hello(const Hello& hello);
[[nodiscard]] std::optional<Hello> read_hello(std::string_view text);

// Encodes the goodbye message that a Skein primary publishes on the hello channel when it pauses writes to
// shut down. A redis-sentinel ignores it.
[[nodiscard]] std::string write_goodbye(std::string_view run_id);
// Returns the run ID in a goodbye message, or an empty string if `text` is not one.
[[nodiscard]] std::string_view read_goodbye(std::string_view text);
// Encodes the message with which a primary withdraws its shutdown announcement because no Sentinel accepted
// the failover. The Sentinels then go back to checking the primary by PING.
[[nodiscard]] std::string write_stay(std::string_view run_id);
[[nodiscard]] std::string_view read_stay(std::string_view text);

// A Sentinel sends this directly to the others when it gives up a failover without having promoted a replica.
struct Withdrawal {
  std::string run_id;
  Epoch epoch;
  std::string shard;
};
[[nodiscard]] std::string write_withdrawal(const Withdrawal& withdrawal);
[[nodiscard]] std::optional<Withdrawal> read_withdrawal(std::string_view text);

}  // namespace skein::sentinel
