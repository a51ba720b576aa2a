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
  };
  explicit ReplicaWait(Parts parts) : parts_(parts) {}

  // From now on, a replica is in sync only if it has acknowledged all writes so far.
  void require_current_offset();
  [[nodiscard]] ShutdownReplicas replicas() const;
  [[nodiscard]] milliseconds timeout() const;
  void pause_writes(bool on);

  void begin();
  // Pauses or resumes writes while the node waits for a replacement of its last replica.
  void update();
  // Must be called before the final save, even if there was no wait.
  void finish(const ShutdownRequest& request);
  // Resumes writes.
  void cancel();

 private:
  void log_lagging_replicas();

  Parts parts_;
  ReplOffset last_offset_;
  bool awaits_replacement_ = false;  // The shard has lost its replicas, and no new one has connected yet.
};

}  // namespace skein
