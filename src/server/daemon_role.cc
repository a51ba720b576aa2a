// Primary or replica: what follows for the gates, and who says so (REPLICAOF, or the cluster).
#include "daemon.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>

namespace skein {

Replication::Hooks Daemon::replication_hooks() {
  return {.changed = [this] { refresh_gates(); },
          .free_later = [this](std::vector<DetachedTables> tables) { free_later(std::move(tables)); },
          .begin_turn = [this] { begin_turn(); },
          .following =
              [this](const PrimaryAddress& primary) {
                if (!config_->cluster_enabled) config_.found_primary(primary);
              },
          .before_new_data = [this](const DataReplacement& by) { append_only_.before_new_data(by); },
          .stream_restarts = [this] { append_only_.on_stream_restarts(); },
          .new_data =
              [this](const RdbFacts& facts) {
                functions_ = facts.functions;
                append_only_.on_new_data();
              },
          .pause_writers = [this](bool on) { hold_writers(kFailover, on); },
          .writers_wait = [this] { return writers_held_by_ != 0; },
          .refuses_replicas = [this] { return cluster_ != nullptr && cluster_->node().refuses_replicas(); },
          .gives_data_alone =
              [this] { return cluster_ != nullptr && cluster_->node().gives_data_to_primary(); },
          .acknowledged = [this] { judge_ending(); },
          .stream_applied =
              [this] {
                append_only_.on_end_of_turn();
                offer_data();
                front_.serve_key_waits_later();
              }};
}

void Daemon::hold_writers(Holder holder, bool on) {
  if (holder == kTakeover) takeover_timer_.cancel();
  const std::uint8_t before = writers_held_by_;
  writers_held_by_ = static_cast<std::uint8_t>(on ? before | holder : before & ~holder);
  if (before == writers_held_by_) return;
  // What has gone by time until now belongs to the stream before the pause.
  if (on) replication_.tell_owed_removals();
  refresh_gates();
  if (!on) front_.resume_later(SuspendReason::kPaused);
}

// The cluster member says when it is over; should it not, the time it named ends it.
void Daemon::hold_writers_for_takeover(MonoTime until) {
  hold_writers(kTakeover, true);
  takeover_timer_.expires_after(std::max(until - read_boot_clock(), nanoseconds{0}));
  takeover_timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled) hold_writers(kTakeover, false);
  });
}

// The role itself, not whether its data may be fetched already: a replica that waits for its
// role to be saved must neither take writes nor decide what has expired.
bool Daemon::is_replica() const {
  return cluster_ != nullptr ? cluster_->is_replica() : replication_.is_replica();
}

// The cluster has made it a primary, and that is not on disk yet: until it is, the stream of its
// former primary is not left, and writes would not be told to replicas. They wait for that moment.
bool Daemon::is_being_promoted() const {
  return cluster_ != nullptr && !cluster_->is_replica() && replication_.is_replica();
}

void Daemon::serve_resigned() {
  Resignation& resignation = sentinel_handover_.resignation();
  if (!resignation.is_signed()) return;
  if (is_replica() || cluster_ != nullptr) return resignation.withdraw();
  resignation.take_effect(read_boot_clock());
  refresh_gates();
  log_.warning(fmt::format(
      "This server has asked a Sentinel for a failover a moment ago. It refuses writes until it is told its role, for {} "
      "seconds at most. REPLICAOF NO ONE ends that.",
      Resignation::kRefusesFor.count()));
}

void Daemon::judge_resignation() {
  Resignation& resignation = sentinel_handover_.resignation();
  if (!resignation.refuses_until() || ending_.is_under_way()) return;
  if (is_replica()) return resignation.withdraw();
  std::vector<sentinel::Address> replicas;
  for (const auto& replica : replication_.replication_facts().replicas)
    replicas.push_back({replica.ip, {}, replica.port});
  if (resignation.is_over(replicas, front_.facts.now.mono)) on_told_to_be_primary();
}

void Daemon::on_told_to_be_primary() {
  if (!sentinel_handover_.resignation().refuses_until()) return;
  sentinel_handover_.resignation().withdraw();
  refresh_gates();
  log_.notice("This server takes writes again.");
}

std::uint32_t Daemon::role_gates() const {
  const Settings& settings = config_.settings();
  std::uint32_t gates = 0;
  if (writers_held_by_ != 0 || is_being_promoted()) gates |= gate::kPauseWrite;
  // Its slots are down, but reads may be allowed nevertheless: of data it has not.
  if (cluster_ != nullptr && cluster_->node().is_holding_back() && settings.cluster_allow_reads_when_down) {
    gates |= gate::kLoading;
  }
  if (is_replica()) {
    if (settings.replica_read_only) gates |= gate::kReadOnly;
    if (!settings.replica_serve_stale_data && !replication_.is_link_up()) gates |= gate::kStale;
  } else if (sentinel_handover_.resignation().refuses_until()) {
    gates |= gate::kReadOnly;
  } else if (!replication_.has_enough_replicas(front_.facts.now)) {
    gates |= gate::kFewReplicas;
  }
  return gates;
}

