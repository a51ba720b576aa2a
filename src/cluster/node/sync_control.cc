#include <skein/cluster/node/interface/sync_control.h>

#include <skein/base/assert.h>

#include "member.h"

namespace skein {

bool SyncControl::uses_sync_replication() const { return member_->records.is_in_use(); }

CommitState SyncControl::commit(std::span<const ReplicaAck> links, std::optional<ReplOffset> end,
                                nanoseconds executed, MonoTime now) {
  return member_->in_sync.commit(links, end, executed, now);
}

ReadLeaseStatus SyncControl::read_lease() const { return member_->read_lease.status(); }

ReadVerdict SyncControl::admit_command(MonoTime arrived, Now now) {
  if (member_->in_sync.on_command()) member_->settle_input(now);
  return member_->read_lease.admit(arrived, now);
}

void SyncControl::on_read_refused() { member_->in_sync.on_read_refused(); }

void SyncControl::on_keys_deleted(bool bypassed_stream, Now now) {
  member::ShardRecords& records = member_->records;
  if (!records.is_synchronous() || (records.leads() && !bypassed_stream)) return;
  records.renew_incarnation();
  member_->settle_input(now);
  SKEIN_ASSERT(!records.is_member());  // Rule 7.
}

bool SyncControl::accepts_replica(const SyncToken& token) const { return member_->succession.accepts(token); }

bool SyncControl::holds_stream(const SyncToken& token) const {
  return member_->following.holds_stream(token);
}

ShardPeers SyncControl::shard_peers() const { return member_->shard_watch.peers(); }

bool SyncControl::awaits_replica() const { return member_->in_sync.awaits_replica(); }

void SyncControl::on_probed(const ProbedPort& result, Now now) {
  member_->port_check.on_probed(result, now);
  member_->settle_input(now);
}

bool SyncControl::is_cut_off() const { return member_->quorum.is_cut_off(); }

const insync::Record* SyncControl::shard_record() const { return member_->records.newest(); }
const insync::Record* SyncControl::shard_record(const NodeId& node) const {
  return member_->records.record_of(node);
}

insync::Member SyncControl::sync_identity() const { return member_->records.me(); }

void SyncControl::on_seal_loaded(const Result<std::optional<insync::Seal>>& loaded) {
  member_->seal.on_loaded(loaded);
}

std::optional<insync::SealWrite> SyncControl::update_seal(const insync::SealStatus& status, MonoTime now) {
  return member_->seal.next_write(status, now);
}

void SyncControl::on_seal_written(const Result<void>& outcome, MonoTime now) {
  member_->seal.on_written(outcome, now);
}

const insync::SealMachine& SyncControl::seal() const { return member_->seal.machine(); }

std::optional<insync::Seal> SyncControl::final_seal(const DataStamp& data) const {
  const auto version = insync::version_to_seal(data);
  if (!version || !member_->records.is_member()) return std::nullopt;
  return insync::Seal{member_->records.me().incarnation, *version};
}

}  // namespace skein
