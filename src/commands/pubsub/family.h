// Declares the spec of the PUBSUB command, which is defined in pubsub.cc.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

extern const CommandSpec kPubsub;

}  // namespace skein
