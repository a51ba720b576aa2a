// Loads the dataset at startup from the AOF or the RDB file, and warns about data files that were not loaded.
#pragma once

#include <functional>
#include <string>

#include <skein/base/data_version.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/snapshots/loading.h>

namespace skein {

class BacklogFile;
class Config;
class Keyspace;
class Log;
class Replication;
class Role;
class SentinelHandover;
class LoadedFiles;
class LoadedKeys;
class Snapshots;
class SyncFile;
class Turn;
struct NodeFacts;

class StartupLoader {
 public:
  struct Parts {
    const Config& config;
    Log& log;
    Keyspace& keyspace;
    const Role& role;
    const NodeFacts& facts;
    Turn& turn;
    Loading& loading;
    Snapshots& snapshots;
    Replication& replication;
    AppendOnly& append_only;
    SentinelHandover& sentinels;
    LoadedFiles& loaded_files;
    LoadedKeys& loaded_keys;
    SyncFile& sync_file;
    BacklogFile& backlog_file;
  };
  explicit StartupLoader(Parts parts) : parts_(parts) {}

  // Removes temporary files left by killed processes and checks the RDB path. It must be called before
  // `load`.
  void prepare();
  // Receives the result of loading. An error is a complete log line, and the data files are then left
  // unchanged.
  using Done = std::function<void(const Result<void>&)>;
  // Starts loading. `done` is called once, either before this function returns or later from the event loop.
  void load(Done done);
  // Returns the position in the header of the RDB file that is being loaded. Returns an empty stamp
  // otherwise, also for an AOF, whose base file says nothing about its end.
  [[nodiscard]] DataStamp header_stamp() const;

 private:
  [[nodiscard]] bool keeps_expired_keys() const;
  [[nodiscard]] bool has_only_expired_keys(const Loading::Loaded& loaded) const;
  void remove_unfinished_dumps(const std::string& folder, std::string_view dump);
  void on_aof_loaded(const AppendOnly::Loaded& loaded, MonoTime begun);
  void load_rdb(const std::string& path);
  void restore_position(RdbFacts facts, LoadedFile file);
  void on_loaded(const std::string& dump, const Loading::Loaded& loaded, MonoTime begun);
  void finish(const std::string& dump, bool can_be_base = true);
  void warn_unloaded_data(const std::string& dump);
  void warn_unloaded_rdb();
  [[nodiscard]] bool starts_as_replica() const;

  Parts parts_;
  Done done_;
  bool is_loading_rdb_ = false;
};

}  // namespace skein
