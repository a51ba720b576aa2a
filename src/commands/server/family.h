// The specs of the server family that stand in files of their own.
#pragma once

#include <skein/command/spec.h>

namespace skein {

extern const CommandSpec kAcl;
extern const CommandSpec kConfig;
extern const CommandSpec kLolwut;
extern const CommandSpec kModuleCommand;
extern const CommandSpec kMonitor;
extern const CommandSpec kShutdown;

}  // namespace skein
