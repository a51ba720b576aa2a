// The work that is done by time: keep-alives, replicas that fell silent, the backlog's end, WAIT.
#include "replicas_state.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/server/clients/client_turns.h>
#include <skein/server/replication/effect_feed.h>

namespace skein {

using Phase = ReplicaSession::Phase;

namespace {
// Between two rounds of the cron: more, and it was us who could not listen.
constexpr seconds kStandstill{2};
// A replica that is busy with its old data says so each second.
constexpr seconds kHungAfter{5};
}  // namespace

void Replicas::on_cron(Now now) {
  // Input that replicas sent while this node stood still is yet to be read.
  if (now.mono - now_ > kStandstill) judges_silence_from_ = now.mono + kStandstill;
  now_ = now.mono;
  const std::size_t backlog = parts_.config->repl_backlog_size;
  if (parts_.log.backlog_limit() != backlog) parts_.log.set_backlog(backlog);
  if (!module_peers_.empty()) update_module_peers(module_peers_);
  keep_alive(now_);
  if (now_ >= judges_silence_from_) cut_silent(now_);
  if (others_wait_for_hung(now_)) cut_hung(now_);
  plan_for_held(now_);
  start_due();
  flush();
  remove_doomed();
  free_backlog(now_);
  answer_waits(false);
}

void Replicas::keep_alive(MonoTime now) {
  if (followers_.empty()) {
    last_ping_ = now;
    return;
  }
  const bool held = owner_.stream_is_held();
  // A replica of ours hears our primary's; its own would put its offsets apart from ours.
  if (!owner_.follows_primary() && !held && parts_.log.is_open() &&
      now - last_ping_ >= as_timeout(parts_.config->repl_ping_replica_period)) {
    last_ping_ = now;
    parts_.feed.ping();
  }
  if (now - last_newline_ < seconds{1}) return;
  last_newline_ = now;
  for (const auto& follower : followers_) {
    if (follower->doomed || follower->phase() != Phase::kWaitingForSnapshot || !follower->head.empty())
      continue;
    follower->head = "\n";
    push(*follower);
  }
}

// In which part of its life a replica has kept us waiting for too long; empty: in none.
std::string_view Replicas::overdue(Follower& follower, MonoTime now) const {
  const auto timeout = as_timeout(parts_.config->repl_timeout);
  const auto heard = std::max(follower.facts().acknowledged_at, follower.session.last_active);
  switch (follower.phase()) {
    case Phase::kIntroducing:
    case Phase::kWaitingForSnapshot: return "";  // it waits for us
    case Phase::kReceivingSnapshot: {
      if (follower.awaits_acknowledgement) {
        return now - std::max(heard, follower.progress_at) > timeout ? "full sync" : "";
      }
      // The snapshot may be slow: that is not the replica's fault.
      const bool has_all_there_is =
          follower.head.empty() && follower.payload && follower.payload->behind() == 0;
      if (has_all_there_is) follower.progress_at = now;
      return now - follower.progress_at > timeout ? "full sync" : "";
    }
    case Phase::kSnapshotSent: return now - follower.progress_at > timeout ? "snapshot only" : "";
    case Phase::kOnline: return !follower.old_protocol && now - heard > timeout ? "streaming sync" : "";
  }
  return "";
}

void Replicas::cut_silent(MonoTime now) {
  for (const auto& follower : followers_) {
    if (follower->doomed) continue;
    const std::string_view during = overdue(*follower, now);
    if (during.empty()) continue;
    warning(
        fmt::format("Disconnecting timedout replica ({}): {}", during, name_of_replica(follower->session)));
    doom(*follower);
  }
}

// There is one snapshot, and a stream goes no faster than its slowest replica.
bool Replicas::is_hung(const Follower& follower, MonoTime now) const {
  if (follower.doomed || current_ == nullptr || follower.snapshot != current_ || !follower.payload)
    return false;
  const MonoTime last_sign = std::max(follower.progress_at, follower.session.last_active);
  return follower.payload->behind() > 0 && now - last_sign > kHungAfter && now - now_ <= kStandstill &&
         now >= judges_silence_from_;
}

bool Replicas::others_wait_for_hung(MonoTime now) const {
  return plan_.waiting() > 0 || std::any_of(followers_.begin(), followers_.end(), [&](const auto& follower) {
           return current_ != nullptr && follower->snapshot == current_ && !is_hung(*follower, now);
         });
}

// Where it keeps nobody waiting it has all of repl-timeout.
void Replicas::cut_hung(MonoTime now) {
  if (current_ == nullptr || wants_more(*current_)) return;
  for (const auto& follower : followers_) {
    if (!is_hung(*follower, now)) continue;
    warning(
        fmt::format("Disconnecting replica {}: it has read nothing of its full sync for {} seconds, "
                    "which blocks other replicas or a save",
                    name_of_replica(follower->session), kHungAfter.count()));
    doom(*follower);
  }
}

void Replicas::free_backlog(MonoTime now) {
  const seconds ttl = std::chrono::duration_cast<seconds>(as_timeout(parts_.config->repl_backlog_ttl));
  // Once promoted it has the whole time for those who followed the same primary to come.
  if (owner_.follows_primary() || parts_.node.commits_synchronously()) without_replicas_since_ = now;
  if (!followers_.empty() || !parts_.log.is_open() || owner_.follows_primary() || ttl.count() == 0) return;
  if (now - without_replicas_since_ <= as_timeout(ttl)) return;
  parts_.log.close();
  notice(fmt::format("Replication backlog freed after {} seconds without connected replicas.", ttl.count()));
  owner_.on_backlog_freed();
  owner_.on_replicas_changed();
}

void Replicas::answer_waits(bool all) {
  parts_.waiting.each(SuspendReason::kReplicas, [&](SuspendedCall& wait) {
    const std::uint64_t count = acknowledged_by(wait.session.written);
    if (!all && count < wait.wanted) return;
    WaitingRoom::answer(wait,
                        [count](ReplyWriter& reply) { reply.integer(static_cast<std::int64_t>(count)); });
  });
  answer_disk_waits(all);
}

void Replicas::answer_disk_waits(bool all) {
  parts_.waiting.each(SuspendReason::kDisks, [&](SuspendedCall& wait) {
    const auto keepers = kept_by(wait.session.written);
    const bool is_kept = (keepers.own || !wait.wants_own) && keepers.replicas >= wait.wanted;
    if (all || is_kept || (wait.wants_own && !keepers.has_own_file)) WaitingRoom::give_up(wait);
  });
}

bool Replicas::accepts_redirects(const Session& session) const {
  return session.shuts(gate::kRedirect) && !parts_.config->cluster_enabled;
}

void Replicas::redirect_blocked_clients(std::string_view host, std::uint16_t port) {
  const std::string new_primary = fmt::format("{}:{}", host, port);
  parts_.waiting.each(SuspendReason::kKeys, [&](SuspendedCall& wait) {
    if (!accepts_redirects(wait.session)) return;
    // A replica can serve this client's blocked read.
    if (wait.session.readonly && !wait.call.command->is(flag::kWrite)) return;
    WaitingRoom::answer(wait, [&](ReplyWriter& reply) { reply.error(errors::redirect_to(new_primary)); });
  });
}

void Replicas::break_off_waits() {
  for (const SuspendReason reason : {SuspendReason::kReplicas, SuspendReason::kDisks, SuspendReason::kKeys}) {
    parts_.waiting.each(reason, [&](SuspendedCall& wait) {
      Session& session = wait.session;
      if (reason == SuspendReason::kKeys && accepts_redirects(session)) return;
      WaitingRoom::answer(wait, [](ReplyWriter& reply) {
        reply.error(
            "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)");
      });
      session.peer()->close(true);
    });
  }
  release_all_replies();
}

void Replicas::end_waits() {
  answer_waits(true);
  release_all_replies();
}

}  // namespace skein
