// Connects the callbacks of the cluster code to the other components.
#include <fmt/format.h>

#include <skein/base/host_text.h>
#include <skein/server/replication/takeover_request.h>

#include "components.h"

namespace skein {

namespace {

LogLevel log_level(EventLevel level) {
  switch (level) {
    case EventLevel::kDebug: return LogLevel::kDebug;
    case EventLevel::kVerbose: return LogLevel::kVerbose;
    case EventLevel::kNotice: return LogLevel::kNotice;
    case EventLevel::kWarning: break;
  }
  return LogLevel::kWarning;
}

// The rate limit for verbose cluster bus logging allows a burst that is large enough for a healthy cluster.
constexpr std::string_view kBusDetails = "details of the cluster bus";
constexpr int kBusBurst = 200;

class ClusterAdapter final : public Adapter<ClusterOwner> {
 public:
  void log(EventLevel level, std::string_view text) override {
    switch (level) {
      // Debug and verbose messages are rate limited, because unknown peers on the bus port can trigger them.
      case EventLevel::kDebug:
      case EventLevel::kVerbose:
        node_->log.rate_limited(kBusDetails, log_level(level), text, kBusBurst);
        break;
      case EventLevel::kNotice: node_->log.notice(text); break;
      case EventLevel::kWarning: node_->log.warning(text); break;
    }
  }

  void log_outsider(std::string_view cause, EventLevel level, std::string_view text) override {
    node_->log.rate_limited(cause, log_level(level), text);
  }

  void on_cluster_changed() override {
    node_->cluster_handover.on_cluster_changed();
    node_->refresh_gates();
    if (node_->role.is_in_cluster() && node_->config->cluster_enabled) {
      const auto left = node_->role.cluster().router().take_left_slots();
      if (!left.empty()) node_->watch.on_slots_left(left);
      const auto moved = node_->role.cluster().router().take_moved_slots();
      if (!moved.empty()) node_->channels.on_slots_moved(moved);
      for (const Slot slot : moved) node_->stats.traffic.reset_slot(slot);
      // If slots have left this shard or the cluster is down, retry the commands that are blocked on keys,
      // such as BLPOP. Each affected client then gets a redirection or an error.
      const bool must_retry = !moved.empty() || node_->role.cluster().node().state() != ClusterState::kOk;
      if (must_retry && node_->waiting.has(SuspendReason::kKeys))
        node_->turns.resume_later(SuspendReason::kKeys);
      node_->function_copy.on_cluster_changed();
    }
    node_->lease.update_clients();
    node_->read_lease.on_cluster_changed();
    node_->discovery.update();
    node_->role_changes.route_key_notices();
  }

  void on_sync_input() override {
    node_->seal.update();
    node_->replication.acknowledge_progress();
    node_->sync_commit.on_cluster_input();
    node_->group_gate.update();
    node_->read_lease.on_cluster_input();
    node_->replication.update_reserve();
  }

  void after_input() override {
    node_->settings_record.on_cluster_input();
    if (node_->role_changes.has_begun()) node_->replication.follow_id_grant();
    node_->slot_migrations.advance();
    // A replica that has synced holds its primary's current keys, so the keys that it loaded at startup no
    // longer need a backup copy before they are deleted.
    if (node_->replication.follows_primary() && node_->replication.is_link_up())
      node_->loaded_keys.release_all();
  }

  void follow_group_state() override {
    if (node_->role_changes.follow_group_state()) node_->refresh_gates();
  }

  void on_source_changed() override { node_->role_changes.follow_cluster(); }

  [[nodiscard]] bool needs_login() const override { return !node_->access.is_open(); }

  [[nodiscard]] bool is_protected_from(std::string_view ip) const override {
    return !is_loopback_ip(ip) && node_->access.is_protected_from(ip);
  }

