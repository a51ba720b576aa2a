// Tracks where a server's data stands in which replication history, and derives every report of that: the
// stamp for elections, the position for kept copies, the metadata of files, and the INFO fields. The server
// and both simulators run it. It does no I/O. See src/replication/README.md#dataset-versions.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include <skein/base/dataset_order.h>
#include <skein/replication/history.h>
#include <skein/replication/id_keeper.h>
#include <skein/replication/log.h>

namespace skein {

// The position that a data file or a full sync records.
struct StoredPosition {
  ReplicationId id;
  ReplOffset offset;
  bool is_exact = true;  // If this is false, the position ranks the data but allows no partial resync.
  std::optional<ReplOffset> last_write{};  // The stream has no writes between this and `offset`.
  std::optional<History::Former> former{};
  std::vector<DatasetPosition::Ancestor> ancestry{};
};

class DatasetHistory {
 public:
  // The references must outlive the object. The owner appends to the log, and restarts it when the data is
  // loaded or replaced.
  struct Sources {
    History& history;
    const ReplicationLog& log;
    Random& random;
    // Returns the number of changes to keys so far. Published messages, expiry and pings are not changes.
    std::function<std::uint64_t()> count_changes;
    // Returns whether this is a synchronous replica whose data may differ from its primary's stream.
    std::function<bool()> has_diverged = [] { return false; };
  };
  explicit DatasetHistory(Sources sources);
  DatasetHistory(const DatasetHistory&) = delete;
  DatasetHistory& operator=(const DatasetHistory&) = delete;

  struct Role {
    bool is_replica = false;
    bool is_in_cluster = false;  // A replica group counts as a cluster.
  };
  // Reports that the server has loaded its files at startup.
  void on_loaded(const StoredPosition& file, Role role);
  // Reports that this server has accepted the sync request of a replica.
  void on_sync_accepted();
  // Reports that a full sync has replaced the data.
  void on_replaced(const StoredPosition& sent, bool is_in_cluster);
  // Reports a partial resync. The arguments are as for IdKeeper::on_continued().
  void on_continued(const ReplicationId& id, ReplOffset begins_at, const ReplicationId& previous_id);
  // Reports that the data has changed outside the stream, so that no partial resync may continue it.
  void on_history_lost();

  // The owner reports role changes and the cluster's grants directly to this.
  [[nodiscard]] IdKeeper& ids() { return ids_; }
  [[nodiscard]] const IdKeeper& ids() const { return ids_; }
  [[nodiscard]] const History& history() const { return history_; }
  // Returns whether the data came from a sync or from a file with a position, or has had a replica.
  [[nodiscard]] bool has_history() const { return has_history_; }
  // Returns where the files of a server that started as a primary ended.
  [[nodiscard]] const std::optional<History::Former>& loaded_position() const { return loaded_position_; }

  // The remaining functions first let a held ID end if the stream has grown (IdKeeper::update).

  // Returns the position by which a cluster ranks this node's data (DataStatus::stamp).
  [[nodiscard]] DataStamp stamp();
  // Returns the position for OutgoingData, which is empty if the data has no replication history.
  [[nodiscard]] DatasetPosition outgoing_position();
  // Returns the replication ID for a data file that ends at `offset`.
  [[nodiscard]] ReplicationId file_id(ReplOffset offset);
  // Returns the ID and the offsets for a file with the present data.
  [[nodiscard]] DataStamp file_stamp();
  // Returns all metadata for a snapshot of the present data.
  [[nodiscard]] StoredPosition describe_snapshot(bool is_replica);

  // The fields of INFO that Sentinels use to compare datasets.
  struct Info {
    ReplOffset last_write;
    // Outside a cluster, where the loaded files ended if that allows no partial resync.
    std::optional<History::Former> origin;
  };
  [[nodiscard]] Info info();

 private:
  // The position of the data when it was loaded or its stream broke. It holds until a key changes, even if
  // the ID changes. Once a sync has begun, only its last write holds.
  struct Remembered {
    DatasetPosition position;
    std::uint64_t changes = 0;
    bool has_synced = false;
  };

  void remember(DatasetPosition position);
  [[nodiscard]] bool is_as_remembered() const;
  void adopt_ancestry(const StoredPosition& stored);
  [[nodiscard]] const ReplicationId& diverged_id();
  // The log counts everything that was loaded as writes. This lowers `last_write` if the files show that
  // their stream ended with pings.
  [[nodiscard]] DataStamp without_loaded_pings(DataStamp position) const;
  // This also lowers it if the stream has since had only published messages, such as a Sentinel's.
  [[nodiscard]] DataStamp without_messages(DataStamp position) const;

  Sources sources_;
  History& history_;
  const ReplicationLog& log_;
  IdKeeper ids_;
  // This ID replaces the primary's in the files and reports of a synchronous replica that has diverged.
  ReplicationId diverged_id_;
  std::optional<History::Former> loaded_position_;
  std::optional<History::Former> unsealed_origin_;
  DataStamp loaded_stamp_;
  std::optional<Remembered> remembered_;
  bool has_history_ = false;
};

}  // namespace skein
