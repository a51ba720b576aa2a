// Keeps a safety copy of a data file that is about to be replaced and may hold the only copy of some data.
//
// dump.rdb is kept in the same directory as "dump.rdb.kept-20261223-101500", with the time in UTC. The files
// of a multi-part AOF share such a name as a prefix. Two copies are retained: the newest one, and the largest
// of the older ones.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>
#include <skein/base/time.h>

namespace skein {

// The size of a dataset in memory or on disk.
struct DataSize {
  std::optional<std::uint64_t> keys;  // The number of keys, if known.
  std::uint64_t bytes = 0;            // The total size of the dataset's files.
};
// Returns whether `one` is larger than `other`. Compares key counts if both are known, and otherwise bytes.
[[nodiscard]] bool has_more_data(const DataSize& one, const DataSize& other);

struct KeptCopy {
  std::string name;  // The file name, or the common prefix of a multi-part AOF's files.
  std::uint64_t bytes = 0;
};

// Returns the name for a copy made at `now`, such as "dump.rdb.kept-20261223-101500".
[[nodiscard]] std::string name_of_copy(std::string_view file, UnixMillis now);
// If the file `name` belongs to a safety copy of `file`, returns that copy's name. Otherwise returns an empty
// string.
[[nodiscard]] std::string_view copy_of(std::string_view name, std::string_view file);
// Returns the copies to delete: all except the newest and the largest of the rest. Input and result are
// ordered oldest first.
[[nodiscard]] std::vector<KeptCopy> choose_copies_to_delete(std::vector<KeptCopy> copies);

// Returns the safety copies of the file at `path`, oldest first.
[[nodiscard]] std::vector<KeptCopy> find_copies(const std::string& path);
// Returns an unused name for a new safety copy of the file at `path`.
[[nodiscard]] std::string new_copy_name(const std::string& path, UnixMillis now);
// Deletes all safety copies of `path` except the newest and the largest of the rest.
void limit_copies(const std::string& path);

// Makes a durable safety copy of `path` as a hard link, and returns the copy's path. If linking fails, the
// file is renamed instead, or copied if it is bind-mounted. If a safety copy already links to the file, that
// copy is reused. If the file is missing, empty or a symlink, returns nullopt.
[[nodiscard]] Result<std::optional<std::string>> keep_copy(const std::string& path, UnixMillis now);

}  // namespace skein
