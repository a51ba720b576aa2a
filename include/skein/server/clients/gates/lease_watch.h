// Enforces a cluster primary's write lease, the period during which the primary knows that it has not been
// replaced. While the lease is expired, new writes are blocked and the replies to executed writes are held.
//
// The cluster node computes when the lease ends (skein/cluster/node/rules/lease.h). This class compares that
// time with the clock before an event loop iteration executes commands, and again before write replies are
// sent, because the process may have been paused in between.
#pragma once

#include <cstdint>

#include <skein/base/time.h>

namespace skein {

class ClientTurns;
class ClusterNode;
class GateMask;
class WaitingRoom;

class LeaseWatch {
 public:
  struct Parts {
    GateMask& gates;
    ClientTurns& turns;
    WaitingRoom& waiting;
  };
  explicit LeaseWatch(Parts parts) : parts_(parts) {}
  // Enables the lease checks. Before this call, the node counts as standalone and needs no lease.
  void set_cluster(const ClusterNode& node) { node_ = &node; }

  // Blocks write commands if the lease has expired at `now`, and allows them otherwise.
  void update_gate(MonoTime now);
  [[nodiscard]] bool may_acknowledge() const;
  // Releases or disconnects the clients that are waiting for the lease. It is called when the role, slots,
  // cluster state or lease change, and periodically while a client is blocked.
  void update_clients();

 private:
  Parts parts_;
  const ClusterNode* node_ = nullptr;
  // These fields record the slot ownership that the last update_clients call saw.
  bool owned_slots_ = false;
  std::uint64_t slots_seen_ = 0;
};

}  // namespace skein
