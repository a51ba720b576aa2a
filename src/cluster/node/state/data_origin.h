// Remembers where this node's data came from, so that a synchronous shard can rank datasets that have no
// version (src/replication/README.md#restart-recovery).
#pragma once

#include <skein/base/sync_token.h>
#include <skein/cluster/node/shard_record/lineage.h>

#include "state/member_part.h"

namespace skein::member {

class DataOrigin final : public Part {
 public:
  using Part::Part;

  void restore(const insync::Lineage& saved) { lineage_ = saved; }
  [[nodiscard]] const insync::Lineage& lineage() const { return lineage_; }

  // Called with each new DataStatus while the replication link with this token is up.
  void on_synced(const SyncToken& token);
  // Called with each new DataStatus in a synchronous shard. `is_current` means that this node is the shard's
  // primary or has synced from it.
  void update_lineage(bool is_current);
  void set_foreign_data(bool is_foreign) { has_foreign_data_ = is_foreign; }

  // The token of the last link on which this node has completed a sync.
  [[nodiscard]] const SyncToken& synced_token() const { return synced_token_; }
  // Returns whether this node has loaded a file from before one of its full syncs.
  [[nodiscard]] bool has_abandoned_data() const { return lineage_.is_abandoned(replication_ids()); }
  // Returns whether this node has changed shards and still has the data of the former one.
  [[nodiscard]] bool has_foreign_data() const { return has_foreign_data_; }
  // Returns the replication ID and offset of the data that this primary loaded from disk at startup.
  [[nodiscard]] const std::optional<DataPosition>& loaded_position() const { return loaded_position_; }
  void set_loaded_position(const std::optional<DataPosition>& position) { loaded_position_ = position; }

 private:
  [[nodiscard]] std::array<ReplicationId, 3> replication_ids() const;

  insync::Lineage lineage_;
  std::optional<DataPosition> loaded_position_;
  SyncToken synced_token_;
  bool has_foreign_data_ = false;
};

}  // namespace skein::member
