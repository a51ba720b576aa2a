// Warnings in the log about the dump's place, before a save goes wrong there.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <skein/base/time.h>

namespace skein {

struct Settings;

inline constexpr std::string_view kMountedDumpNeeds =
    "It is mounted as a single file, and is only written over while a whole copy stands beside it: `dir` has to "
    "be writable and have room for that. Mount the folder instead";

// `is_shared`: another server has the same `dump`.
[[nodiscard]] std::vector<std::string> warn_of_dump_place(const Settings& settings, const std::string& dump,
                                                          bool is_shared);
[[nodiscard]] std::string tell_of_other_link(const std::string& dump);

}  // namespace skein
