// Where a new dump goes, and how it takes the old one's place, by what `dbfilename` is:
//
//   a plain file    The new file is renamed over it.
//   a link          The new file is written beside the target and renamed there, if a server of this folder
//                   has written the target or there is none yet. Any other target may be a backup: it stays,
//                   and the link is replaced.
//   a mounted file  It cannot be renamed over. The new file stands whole beside it, as `<name>.whole`, for as
//                   long as it is copied into the mounted one, whose first bytes are zeros meanwhile.
#pragma once

#include <cstdint>
#include <string>

#include <skein/base/result.h>

namespace skein {

class NewFile;

// False where rights or a read-only mount forbid new files there. Empty: where the process is.
[[nodiscard]] bool can_write_folder(const std::string& folder);

class DumpTarget {
 public:
  enum class Kind : std::uint8_t { kPlain, kOwnLink, kOtherLink, kMounted };

  // As it is at this moment. `name` is the path of `dbfilename` in `dir`.
  explicit DumpTarget(std::string name);

  [[nodiscard]] Kind kind() const { return kind_; }
  // The path that a new dump replaces, and its folder, which ends with '/' or is empty.
  [[nodiscard]] const std::string& file() const { return file_; }
  [[nodiscard]] std::string folder() const;

  // `fresh` is synced, and in folder().
  [[nodiscard]] Result<void> put(NewFile& fresh) const;
  // The finished file at `path` is about to be renamed to file(): a link to it may be written through later.
  void note_as_own(const std::string& path) const;

  // Of a mounted file whose writer was killed.
  [[nodiscard]] std::string whole_copy() const { return name_ + ".whole"; }
  [[nodiscard]] bool is_half_written() const;
  // Copies whole_copy() into the file, and removes it.
  [[nodiscard]] Result<void> copy_in() const;

 private:
  [[nodiscard]] std::string note_beside(const std::string& target) const;
  [[nodiscard]] std::string note_attribute() const;
  [[nodiscard]] bool is_noted(const std::string& target) const;

  std::string name_;
  std::string file_;
  Kind kind_ = Kind::kPlain;
};

}  // namespace skein
