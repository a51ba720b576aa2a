#include "path_warnings.h"

#include <fmt/format.h>

#include <skein/config/settings.h>
#include <skein/disk/dump_target.h>

namespace skein {

std::vector<std::string> rdb_path_warnings(const Settings& settings, const std::string& dump,
                                           bool is_shared) {
  std::vector<std::string> warnings;
  if (const std::string folder = DumpTarget(dump).directory();
      !settings.save.empty() && !can_write_directory(folder)) {
    warnings.push_back(fmt::format(
        "WARNING: {} is not writable, but save points are configured. Writes will be refused once a save fails, and SIGTERM will not stop the server while it has unsaved changes. Make the directory writable (under systemd, also add it to ReadWritePaths=), choose another 'dir', or set 'save \"\"', which gives up snapshots.",
        folder));
  }
  if (is_shared) {
    warnings.push_back(fmt::format(
        "WARNING: another server uses {}, too. Each overwrites the other's data and may load it at its next start. Give each server its own 'dir' or 'dbfilename'.",
        dump));
  }
  return warnings;
}

std::string symlink_warning(const std::string& dump) {
  return fmt::format(
      "{} is a symbolic link to a file that was not saved from this directory or cannot be replaced. The new RDB file replaces the link, and the target is left unchanged. To save through a link, point it to a file that does not exist yet.",
      dump);
}

}  // namespace skein
