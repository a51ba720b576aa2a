// Replays an AOF into a temporary node inside the --restore process. The node opens no port and writes no
// file. Sending the AOF's commands directly to the destination server would not work, because keys would
// expire between commands, and one command can name keys in several slots.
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
  // The replayed data. This pointer also keeps the temporary node alive.
  std::shared_ptr<const Keyspace> keyspace;
  ReplayOutcome outcome;
};

// Replays the AOF files in `paths` and returns the resulting keyspace. Only `databases` and `rename-command`
// are taken from `config`.
[[nodiscard]] Result<ReplayedAof> replay_in_scratch_node(
    const std::vector<std::string>& paths, const LoadedConfig& config, bool before_last_flush,
    const std::function<void(std::uint64_t more_bytes)>& progress);

}  // namespace skein
