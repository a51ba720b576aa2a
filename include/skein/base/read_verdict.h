// The read lease's decision about a command, which the cluster state machine makes and the dispatcher
// applies.
#pragma once

#include <cstdint>

namespace skein {

enum class ReadVerdict : std::uint8_t { kRun, kWait, kRefuse };

}  // namespace skein
