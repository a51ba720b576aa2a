// The one decision: may this user make this call? Clients' calls, EXEC, scripts and ACL DRYRUN all ask here.
//
// Keys and channels are those that the key finder gives.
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
  // Of the selectors of a user the one that comes farthest in this order gives the verdict.
  enum class Lack : std::uint8_t { kNothing, kCommand, kKey, kChannel };

  Lack lack = Lack::kNothing;
  std::uint32_t position = 0;  // of the key or channel among the arguments

  [[nodiscard]] bool allows() const { return lack == Lack::kNothing; }
};

// Of a call with a wrong number of arguments the command and its first key are judged.
[[nodiscard]] Verdict judge_call(const User& user, const Command& command,
                                 std::span<const std::string_view> arguments);

// For a call that finds further keys by what others hold: a selector that allows it may read all keys.
[[nodiscard]] bool may_read_any_key_in(const User& user, const Command& command,
                                       std::span<const std::string_view> arguments);
// By whichever command.
[[nodiscard]] bool may_read_key(const User& user, std::string_view key);
[[nodiscard]] bool may_listen(const User& user, std::string_view channel, bool is_pattern);

// The command's name, the key or the channel that a refusal is about.
[[nodiscard]] std::string_view object_of(Verdict refusal, const Command& command,
                                         std::span<const std::string_view> arguments);

// The errors for a refusal, as redis words them.
[[nodiscard]] std::string describe_denial(const DenialTexts& texts, Verdict refusal, const User& user,
                                          const Command& command,
                                          std::span<const std::string_view> arguments);
[[nodiscard]] std::string refusal_in_transaction(Verdict refusal);

}  // namespace skein
