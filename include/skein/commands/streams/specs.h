// Commands of streams.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList stream_commands();

}  // namespace skein
