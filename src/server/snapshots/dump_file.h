// The file that `dbfilename` names: where it is, what stands in the way of a save there, and the copies that
// are kept of it. When a snapshot is written, and by which process, is decided in snapshots.cc.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>
#include <skein/disk/dump_place.h>
#include <skein/disk/name_claim.h>
#include <skein/persist/rdb_loader.h>
#include <skein/server/snapshots/dump_keeper.h>

namespace skein {

class Config;
class Log;

class DumpFile {
 public:
  DumpFile(const Config& config, Log& log);

  // Absolute: a folder that was removed and made again is found again.
  [[nodiscard]] std::string folder() const;
  [[nodiscard]] std::string path() const;
  [[nodiscard]] DumpKeeper& keeper() { return keeper_; }
  [[nodiscard]] RdbLoadOptions load_options(bool drops_expired) const;

  // These four as those of Snapshots.
  void look_at_place();
  [[nodiscard]] std::string find_dump();
  [[nodiscard]] Result<void> make_room(const std::string& path, std::uint64_t keys, const NewDataSet& by);
  [[nodiscard]] Result<void> keep_original(const std::string& path);
  // The paths of the copies that are still there.
  [[nodiscard]] std::vector<std::string> kept_copies() const;

  // Warns where the save will replace a link.
  [[nodiscard]] DumpPlace place_of_next_dump() const;
  void note_saved(const std::string& path, std::uint64_t keys);
  [[nodiscard]] std::string explain_failed_save(const Error& error) const;
  // The folder with the whole copy may go with its container, so the mounted file is not left cut.
  void mend_mounted_dump();

 private:
  void tell_copies(const std::string& path, std::string_view why);

  const Config& config_;
  Log& log_;
  DumpKeeper keeper_;
  std::optional<NameClaim> claim_;  // of dbfilename
  std::vector<std::string> kept_;   // paths of copies
};

}  // namespace skein
