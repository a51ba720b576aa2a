// Records from which data this shard's recoveries have continued, and from which node this replica has its
// data. Both show whether a full sync discards writes (rules/replacement.h).
#pragma once

#include <optional>

#include <skein/cluster/node/rules/recovery_points.h>

#include "member_part.h"
#include "versions.h"

namespace skein::member {

class RecoveryLog final : public Part {
 public:
  struct Uses {
    const Versions& versions;
  };
  RecoveryLog(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void restore(const RecoveryPoints& saved);
  // A replica that has kept running can win a recovery too. Its promotion then adds a point.
  void on_shard_recovers();
  // Adopts the points of the dataset that replaces this node's, after a sync or a reset.
  void replace(RecoveryPoints points);
  // Sets whether this node leads a synchronous shard and is known to have every acknowledged write.
  void set_proven(bool is_proven) { is_proven_ = is_proven; }
  // Called after each Versions::update().
  void update(RecoveryProgress progress);
  // Records that an open recovery still has no client writes. Call it before a report or a PSYNC is ranked.
  void on_data();

  [[nodiscard]] RecoveryPoints points() const;
  // Returns whether this replica follows another primary now, and the source of its data has kept running.
  [[nodiscard]] bool is_data_held_elsewhere() const;
  // Returns the former primary once after this replica has left it, and otherwise kNoNode. The caller must
  // ping that node, because only an answer shows that it is still running.
  [[nodiscard]] NodeIndex take_source_to_ping();

 private:
  void track_source(bool has_synced);
  // Returns the source that this replica has left, or kNoNode if there are signs that it has stopped.
  [[nodiscard]] NodeIndex find_running_former_source() const;

  const Uses uses_;
  RecoveryPoints points_;
  // This node's own recovery, until it has taken the generation. An open recovery can still be abandoned.
  std::optional<RecoveryPoints::Point> pending_;
  std::optional<Generation>
      open_;  // The generation that this node has taken in a recovery that is still open.
  // Since its restart or the start of its shard's recovery, this node has neither taken a generation nor
  // synced as a replica.
  bool is_recovering_ = false;
  bool is_proven_ = false;
  bool was_synced_ = false;
  // The primary that this replica has last synced from, as of the last data that arrived from it.
  struct Source {
    NodeId id;
    ReplOffset received;
    LinkId in;
    LinkId out;
    std::optional<MonoTime> last_packet_before_leaving = std::nullopt;
  };
  std::optional<Source> source_;
};

}  // namespace skein::member
