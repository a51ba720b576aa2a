// How commands wait for a key: BLPOP, BZPOPMIN and their relatives.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include <skein/command/call.h>
#include <skein/session/key_waits.h>

namespace skein {

// Until when a call waits, in seconds from now; MonoTime{}: until it is served. Nothing once it was refused.
[[nodiscard]] std::optional<MonoTime> read_timeout(Call& call, std::size_t position);
// As read_timeout, but the argument is in whole milliseconds (BLOCK).
[[nodiscard]] std::optional<MonoTime> read_timeout_millis(Call& call, std::size_t position);

// Whether a key counts: one that waited runs again for the key that has changed, and for no other.
[[nodiscard]] inline bool concerns(const Call& call, std::string_view key) {
  return call.ready_key == nullptr || *call.ready_key == key;
}

// The value of a key if it is of the type that is wanted. Nothing once the call was refused: one that has
// waited goes on waiting where there is something else now.
[[nodiscard]] std::optional<const Entry*> find_wanted(Call& call, const KeyRef& key, ValueType type);

// Has `take(KeyRef)` answer the call with the first of the keys, arguments `first` to `end`, that has what is
// wanted. False when none has, and nothing has been said.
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

// In a transaction no call waits.
[[nodiscard]] inline bool may_wait(const Call& call) { return call.origin == CallOrigin::kClient; }

// There is nothing yet. The answer is a null array when the time is over; and at once where the call may not
// wait, which returns null.
SuspendedCall* wait_for_keys(Call& call, ValueType type, std::span<const std::string_view> keys,
                             MonoTime until, KeyLoss loss = KeyLoss::kWaitsOn);

// The arguments of LMPOP, ZMPOP and their blocking forms.
struct MultiPopOptions {
  std::size_t first_key;
  std::size_t keys;
  bool is_second_end = false;  // of the two ends there are
  std::size_t count = 1;
};
// numkeys key... end [COUNT count], from `at` on. Nothing once it was refused.
[[nodiscard]] std::optional<MultiPopOptions> read_pop_wish(Call& call, std::size_t at,
                                                           std::string_view first_end,
                                                           std::string_view second_end);

}  // namespace skein
