// Manages the AOF directory on disk: the manifest and the files that it lists.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <skein/append_only/manifest.h>
#include <skein/base/copy_kind.h>
#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/config/settings.h>
#include <skein/disk/lock_file.h>

#include "lock_record.h"

namespace skein {

class AofDirectory {
 public:
  // Resolves `appenddirname` under `dir` to an absolute path, which later changes of `dir` do not affect.
  explicit AofDirectory(const Settings& settings);

  // Creates the directory if necessary and locks it. While the lock is held, no other Skein server loads,
  // writes or replaces the files with this `appendfilename`.
  [[nodiscard]] Result<LockFile> lock() const;
  [[nodiscard]] std::string lock_path() const;
  // Reads the manifest, and moves a single-file AOF from before Redis 7 into the directory. Returns nullopt
  // if there is no AOF, and an error if the manifest is invalid or does not match the files.
  [[nodiscard]] Result<std::optional<append_only::Manifest>> read() const;
  // Replaces the manifest atomically and fsyncs it.
  Result<void> write(const append_only::Manifest& manifest) const;
  // Returns a manifest that lists no files. The caller writes this manifest before it creates the first AOF
  // files. After a crash, the incomplete files are then not mistaken for an AOF that has lost its manifest.
  [[nodiscard]] append_only::Manifest empty_manifest() const { return append_only::Manifest(name_); }

  [[nodiscard]] const std::string& path() const { return path_; }  // The path ends with '/'.
  [[nodiscard]] std::string manifest_path() const { return path_ + name_ + ".manifest"; }
  [[nodiscard]] std::string path_of(const append_only::ListedFile& file) const { return path_ + file.name; }
  [[nodiscard]] std::uint64_t size_of(const append_only::ListedFile& file) const;
  // Returns the name of an incremental file with data that comes after the listed ones, or an empty string.
  [[nodiscard]] std::string find_later_file(const append_only::Manifest& manifest) const;
  void remove(const std::vector<append_only::ListedFile>& files) const;
  // Returns a hash of the files' names and sizes, which is used to detect later whether they have changed.
  [[nodiscard]] std::uint64_t fingerprint(const append_only::Manifest& manifest) const;
  // Like fingerprint(), but includes the modification times, so that it also changes with an edit that keeps
  // the size.
  [[nodiscard]] std::uint64_t stamp(const append_only::Manifest& manifest) const;
  // Reads the lock file's record without taking the lock or creating anything.
  [[nodiscard]] std::optional<LockRecord> peek_record() const;

  // Makes a backup copy of the AOF files in `manifest`, and returns the copy's path prefix. The copy consists
  // of hard links, so the caller must have stopped writing the files. The copy has its own manifest, and an
  // operator can load it by setting `appendfilename` (skein/disk/kept_copies.h).
  [[nodiscard]] Result<std::string> keep(const append_only::Manifest& manifest, UnixMillis now,
                                         CopyKind kind = CopyKind::kLastCopy) const;
  [[nodiscard]] bool is_kept(const append_only::Manifest& manifest) const;
  // Returns the path prefixes of all preserved copies, oldest first.
  [[nodiscard]] std::vector<std::string> kept() const;

  // Creates the directory if it does not exist.
  Result<void> make() const;

 private:
  [[nodiscard]] Result<void> check_files(const append_only::Manifest& manifest) const;
  [[nodiscard]] Result<std::optional<append_only::Manifest>> find_without_manifest() const;
  [[nodiscard]] Result<std::optional<append_only::Manifest>> take_over() const;
  [[nodiscard]] Result<void> finish_upgrade(const append_only::Manifest& manifest) const;
  [[nodiscard]] Result<void> move_in() const;

  std::string legacy_;  // This is the path of a single-file AOF from before Redis 7.
  std::string path_;
  std::string name_;
};

}  // namespace skein
