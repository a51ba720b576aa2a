// Checks the rules of src/replication/README.md#dataset-versions whenever a primary writes or serves a sync.
#pragma once

#include <map>
#include <optional>
#include <utility>

#include <skein/base/data_version.h>

#include "machines/journal.h"

namespace skein::sim {

class Dataset;
class Host;

class VersionRules {
 public:
  explicit VersionRules(Journal& journal) : journal_(journal) {}

  // Only one process extends a replication ID. Its generation exceeds that of the data which it continues, or
  // equals it if no other process has used that ID. A node never takes an asynchronous series twice.
  void on_id_used(const Host& primary);
  // An asynchronous primary does not lower the generation of a replica, unless that is of a later epoch.
  void on_sync_served(const Host& primary, const ReplicationId& replica_id);
  // Returns the version by which an asynchronous recovery must rank `data` at least. The generation of an
  // open recovery counts only from its first client write.
  [[nodiscard]] std::optional<DataVersion> ranked_version(const Dataset& data) const;

 private:
  struct OpenRecovery {
    ReplicationId loaded_id;
    ReplOffset loaded_offset;
    ReplOffset idle_until;
  };

  Journal& journal_;
  std::map<ReplicationId, std::pair<const Host*, std::uint64_t>> writers_;  // The host, and its start count.
  std::map<const Host*, VersionedId> last_series_;
  std::map<ReplicationId, OpenRecovery> open_recoveries_;
};

}  // namespace skein::sim
