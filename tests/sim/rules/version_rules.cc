#include "version_rules.h"

#include <algorithm>

#include "machines/host.h"

namespace skein::sim {

void VersionRules::on_id_used(const Host& primary) {
  const Dataset& data = primary.data().data();
  const std::pair process(&primary, primary.starts());
  const auto [writer, is_new] = writers_.try_emplace(data.history(), process);
  if (writer->second != process)
    journal_.violation(primary.name() + " extends the replication ID of another process");
  if (const auto& grant = primary.node().recovery.id_grant();
      grant && grant->is_deferred && grant->id == data.history()) {
    if (const auto& loaded = data.ids().former; is_new && loaded)
      open_recoveries_[grant->id] = {loaded->id, loaded->until, loaded->until};
    if (!primary.data().facts().has_client_writes) open_recoveries_[grant->id].idle_until = data.offset();
  }
  const auto own = is_new ? VersionedId::decode(data.history()) : std::nullopt;
  if (!own || own->generation == Generation{}) return;
  const auto former = VersionedId::decode(data.former_history());
  // A late claim can demote a primary briefly. It then takes the generation of its shard record again.
  const auto former_writer = writers_.find(data.former_history());
  const bool is_own_again = former && former->generation == own->generation &&
                            (former_writer == writers_.end() || former_writer->second == process);
  if (former && former->shard_hash == own->shard_hash && former->generation >= own->generation &&
      !is_own_again)
    journal_.violation(primary.name() + " takes a generation that does not exceed its data's");
  if (own->generation.is_synchronous()) return;
  const VersionedId last = std::exchange(last_series_[&primary], *own);
  if (last.shard_hash == own->shard_hash && std::pair(last.generation.epoch, last.generation.series) >=
                                                std::pair(own->generation.epoch, own->generation.series))
    journal_.violation(primary.name() + " takes a generation that does not exceed its previous one");
}

std::optional<DataVersion> VersionRules::ranked_version(const Dataset& data) const {
  ReplicationId id = data.stamp().id;
  ReplOffset offset = data.stamp().last_write;
  while (open_recoveries_.contains(id) && offset <= open_recoveries_.at(id).idle_until) {
    offset = std::min(offset, open_recoveries_.at(id).loaded_offset);
    id = open_recoveries_.at(id).loaded_id;
  }
  const auto decoded = VersionedId::decode(id);
  return decoded ? std::optional(DataVersion{decoded->generation, offset}) : std::nullopt;
}

void VersionRules::on_sync_served(const Host& primary, const ReplicationId& replica_id) {
  on_id_used(primary);
  const auto own = VersionedId::decode(primary.data().data().history());
  const auto theirs = VersionedId::decode(replica_id);
  // A primary whose save is overdue serves without the higher generation.
  if (!own || !theirs || own->shard_hash != theirs->shard_hash || own->generation.is_synchronous() ||
      primary.is_saving())
    return;
  if (theirs->generation > own->generation &&
      theirs->generation.epoch <= primary.node().topology().self().config_epoch.value)
    journal_.violation(primary.name() + " syncs a replica that has a higher generation");
}

}  // namespace skein::sim
