// Replays an AOF for --restore. Unlike the loader that runs at startup, it never locks or repairs the files.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <skein/base/result.h>
#include <skein/persist/rdb_writer.h>

namespace skein {

class Dispatcher;
class Keyspace;
class Loading;
struct NodeFacts;

struct ReadOnlyReplay {
  Keyspace& keyspace;  // The keyspace to replay into, which must be empty.
  Dispatcher& dispatcher;
  NodeFacts& facts;
  Loading& loading;
  // The AOF files in load order. The first file may start with an RDB snapshot.
  std::vector<std::string> paths;
  bool before_last_flush = false;
  std::function<void(std::uint64_t more_bytes)> progress;
};

struct ReplayReport {
  std::vector<std::string> warnings;
  std::vector<std::string> losses;  // Messages about writes in the AOF that could not be replayed.
};

struct ReplayOutcome {
  ReplayReport report;
  RdbFacts end;  // The replication position and history of the replayed data, as far as they are known.
};

// Replays the AOF files into `request.keyspace`. Expiry is suspended, so the result may contain expired keys.
[[nodiscard]] Result<ReplayOutcome> replay_read_only(const ReadOnlyReplay& request);

}  // namespace skein
