// Manages the RDB file (`dbfilename`): its path, problems that would prevent a save, and its backup copies.
// snapshots.cc decides when to save and in which process.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>
#include <skein/disk/dump_origins.h>
#include <skein/disk/dump_target.h>
#include <skein/disk/name_claim.h>
#include <skein/persist/rdb_loader.h>

namespace skein {

class Config;
class Log;

class DumpFile {
 public:
  DumpFile(const Config& config, Log& log);

  // Returns an absolute path, so that saving still works after the directory is deleted and recreated.
  [[nodiscard]] std::string folder() const;
  [[nodiscard]] std::string path() const;
  [[nodiscard]] DumpOrigins& origins() { return origins_; }
  [[nodiscard]] RdbLoadOptions load_options(bool drops_expired) const;

  // The next four functions implement the Snapshots functions of the same names; see snapshots.h.
  void look_at_place();
  [[nodiscard]] std::string find_dump();
  [[nodiscard]] Result<void> make_room(const std::string& path);
  [[nodiscard]] Result<void> keep_original(const std::string& path);
  // Adds `path` to kept_copies(). The caller has already created and logged this backup copy.
  void note_copy(const std::string& path);
  // Returns the paths of the RDB backup copies that still exist.
  [[nodiscard]] std::vector<std::string> kept_copies() const;

  // Returns the destination of the next save, and logs a warning if the save will replace a symbolic link.
  [[nodiscard]] DumpTarget place_of_next_dump() const;
  void note_saved(const std::string& path, DumpOrigin origin = DumpOrigin::kOwn);
  [[nodiscard]] std::string explain_failed_save(const Error& error) const;
  // If an interrupted save has left a bind-mounted RDB file partly overwritten, repairs that file from the
  // complete copy next to it. Relying on the copy alone would be unsafe, because its directory may disappear
  // with the container.
  void repair_mounted_dump();

 private:
  void log_copies(const std::string& path, std::string_view why);

  const Config& config_;
  Log& log_;
  DumpOrigins origins_;
  std::optional<NameClaim> claim_;  // Detects another server that uses the same dbfilename.
  std::vector<std::string> kept_;   // The paths of the known RDB backup copies.
};

}  // namespace skein
