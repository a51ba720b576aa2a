// Repairs an AOF by removing its unreadable parts, after making a backup copy.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <skein/append_only/aof_parser.h>
#include <skein/base/result.h>

namespace skein {

// Removes the `flaws` ranges and everything after `end`. The file is modified in place, so it keeps its inode
// and owner. Returns the name of the backup, which is fsynced first. If the backup fails, the file is not
// changed.
[[nodiscard]] Result<std::string> repair_file(const std::string& path, std::uint64_t end,
                                              const std::vector<append_only::AofParser::Flaw>& flaws);

}  // namespace skein
