// The specs of this family that stand in files of their own.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

extern const CommandSpec kPubsub;

}  // namespace skein
