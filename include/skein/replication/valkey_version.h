// The version that replicas and --backup announce with REPLCONF VERSION.
#pragma once

#include <string_view>

namespace skein {

// Valkey sends this version snapshots of format 80, which can hold the expiry times of hash fields, and
// CLUSTER SETSLOT and SYNCSLOTS in the stream. A later version would get types that Skein does not support.
inline constexpr std::string_view kVersionForValkey = "9.0.0";

}  // namespace skein
