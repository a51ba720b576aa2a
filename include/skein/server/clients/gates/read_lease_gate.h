// Enforces the read lease of synchronous replication (src/cluster/node/sync/README.md#the-read-lease): a
// command that uses the data runs only if this node is known to have been the primary after the command
// arrived.
//
// While the lease is valid, gate::kReadLease is open and costs a command nothing. It also closes once per
// cluster tick, so that the next command tells the cluster state machine that the lease is still in use.
#pragma once

#include <cstdint>
#include <optional>

#include <skein/cluster/node/sync/commit.h>
#include <skein/server/clients/gates/gate_mask.h>

namespace skein {

class ClientTurns;
class ClusterNode;
class Config;
class WaitingRoom;
struct CommitFigures;
struct SuspendedCall;

class ReadLeaseGate {
 public:
  struct Parts {
    const Config& config;
    const NodeFacts& facts;
    GateMask& gates;
    ClientTurns& turns;
    WaitingRoom& waiting;
  };
  explicit ReadLeaseGate(Parts parts) : parts_(parts) {}
  void set_cluster(ClusterNode& node);

  // Closes the gate if that is due. `now` must have been read after the clients' input was received.
  void on_turn(MonoTime now) {
    if (now >= open_until_) [[unlikely]]
      open_until({});
  }
  // Applies the status of the lease, and resumes the commands that it concerns.
  void on_cluster_input();
  // Resumes the waiting commands after a change of the slots or the cluster state, which may redirect them.
  void on_cluster_changed();

  // Decides about the session's current command while the gate is closed.
  [[nodiscard]] ReadVerdict admit(Session& session);
  // Returns whether a blocked command may time out now. The timeout of a BLPOP says that the list has stayed
  // empty, so it needs the lease too. If this returns false, this class ends the wait later.
  [[nodiscard]] bool admit_timeout(const SuspendedCall& wait);

  void fill(CommitFigures& figures) const;

 private:
  [[nodiscard]] ReadLeaseStatus status() const;
  [[nodiscard]] ReadVerdict admit_arrival(MonoTime arrived);
  void open_until(MonoTime time);
  void end_delayed_timeouts();

  Parts parts_;
  ClusterNode* node_ = nullptr;
  MonoTime open_until_ = MonoTime::max();
  ReadLeaseStatus seen_;
  std::optional<MonoTime> delayed_timeout_;  // The latest deadline that admit_timeout() has delayed.
  std::uint64_t waits_ = 0;
};

}  // namespace skein
