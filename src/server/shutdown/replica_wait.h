// Pauses writes during a shutdown, and lets the replicas catch up.
#pragma once

#include "shutdown_replicas.h"
#include "shutdown_state.h"

namespace skein {

class FinalSave;
class Gatekeeper;
class Keyspace;
class Log;
class Replication;
class RestartCheck;
class Role;
struct Settings;

class ReplicaWait {
 public:
  struct Parts {
    const Settings& settings;
    Log& log;
    const Keyspace& keyspace;
    const Role& role;
    Replication& replication;
    Gatekeeper& gatekeeper;
    FinalSave& final_save;
    const ShutdownState& stopping;
    const RestartCheck& restart;
  };
  explicit ReplicaWait(Parts parts) : parts_(parts) {}

  // Records the current replication offset as the offset that a replica must acknowledge to count as in sync.
  void require_current_offset();
  [[nodiscard]] ShutdownReplicas replicas() const;
  [[nodiscard]] milliseconds timeout() const;
  // Returns whether the primary may stop without a handover if its replicas are flawed. That
  // requires that it can return with its data.
  [[nodiscard]] bool may_keep_role(const ShutdownRequest& request) const;
  // Returns whether the primary should wait for a replica that may connect soon.
  [[nodiscard]] bool expects_replica(const ShutdownRequest& request) const;
  void pause_writes(bool on);

  void begin();
  // Updates the write pause of a stopping primary that has no replica left and is waiting for a new one.
  void update();
  // Pauses writes and logs the replicas that still lag. Call it before the final save, even if the shutdown
  // did not wait for replicas.
  void finish(const ShutdownRequest& request);
  // Ends the wait and resumes writes after a cancelled shutdown.
  void cancel();

 private:
  void log_lagging_replicas();

  Parts parts_;
  ReplOffset last_offset_;
  bool awaits_replacement_ = false;  // The shard has lost its replicas, and no new one has connected yet.
};

}  // namespace skein
