// Data files that are replaced and may hold the only copy of something stay under another name.
//
// dump.rdb is kept as "dump.rdb.kept-20261223-101500", by the time of UTC, beside it; of a set of files each
// name begins so. Two copies of a file stay: the newest, and the fullest of those before it. Nobody else
// removes one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>
#include <skein/base/time.h>

namespace skein {

// How much data there is: in a node's memory, or in files.
struct DataSize {
  std::optional<std::uint64_t> keys;  // where they have been counted
  std::uint64_t bytes = 0;            // of the files
};
// More keys are fuller; where those of one of the two are not known, more bytes.
[[nodiscard]] bool is_fuller(const DataSize& one, const DataSize& other);

struct KeptCopy {
  std::string name;  // of a set: what all its names begin with
  std::uint64_t bytes = 0;
};

// "dump.rdb" gives "dump.rdb.kept-20261223-101500".
[[nodiscard]] std::string name_of_copy(std::string_view file, UnixMillis now);
// The copy of `file` that `name` is, or is a part of; empty: it is none.
[[nodiscard]] std::string_view copy_of(std::string_view name, std::string_view file);
// All but two. The oldest stands first, in both.
[[nodiscard]] std::vector<KeptCopy> choose_superfluous(std::vector<KeptCopy> copies);

// The copies of the file at `path`, the oldest first.
[[nodiscard]] std::vector<KeptCopy> find_copies(const std::string& path);
// A name that no copy of it has yet.
[[nodiscard]] std::string new_copy_name(const std::string& path, UnixMillis now);
// Removes what is too much of them.
void limit_copies(const std::string& path);

// Gives the file at `path` a second name, which it has on the disk when this returns; then it may be
// replaced. Where the file system knows no second names it gets the new one alone; a mounted file is copied.
// Returns the copy's path, the one of before where the file was kept already, and nothing where there is no
// file, or one without a byte, or a link to elsewhere.
[[nodiscard]] Result<std::optional<std::string>> keep_copy(const std::string& path, UnixMillis now);

}  // namespace skein
