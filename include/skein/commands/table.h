// All commands there are, by the kind of the process.
#pragma once

#include <span>

namespace skein {

struct CommandSpec;  // skein/command/table/spec.h

// Every top-level spec of a server, family by family. Listed by hand in table.cc.
[[nodiscard]] std::span<const CommandSpec* const> all_command_specs();
// Those of a Sentinel: its own, and of a server's those that it takes, too.
[[nodiscard]] std::span<const CommandSpec* const> all_sentinel_specs();
// Returns the commands of the discovery port of a replica group.
[[nodiscard]] std::span<const CommandSpec* const> all_discovery_specs();

}  // namespace skein
