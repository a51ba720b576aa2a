#include "members/departure.h"

namespace skein::member {

// State that belongs to the cluster ends here, and state that belongs to the node ID, such as votes, ends
// only with that ID. docs/reference/files.md#stored-files lists the result for every file.
void Departure::leave_cluster(Kind kind) {
  const bool hard = kind != Kind::kSoftReset;
  const bool was_replica = self().is_replica();
  const bool was_member = topology_.node_count() > 1 || topology_.assigned_slots() > 0;
  save_first();
  uses_.settings_exchange.on_left_cluster();
  uses_.drift.on_left_cluster();
  uses_.forming.on_reset();
  uses_.records.on_reset(hard);
  uses_.marks.set({});
  data_age_.on_lost();
  if (self().is_replica()) {
    uses_.roles.set_primary(kSelf);
    uses_.following.refresh_replication();
  }
  uses_.owners.close_all_slots();
  uses_.decisions.set_slot_verdict("kReset");
  for (std::uint16_t s = 0; s < kSlotCount; ++s) uses_.owners.move_slot({s}, kNoNode);
  uses_.forgetting.forget_all();
  // The shard that this node leaves may go on under this node's ID.
  uses_.roles.reset_shard_id(hard ? NodeId{} : *NodeId::parse(random_.hex(NodeId::kSize)));
  if (hard) {
    uses_.epochs.reset();
    uses_.rows.rename_self(*NodeId::parse(random_.hex(NodeId::kSize)));
  }
  uses_.versions.on_new_shard();
  uses_.recovery_log.replace({});
  if (kind == Kind::kReplacement) {
    uses_.forming.allow_joining();
    return outbox_.push(EmptyDataset{});
  }
  if (kind != Kind::kDissolution && (was_replica || (was_member && keys_.total_keys() == 0)))
    outbox_.push(EmptyDataset{.only_dump = !was_replica});
}

}  // namespace skein::member
