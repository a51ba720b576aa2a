// The options of SHUTDOWN, or those that are configured for a signal.
#pragma once

namespace skein {

struct ShutdownRequest {
  bool save = false;
  bool nosave = false;
  bool now = false;
  bool force = false;
  bool safe = false;      // Refuses to stop a cluster primary that still owns slots, unless `force` is set.
  bool failover = false;  // Hands over to a replica in spite of `now`, `force` and the configuration.
};

}  // namespace skein
