// Finds out in advance whether a restart would bring this server back with its data, for DOCTOR. It reads
// the configuration files only after they have changed. That happens on a thread of its own, because a host
// name in `bind` can take as long to resolve as DNS takes to time out.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <asio/io_context.hpp>

#include <skein/base/time.h>
#include <skein/config/parse.h>

namespace skein {

class Log;
class Replication;
class Role;
class SettingEffects;
struct NodeCondition;
struct ProcessInfo;

class RestartCheck {
 public:
  struct Parts {
    asio::io_context& loop;
    const Settings& settings;
    Log& log;
    const ProcessInfo& process;
    const Role& role;
    Replication& replication;
    const SettingEffects& effects;
  };
  // The server has started from `loaded`.
  RestartCheck(Parts parts, const LoadedConfig& loaded);
  RestartCheck(const RestartCheck&) = delete;
  RestartCheck& operator=(const RestartCheck&) = delete;
  ~RestartCheck();  // It does not wait for a running check.

  void update(MonoTime now);  // Called once a second.

  [[nodiscard]] bool can_write() const { return unwritable_.empty(); }
  [[nodiscard]] bool would_restart() const { return can_write() && start_error_.empty() && !has_moved(); }
  void fill(NodeCondition& node) const;

 private:
  struct WatchedFile {
    std::string path;
    std::pair<std::uint64_t, std::int64_t> stamp;  // The size and the mtime, or zeros if there is no file.
  };

  struct Job;

  void watch(const std::vector<std::string>& paths);
  // Returns whether a file has changed since the last call.
  [[nodiscard]] bool refresh_stamps();
  void start_check();
  void on_checked(const Job& job);
  [[nodiscard]] std::string find_unwritable() const;
  [[nodiscard]] bool has_moved() const;

  Parts parts_;
  std::vector<WatchedFile> files_;  // It is empty if the configuration cannot be read twice, as from a pipe.
  std::shared_ptr<Job> job_;        // The running check, if there is one.
  MonoTime checked_at_{};
  std::string start_error_;
  std::string logged_error_;
  std::string configured_dir_;  // The directory that the next start would use.
  std::string unwritable_;
};

}  // namespace skein
