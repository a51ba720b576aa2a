// ACL permission checks for a command and its keys and channels. Ordinary commands, EXEC, scripts and ACL
// DRYRUN all use these functions.
#pragma once

#include <skein/base/compat.h>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace skein {

struct Command;
struct User;

struct Verdict {
  // The kind of permission that is missing. If the user's selectors deny a command for different reasons, the
  // reason that comes last in this enum is reported.
  enum class Denied : std::uint8_t { kNothing, kCommand, kKey, kChannel };

  Denied denied = Denied::kNothing;
  std::uint32_t position = 0;  // The argument index of the denied key or channel.

  [[nodiscard]] bool allows() const { return denied == Denied::kNothing; }
};

// Checks whether `user` may run the command. If the number of arguments is wrong, only the command and its
// first key are checked.
[[nodiscard]] Verdict check_permissions(const User& user, const Command& command,
                                        std::span<const std::string_view> arguments);

// Returns whether the call publishes on the Sentinels' hello channel, and the user may run neither REPLICAOF
// nor SLAVEOF. check_permissions() then denies the channel.
[[nodiscard]] bool lacks_right_to_hello(const User& user, const Command& command,
                                        std::span<const std::string_view> arguments);

// Returns whether one selector both allows the command and grants read access to all keys. SORT with BY or
// GET needs this, because its arguments do not list the keys that it reads.
[[nodiscard]] bool may_read_any_key_in(const User& user, const Command& command,
                                       std::span<const std::string_view> arguments);
// Returns whether any selector grants read access to `key`, ignoring command permissions.
[[nodiscard]] bool may_read_key(const User& user, std::string_view key);
// Returns whether any selector has `~*` or `%R~*`, ignoring command permissions.
[[nodiscard]] bool may_read_all_keys(const User& user);
[[nodiscard]] bool may_subscribe(const User& user, std::string_view channel, bool is_pattern);

// Returns the name of the command, key or channel that was denied.
[[nodiscard]] std::string_view object_of(Verdict refusal, const Command& command,
                                         std::span<const std::string_view> arguments);

// These functions return Redis's error messages for an ACL denial.
[[nodiscard]] std::string describe_denial(const DenialTexts& texts, Verdict refusal, const User& user,
                                          const Command& command,
                                          std::span<const std::string_view> arguments);
[[nodiscard]] std::string refusal_in_transaction(Verdict refusal);

}  // namespace skein
