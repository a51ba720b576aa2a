// Connects the callbacks of Replication to the other components.
#include <skein/base/clock.h>

#include "components.h"

namespace skein {

namespace {

class ReplicationAdapter final : public Adapter<ReplicationOwner> {
 public:
  void on_replication_changed() override {
    if (node_->replication.follows_primary() && node_->replication.is_link_up())
      node_->sync_file.accept_data();
    node_->crash_recovery.update_note();
    node_->refresh_gates();
  }

  void on_following(const PrimaryAddress& primary) override {
    if (node_->role.is_on_bus() && primary != node_->config->replicaof)
      node_->role.cluster().node().group.forget_last_group_primary();
    if (!node_->config->cluster_enabled) node_->config.found_primary(primary);
    // Rewrite the AOF when a writable replica is promoted. Its AOF has only the primary's stream, but the
    // writes of its own clients must now be durable too.
    if (primary.host.empty() && node_->config->appendonly && !node_->config->replica_read_only)
      node_->append_only.rewrite(true);
  }

  void on_oldest_peer_found(PeerAge age) override { node_->config.found_oldest_peer(age); }

  void on_acknowledged() override { node_->shutdown.update(); }

  bool plan_replacement(const ReceivedSync& sync) override {
    return node_->crash_recovery.is_under_way() ? node_->discarded_data.plan_recovery(sync)
                                                : node_->discarded_data.plan_replacement(sync);
  }

  Result<void> keep_old_data(const std::string& snapshot) override {
    return node_->discarded_data.keep_old_data(snapshot);
  }

  void before_partial_resync() override { node_->discarded_data.before_partial_resync(); }

  [[nodiscard]] bool copies_fill_disk() const override { return node_->copy_space.fills_disk(); }

  [[nodiscard]] std::string recovery_points() const override {
    return node_->role.is_in_cluster() ? node_->role.cluster().node().recovery.recovery_points().text() : "";
  }

  void follow_recovery_points(std::string_view points) override {
    if (node_->role.is_in_cluster())
      node_->role.cluster().node().recovery.follow_recovery_points(RecoveryPoints::parse(points));
  }

  void before_new_data(const DataReplacement& by) override {
    node_->discarded_data.before_new_data(by);
    if (by.is_in_dump) node_->sync_file.watch();
  }

  void on_stream_restarts() override { node_->append_only.on_stream_restarts(); }

  void on_new_data(const RdbFacts& facts) override {
    node_->keyspace.libraries().clear();
    node_->keyspace.libraries().add_texts(facts.functions);
    node_->append_only.on_new_data();
    if (!node_->role.is_in_cluster()) return;
    node_->role.cluster().node().commands.forget_followed_moves();
    follow_recovery_points(facts.recovery_points);
    node_->slot_migrations.follow_marks(facts.slot_migration);
  }

  void free_later(std::vector<DetachedTables> tables) override {
    node_->lazy_free.free_tables(std::move(tables));
  }

  void pause_writers(bool on) override { node_->gatekeeper.pause_writes(GateCause::kFailover, on); }

  [[nodiscard]] bool writers_wait() const override { return node_->gates.holds_writers(); }

  void on_sync_request(const ReplicationId& id, ReplOffset offset) override {
    if (!node_->role.is_in_cluster()) return;
    ClusterRunner& cluster = node_->role.cluster();
    cluster.tell_data();
    cluster.node().recovery.on_sync_request({id, offset}, read_clocks());
    cluster.carry_out_effects(false);
  }

  [[nodiscard]] const std::optional<IdGrant>& id_grant() const override {
    return node_->role.cluster().node().recovery.id_grant();
  }

  [[nodiscard]] SyncSourceStatus sync_source_status(const SyncToken& token) const override {
    const ClusterNode* const member = node_->role.is_in_cluster() ? &node_->role.cluster().node() : nullptr;
    const ServingRole role = node_->facts.group_role;
    return {.id = own_id(),
            .rejects_token = !token.empty() && (member == nullptr || !member->sync.accepts_replica(token)),
            .is_loading = node_->loading.shuts_gate(),
            .is_replica = node_->replication.follows_primary(),
            .is_link_up = node_->replication.is_link_up(),
            .restoring_primary =
                member != nullptr && member->recovery.gives_data_to_primary() ? source_id() : NodeId{},
            .has_no_data_role = role == ServingRole::kWitness || role == ServingRole::kWaiting,
            .may_be_outdated = member != nullptr && member->recovery.refuses_replicas()};
  }

  [[nodiscard]] NodeId own_id() const override {
    return node_->role.is_in_cluster() ? node_->role.cluster().node().id() : NodeId{};
  }

  [[nodiscard]] SyncToken source_token() const override {
    if (!node_->role.is_in_cluster()) return {};
    const auto& source = node_->role.cluster().replication_source();
    return source ? source->token : SyncToken{};
  }

  [[nodiscard]] ReplOffset seal_limit(const SyncToken& token) const override {
    return node_->role.cluster().node().sync.seal().limit(token.replica,
                                                          node_->replication.dataset().stamp().id);
  }

  [[nodiscard]] bool holds_stream(const SyncToken& token) const override {
    return node_->role.cluster().node().sync.holds_stream(token);
  }

  [[nodiscard]] ShardPeers shard_peers() const override {
    return node_->role.is_in_cluster() ? node_->role.cluster().node().sync.shard_peers() : ShardPeers{};
  }

  [[nodiscard]] bool commits_synchronously() const override { return node_->sync_commit.is_on(); }

  [[nodiscard]] std::optional<ReplOffset> commit_offset() const override {
    return node_->sync_commit.is_on() ? node_->sync_commit.state().offset : std::nullopt;
  }

  [[nodiscard]] std::size_t bytes_in_window() const override { return node_->sync_commit.bytes_in_window(); }

  [[nodiscard]] bool lacks_sync_replicas() const override {
    return node_->sync_commit.is_on() && node_->sync_commit.state().lacks_replicas;
  }

  void on_keys_replaced() override {
    node_->role.cluster().node().sync.on_keys_deleted(/*bypassed_stream=*/true, read_clocks());
    node_->role.cluster().carry_out_effects(false);
  }

  [[nodiscard]] NodeId member_at(std::string_view ip, std::uint16_t port) const override {
    NodeId found;
    if (!node_->role.is_in_cluster() || port == 0) return found;
    node_->role.cluster().node().topology().for_each_node([&](NodeIndex, const Node& member) {
      const NodeAddress& address = member.address;
      if ((address.port == port || address.other_port == port) && address.ip == ip && !member.in_handshake())
        found = member.id;
    });
    return found;
  }

  [[nodiscard]] bool has_left_cluster(const NodeId& id) const override {
    return node_->role.is_in_cluster() && node_->role.cluster().node().topology().find(id) == kNoNode;
  }

  [[nodiscard]] NodeId source_id() const override {
    // During an adoption, a replica must not sync from a primary that has restarted without its files.
    if (node_->role.is_on_bus() && !node_->role.is_in_cluster())
      return node_->role.cluster().node().group.adopted_primary();
    if (!node_->role.is_in_cluster()) return {};
    const auto& source = node_->role.cluster().replication_source();
    return source ? source->primary : NodeId{};
  }
};

}  // namespace

std::unique_ptr<Adapter<ReplicationOwner>> make_replication_owner() {
  return std::make_unique<ReplicationAdapter>();
}

}  // namespace skein
