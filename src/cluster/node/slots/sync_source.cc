#include <algorithm>

#include "failover/lost_data/guard_state.h"
#include "failover/lost_data/restart_guard.h"
#include "failover/manual_failover_state.h"
#include "failover/write_lease.h"
#include "shown/views.h"
#include "slots/sync_source.h"

namespace skein::member {

void SyncSource::refresh_replication() {
  if (!uses_.mf_state.successor().is_none()) return;
  const NodeIndex source = self().is_primary() ? uses_.guard.copies_from() : self().primary;
  if (self().is_primary() && source.is_none()) {
    if (!replicating_) return;
    replicating_.reset();
    outbox_.push(StopReplicating{});
    return;
  }
  if (source.is_none()) return;
  const Node& primary = topology_.node(source);
  // If the primary's address is unknown, replication starts once it is learned.
  if (primary.flags.has(NodeFlag::kNoAddress) || primary.address.ip.empty()) return;
  const std::uint16_t port = primary.address.port_for(settings_.replication_port_kind());
  if (replicating_ && replicating_->primary == primary.id && replicating_->ip == primary.address.ip &&
      replicating_->port == port) {
    return;
  }
  replicating_ = ReplicateFrom{primary.id, primary.address.ip, port};
  source_is_pending_ = true;
  data_age_.on_new_link();
  outbox_.push(*replicating_);
}

void SyncSource::note_data(MonoTime now) {
  if (const NodeIndex primary = self().primary; !primary.is_none()) {
    note_progress(health(kSelf), data_.offset, uses_.views.shown_offset(primary), now);
    if (!source_is_pending_ && data_.primary_silence != milliseconds::max())
      links(primary).offset_as_replica.reset();
  }
  if (!data_.is_whole) {
    data_age_.on_lost();
  } else if (self().is_replica()) {
    // Ignore the link's idle time while it still refers to the previous primary.
    if (!source_is_pending_) data_age_.on_silence(data_.primary_silence, now);
  } else if (self().slot_count > 0 && !uses_.guard_state.is_active() &&
             uses_.write_lease.write_lease_end() > now) {
    data_age_.on_serving(now);
  }
}

void SyncSource::on_taken(const Effects& effects) {
  if (!source_is_pending_) return;
  source_is_pending_ = std::none_of(effects.begin(), effects.end(), [](const Effect& effect) {
    return std::holds_alternative<ReplicateFrom>(effect);
  });
}

}  // namespace skein::member
