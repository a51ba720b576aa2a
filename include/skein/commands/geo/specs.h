// The command table of the geospatial commands, such as GEOADD and GEOSEARCH.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList geo_commands();

}  // namespace skein
