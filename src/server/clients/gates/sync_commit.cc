#include <skein/server/clients/gates/sync_commit.h>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/cluster/node/node.h>
#include <skein/config/config.h>
#include <skein/replication/log.h>
#include <skein/server/clients/gates/lease_watch.h>
#include <skein/server/log/log.h>

namespace skein {

namespace {

constexpr ReplOffset kNothingCommitted{-1};

}  // namespace

// The deletion of a key that has just expired enters the stream only at the end of the iteration.
CommitSource::Progress SyncCommit::progress() const {
  return {.committed = state_.offset.value_or(kNothingCommitted),
          .end = parts_.stream.end() + (parts_.keyspace.context().owed.removals.empty() ? 0 : 1),
          .is_failing = state_.lacks_replicas || has_no_data_,
          .refuses_keys = refuses_keys_};
}

void SyncCommit::update(MonoTime now) {
  links_.clear();
  const auto end = parts_.read_links(links_) ? std::nullopt : std::optional(parts_.stream.end());
  const CommitState next = node_->commit(links_, end, now);
  const bool ends_term = next.term != state_.term;
  // A script that is running has not propagated its writes yet. The old term stays in force until it has, so
  // that its client is disconnected too.
  if (ends_term && state_.is_on && parts_.keyspace.context().rules.is_held_by_call) return;
  if (ends_term && state_.is_on)
    report_dropped(gate_.abandon(Commit::kInSyncSet), "the shard has chosen a new primary");

  const CommitState before = std::exchange(state_, next);
  if (next.is_on != before.is_on || next.lacks_replicas != before.lacks_replicas) {
    // While nothing can be committed, tracking expired keys would make more and more reads fail. They expire
    // on the replicas at the same time anyway.
    keys_.set_tracking(next.is_on, next.lacks_replicas ? KeyEvents::kAll & ~kEventsByTime : KeyEvents::kAll);
    next.is_on ? parts_.listeners.listen(keys_) : parts_.listeners.stop(keys_);
    gate_.set_source(Commit::kInSyncSet, next.is_on ? this : nullptr);
    parts_.gates.set(GateCause::kFewSyncReplicas, next.lacks_replicas);
  }
  // The offsets can start over when this primary restores its data from a replica.
  if (next.is_on && !end) keys_.clear();
  if (next.is_on) {
    keys_.commit(next.offset.value_or(kNothingCommitted));
  } else {
    gate_.release(Commit::kInSyncSet);
  }
  if (ends_term || next.offset.has_value() != before.offset.has_value()) parts_.lease.update_clients();
}

void SyncCommit::on_cluster_input() {
  if (node_ == nullptr) return;
  const MonoTime now = read_boot_clock();
  update(now);
  if (!state_.is_on) return;
  const ClusterNode& node = *node_;
  // A running script keeps the routing that it started with.
  if (!parts_.keyspace.context().rules.is_held_by_call) {
    refuses_keys_ = node.state() != ClusterState::kOk && !parts_.config->cluster_allow_reads_when_down;
    has_no_data_ = node.is_holding_back() && !state_.offset;
  }
  if (state_.offset) gate_.release(Commit::kInSyncSet, *state_.offset);
  const auto expired = gate_.held().expire(Commit::kInSyncSet, now - 2 * node.settings().node_timeout);
  for (const auto& hold : expired) gate_.drop(*hold.client);
  report_dropped(expired.size(), "the replicas have not acknowledged within twice the node timeout");
}

void SyncCommit::on_end_of_turn() {
  keys_.assign_offset(parts_.stream.end());
  update(parts_.facts.now.mono);
  if (state_.is_on && state_.offset) parts_.turns.on_committed(Commit::kInSyncSet, *state_.offset);
}

bool SyncCommit::refuses_read(int db, const Command& command, std::span<const std::string_view> arguments) {
  return state_.lacks_replicas && !keys_.empty() && keys_.used_by(db, command, arguments, true);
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
  if (!state_.is_on) return std::nullopt;
  const MonoTime now = parts_.facts.now.mono;
  const ReplOffset committed = state_.offset.value_or(ReplOffset{});
  CommitFigures figures{.offset = committed.value,
                        .lag_bytes = parts_.stream.end() - committed,
                        .lag = std::chrono::duration_cast<milliseconds>(
                            now - gate_.held().oldest(Commit::kInSyncSet, now)),
                        .dropped_clients = dropped_clients_};
  for (const auto& hold : gate_.held().all(Commit::kInSyncSet)) {
    ++figures.held_clients;
    figures.held_bytes += hold.client->session.output().size();
  }
  return figures;
}

}  // namespace skein
