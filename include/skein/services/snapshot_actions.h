// What the persistence commands ask of the node, and what INFO shows of it.
//
// `server` implements it; command tests fake it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <skein/base/result.h>
#include <skein/base/snapshot_shortage.h>
#include <skein/base/time.h>

namespace skein {

// INFO persistence, and the fields of other sections that snapshots decide.
struct PersistenceFacts {
  bool loading = false;
  bool loading_beside = false;     // async_loading: the old data is served meanwhile
  std::int64_t loading_since = 0;  // Unix seconds
  std::uint64_t loading_total_bytes = 0;
  std::uint64_t loading_loaded_bytes = 0;
  std::uint64_t loading_rdb_used_memory = 0;
  bool saving = false;  // A snapshot is being written to disk.
  bool save_awaits_peer = false;
  std::int64_t saving_seconds = -1;
  std::int64_t last_save_unix = 0;
  bool last_background_ok = true;
  std::int64_t last_background_seconds = -1;
  std::uint64_t saves = 0;  // rdb_saves
  bool rewriting = false;   // A base file of the AOF is being written.
  std::int64_t rewriting_seconds = -1;
  bool last_rewrite_ok = true;
  std::int64_t last_rewrite_seconds = -1;
  std::uint64_t rewrites = 0;
  std::uint64_t last_rewrite_memory = 0;
  std::uint64_t last_load_loaded = 0;
  std::uint64_t last_load_expired = 0;
  // The running snapshot. INFO keeps Redis's names, which speak of forks and copy-on-write.
  std::uint64_t memory_peak = 0;
  std::uint64_t memory_now = 0;
  double percent_done = 0;
  std::optional<std::int64_t> seconds_left;  // once it can be told
  std::uint64_t keys_processed = 0;
  std::uint64_t keys_total = 0;
  std::uint64_t last_save_memory = 0;  // rdb_last_cow_size
  std::int64_t last_start_micros = 0;  // latest_fork_usec
  std::uint64_t started = 0;           // total_forks
  SnapshotShortage shortage = SnapshotShortage::kNone;
  std::optional<LargeSnapshot> large_snapshot;  // Set if the last complete snapshot was such.
  std::vector<std::string> kept;  // dumps that were replaced and stay under another name, the oldest first
};

class SnapshotActions {
 public:
  virtual ~SnapshotActions() = default;

  [[nodiscard]] virtual PersistenceFacts persistence_facts() = 0;
  // SAVE: done when it returns. The error is for the log as well as for the reply.
  virtual Result<void> save() = 0;
  [[nodiscard]] virtual bool is_saving() const = 0;   // to disk
  [[nodiscard]] virtual bool is_running() const = 0;  // of any kind
  // Another snapshot is wanted, so one that only waits for hung replicas is ended.
  virtual void end_stalled_snapshot() {}
  // BGSAVE. Requires !is_running().
  virtual Result<void> save_in_background() = 0;
  // BGSAVE SCHEDULE: as soon as no snapshot is running.
  virtual void schedule_save() = 0;
  // BGSAVE CANCEL: cancels a running save of the RDB file, or else drops a scheduled save.
  enum class Cancelled : std::uint8_t { kNothing, kRunning, kScheduled };
  virtual Cancelled cancel_save() { return Cancelled::kNothing; }
  // DEBUG RELOAD: saves first unless told not to, empties the keyspace unless told not to, loads.
  struct Reload {
    bool save = true;
    bool flush = true;
    bool merge = false;  // keys that are there are overwritten
  };
  virtual Result<void> reload(const Reload& how) = 0;
  // FLUSHALL has emptied every database: where there are save points the file is to be empty too.
  virtual void on_flushed_all() {}
};

}  // namespace skein
