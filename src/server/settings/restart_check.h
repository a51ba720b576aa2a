// Finds out in advance whether a restart would bring this server back with its data, for DOCTOR. It reads
// the configuration files only after they have changed.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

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
    const Settings& settings;
    Log& log;
    const ProcessInfo& process;
    const Role& role;
    Replication& replication;
    const SettingEffects& effects;
  };
  // The server has started from `loaded`.
  RestartCheck(Parts parts, const LoadedConfig& loaded);

  void update(MonoTime now);  // Called once a second.

  [[nodiscard]] bool can_write() const { return unwritable_.empty(); }
  [[nodiscard]] bool would_restart() const { return can_write() && start_error_.empty() && !has_moved(); }
  void fill(NodeCondition& node) const;

 private:
  struct WatchedFile {
    std::string path;
    std::pair<std::uint64_t, std::int64_t> stamp;  // The size and the mtime, or zeros if there is no file.
  };

  void watch(const LoadedConfig& loaded);
  void check_files();
  [[nodiscard]] std::string find_unwritable() const;
  [[nodiscard]] bool has_moved() const;

  Parts parts_;
  std::vector<WatchedFile> files_;  // It is empty if the configuration cannot be read twice, as from a pipe.
  MonoTime checked_at_{};
  std::string start_error_;
  std::string logged_error_;
  std::string configured_dir_;  // The directory that the next start would use.
  std::string unwritable_;
};

}  // namespace skein
