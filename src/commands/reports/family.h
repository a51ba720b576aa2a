// Declares the specs of the statistics commands, such as INFO and SLOWLOG.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

extern const CommandSpec kCommandlog;
extern const CommandSpec kHotkeys;
extern const CommandSpec kInfo;
extern const CommandSpec kLatency;
extern const CommandSpec kMemoryCommand;
extern const CommandSpec kSlowlog;

}  // namespace skein
