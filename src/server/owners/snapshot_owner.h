// The node as Snapshots sees it.
#pragma once

#include <skein/server/snapshots/snapshots.h>

namespace skein {

class Front;
class Gatekeeper;
class Keyspace;
class ProcessTuning;
class Replication;

class SnapshotOwner final : public Snapshots::Owner {
 public:
  struct Parts {
    Keyspace& keyspace;
    Front& front;
    Snapshots& snapshots;
    Replication& replication;
    ProcessTuning& tuning;
    Gatekeeper& gatekeeper;
  };
  explicit SnapshotOwner(Parts parts) : parts_(parts) {}

  [[nodiscard]] RdbFacts snapshot_facts() const override;
  void on_save_status_changed() override;
  void on_forked(pid_t child, microseconds took) override;

 private:
  Parts parts_;
};

}  // namespace skein
