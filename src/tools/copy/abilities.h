// What a source may lack because it is Redis 6.2 or a managed service, and the substitutes for those
// commands.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "blocking_client.h"

namespace skein::copy {

class SourceNode;

struct Abilities {
  bool has_memory_usage = true;
  bool has_expiry_times = true;  // The node has PEXPIRETIME.
};

// Requires the node's status.
[[nodiscard]] Result<Abilities> find_abilities(SourceNode& node);

// Runs `commands` on a node without PEXPIRETIME, and computes the replies to that command from PTTL and TIME.
// They can be up to 3 ms too late.
[[nodiscard]] Result<std::vector<Reply>> ask_without_expiry_times(
    SourceNode& node, int db, std::vector<BlockingClient::Words> commands);

// The size of each key in bytes, or nullopt if the key does not exist.
using KeySizes = std::vector<std::optional<std::uint64_t>>;

// Uses MEMORY USAGE if the node has it, and otherwise estimate_contents().
[[nodiscard]] Result<KeySizes> measure_keys(SourceNode& node, int db, std::span<const std::string_view> keys);
// Estimates the bytes of the keys' names and elements, from their lengths and a few of their elements.
[[nodiscard]] Result<KeySizes> estimate_contents(SourceNode& node, int db,
                                                 std::span<const std::string_view> keys);

}  // namespace skein::copy
