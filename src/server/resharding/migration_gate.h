// Delays a slot migration while this node is loading, is paused or has lagging replicas. It also pauses and
// resumes clients for the handover of the slots.
#pragma once

#include <skein/command/table/spec.h>
#include <skein/server/clients/gates/gatekeeper.h>
#include <skein/server/replication/replication.h>

#include "roles/role_changes.h"

namespace skein {

class MigrationGate {
 public:
  struct Parts {
    const GateMask& gates;
    const Dispatcher& dispatcher;
    ClientTurns& turns;
    WaitingRoom& waiting;
    const Loading& loading;
    Replication& replication;
    Gatekeeper& gatekeeper;
    const RoleChanges& role_changes;
  };
  explicit MigrationGate(Parts parts) : parts_(parts) {}

  // Returns whether a slot migration may append to the replication stream now. The caller must also check
  // that no slow script is in progress (Turn::is_held).
  [[nodiscard]] bool may_write() const {
    return parts_.role_changes.has_begun() && !parts_.loading.is_loading() &&
           !parts_.replication.follows_primary() && !parts_.dispatcher.is_nesting() &&
           !parts_.gates.holds_writers();
  }
  void pause_writes(bool on) { parts_.gatekeeper.pause_writes(GateCause::kSlotHandover, on); }
  void resume(SuspendReason reason) {
    if (parts_.waiting.has(reason)) parts_.turns.resume_later(reason);
  }

  // If the import must wait, blocks `request` and returns true. An import waits for lagging replicas, a write
  // pause or a slow script. `link` is the connection from the source node.
  bool delay_import(Session& link, const Prepared& request) {
    if (request.command == nullptr || request.command->spec->group == Group::kCluster || !must_delay_import())
      return false;
    parts_.waiting.admit(link, SuspendReason::kImport, *request.command, request.arguments);
    return true;
  }
  // Measures the lag of the replicas, and resumes a blocked import if possible. Returns true if the import is
  // still blocked.
  bool poll_import() {
    do_replicas_lag_ = false;
    parts_.replication.replicas().for_each_session([this](const ReplicaSession& replica) {
      do_replicas_lag_ = do_replicas_lag_ || replica.owed > kMaxReplicaLag;
    });
    if (must_delay_import()) return parts_.waiting.has(SuspendReason::kImport);
    resume(SuspendReason::kImport);
    return false;
  }
  [[nodiscard]] bool do_replicas_lag() const {
    return do_replicas_lag_ || parts_.turns.gate().is_window_full();
  }

 private:
  // An import waits while a replica lags by more than this many bytes, so that the imported data does not
  // force the replica into a full sync.
  static constexpr std::size_t kMaxReplicaLag = std::size_t{16} << 20;

  [[nodiscard]] bool must_delay_import() const {
    return do_replicas_lag() || parts_.gates.shuts(gate::kBusy | gate::kPauseAll | gate::kPauseWrite);
  }

  Parts parts_;
  bool do_replicas_lag_ = false;
};

}  // namespace skein
