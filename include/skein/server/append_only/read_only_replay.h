// Replays an AOF for --restore. Unlike the loader that runs at startup, it never locks or repairs the files.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <skein/base/result.h>

namespace skein {

class Dispatcher;
class Keyspace;
class Loading;
struct NodeFacts;

struct ReadOnlyReplay {
  Keyspace& keyspace;  // It must be empty.
  Dispatcher& dispatcher;
  const NodeFacts& facts;
  Loading& loading;
  std::vector<std::string> paths;  // In load order. The first file may start with an RDB snapshot.
  bool before_last_flush = false;
  std::function<void(std::uint64_t more_bytes)> progress;
};

struct ReplayReport {
  std::vector<std::string> warnings;
  std::vector<std::string> losses;  // Each describes writes of the AOF that the keyspace lacks.
};

// Nothing expires during the replay, so the keyspace may end up with expired keys.
[[nodiscard]] Result<ReplayReport> replay_read_only(const ReadOnlyReplay& request);

}  // namespace skein
