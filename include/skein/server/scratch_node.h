// A node inside the --restore process, into which an AOF is replayed. It opens no port and writes no file.
// The commands cannot be sent to the target instead: keys would expire between them, and one command can
// name keys in several slots.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <skein/base/result.h>
#include <skein/server/append_only/read_only_replay.h>

namespace skein {

class Keyspace;
struct LoadedConfig;

struct ReplayedAof {
  std::shared_ptr<const Keyspace> keyspace;  // This keeps the node alive.
  ReplayReport report;
};

// Only `databases` and `rename-command` are taken from `config`.
[[nodiscard]] Result<ReplayedAof> replay_in_scratch_node(
    const std::vector<std::string>& paths, const LoadedConfig& config, bool before_last_flush,
    const std::function<void(std::uint64_t more_bytes)>& progress);

}  // namespace skein
