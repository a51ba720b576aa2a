// Keeps a copy of this cluster node's data if a full sync is about to replace it with data that a recovery
// has continued from an older version. It reports the loss in the log and to CLUSTER DOCTOR.
#pragma once

#include <optional>

#include <skein/base/time.h>
#include <skein/doctor/condition.h>
#include <skein/server/replication/replication_owner.h>

namespace skein {

class Config;
class Keyspace;
class Log;
class Replication;
class Role;
class Snapshots;
struct RdbFacts;

class DiscardedData {
 public:
  struct Parts {
    const Config& config;
    Log& log;
    Keyspace& keyspace;
    const Role& role;
    Snapshots& snapshots;
    Replication& replication;
  };
  explicit DiscardedData(Parts parts) : parts_(parts) {}

  // Implements ReplicationOwner::keep_newer_data.
  [[nodiscard]] MissedWrites before_full_sync(const RdbFacts& incoming);
  // Returns the last loss, until its copy has been removed. A loss without a copy is reported for a day.
  [[nodiscard]] std::optional<NodeCondition::DiscardedKeys> condition() const;

 private:
  [[nodiscard]] bool may_use_disk() const;
  [[nodiscard]] bool is_all_in_rdb() const;

  Parts parts_;
  std::optional<NodeCondition::DiscardedKeys> last_;
  MonoTime last_at_{};
};

}  // namespace skein
