// Finds the keys of a call from its command's key specs: one finder for routing, COMMAND
// GETKEYS, ACL, WATCH and tracking.
//
// Arity has been checked before. Numbers in the arguments are a client's: a count that is no
// number, negative or larger than what follows is a refusal, never a position.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include <skein/command/table/flags.h>

namespace skein {

struct Command;

// False when the arguments do not hold what the specs describe; `keys` is undefined then.
// Keys are appended in the order of the specs.
[[nodiscard]] bool find_keys(const Command& command, std::span<const std::string_view> arguments,
                             std::vector<FoundKey>& keys);
// As COMMAND GETKEYS lists them: by the specs wherever those say it all, also where a command looks for its
// keys in another way.
[[nodiscard]] bool find_specified_keys(const Command& command, std::span<const std::string_view> arguments,
                                       std::vector<FoundKey>& keys);
// Whether a call that names a count of keys names none, or what stands in front of its keys is wrong (XREAD).
// Redis finds no key in those when it looks for their slot or for what a client reads, whatever else they
// name: they run, and their handler refuses them.
[[nodiscard]] bool is_without_slot(const Command& command, std::span<const std::string_view> arguments);
// Whether a call of this command can have keys at all.
[[nodiscard]] bool may_have_keys(const Command& command);

struct FoundChannels {
  std::span<const std::string_view> names;
  bool are_patterns = false;
};
// The channels that a call publishes to or begins to listen to.
[[nodiscard]] FoundChannels find_channels(const Command& command,
                                          std::span<const std::string_view> arguments);

}  // namespace skein
