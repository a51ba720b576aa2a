// Finds the implementation of a built-in module's value type.
#pragma once

#include <skein/keyspace/module_type.h>

namespace skein {

[[nodiscard]] const ModuleType& module_type(ModuleIndex module);

// Feeds a value of any type to `digest`.
void digest_value(const Entry& entry, ValueDigest& digest);

}  // namespace skein
