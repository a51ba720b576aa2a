// Shared code for commands that block on keys, such as BLPOP and BZPOPMIN.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include <skein/command/call.h>
#include <skein/session/key_waits.h>

namespace skein {

// Parses a timeout in seconds and returns the deadline, or MonoTime{} for a timeout of 0 (block forever). If
// the argument is invalid, replies with an error and returns nullopt.
[[nodiscard]] std::optional<MonoTime> read_timeout(Call& call, std::size_t position);
// Like read_timeout(), but the argument is in whole milliseconds, as in XREAD BLOCK.
[[nodiscard]] std::optional<MonoTime> read_timeout_millis(Call& call, std::size_t position);

// Returns whether the command should examine `key`. When a blocked command is retried, it examines only the
// key that woke it.
[[nodiscard]] inline bool concerns(const Call& call, std::string_view key) {
  return call.ready_key == nullptr || *call.ready_key == key;
}

// Looks up a key for a blocking command, and returns null if it is missing. If the key has the wrong type,
// replies with WRONGTYPE and returns nullopt. If the command is already blocked, a key of the wrong type
// counts as missing instead.
[[nodiscard]] std::optional<const Entry*> find_wanted(Call& call, const KeyRef& key, ValueType type);

// Finds the first existing key among the arguments [first, end) and calls `take(KeyRef)`, which writes the
// reply. A key of the wrong type is handled as in find_wanted(). Returns whether a reply was written.
template <typename Take>
[[nodiscard]] bool take_from_first(Call& call, std::size_t first, std::size_t end, ValueType type,
                                   Take&& take) {
  for (std::size_t i = first; i < end; ++i) {
    if (!concerns(call, call.arg(i))) continue;
    const KeyRef key = call.key(i);
    const auto entry = find_wanted(call, key, type);
    if (entry && *entry == nullptr) continue;
    if (entry) take(key);
    return true;
  }
  return false;
}

// Only a command sent directly by a client can block, not one in a transaction or script.
[[nodiscard]] inline bool may_wait(const Call& call) { return call.origin == CallOrigin::kClient; }

// Blocks the client on `keys`. If the deadline `until` passes, the client gets a null array. If the command
// cannot block (see may_wait), replies with a null array immediately and returns null.
SuspendedCall* wait_for_keys(Call& call, ValueType type, std::span<const std::string_view> keys,
                             MonoTime until, KeyLoss loss = KeyLoss::kKeepsWaiting);

// The arguments of LMPOP, ZMPOP and their blocking forms.
struct MultiPopOptions {
  std::size_t first_key;
  std::size_t keys;
  bool is_second_end = false;  // True if the client chose `second_end`, such as RIGHT rather than LEFT.
  std::size_t count = 1;
};
// Parses `numkeys key... <first_end|second_end> [COUNT count]`, starting at argument `at`. On invalid input,
// replies with an error and returns nullopt.
[[nodiscard]] std::optional<MultiPopOptions> read_multi_pop_options(Call& call, std::size_t at,
                                                                    std::string_view first_end,
                                                                    std::string_view second_end);

}  // namespace skein
