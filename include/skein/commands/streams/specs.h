// The command table of the stream commands, such as XADD and XREADGROUP.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList stream_commands();

}  // namespace skein
