// Values as payloads, and keys on their way from one server to another: DUMP, RESTORE, MIGRATE.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList dump_commands();
[[nodiscard]] SpecList migrate_commands();

}  // namespace skein
