// Saves the RDB file and fsyncs the AOF at shutdown, and decides whether the server may exit if that fails.
#pragma once

#include <cstdint>
#include <optional>

#include <skein/base/ids.h>
#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/disk/file_stamp.h>

namespace skein {

class AppendOnly;
class Config;
class Keyspace;
class LoadedKeys;
class Loading;
class Log;
class Replication;
class Role;
class Snapshots;
struct ShutdownState;
struct ProcessInfo;
struct ShutdownRequest;

class FinalSave {
 public:
  struct Parts {
    const Config& config;
    Log& log;
    const ProcessInfo& process;
    Keyspace& keyspace;
    const Role& role;
    Loading& loading;
    Snapshots& snapshots;
    Replication& replication;
    AppendOnly& append_only;
    LoadedKeys& loaded_keys;
    const ShutdownState& stopping;
  };
  explicit FinalSave(Parts parts) : parts_(parts) {}

  // Returns an error if the server must not exit. The error text is the reply to SHUTDOWN. `is_elsewhere` is
  // the result of is_data_elsewhere() from before a synchronous replica closed its link.
  [[nodiscard]] Result<void> save(const ShutdownRequest& request, bool is_elsewhere);
  // Returns true if another node has all the data: a replica that has taken over, or this replica's primary.
  [[nodiscard]] bool is_data_elsewhere() const;
  // Returns whether `save` can be expected to leave all data on the disk.
  [[nodiscard]] bool keeps_data(const ShutdownRequest& request) const;
  // Whether recent writes reach the disk only through the RDB file that `save` writes.
  [[nodiscard]] bool relies_on_rdb(const ShutdownRequest& request) const;
  // Schedules a background save, in case the process is killed before it gets to `save`.
  void save_in_advance();
  // Returns true if the cause of the last failed `save` is gone, because the file has since been written or
  // is no longer required. Each recovery is reported only once.
  [[nodiscard]] bool take_recovery();

 private:
  enum class Failure : std::uint8_t { kNone, kRdb, kAof, kKeptCopy };

  [[nodiscard]] bool has_recovered();
  [[nodiscard]] bool wants_rdb(const ShutdownRequest& request) const;
  [[nodiscard]] Result<void> save_rdb(const ShutdownRequest& request, bool is_elsewhere);
  [[nodiscard]] Result<void> flush_aof(const ShutdownRequest& request, bool is_elsewhere);
  [[nodiscard]] bool is_rdb_current();
  [[nodiscard]] Error refuse_exit(std::string_view why);

  Parts parts_;
  Failure failure_ = Failure::kNone;
  std::optional<FileStamp> dump_at_failure_;
};

}  // namespace skein
