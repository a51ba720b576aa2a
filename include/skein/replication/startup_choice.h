// Decides which file a server loads at startup, and how the loaded data ranks among the copies of its shard.
// Does no I/O. See src/persist/README.md#rdb-files.
#pragma once

#include <cstdint>

namespace skein {

enum class AofState : std::uint8_t {
  kMissing,
  kCurrent,    // Nothing shows that the server has had later data. A restored or edited AOF is in this state.
  kReplaced,   // A full sync has replaced the data, and the AOF has not been rewritten since.
  kAbandoned,  // The server has continued the AOF's data with the AOF turned off.
};

struct StartupFiles {
  bool appendonly = false;
  AofState aof = AofState::kMissing;
  bool has_rdb = false;
  bool rdb_is_later = false;  // The RDB file has the data that has replaced or continued the AOF's.
};

enum class StartupSource : std::uint8_t { kNothing, kRdb, kAof };

[[nodiscard]] StartupSource choose_startup_source(const StartupFiles& files);

// How the server may use the replication ID and offset that are stored in a file.
enum class PositionUse : std::uint8_t {
  kNone,
  kRank,    // They rank the data, but allow no partial resync.
  kResume,  // They describe the data exactly.
};

struct LoadedFile {
  PositionUse position = PositionUse::kNone;  // What the file itself offers.
  bool as_replica = false;
  bool is_whole = true;  // No unsupported key was skipped.
  // Expired keys were dropped while loading, and the backlog has no space for all their DEL commands.
  bool has_unsent_expiry = false;
};

[[nodiscard]] PositionUse decide_position_use(const LoadedFile& file);

}  // namespace skein
