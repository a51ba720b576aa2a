// The steps that a primary takes before it shuts down: finding a replica and handing over to it.
#pragma once

#include <span>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/node/types/inputs.h>

namespace skein {

namespace member {
class Member;
}

class ShutdownControl {
 public:
  explicit ShutdownControl(member::Member& member) : member_(&member) {}

  // For a primary that is shutting down without a replica in sync. `expects_replica` says whether one may
  // connect soon. During a search the node asks a spare to become one. `relies_on_rdb` means that the
  // shutdown saves an RDB file and that there is no AOF, so writes are paused for the whole wait.
  [[nodiscard]] bool expects_replica(MonoTime now, bool relies_on_rdb = false) const;
  void start_spare_search(Now now, bool relies_on_rdb = false);
  void stop_spare_search();
  // Whether the search is waiting for a lost replica to be restarted or replaced.
  [[nodiscard]] bool awaits_replacement(MonoTime now) const;
  // This node is about to end: its most advanced replica is to take over first. Ends with
  // HandoverEnded, immediately if no replica can take over.
  void begin_handover(Now now, std::span<const AcknowledgedOffset> replicas = {});
  void abandon_handover(Now now);
  // Returns whether this former primary should delay its exit, because another shard's record still lists it.
  [[nodiscard]] bool is_needed_as_acceptor() const;
  // See InSyncSet::has_only_closed_successors().
  [[nodiscard]] bool has_only_closed_successors() const;

 private:
  member::Member* member_;
};

}  // namespace skein
