// Carries out decide_replacement() for syncs: keeps the copy, and reports the loss in the log and to CLUSTER
// DOCTOR. LoadedKeys writes the copies of lost slots, and reports them here.
#pragma once

#include <optional>
#include <string>

#include <skein/base/copy_kind.h>
#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/cluster/node/rules/replacement.h>
#include <skein/doctor/condition.h>
#include <skein/server/replication/replication_owner.h>

namespace skein {

class AppendOnly;
class CopySpace;
class Keyspace;
class LoadedFiles;
class Log;
class Replication;
class Role;
class Snapshots;
class SyncFile;
struct Settings;

[[nodiscard]] std::optional<CopyKind> copy_kind_for(Replacement replacement);

class DiscardedData {
 public:
  struct Parts {
    const Settings& settings;
    Log& log;
    const Keyspace& keyspace;
    const Role& role;
    Snapshots& snapshots;
    Replication& replication;
    AppendOnly& append_only;
    LoadedFiles& loaded_files;
    const SyncFile& sync_file;
    CopySpace& space;
  };
  explicit DiscardedData(Parts parts) : parts_(parts) {}

  // These four implement the functions of ReplicationOwner.
  [[nodiscard]] bool plan_replacement(const ReceivedSync& sync);
  [[nodiscard]] Result<void> keep_old_data(const std::string& snapshot);
  void before_new_data(DataReplacement by);
  void before_partial_resync();
  // Takes the place of plan_replacement() if a crashed primary copies the dataset of its replica.
  [[nodiscard]] bool plan_recovery(const ReceivedSync& sync);

  [[nodiscard]] bool is_outdated_cache() const;  // See OutgoingData.
  // Returns false if this node is configured to leave no data on its disk, even after a full sync.
  [[nodiscard]] bool may_use_disk() const;
  // Returns whether a Sentinel can demote this restarted primary without destroying its writes.
  [[nodiscard]] bool keeps_copy_if_demoted() const;

  // DOCTOR shows a loss until its copy is removed, or for a day if it has none.
  void record(CopyKind kind, NodeCondition::DiscardedKeys loss);
  void fill(NodeCondition& node) const;

 private:
  // Where the copy comes from.
  enum class Source : std::uint8_t { kNone, kRdb, kAof, kSnapshot };
  struct Plan {
    CopyKind kind;
    Source source;
    NodeCondition::DiscardedKeys loss;
    bool keeps_aof = false;
    bool is_for_recovery = false;
  };
  struct Report {
    NodeCondition::DiscardedKeys loss;
    MonoTime at;
  };

  [[nodiscard]] OutgoingData describe_own_data() const;
  [[nodiscard]] bool is_all_in_rdb() const;
  [[nodiscard]] std::optional<Plan> make_plan(const IncomingData& incoming) const;
  [[nodiscard]] Plan plan_copy(CopyKind kind, NodeCondition::DiscardedKeys loss) const;
  [[nodiscard]] Result<std::string> copy_as_rdb(const Plan& plan, const std::string& snapshot);
  void announce(const Plan& plan);

  Parts parts_;
  std::optional<Plan> plan_;
  std::optional<Report> last_copy_;
  std::optional<Report> tail_;
};

}  // namespace skein
