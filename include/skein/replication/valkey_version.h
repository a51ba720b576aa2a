// The version that replicas and --backup announce with REPLCONF VERSION.
#pragma once

#include <string_view>

namespace skein {

// A replica that announces this version gets RDB format 80 from Valkey, which can hold the expiry times of
// hash fields. It also gets CLUSTER SETSLOT and SYNCSLOTS in the replication stream. Announcing a later
// version would make Valkey send types that Skein does not support.
inline constexpr std::string_view kVersionForValkey = "9.0.0";

}  // namespace skein
