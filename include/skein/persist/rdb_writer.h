// Writes a data set as an RDB file: of version 10, as Redis 7.0 does, unless the data needs a later one or
// the reader an earlier one (the format is described in src/persist/README.md#rdb-files).
//
// It writes to a sink, and handles neither files nor threads.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <skein/base/dataset_order.h>
#include <skein/base/ids.h>
#include <skein/base/redis_version.h>
#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/keyspace/database.h>
#include <skein/persist/snapshot_format.h>

namespace skein {

class Keyspace;

// The facts that a file holds beside its keys.
struct RdbFacts {
  std::string writer;  // the version of the server that wrote it, when it was read
  UnixMillis created{};
  std::uint64_t used_memory = 0;
  // Of a node with replicas, or of a replica: where its data stands in which history.
  struct Replication {
    ReplicationId id;
    ReplOffset offset;
    int selected_db = 0;  // that the stream goes on in
    // Of a primary that took over, or has been started anew: whose history it goes on with, and from where.
    ReplicationId former_id{};
    ReplOffset former_until{};
  };
  std::optional<Replication> replication;
  // Set instead if the position is good for ranking the data, but not for a partial resync. That is the case
  // for an AOF with commands after its last checksum record, and for a cluster primary without a backlog.
  std::optional<Replication> unsealed_end;
  [[nodiscard]] const std::optional<Replication>& position() const {
    return replication ? replication : unsealed_end;
  }
  std::vector<std::string> functions;  // libraries' code, kept as it came
  bool aof_base = false;
  std::string slot_migration{};   // The marks of atomic slot migration, for a replica's full sync.
  std::string recovery_points{};  // The shard's latest recoveries, for a replica's full sync.
  // If set, the stream has no writes between this offset and that of `replication`.
  std::optional<ReplOffset> last_write{};
  std::vector<DatasetPosition::Ancestor> ancestry{};  // See History::ancestry.
  std::string saved_slots{};                          // See SavedSlots.

  // Returns `ancestry`, or the previous ID for Skein before 0.3.0, which names no others.
  [[nodiscard]] std::vector<DatasetPosition::Ancestor> known_ancestors() const {
    if (!ancestry.empty() || !replication || replication->former_id.is_none()) return ancestry;
    return {DatasetPosition::Ancestor{replication->former_id, replication->former_until}};
  }
};

struct RdbWriteOptions {
  // Each key's use is written for the eviction policy of the server that loads it: as redis does, idle times
  // where maxmemory-policy goes by them (an LRU policy), frequencies with an LFU policy.
  enum class Use : std::uint8_t { kNone, kIdle, kFrequency };
  Use use = Use::kNone;
  bool compress = true;   // rdbcompression
  bool checksum = true;   // rdbchecksum; without it the sum is written as 0
  bool with_keys = true;  // rdb-filter-only may leave out either
  bool with_functions = true;
  RdbAudience audience = {};
  std::span<const Slot> slots{};  // If there are any, only the keys of these cluster slots are written.
};

// The version that all of this data set is written in.
[[nodiscard]] int rdb_version_for(const Keyspace& keyspace, RdbAudience audience);

// The first error of the sink ends it.
[[nodiscard]] Result<void> write_rdb(const Keyspace& keyspace, const RdbFacts& facts,
                                     const RdbWriteOptions& options, ByteSink& sink);
// Returns the format of a background snapshot that equals what write_rdb() would write now. `keys` is null
// without `with_keys`. The caller selects the slots.
[[nodiscard]] SnapshotFormat make_rdb_format(const Keyspace& keyspace, const RdbFacts& facts,
                                             const RdbWriteOptions& options);

}  // namespace skein
