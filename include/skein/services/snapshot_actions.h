// What the persistence commands ask of the node, and what INFO shows of it.
//
// `server` implements it; command tests fake it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <skein/base/result.h>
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
  bool saving = false;  // a child writes a snapshot to disk
  bool save_awaits_peer = false;
  std::int64_t saving_seconds = -1;
  std::int64_t last_save_unix = 0;
  bool last_background_ok = true;
  std::int64_t last_background_seconds = -1;
  std::uint64_t saves = 0;  // rdb_saves
  bool rewriting = false;   // a child writes the append-only file's base
  std::int64_t rewriting_seconds = -1;
  bool last_rewrite_ok = true;
  std::int64_t last_rewrite_seconds = -1;
  std::uint64_t rewrites = 0;
  std::uint64_t last_rewrite_cow = 0;
  std::uint64_t last_load_loaded = 0;
  std::uint64_t last_load_expired = 0;
  // Of the child under way.
  std::uint64_t cow_peak = 0;
  std::uint64_t cow_now = 0;
  std::int64_t cow_age_seconds = 0;
  double fork_percent = 0;
  std::optional<std::int64_t> fork_seconds_left;  // once it can be told
  std::uint64_t keys_processed = 0;
  std::uint64_t keys_total = 0;
  std::uint64_t last_cow = 0;         // rdb_last_cow_size
  std::int64_t last_fork_micros = 0;  // latest_fork_usec
  std::uint64_t forks = 0;            // total_forks
  std::vector<std::string> kept;  // dumps that were replaced and stay under another name, the oldest first
};

class SnapshotActions {
 public:
  virtual ~SnapshotActions() = default;

  [[nodiscard]] virtual PersistenceFacts persistence_facts() = 0;
  // SAVE: done when it returns. The error is for the log as well as for the reply.
  virtual Result<void> save() = 0;
  [[nodiscard]] virtual bool is_saving() const = 0;  // a child writes to disk
  [[nodiscard]] virtual bool has_child() const = 0;  // of any kind
  // Somebody wants a child: one that only waits for replicas which hang is ended.
  virtual void end_stalled_child() {}
  // BGSAVE; there is no child.
  virtual Result<void> save_in_background() = 0;
  // BGSAVE SCHEDULE: as soon as there is no child.
  virtual void schedule_save() = 0;
  // BGSAVE CANCEL: kills the child that saves the RDB file, or else drops a scheduled save.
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
