// Connects SealMachine to the AOF, the replication link and the seal file. The file is written on a thread of
// its own, so that the next fsync of the AOF can run at the same time. See
// src/cluster/node/sync/README.md#the-seal.
#pragma once

#include <memory>
#include <string>

#include <asio/io_context.hpp>

#include <skein/server/cluster/seal_file.h>
#include <skein/server/process/job_thread.h>

namespace skein {

class AppendOnly;
class Loading;
class Log;
class Replication;
class Role;
class Turn;
struct Settings;

class SealKeeper {
 public:
  struct Parts {
    asio::io_context& loop;
    const Settings& settings;
    Log& log;
    const Role& role;
    Turn& turn;
    const Loading& loading;
    Replication& replication;
    AppendOnly& append_only;
  };
  explicit SealKeeper(Parts parts) : parts_(parts) {}

  // Gives the seal of the previous run to the cluster state machine.
  void load();
  // Starts the next write of the file, if one is due. It is called after each input to the cluster state
  // machine.
  void update();
  // Reports an fsync of the AOF, or a possible change of the replication ID or the AOF's state.
  void on_data_changed();
  // Writes the seal of a clean stop, and waits for it. The event loop must not run afterwards.
  void finish();
  // Returns true if finish() gave up on an unresponsive disk. The destructor would then block.
  [[nodiscard]] bool is_stuck() const { return is_stuck_; }

 private:
  [[nodiscard]] bool is_in_use() const;
  [[nodiscard]] std::string path() const;
  [[nodiscard]] DataStamp data_position() const;
  [[nodiscard]] JobThread& thread();
  void run_machine();
  void advance_later();
  void advance();
  void on_written(const Result<void>& outcome);

  Parts parts_;
  SealFile file_;  // Only `thread_` uses it.
  std::unique_ptr<JobThread> thread_;
  bool is_scheduled_ = false;
  bool is_finished_ = false;
  bool is_stuck_ = false;
};

}  // namespace skein
