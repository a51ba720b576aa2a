#include "shard_owner.h"

#include <skein/config/config.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/cluster/cluster_runner.h>

#include "life/shutdown.h"
#include "node/gatekeeper.h"
#include "node/lazy_free.h"
#include "node/role.h"
#include "node/writer_holds.h"

namespace skein {

void ShardOwner::on_replication_changed() { parts_.gatekeeper.refresh(); }

void ShardOwner::on_following(const PrimaryAddress& primary) {
  if (!parts_.config->cluster_enabled) parts_.config.found_primary(primary);
  // A replica's file has its primary's stream alone, and the writes of its own clients are to last from now
  // on.
  if (primary.host.empty() && parts_.config->appendonly && !parts_.config->replica_read_only)
    parts_.append_only.rewrite(true);
}

void ShardOwner::on_oldest_peer_found(PeerAge age) { parts_.config.found_oldest_peer(age); }

void ShardOwner::on_acknowledged() { parts_.shutdown.judge(); }

void ShardOwner::before_new_data(const DataReplacement& by) { parts_.append_only.before_new_data(by); }

void ShardOwner::on_stream_restarts() { parts_.append_only.on_stream_restarts(); }

void ShardOwner::on_new_data(const RdbFacts& facts) {
  parts_.keyspace.libraries().clear();
  parts_.keyspace.libraries().add_texts(facts.functions);
  parts_.append_only.on_new_data();
  if (parts_.role.is_in_cluster()) parts_.role.cluster().node().forget_followed_moves();
}

void ShardOwner::free_later(std::vector<DetachedTables> tables) {
  parts_.lazy_free.free_tables(std::move(tables));
}

void ShardOwner::pause_writers(bool on) { parts_.writers.hold(WriterHolds::kFailover, on); }

bool ShardOwner::writers_wait() const { return parts_.writers.are_held(); }

bool ShardOwner::refuses_replicas() const {
  return parts_.role.is_in_cluster() && parts_.role.cluster().node().refuses_replicas();
}

bool ShardOwner::gives_data_alone() const {
  return parts_.role.is_in_cluster() && parts_.role.cluster().node().gives_data_to_primary();
}

NodeId ShardOwner::own_id() const {
  return parts_.role.is_in_cluster() ? parts_.role.cluster().node().id() : NodeId{};
}

NodeId ShardOwner::source_id() const {
  if (!parts_.role.is_in_cluster()) return {};
  const auto& source = parts_.role.cluster().replication_source();
  return source ? source->primary : NodeId{};
}

}  // namespace skein
