// The role that a node has towards its clients. It decides the answer to /primary in every mode, and in a
// replica group also which commands are refused and when clients are disconnected.
#pragma once

#include <cstdint>
#include <string_view>

namespace skein {

enum class ServingRole : std::uint8_t {
  kPrimary,
  kReplica,
  kWitness,
  kWaiting,  // The node is in no shard yet.
  kFenced,   // The node was the primary, but is cut off, has been replaced, or is recovering from a restart.
};

[[nodiscard]] constexpr std::string_view serving_role_name(ServingRole role) {
  switch (role) {
    case ServingRole::kPrimary: break;
    case ServingRole::kReplica: return "replica";
    case ServingRole::kWitness: return "witness";
    case ServingRole::kWaiting: return "waiting";
    case ServingRole::kFenced: return "fenced";
  }
  return "primary";
}

// The state of `group-discovery-port`. Unless it is kOpen, the node closes every connection to that port.
enum class DiscoveryState : std::uint8_t { kOff, kNoGroup, kCutOff, kOpen };

[[nodiscard]] constexpr std::string_view discovery_state_name(DiscoveryState state) {
  constexpr std::string_view kNames[] = {"off", "no-group", "cut-off", "open"};
  return kNames[static_cast<std::uint8_t>(state)];
}

}  // namespace skein
