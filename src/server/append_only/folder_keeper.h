// The lock of an append-only folder, with a note for the process that has it next, and earlier data that is
// kept there under names of its own.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <skein/append_only/manifest.h>
#include <skein/disk/lock_file.h>
#include <skein/server/log/log.h>
#include <skein/server/snapshots/snapshots.h>

#include "folder.h"
#include "folder_note.h"

namespace skein {

class FolderKeeper {
 public:
  FolderKeeper(Snapshots& snapshots, Log& logger) : snapshots_(snapshots), logger_(logger) {}

  // No other server has it from now on.
  [[nodiscard]] Result<void> take(const AppendFolder& folder);
  void release();

  // The dump that is noted is this server's own, too. Where nothing is noted an older version may have
  // written the one that is there.
  void know_dump();
  // Notes the one saved last.
  void note_dump();

  // The data in these files has been replaced, and is not the node's any more.
  [[nodiscard]] bool is_replaced(const append_only::Manifest& manifest) const;
  // On the disk when it returns. `is_in_dump`: `dbfilename` has the new data.
  void note_replaced(const append_only::Manifest& manifest, bool is_in_dump);
  // The new data has its files.
  void forget_replaced();
  // Where they had been replaced: whether the dump has the new data, or what was put in its place since.
  [[nodiscard]] bool dump_has_data() const;

  // Unless they have been kept.
  void keep_once(const append_only::Manifest& manifest);
  // Files that are to be kept could not be, for lack of room mostly.
  [[nodiscard]] bool owes_copy() const { return owed_.has_value(); }
  // Right before `next` takes the place of the manifest that names them: once more. Where that fails, too,
  // they stay under their names, and `next` has them no longer as history, whose files are removed.
  void keep_owed_copy(append_only::Manifest& next);
  // The beginnings of the copies' paths, the oldest first.
  [[nodiscard]] std::vector<std::string> kept() const;

 private:
  [[nodiscard]] bool is_dump_newer() const;
  void write(bool sync);
  [[nodiscard]] bool keep(const append_only::Manifest& manifest);

  Snapshots& snapshots_;
  Log& logger_;
  std::optional<AppendFolder> folder_;
  std::optional<LockFile> lock_;
  bool has_note_ = false;  // it had one when it was taken
  FolderNote note_;
  std::vector<std::string> kept_;
  std::optional<append_only::Manifest> owed_;
};

}  // namespace skein
