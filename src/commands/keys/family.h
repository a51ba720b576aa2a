// The generic family: declarations that its files share.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList key_expiry_commands();  // expiry.cc
[[nodiscard]] SpecList key_move_commands();    // move.cc
[[nodiscard]] SpecList key_scan_commands();    // scan.cc
[[nodiscard]] SpecList key_object_commands();  // object.cc
[[nodiscard]] SpecList key_sort_commands();    // sort.cc

}  // namespace skein