MemoryLimit::Hooks Daemon::memory_hooks() {
  return {.may_evict = [this] { return may_evict(); },
          .uncounted = [this] { return uncounted_memory(); },
          .frees_pending = [this] { return flushes_pending_ > 0; },
          .being_freed = [this] { return keyspace_.context().discarded_bytes + being_freed_->load(); },
          .evicted =
              [this] {
                replication_.tell_owed_removals();
                front_.turns.count_pushes();
              },
          .took =
              [this](microseconds time) {
                front_.stats.events.add("eviction-cycle", time, front_.facts.now.wall);
              },
          .changed = [this] { refresh_gates(); },
          .turn =
              [this] {
                begin_turn();
                end_turn();
              }};
}

// Where this is not so nothing is refused for lack of memory either: a replica has to take what its
// primary sends, and while writers wait nothing may change.
bool Daemon::may_evict() const {
  constexpr std::uint32_t kWritersWait = gate::kPauseAll | gate::kPauseWrite | gate::kLease;
  if (loading_.is_loading() || (front_.facts.gates & kWritersWait) != 0) return false;
  return !is_replica() || !config_->replica_ignore_maxmemory;
}

// A client, replica or cluster node that does not read must not cost anybody a key, nor what a stranger has
// sent by the cluster bus, nor what clients have sent and nobody has executed.
std::size_t Daemon::uncounted_memory() const {
  const std::size_t bus = cluster_ != nullptr ? cluster_->buffered() : 0;
  return front_.turns.unsent() + front_.turns.unexecuted() + replication_.memory_beyond_backlog() + bus;
}

// In cluster mode the member says whom to follow; data that are being loaded come first.
void Daemon::follow_cluster_role() {
  if (cluster_ == nullptr || !is_ready_) return;
  role_is_due_ = loading_.is_loading();
  if (role_is_due_) return;
  // Who is about to end copies nobody's data: its replica has taken over, or will.
  if (handed_over_ || ending_.stage() == Ending::Stage::kHandingOver) return;
  if (const auto& source = cluster_->replication_source()) {
    (void)replication_.follow(source->ip, source->port);
  } else if (replication_.is_replica()) {
    replication_.stop_following();
    front_.resume_later(SuspendReason::kPaused);
    // What a slot move has left here while its ends were dying is found by its open slot.
    asio::post(loop_, [this] {
      if (!stopping_) (void)claim_held_slots();
    });
  }
}

void Daemon::on_loading_changed() {
  refresh_gates();
  if (loading_.is_loading() || !std::exchange(role_is_due_, false)) return;
  asio::post(loop_, [this] {
    if (!stopping_) follow_cluster_role();
  });
}

void Daemon::on_cluster_changed() {
  // A replica that was asked to as a client has taken over: this node's slots are its.
  if (ending_.stage() == Ending::Stage::kHandingOver && cluster_->is_replica()) on_handed_over();
  refresh_gates();
  if (cluster_ != nullptr) {
    const auto left = cluster_->router().take_left_slots();
    if (!left.empty()) front_.watch.on_slots_left(left);
    const auto moved = cluster_->router().take_moved_slots();
    if (!moved.empty()) front_.channels.on_slots_moved(moved);
    // Who waits for a key in one of them is sent where it is; and nobody waits in a cluster that is down.
    const bool is_in_vain = !left.empty() || cluster_->node().state() != ClusterState::kOk;
    if (is_in_vain && front_.waiting.has(SuspendReason::kKeys)) front_.resume_later(SuspendReason::kKeys);
  }
  follow_lease();
  judge_key_notices();
}

// Nobody hears the same twice: by this node's own copy of the keys, and from its primary.
void Daemon::judge_key_notices() {
  const bool is_told = config_->notify_cluster_wide && cluster_ != nullptr;
  front_.key_notices.set_elsewhere(is_told && !cluster_->is_replica() ? cluster_.get() : nullptr);
  front_.key_notices.set_silent(is_told && cluster_->is_told_by_primary());
}

DataFacts Daemon::data_facts() const {
  DataFacts facts{.offset = replication_.offset(),
                  .primary_link_up = replication_.is_link_up(),
                  .primary_silence = replication_.primary_silence(),
                  .is_awaiting_copy = replication_.is_awaiting_data(),
                  .sync_trouble = replication_.sync_trouble(),
                  .is_whole = !loading_.shuts_gate() && !replication_.is_data_lost(),
                  .replicas_in_sync = replication_.replicas_in_sync(front_.facts.now),
                  .replicas_copying = replication_.replicas_copying(),
                  .disk_fails = (front_.facts.gates & gate::kDisk) != 0};
  // Data without a place in a history (still being loaded, or from a dump that names none) is more
  // than no data: a primary that has lost its own must not take this replica for an empty one.
  const bool has_place = facts.offset != ReplOffset{} || facts.primary_link_up;
  if (is_replica() &&
      (loading_.shuts_gate() || (!has_place && (loading_.is_loading() || keyspace_.total_keys() > 0))))
    facts.offset = DataFacts::kPlaceless;
  return facts;
}

// A takeover waits for data: it is told of them as they come, not with the next tick.
void Daemon::offer_data() {
  if (cluster_ != nullptr && cluster_->node().wants_data()) cluster_->tell_data();
}

}  // namespace skein
