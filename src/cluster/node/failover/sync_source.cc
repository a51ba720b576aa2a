#include <algorithm>

#include <skein/base/assert.h>
#include "restart_guard/restart_guard.h"
#include "state/guard_state.h"
#include "state/manual_failover_state.h"
#include "state/shard_records.h"
#include "state/views.h"
#include "sync/succession.h"
#include "sync_source.h"
#include "write_lease.h"

namespace skein::member {

// Returns the token that identifies this replica's synchronous replication link to `source`. A failover
// changes the token, which makes this replica reconnect (rule 9 in src/cluster/node/sync/README.md). The
// old token is kept until the new primary owns the slots. That is safe, because this replica has acknowledged
// nothing to the new primary yet.
SyncToken SyncSource::token_for(const NodeId& source) const {
  const insync::Record* record = uses_.records.record();
  if (record == nullptr) return {};
  const insync::Member expected = uses_.succession.copy_source().value_or(record->primary());
  const SyncToken token = uses_.records.token_for(expected);
  const bool keeps_link = expected.node != source && replicating_ && replicating_->primary == source &&
                          replicating_->token.replica == token.replica;
  return keeps_link ? replicating_->token : token;
}

bool SyncSource::has_voted_for_successor() const {
  if (!uses_.records.is_synchronous()) return false;
  const insync::Vote& vote = uses_.records.own_vote();
  const insync::Incarnation candidate =
      vote.value ? vote.value->primary().incarnation : vote.promised.proposer;
  return candidate != 0 && candidate != uses_.records.record()->primary().incarnation &&
         candidate != uses_.records.me().incarnation;
}

bool SyncSource::holds_stream(const SyncToken& token) const {
  // The proposal may never be chosen, and the primary's writes wait for this replica meanwhile.
  constexpr std::uint64_t kTicksToChoose = 10;
  const ShardRecords& records = uses_.records;
  if (!records.is_synchronous() || records.leads() || self().is_primary()) return false;
  if (token.source != records.token_for(records.record()->primary()).source) return true;
  return voted_at_ && shared_.ticks - *voted_at_ < kTicksToChoose;
}

void SyncSource::refresh_replication() {
  voted_at_ = has_voted_for_successor() ? std::optional(voted_at_.value_or(shared_.ticks)) : std::nullopt;
  if (!uses_.mf_state.successor().is_none()) return;
  NodeIndex source = self().is_primary() ? uses_.guard.copies_from() : self().primary;
  if (const auto& copy = uses_.succession.copy_source()) source = topology_.find(copy->node);
  if (self().is_primary() && source.is_none()) {
    server_is_primary_ = true;
    if (!replicating_) return;
    replicating_.reset();
    outbox_.push(StopReplicating{});
    return;
  }
  if (source.is_none() || (shared_.awaits_settings && !replicating_)) return;
  // After a TAKEOVER, a claim of the old series can demote the record's primary until it has taken a higher
  // epoch. It must not become a replica meanwhile, because a writable replica leaves the in-sync set.
  // The claim can arrive before its sender has named its shard.
  const Node& primary = topology_.node(source);
  const ShardRecords& records = uses_.records;
  if (!replicating_ && records.leads() &&
      (records.follows_own_shard() ||
       (!records.is_supported(primary.id) && !announced(source).is_redis_or_valkey())))
    return;
  // If the primary's address is unknown, replication starts once it is learned.
  if (primary.flags.has(NodeFlag::kNoAddress) || primary.address.ip.empty()) return;
  const std::uint16_t port = primary.address.port_for(settings_.replication_port_kind());
  const SyncToken token = token_for(primary.id);
  if (replicating_ && replicating_->primary == primary.id && replicating_->token == token &&
      replicating_->ip == primary.address.ip && replicating_->port == port) {
    return;
  }
  // Rule 8: only the source that the token names accepts the link.
  SKEIN_ASSERT(!records.is_synchronous() || token.replica == records.me().incarnation);
  replicating_ = ReplicateFrom{primary.id, primary.address.ip, port, token};
  source_is_pending_ = true;
  data_age_.on_new_link();
  outbox_.push(*replicating_);
}

void SyncSource::note_data(MonoTime now) {
  if (const NodeIndex primary = self().primary; !primary.is_none()) {
    note_progress(health(kSelf), data_.offset, uses_.views.shown_offset(primary), now);
  }
  const bool is_synced = !source_is_pending_ && data_.primary_link_up && data_.is_whole &&
                         data_.primary_silence != milliseconds::max();
  uses_.guard_state.on_data(is_synced);
  const bool has_synced = replicating_ && is_synced;
  if (has_synced) uses_.data_origin.on_synced(replicating_->token);
  if (uses_.records.is_synchronous())
    uses_.data_origin.update_lineage(has_synced || (uses_.records.leads() && self().is_primary()));
  if (!data_.is_whole) {
    data_age_.on_lost();
  } else if (self().is_replica()) {
    // Ignore the link's idle time while it still refers to the previous primary.
    if (!source_is_pending_) data_age_.on_silence(data_.primary_silence, now);
  } else if (self().slot_count > 0 && !uses_.guard_state.has_provisional_data() &&
             uses_.write_lease.write_lease_end() > now) {
    data_age_.on_serving(now);
  } else if (uses_.write_lease.write_lease_end() <= now && !uses_.mf_state.is_yielding()) {
    // A manual failover that begins now is no consent, because an election may have come first.
    data_age_.on_replaced();
  }
}

// A firewall that has lost its state drops the packets of open connections, and admits new ones. TCP and
// repl-timeout would need a minute to notice that.
void SyncSource::replace_silent_link(MonoTime now) {
  constexpr milliseconds kLinkSilence{1000};
  // After a stall of this node, the primary needs a moment to withdraw its report.
  constexpr int kTicksToWithdraw = 5;
  const NodeIndex primary = self().primary;
  const bool is_silent =
      !primary.is_none() && uses_.reports.links_of(topology_.node(primary).id).misses_acks &&
      uses_.records.is_synchronous() && health(primary).data_received > link_replaced_at_ &&
      !source_is_pending_ && data_.primary_link_up && data_.primary_silence > kLinkSilence;
  silent_ticks_ = is_silent ? silent_ticks_ + 1 : 0;
  if (silent_ticks_ < kTicksToWithdraw) return;
  link_replaced_at_ = now;
  log(EventLevel::kNotice,
      "Reconnecting to the primary, because it answers on the cluster bus but the replication link is silent");
  outbox_.push(ClosePrimaryLink{});
}

void SyncSource::on_taken(const Effects& effects) {
  if (!source_is_pending_) return;
  source_is_pending_ = std::none_of(effects.begin(), effects.end(), [&](const Effect& effect) {
    const auto* source = std::get_if<ReplicateFrom>(&effect);
    return source != nullptr && (!replicating_ || source->token == replicating_->token);
  });
  if (!source_is_pending_ && replicating_) server_is_primary_ = false;
}

}  // namespace skein::member
