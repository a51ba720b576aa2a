// A turn of the node: the frame around whatever executes calls, be they clients', the primary's, or the end
// of a MIGRATE.
#pragma once

#include <functional>

namespace skein {

class Turn {
 public:
  virtual ~Turn() = default;
  // Before anything is executed, and again when that has taken long: clocks, the lease, room in memory.
  virtual void begin() = 0;
  // Before each batch of clients' requests.
  virtual void begin_batch() = 0;
  // Before replies leave: effects go to the cluster, the replicas and the file.
  virtual void end() = 0;
  // Whether writes that were executed may be acknowledged, by a fresh look at the clock.
  [[nodiscard]] virtual bool may_acknowledge() const = 0;
  // Whether a call that runs long has the data. Work that would touch them is postponed until it has ended,
  // and asks again then.
  [[nodiscard]] virtual bool is_held() const = 0;
  virtual void postpone(std::function<void()> again) = 0;
};

}  // namespace skein
