// Decides where a new RDB file is written and how it replaces the old one. This depends on what `dbfilename`
// refers to.
//
// A regular file is replaced by renaming the new file over it.
//
// For a symlink, the link's target is replaced if it does not exist yet or was written by a server with the
// same `dir`. Any other target may be a backup, so it is kept and the link itself is replaced.
//
// A bind-mounted file cannot be renamed over. The new file is saved as `<name>.whole` and then copied into
// the mounted file, whose header is zeroed until the copy is complete.
#pragma once

#include <cstdint>
#include <string>

#include <skein/base/result.h>

namespace skein {

class NewFile;

// Returns false if permissions or a read-only mount prevent creating files in the directory. An empty path
// means the working directory.
[[nodiscard]] bool can_write_directory(const std::string& directory);

class DumpTarget {
 public:
  enum class Kind : std::uint8_t { kPlain, kOwnLink, kOtherLink, kMounted };

  // Inspects the file system once, at construction. `name` is the path of `dbfilename` in `dir`.
  explicit DumpTarget(std::string name);

  [[nodiscard]] Kind kind() const { return kind_; }
  [[nodiscard]] const std::string& name() const { return name_; }
  // file() returns the path that a new RDB file replaces. directory() returns that path's directory, which is
  // empty or ends with '/'.
  [[nodiscard]] const std::string& file() const { return file_; }
  [[nodiscard]] std::string directory() const;

  // Installs `fresh` as the RDB file. The caller must have created `fresh` in directory() and fsynced it.
  [[nodiscard]] Result<void> put(NewFile& fresh) const;
  // Records that this server wrote the file at `path`, so that a later save may replace it through a symlink.
  // Call this before renaming the file to file().
  void mark_as_own(const std::string& path) const;
  [[nodiscard]] bool is_marked(const std::string& target) const;
  [[nodiscard]] bool has_marked_other_file(const std::string& target) const;

  // Returns the path of the complete copy from which a bind-mounted RDB file is repaired after an interrupted
  // save.
  [[nodiscard]] std::string whole_copy() const { return name_ + ".whole"; }
  [[nodiscard]] bool is_half_written() const;
  // Copies whole_copy() into the bind-mounted RDB file, and then deletes the copy.
  [[nodiscard]] Result<void> copy_in() const;

 private:
  [[nodiscard]] std::string marker_path(const std::string& target) const;
  [[nodiscard]] std::string marker_attribute() const;
  [[nodiscard]] std::string read_markers(const std::string& target) const;

  std::string name_;
  std::string file_;
  Kind kind_ = Kind::kPlain;
};

}  // namespace skein
