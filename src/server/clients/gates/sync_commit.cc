#include <skein/server/clients/gates/sync_commit.h>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/cluster/node/node.h>
#include <skein/config/config.h>
#include <skein/replication/log.h>
#include <skein/server/clients/gates/lease_watch.h>
#include <skein/server/log/log.h>

namespace skein {

// Returns the committed offset and the end of the replication stream. Deletions of expired keys enter the
// stream only at the end of the event loop iteration. If such deletions are pending, the reported end is one
// byte further, so that replies wait for them too.
CommitProgress SyncCommit::progress() const {
  return progress_at(parts_.stream.end() + (parts_.keyspace.context().owed.removals.empty() ? 0 : 1));
}

void SyncCommit::update(MonoTime now, nanoseconds executed) {
  links_.clear();
  const auto end = parts_.read_links(links_) ? std::nullopt : std::optional(parts_.stream.end());
  if (apply(node_->sync.commit(links_, end, executed, now), !end, in_script())) parts_.lease.update_clients();
  // Replication offsets can start over while a primary restores its data from a replica.
  if (is_on() && end) return update_window(now);
  if (window_.limit() != kAllOffsets) window_ = {};
  gate_.set_write_limit(kAllOffsets);
}

void SyncCommit::update_window(MonoTime now) {
  window_.update(progress_at(parts_.stream.end()), state().replicated.value_or(kBeforeAllOffsets),
                 reads_.changes(), state().round_trip, now);
  gate_.set_write_limit(has_window() ? window_.limit() : kAllOffsets);
  if (!gate_.held().empty(Commit::kWindow)) report_slow_commits(now);
}

std::size_t SyncCommit::bytes_in_window() const {
  const bool is_limited = has_window() && window_.limit() != kAllOffsets;
  return is_limited
             ? static_cast<std::size_t>(std::max<std::int64_t>(parts_.stream.end() - window_.start(), 0))
             : 0;
}

// The window is also full while a bulk load gains speed, which is not worth a log line.
void SyncCommit::report_slow_commits(MonoTime now) {
  if (window_.limit() != window_.start() || window_.members_lag(now) < WriteWindow::kMaxAge) return;
  throttled_at_ = now;
  throttling_lag_ = std::chrono::duration_cast<milliseconds>(window_.members_lag(now));
  if (now < next_slow_report_) return;
  next_slow_report_ = now + std::chrono::minutes{1};
  parts_.log.notice(fmt::format(
      "Slowing down the clients that pipeline writes ({} now), because the in-sync replicas are {} ms behind. The clients "
      "continue at the pace of the slowest replica. If this persists, check the replicas' CPU, disks and network.",
      gate_.held().all(Commit::kWindow).size(), throttling_lag_.count()));
}

std::optional<milliseconds> SyncCommit::throttling_lag() const {
  if (throttling_lag_.count() == 0 || parts_.facts.now.mono - throttled_at_ > seconds{1}) return std::nullopt;
  return throttling_lag_;
}

void SyncCommit::on_cluster_input() {
  if (node_ == nullptr) return;
  const MonoTime now = read_boot_clock();
  update(now);
  settle(node_->settings().node_timeout, now);
  if (!gate_.held().all(Commit::kClaim).empty()) settle_claim_holds(now);
}

void SyncCommit::settle_claim_holds(MonoTime now) {
  const ClaimStatus status = node_->commands.claim_status();
  if (status == ClaimStatus::kRecorded) return gate_.release(Commit::kClaim);
  if (in_script()) return;
  const milliseconds limit = 2 * std::max<milliseconds>(node_->settings().node_timeout, seconds{5});
  const auto expired =
      gate_.held().expire(Commit::kClaim, status == ClaimStatus::kPending ? now - limit : now);
  for (const auto& hold : expired) gate_.drop(*hold.client);
  report_dropped(expired.size(), "the acceptors have not recorded a change of this node's slots");
}

void SyncCommit::on_mode_changed() {
  // Track the keys whose changes the replicas have not acknowledged. If too few replicas are available, reads
  // of tracked keys fail, so expirations are then not tracked. That is safe because the keys expire on the
  // replicas at the same time.
  reads_.set_tracking(is_on(), state().lacks_replicas ? KeyEvents::kAll & ~kEventsByTime : KeyEvents::kAll);
  if (!has_window()) gate_.set_write_limit(kAllOffsets);
  gate_.set_source(Commit::kInSyncSet, is_on() ? this : nullptr);
  parts_.gates.set(GateCause::kFewSyncReplicas, state().lacks_replicas);
}

void SyncCommit::drop_all() {
  window_ = {};
  report_dropped(gate_.abandon(Commit::kInSyncSet), "the shard has chosen a new primary");
}

void SyncCommit::drop_overdue(MonoTime since) {
  for (const Commit commit : {Commit::kInSyncSet, Commit::kWindow}) {
    const auto expired = gate_.held().expire(commit, since);
    for (const auto& hold : expired) gate_.drop(*hold.client);
    report_dropped(expired.size(), "the replicas have not acknowledged within twice the node timeout");
  }
}

// Returns the length of this event loop iteration if it has added to the stream, and otherwise zero. A script
// that yields is propagated when it ends, so all of its iterations count then.
nanoseconds SyncCommit::take_execution_time(MonoTime now) {
  busy_for_ += now - std::max(parts_.facts.now.mono, std::exchange(turn_ended_, now));
  if (in_script()) return {};
  const nanoseconds busy = std::exchange(busy_for_, {});
  return std::exchange(timed_until_, parts_.stream.end()) == parts_.stream.end() ? nanoseconds{0} : busy;
}

void SyncCommit::on_end_of_turn() {
  reads_.on_propagated(parts_.stream.end());
  const MonoTime now = read_boot_clock();
  update(now, take_execution_time(now));
  if (is_on() && state().offset) parts_.turns.on_committed(Commit::kInSyncSet, *state().offset);
}

bool SyncCommit::refuses_read(int db, const Command& command, std::span<const std::string_view> arguments) {
  if (!refuses_uncommitted_reads() || !reads_.shown_by(db, command, arguments)) return false;
  node_->sync.on_read_refused();
  return true;
}

void SyncCommit::report_dropped(std::size_t clients, std::string_view why) {
  if (clients == 0) return;
  dropped_clients_ += clients;
  parts_.log.rate_limited(
      "clients that waited for the in-sync set", LogLevel::kWarning,
      fmt::format(
          "Disconnected {} clients that were waiting for a commit, because {}. Their last writes were not "
          "acknowledged, and may or may not survive. See CLUSTER DOCTOR.",
          clients, why));
}

std::optional<CommitFigures> SyncCommit::figures() const {
  if (!is_on()) return std::nullopt;
  const MonoTime now = parts_.facts.now.mono;
  const ReplOffset committed = state().offset.value_or(ReplOffset{});
  CommitFigures figures{.offset = committed.value,
                        .lag_bytes = parts_.stream.end() - committed,
                        .lag = std::chrono::duration_cast<milliseconds>(
                            now - gate_.held().oldest(Commit::kInSyncSet, now)),
                        .throttled_clients = gate_.held().all(Commit::kWindow).size(),
                        .dropped_clients = dropped_clients_};
  for (const auto& hold : gate_.held().all(Commit::kInSyncSet)) {
    ++figures.held_clients;
    figures.held_bytes += hold.client->session.output().size();
  }
  return figures;
}

}  // namespace skein
