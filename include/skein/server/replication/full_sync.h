// Receives a full sync and puts it in the place of the old data set, in one of three ways
// (repl-diskless-load):
//
//   kFile    into a temporary file, decoded dry on the way. Complete and sound it becomes the
//            dump, the keyspace is emptied and loaded from it.
//   kBeside  into a second keyspace; complete and sound the two change places.
//   kEmpty   into the keyspace itself, which is empty, and emptied again when it fails.
//
// Until the last byte has been checked the old data and the old dump stay.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>
#include <skein/command/table/gates.h>
#include <skein/disk/descriptor.h>
#include <skein/disk/dump_target.h>
#include <skein/keyspace/keyspace.h>
#include <skein/persist/rdb_loader.h>
#include <skein/replication/history.h>
#include <skein/replication/sync_retry.h>
#include <skein/resp/reply_errors.h>
#include <skein/server/replication/replication_owner.h>
#include <skein/server/snapshots/loading.h>

namespace skein {

class Config;
class JobThread;
class Log;
class Snapshots;
class Turn;

class FullSync : public std::enable_shared_from_this<FullSync> {
 public:
  struct Parts {
    const Config& config;
    Keyspace& keyspace;
    Snapshots& snapshots;
    Loading& loading;
    Log& logger;
    JobThread& jobs;
    ReplicationOwner& node;
    Turn& turn;
  };
  enum class Way : std::uint8_t { kFile, kBeside, kEmpty };
  struct Installed {
    Result<void> outcome{};
    RdbFacts facts{};
    SyncFailure trouble = SyncFailure::kInterrupted;  // where the outcome is an error
    bool data_lost = false;  // the old data is gone and the new is not there: the set is empty
  };

  struct Source {
    std::optional<std::uint64_t> length;  // in bytes
    ReplicationId id;                     // of the history that it is announced with
    ReplOffset offset;
    bool is_same_history = false;  // The old data is an earlier state of the new, and is served meanwhile.
    bool prefers_file = false;  // Ignore repl-diskless-load, so that the data is on disk once it is loaded.
  };
  FullSync(Parts parts, const Source& source, UnixMillis now);
  // Given up unless it was installed: nothing of it stays.
  ~FullSync();
  FullSync(const FullSync&) = delete;
  FullSync& operator=(const FullSync&) = delete;

  [[nodiscard]] Result<void> begin();
  // After an error nothing more is taken, and `trouble` says of what kind it is.
  [[nodiscard]] Result<void> take(std::string_view bytes);
  [[nodiscard]] SyncFailure trouble() const { return trouble_; }
  // No more comes. `done` is told once, now or later.
  void complete(std::function<void(Installed)> done);
  // The old data is gone, the new not there yet.
  [[nodiscard]] bool is_loading() const { return stage_ == Stage::kEmptying || stage_ == Stage::kLoading; }

 private:
  enum class Stage : std::uint8_t { kReceiving, kSyncing, kEmptying, kLoading, kOver };

  [[nodiscard]] Result<void> open_file();
  [[nodiscard]] Result<void> write(std::string_view bytes);
  void on_old_data_saved();
  void install();
  void sync_file();
  void on_synced(const Result<void>& synced);
  [[nodiscard]] Result<void> rename_file();
  [[nodiscard]] Result<void> keep_old_files(const std::string& dump);
  void sync_name();
  void replace_data();
  void load_file();
  [[nodiscard]] bool is_small() const;
  void on_loaded(Loading::Loaded loaded);
  void remove_file();
  [[nodiscard]] Error refuse(const Error& error);
  void swap_in();
  void end_snapshot();
  [[nodiscard]] std::vector<DetachedTables> empty_keyspace();
  void end(Installed installed);

  Parts parts_;
  Source source_;
  UnixMillis now_;
  DumpTarget place_;
  Way way_;
  Stage stage_ = Stage::kReceiving;
  SyncFailure trouble_ = SyncFailure::kInterrupted;
  bool began_foreign_ = false;  // the gate is ours, not of a file being loaded
  std::unique_ptr<Keyspace> beside_;
  std::unique_ptr<RdbLoader> loader_;
  std::function<void(Installed)> done_;
  std::string directory_;
  std::string temporary_;
  std::string dump_;
  std::string old_data_;  // A temporary snapshot of the old data, which becomes its kept copy.
  Descriptor file_;
  std::uint64_t written_ = 0;
  std::uint64_t flushed_ = 0;
};

}  // namespace skein
