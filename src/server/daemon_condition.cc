// What CLUSTER DOCTOR is to know of this node. What follows from it is skein/doctor/condition.h's.
#include "daemon.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/memory.h>

namespace skein {

namespace {

// A person who has stopped a server looks at it within this time; later it is no news.
constexpr std::chrono::hours kRefusalIsNews{1};

milliseconds at_least_none(nanoseconds span) {
  return std::max(std::chrono::duration_cast<milliseconds>(span), milliseconds{0});
}

}  // namespace

NodeCondition Daemon::condition() {
  NodeCondition node;
  node.port = config_->port;
  node.is_replica = is_replica();
  node.in_cluster = cluster_ != nullptr;
  note_files(node);
  note_clients(node);
  note_replication(node);
  return node;
}

void Daemon::note_files(NodeCondition& node) {
  node.folder = config_->dir;
  const PersistenceFacts files = snapshots_.persistence_facts();
  const AppendOnlyFacts append_only = append_only_.append_only_facts();
  node.append_only_trouble = append_only.trouble;
  node.append_only_lacks = append_only.unwritten_told;
  node.kept_copies = files.kept;
  node.kept_copies.insert(node.kept_copies.end(), append_only.kept.begin(), append_only.kept.end());
  node.last_snapshot_failed = !files.last_background_ok;
  node.refuses_for_snapshots = snapshots_.refuses_writes();
  node.cluster_state_unsaved = cluster_ != nullptr && !cluster_->is_saved();
  if (!memory_limit_.refuses()) return;
  node.memory_shortage = {.used = allocated_bytes(),
                          .limit = config_->maxmemory,
                          .policy = config_.text("maxmemory-policy").value_or("")};
}

void Daemon::note_clients(NodeCondition& node) {
  const MonoTime now = read_boot_clock();
  if (loading_.shuts_gate()) {
    const PersistenceFacts files = snapshots_.persistence_facts();
    const std::uint64_t total = std::max<std::uint64_t>(files.loading_total_bytes, 1);
    node.loading_percent = static_cast<int>(std::min(100 * files.loading_loaded_bytes / total, 100UL));
  }
  if (front_.pause() != PauseKind::kNone) {
    node.pause = {.of_all = front_.pause() == PauseKind::kAll,
                  .left = at_least_none(front_.facts.pause_until - now)};
  }
  node.is_failing_over = replication_.is_failing_over();
  if (!front_.has_room()) node.max_clients = config_->maxclients;
  if (config_->protected_mode && config_->requirepass.empty())
    node.strangers_refused = front_.strangers_refused();
  if (ending_.is_under_way()) node.ends_within = at_least_none(ending_.deadline() - now);
  if (end_refused_at_ && now - *end_refused_at_ < kRefusalIsNews)
    node.end_refused_before = at_least_none(now - *end_refused_at_);
}

void Daemon::note_replication(NodeCondition& node) {
  const Now now = front_.facts.now;
  const ReplicationFacts facts = replication_.replication_facts();
  node.replicas = facts.replicas.size();
  // Without a limit of their lag nobody says who is in sync.
  node.replicas_in_sync = replication_.replicas_in_sync(now).value_or(node.replicas);
  if (const auto& until = sentinel_handover_.resignation().refuses_until())
    node.resigned_for = at_least_none(*until - now.mono);
  node.replicas_copying = replication_.replicas_copying();
  if (!node.is_replica && !replication_.has_enough_replicas(now))
    node.replicas_wanted = static_cast<std::uint64_t>(config_->min_replicas_to_write);
  if (!node.is_replica || !facts.primary || replication_.is_link_up()) return;
  node.lost_primary = {.address = fmt::format("{}:{}", facts.primary->host, facts.primary->port),
                       .down_seconds = facts.primary->link_down_seconds,
                       .trouble = replication_.sync_trouble(),
                       .is_copying = replication_.is_awaiting_data(),
                       .refuses_reads = !config_->replica_serve_stale_data};
}

}  // namespace skein
