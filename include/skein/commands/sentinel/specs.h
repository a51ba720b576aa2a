// The command table of the commands that are specific to Sentinel mode.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

// Returns the specs of SENTINEL and of the Sentinel versions of PUBLISH and ROLE.
[[nodiscard]] SpecList sentinel_commands();

// A command or subcommand that the discovery port of a replica group offers. Anonymous clients may run it, so
// it must neither block nor affect other clients.
struct DiscoveryCommand {
  std::string_view name;
  Handler handler = nullptr;  // If set, it replaces the usual handler.
};
[[nodiscard]] std::span<const DiscoveryCommand> discovery_commands();

}  // namespace skein
