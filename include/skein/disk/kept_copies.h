// Keeps a safety copy of a data file that is about to be replaced and may hold the only copy of some data.
//
// dump.rdb is kept in the same directory as "dump.rdb.kept-20261223-101500", with the time in UTC. The files
// of a multi-part AOF are kept under a common prefix of the same form.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/copy_kind.h>
#include <skein/base/result.h>
#include <skein/base/time.h>

namespace skein {

struct KeptCopy {
  std::string name;  // The file name, or the common prefix of a multi-part AOF's files.
  std::uint64_t bytes = 0;
};

// Returns the name for a copy made at `now`, such as "dump.rdb.kept-20261223-101500".
[[nodiscard]] std::string name_of_copy(std::string_view file, UnixMillis now);
// If the file `name` belongs to a safety copy of `file`, returns that copy's name. Otherwise returns an empty
// string.
[[nodiscard]] std::string_view copy_of(std::string_view name, std::string_view file);
// Returns the copies that exceed the limit of `kind`. The newest copy stays, and then the largest ones. Input
// and result are ordered oldest first.
[[nodiscard]] std::vector<KeptCopy> choose_copies_to_delete(std::vector<KeptCopy> copies,
                                                            CopyKind kind = CopyKind::kLastCopy);

// Returns the safety copies of the file at `path`, oldest first.
[[nodiscard]] std::vector<KeptCopy> find_copies(const std::string& path);
// Returns an unused name for a new safety copy of the file at `path`.
[[nodiscard]] std::string new_copy_name(const std::string& path, UnixMillis now, CopyKind kind);
// Deletes the copies of `path` that exceed the limit of `kind`.
void limit_copies(const std::string& path, CopyKind kind);
// Deletes all files of the copy with this path.
void delete_copy(const std::string& copy);

// Makes a durable safety copy of `path` as a hard link, and returns the copy's path. If linking fails, the
// file is renamed instead, or copied if it is bind-mounted. If a safety copy already links to the file, that
// copy is reused. If the file is missing, empty or a symlink, returns nullopt.
[[nodiscard]] Result<std::optional<std::string>> keep_copy(const std::string& path, UnixMillis now,
                                                           CopyKind kind = CopyKind::kLastCopy);

}  // namespace skein
