// The lists of JSON commands, and the parts that their specs share.
#pragma once

#include <skein/command/table/grammar.h>
#include <skein/command/table/spec.h>

namespace skein::json {

SpecList get_commands();
SpecList inspect_commands();
SpecList set_commands();
SpecList remove_commands();
SpecList scalar_commands();
SpecList array_commands();

inline constexpr ArgSpec kPathArg = text_arg("path");
inline constexpr ArgSpec kKeyAndOptionalPath[] = {key_arg(), optional(kPathArg)};
inline constexpr std::string_view kPerMatch = "O(N), where N is the number of values that the path visits";
inline constexpr std::string_view kPerByte =
    "O(N+M), where N is the number of values that the path visits and M is the size of the values read or written";

}  // namespace skein::json
