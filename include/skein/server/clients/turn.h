// A turn is one event loop iteration that executes commands. These hooks run around all command execution:
// client requests, the primary's replication stream, and the completion of a MIGRATE.
#pragma once

#include <functional>

namespace skein {

class Turn {
 public:
  virtual ~Turn() = default;
  // Refreshes the cached time, the write lease and the memory limit check. It is called before any command
  // runs, and again if execution has taken a long time.
  virtual void begin() = 0;
  // This hook runs before each batch of client requests.
  virtual void begin_batch() = 0;
  // Passes the effects of the commands to the cluster, the replicas and the AOF, before replies are sent.
  virtual void end() = 0;
  // Returns whether replies to writes may be sent now. False if this cluster primary's write lease (the
  // period in which no replica can be elected in its place) has expired. Uses the current time, not the
  // cached time.
  [[nodiscard]] virtual bool may_acknowledge() const = 0;
  // Returns true while a long-running command, such as a busy script, has exclusive use of the dataset. Work
  // that needs the dataset must then call `postpone`, and check again when its callback runs.
  [[nodiscard]] virtual bool is_held() const = 0;
  virtual void postpone(std::function<void()> again) = 0;
};

}  // namespace skein
