// Reads the files and directories of a backup. Errors name the path.
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include <skein/base/result.h>

namespace skein {

struct DumpSummary;

// Passes the file's content to `take` in chunks. If `take` returns an error, stops and returns that error
// unchanged.
Result<void> read_in_chunks(const std::filesystem::path& path,
                            const std::function<Result<void>(std::string_view)>& take);
// Adds the file's size and checksum to `summary`.
Result<void> add_file_checksum(const std::filesystem::path& path, DumpSummary& summary);
[[nodiscard]] Result<std::string> read_file_part(const std::filesystem::path& path, std::uint64_t offset,
                                                 std::size_t max_bytes);
// Returns the sorted names of the directory's entries, except lost+found.
[[nodiscard]] Result<std::vector<std::string>> list_directory(const std::filesystem::path& path);

}  // namespace skein
