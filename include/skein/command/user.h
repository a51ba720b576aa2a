// The user in whose name a session's calls run. Access (access.h) decides what a user may do.
#pragma once

#include <string_view>

namespace skein {

struct User {
  std::string_view name;
};

// The user of every client, before it has logged in and after.
inline constexpr User kDefaultUser{"default"};
// The user of calls from a primary or from the append-only file, which nobody judges.
inline constexpr User kSuperuser{"(superuser)"};

}  // namespace skein
