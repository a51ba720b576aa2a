// The specs of the reports family, each of which stands in a file of its own.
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