  [[nodiscard]] DataStatus data_facts() const override {
    const DataStamp stamp = current_stamp();
    DataStatus facts{.offset = node_->replication.offset(),
                     .primary_link_up = node_->replication.is_link_up(),
                     .primary_silence = node_->replication.primary_silence(),
                     .awaits_full_sync = node_->replication.is_awaiting_data(),
                     .sync_trouble = node_->replication.sync_trouble(),
                     .is_whole = !node_->loading.shuts_gate() && !node_->replication.is_data_lost(),
                     .replicas_in_sync = node_->replication.replicas_in_sync(node_->facts.now),
                     .replicas_syncing = node_->replication.replicas_syncing(),
                     .disk_fails = node_->gates.shuts(gate::kDisk),
                     .lacks_writes = node_->replication.lacks_writes(),
                     .last_write = node_->replication.last_write(),
                     .has_functions = !node_->keyspace.libraries().all().empty(),
                     .is_loading = node_->loading.is_loading(),
                     .has_diverged = node_->replication.has_diverged(),
                     .replication_id = node_->replication.dataset().history().id};
    if (const auto& former = node_->replication.dataset().history().former)
      facts.former_replication_id = former->id;
    facts.stamp = stamp;
    facts.may_diverge = may_diverge(node_->config.settings());
    facts.is_placed_file = node_->loaded_files.is_placed() && !node_->loaded_files.has_changed();
    facts.has_outdated_file = node_->sync_file.has_outdated_data();
    facts.is_replicating = node_->replication.follows_primary();
    facts.save_fails = node_->cluster != nullptr && !node_->cluster->save_error().empty();
    facts.rewrites_aof =
        node_->snapshots.is_rewriting() || (node_->config->appendonly && node_->snapshots.is_saving());
    facts.accept_fails = node_->acceptor.is_failing();
    facts.is_busy = !node_->facts.busy_refusal.empty();
    if (const RunningScript* script = node_->long_call.work())
      facts.script_time =
          std::chrono::duration_cast<milliseconds>(node_->facts.now.mono - script->call.now.mono);
    facts.has_refused_remote_hosts =
        node_->acceptor.protected_refusals() > 0 && node_->access.is_protected_mode_active();
    facts.is_failing_over = node_->replication.is_failing_over();
    facts.is_stopping = node_->stopping.ending.is_under_way() || node_->stopping.is_final;
    facts.stops_with_data =
        facts.is_stopping && node_->replica_wait.may_keep_role(node_->stopping.ending.request());
    facts.would_not_restart = !node_->restart_check.would_restart();
    facts.uses_granted_id = node_->replication.dataset().ids().uses_granted_id();
    facts.has_client_writes = node_->replication.stream().has_client_writes();
    // A replica can have data but no replication offset: during loading, or if its RDB file had no offset.
    // Report kUnknownOffset in that case. Otherwise a primary that has lost its data would consider this
    // replica empty too.
    const bool has_offset = facts.offset != ReplOffset{} || facts.primary_link_up;
    if (node_->role.is_replica() &&
        (node_->loading.shuts_gate() ||
         (!has_offset && (node_->loading.is_loading() || node_->keyspace.total_keys() > 0))))
      facts.offset = DataStatus::kUnknownOffset;
    return facts;
  }

  [[nodiscard]] bool continues_from(const DataPosition& place) const override {
    return node_->replication.last_write() > place.offset &&
           node_->replication.dataset().history().includes(place.history, place.offset);
  }

  void on_slots_taken(const std::vector<Slot>& slots) override { node_->loaded_keys.on_slots_taken(slots); }

  void on_slot_lost(Slot slot) override {
    node_->loaded_keys.before_slot_is_emptied(slot);
    node_->replication.tell_removal_of(slot);
  }

  void discard_data() override { node_->replication.discard_data(); }

  void retire_dump() override { node_->replication.overwrite_own_dump(/*keeps_old=*/true); }

  void close_primary_link() override { node_->replication.close_link("the link is stale"); }

  void discard_history() override { node_->replication.discard_history(); }

  void pause_writers(MonoTime until) override { node_->gatekeeper.pause_for_manual_failover(until); }

  void resume_writers() override { node_->gatekeeper.pause_writes(GateCause::kManualFailover, false); }

  void on_handover_ended(const HandoverEnded& outcome) override {
    node_->cluster_handover.on_handover_ended(outcome);
  }

  void ask_to_take_over(const AskToTakeOver& whom) override {
    const std::string name = fmt::format("{}:{}", whom.ip, whom.port);
    node_->log.notice(fmt::format(
        "Asking {} to take over as primary, because that replica has the data that this node has lost",
        name));
    takeover_request_ = std::make_unique<TakeoverRequest>(
        node_->loop, node_->config.settings(), whom.ip, whom.port, /*force=*/true,
        [this, name](const std::string& why) {
          node_->log.warning(fmt::format("The request for replica {} to take over failed: {}", name, why));
        });
  }

  void pause_publisher(Session& publisher) override {
    if (auto* const client = dynamic_cast<Client*>(publisher.peer()))
      node_->turns.gate().held().hold(Commit::kRelayed, client, {}, node_->facts.now.mono);
  }
  void resume_publishers() override { node_->turns.gate().release(Commit::kRelayed); }

  void on_published(std::string_view channel, std::string_view text, bool to_shard) override {
    to_shard ? node_->channels.publish_to_shard(channel, text) : node_->channels.publish(channel, text);
  }

  [[nodiscard]] bool hears_key_events() const override { return node_->channels.has_key_event_subscribers(); }

 private:
  [[nodiscard]] DataStamp current_stamp() const {
    return node_->loading.shuts_gate() ? node_->loader.header_stamp() : node_->replication.dataset().stamp();
  }

  // The pending request that asks a replica to take over because this node has lost its data.
  std::unique_ptr<TakeoverRequest> takeover_request_;
};

}  // namespace

std::unique_ptr<Adapter<ClusterOwner>> make_cluster_owner() { return std::make_unique<ClusterAdapter>(); }

}  // namespace skein
