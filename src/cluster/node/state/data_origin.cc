#include "state/data_origin.h"

namespace skein::member {

std::array<ReplicationId, 3> DataOrigin::replication_ids() const {
  return {loaded_position_ ? loaded_position_->history : ReplicationId{}, data_.former_replication_id,
          data_.replication_id};
}

void DataOrigin::on_synced(const SyncToken& token) {
  synced_token_ = token;
  has_foreign_data_ = false;
  loaded_position_.reset();
}

void DataOrigin::update_lineage(bool is_current) {
  if (data_.is_whole && lineage_.update(replication_ids(), is_current)) save_lazily();
}

}  // namespace skein::member
