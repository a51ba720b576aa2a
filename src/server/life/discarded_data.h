// Keeps a copy of this node's data if a full sync is about to discard writes because of a restart. In a
// cluster, a recovery has continued from an older version. Otherwise this server has restarted as a primary
// and accepted writes, although it had been replaced. The loss is reported in the log and to CLUSTER DOCTOR.
#pragma once

#include <optional>

#include <skein/base/result.h>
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

  // These implement ReplicationOwner::needs_snapshot and keep_newer_data.
  [[nodiscard]] bool needs_snapshot(const RdbFacts& incoming) const;
  [[nodiscard]] MissedWrites before_full_sync(const RdbFacts& incoming, const std::string& snapshot);
  // Returns whether a Sentinel can demote this restarted primary without destroying its writes.
  [[nodiscard]] bool keeps_copy_if_demoted() const;
  // Returns the last loss, until its copy has been removed. A loss without a copy is reported for a day.
  [[nodiscard]] std::optional<NodeCondition::DiscardedKeys> condition() const;

 private:
  [[nodiscard]] bool loses_writes(const RdbFacts& incoming) const;
  [[nodiscard]] Result<std::string> make_copy(const std::string& snapshot);
  [[nodiscard]] bool may_use_disk() const;
  [[nodiscard]] bool is_all_in_rdb() const;

  Parts parts_;
  std::optional<NodeCondition::DiscardedKeys> last_;
  MonoTime last_at_{};
};

}  // namespace skein
