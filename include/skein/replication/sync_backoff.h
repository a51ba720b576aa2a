// Delays the next full sync of a replica whose last one was aborted because it could not keep up with the
// primary's writes. An immediate retry would fail in the same way.
//
// Replicas are identified by address, because each attempt uses a new connection. The table is bounded. The
// caller must keep a delayed replica's connection alive, so that the replica does not time out.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include <skein/base/backoff.h>

namespace skein {

class SyncBackoff {
 public:
  // Records an aborted full sync. Each consecutive one doubles the delay, up to a minute.
  void on_given_up(std::string_view who, MonoTime now);
  // Resets the delay of a replica that has caught up.
  void on_caught_up(std::string_view who);
  // Returns when the replica's next full sync may start. MonoTime{} means immediately.
  [[nodiscard]] MonoTime may_begin_at(std::string_view who) const;

 private:
  std::map<std::string, Backoff, std::less<>> records_;
};

}  // namespace skein
