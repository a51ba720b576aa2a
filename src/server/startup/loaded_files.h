// Tracks where the data that was loaded at startup came from: a file that an operator has put in place, or
// the clean shutdown of a primary. Both matter until the node's shard has either adopted or replaced the
// data.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <skein/base/ids.h>
#include <skein/disk/file_stamp.h>
#include <skein/replication/primary_recovery.h>

namespace skein {

class AppendOnly;
class Keyspace;
class Replication;
class Role;
class Snapshots;
struct RdbFacts;
struct Settings;

class LoadedFiles {
 public:
  struct Parts {
    const Settings& settings;
    const Keyspace& keyspace;
    const Role& role;
    Snapshots& snapshots;
    Replication& replication;
    const AppendOnly& append_only;
  };
  explicit LoadedFiles(Parts parts) : parts_(parts) {}

  // Before on_loaded(), returns whether release 0.4.0 or earlier was the last to load these files.
  [[nodiscard]] bool has_older_release_run() const;
  // Startup calls one of the first two if it loads a file, and then on_loaded().
  void before_rdb_loads();
  void on_aof_loaded(bool was_edited);
  void on_loaded();
  // Records the earlier replication IDs if the current one is new. Call it before the AOF gets that ID, or a
  // crash could leave an ID whose ancestors are unknown.
  void record_ancestry();
  // An AOF has the ancestry only as of its base file. This adds the replication IDs that were recorded since.
  [[nodiscard]] RdbFacts with_recorded_ancestry(RdbFacts facts) const;
  // Makes the loaded files this server's own, because a sync has replaced their data or passed it on.
  void adopt();
  void on_replaced();  // A full sync is replacing the data.
  void on_cron();
  void on_shutdown(bool keeps_replica_note);

  // Returns the note on disk, which is the previous process's until set_replica_note() replaces it.
  [[nodiscard]] const ReplicaNote& replica_note() const { return note_; }
  void set_replica_note(const ReplicaNote& note);

  [[nodiscard]] bool is_placed() const { return is_placed_; }
  [[nodiscard]] bool is_from_stopped_primary() const { return is_from_stopped_primary_ && !has_changed(); }
  [[nodiscard]] bool is_from_replica_start() const { return is_from_replica_start_ && !has_changed(); }
  [[nodiscard]] bool is_from_aof() const { return is_from_aof_; }
  [[nodiscard]] bool has_changed() const;
  // Returns whether the data was loaded from an RDB file that has not been replaced since.
  [[nodiscard]] bool is_rdb_in_place() const;

 private:
  [[nodiscard]] std::string state_path() const;
  [[nodiscard]] std::string ancestry_path() const;
  [[nodiscard]] bool needs_records() const;
  [[nodiscard]] bool has_spread() const;

  Parts parts_;
  std::optional<FileStamp> rdb_;
  std::optional<std::uint64_t> changes_at_load_;  // Set once loading has finished.
  bool is_from_aof_ = false;
  bool is_placed_ = false;
  bool is_in_new_directory_ = false;
  ReplicationId recorded_id_;
  ReplicaNote note_;
  bool is_from_stopped_primary_ = false;
  bool is_from_replica_start_ = false;
};

}  // namespace skein
