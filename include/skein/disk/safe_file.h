// A small file that is replaced as a whole, survives a crash at any moment, and belongs to
// one process at a time.
//
// Replacing: a temporary file beside it is written, locked and synced, renamed over it, and
// the directory synced; only then is the old one closed. The lock is on the inode, so it
// is held without a gap. Where the name cannot be renamed over (a file mounted alone into a
// container, a directory that may not be written) the file is overwritten in place.
//
// Half of a file that says who may do what could let everybody in. `replace_whole` first puts the new content
// beside such a file, as `<name>.whole`, and the file begins with a zero byte for as long as it is
// overwritten.
#pragma once

#include <string>
#include <string_view>

#include <skein/base/result.h>
#include <skein/disk/descriptor.h>

namespace skein {

class LockedFile {
 public:
  // Opens and locks; makes an empty one where there is none. Refuses when another process
  // holds the lock.
  static Result<LockedFile> open(std::string path);

  // The absolute path under which `path` would be opened now. A link stays a link: what it points to is
  // replaced.
  static std::string resolve(const std::string& path);

  [[nodiscard]] Result<std::string> read() const;
  // When this returns without an error a crash cannot bring the old content back. After an
  // error the content is the old one (or, in place, torn: try again).
  Result<void> replace(std::string_view content);
  // As `replace`, but in place the content is never torn, unless the folder takes no copy.
  Result<void> replace_whole(std::string_view content);
  // Empties it for good, and then its name goes: where that fails, or a power cut brings the name back,
  // nobody finds what it held.
  Result<void> remove();

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  LockedFile(std::string path, int descriptor) : path_(std::move(path)), descriptor_(descriptor) {}
  Result<void> replace_by_rename(std::string_view content, bool& may_write_in_place);
  Result<void> overwrite(std::string_view content);
  Result<void> overwrite_behind_copy(std::string_view content);

  std::string path_;  // absolute: a later change of directory does not move the file
  Descriptor descriptor_;
};

// By `replace_whole`. A file that is not there yet appears with all of its content, readable for its owner
// alone.
[[nodiscard]] Result<void> write_whole_file(const std::string& path, std::string_view content);
// `text` has been read from `path`. The answer is the copy where `replace_whole` was broken off, else `text`.
[[nodiscard]] std::string whole_text(const std::string& path, std::string text);

}  // namespace skein
