// The subcommands of CLIENT that stand in files of their own.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

extern const CommandSpec kClientCaching;
extern const CommandSpec kClientGetredir;
extern const CommandSpec kClientKill;
extern const CommandSpec kClientTracking;
extern const CommandSpec kClientTrackinginfo;

}  // namespace skein
