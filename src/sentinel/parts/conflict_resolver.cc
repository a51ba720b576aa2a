#include "conflict_resolver.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/sentinel/conflict.h>

namespace skein::sentinel {

using Phase = Demotion::Phase;

namespace {

// How long CLIENT PAUSE WRITE stops writes on a primary that is being demoted. On redis-server the pause also
// blocks the Sentinels' hello messages. SLAVEOF is sent only in the first half of the pause, so that it
// arrives before writes resume.
constexpr milliseconds kPause{2000};
constexpr milliseconds kDemoteTimeout{5000};
constexpr int kUnansweredPings = 3;

}  // namespace

void ConflictResolver::update(Shard& shard) {
  const auto look = [&](Instance& server) {
    if (state_.since(server.link->last_good) > kUnansweredPings * state_.periods.ping)
      server.last_silent = state_.now.mono;
  };
  look(*shard.primary);
  for (const auto& replica : shard.replicas) {
    look(*replica);
    update(*replica);
  }
  if (!shard.in_failover()) shard.demotion.is_active = false;
}

void ConflictResolver::update(Instance& replica) {
  const Instance& primary = *replica.shard.primary;
  // Keep the state from the configuration file until the replica has replied to INFO.
  if (!replica.info_at) return;
  if (replica.is_promoted && replica.shard.step >= FailoverStep::kReconfigureReplicas) return;
  if (!primary.is_down && !primary.has_info() && replica.role == Role::kPrimary) return;
  const Conflict before = std::exchange(replica.conflict, check_conflict(replica));
  if (replica.conflict == before) return;
  // Do not record a former primary as manually promoted. It is spared from demotion only for as long as the
  // current primary is empty.
  if (replica.past.was_replaced && !replica.past.promoted_manually) return;
  replica.past.promoted_manually = replica.conflict != Conflict::kNone;
  state_.save_soon();
  if (replica.conflict != Conflict::kDiverged || primary.is_down) return;
  state_.warn(fmt::format(
      "{} was promoted manually, and its data has diverged from its former primary. Neither is demoted until you choose which data to keep; see SENTINEL DOCTOR",
      state_.describe(replica)));
  // Persist the promotion, because the server would lose its writes if it restarted as a replica.
  links_.ask(replica, ReplyUse::kNone, {"CONFIG", "REWRITE"});
}

bool ConflictResolver::can_begin(const Shard& shard) const {
  const Instance& primary = *shard.primary;
  if (shard.in_failover() || shard.is_objectively_down || primary.is_down || primary.is_loading) return false;
  if (primary.role != Role::kPrimary || !primary.history || !primary.link->is_open()) return false;
  return find_manual_primary(shard) != nullptr;
}

bool ConflictResolver::begin_if_needed(Shard& shard) {
  Demotion& demotion = shard.demotion;
  if (!can_begin(shard)) {
    if (!shard.in_failover()) demotion.not_before.reset();
    return false;
  }
  // Add a random delay, so that the Sentinels do not all request votes at the same time.
  if (!demotion.not_before) demotion.not_before = state_.now_with_jitter();
  if (state_.now.mono < *demotion.not_before) return false;
  // If this Sentinel recently voted for another one, give that leader time to finish.
  const milliseconds election = std::min(state_.periods.election, shard.settings.failover_timeout);
  if (shard.last_attempt && state_.since(*shard.last_attempt) < election) return false;
  demotion.is_active = true;
  demotion.not_before = state_.now_with_jitter() + election / 2;
  failovers_.begin(shard, false);
  return true;
}

void ConflictResolver::advance(Shard& shard) {
  Demotion& demotion = shard.demotion;
  if (shard.step != FailoverStep::kDemotePrimary) {
    demotion.phase = Phase::kNone;
    return;
  }
  const nanoseconds passed = state_.since(shard.step_since);
  switch (demotion.phase) {
    case Phase::kNone:
      demotion.phase = Phase::kPausing;
      demotion.primary_has_answered = demotion.replica_has_answered = false;
      links_.ask(*shard.primary, ReplyUse::kPause,
                 {"CLIENT", "PAUSE", fmt::format("{}", kPause.count()), "WRITE"});
      return;
    case Phase::kPausing:
    case Phase::kComparing:
      if (passed > kPause / 2) cancel(shard, "one of the two servers did not reply in time");
      return;
    case Phase::kFollowing:
      if (passed > kDemoteTimeout) return cancel(shard, "it did not report the replica role in time");
      links_.ask(*shard.primary, ReplyUse::kInfo, {"INFO"});
      return;
  }
}

void ConflictResolver::on_paused(Instance& primary, const Reply& reply) {
  Shard& shard = primary.shard;
  if (shard.step != FailoverStep::kDemotePrimary || shard.demotion.phase != Phase::kPausing) return;
  if (reply.kind == Reply::Kind::kError) return cancel(shard, "CLIENT PAUSE failed: " + reply.text);
  shard.demotion.phase = Phase::kComparing;
  links_.ask(primary, ReplyUse::kComparison, {"INFO"});
  links_.ask(*shard.promoted, ReplyUse::kComparison, {"INFO"});
}

void ConflictResolver::note(Instance& server, const InfoReport& report) {
  RoleHistory& past = server.past;
  if (!server.run_id.empty() && server.run_id != report.run_id) past.followed_until.reset();
  if (report.role == Role::kReplica) {
    if (past.promoted_manually || !past.replaced_id.empty()) state_.save_soon();
    past = {};
    past.followed_until = state_.now.mono;
  } else if (report.history && !report.history->id.empty()) {
    past.was_replaced = past.was_replaced || past.replaced_id == report.history->id;
    std::string id = past.was_replaced ? report.history->id : "";
    // Keep the ID if the server has only restarted with the data that it had when it was replaced.
    const History& history = *report.history;
    const std::string& loaded_id = history.previous_id.empty() ? history.origin_id : history.previous_id;
    if (id.empty() && past.replaced_id == loaded_id) id = past.replaced_id;
    if (std::exchange(past.replaced_id, id) != id) state_.save_soon();
  }
  server.history = report.history;
  server.started = state_.now.mono - report.uptime;
}

void ConflictResolver::on_info(Instance& server) {
  Shard& shard = server.shard;
  Demotion& demotion = shard.demotion;
  if (server.kind == Instance::Kind::kReplica) update(server);
  if (shard.step != FailoverStep::kDemotePrimary || demotion.phase != Phase::kFollowing ||
      &server != shard.primary.get() || !server.follows(shard.promoted->address))
    return;
  demotion.phase = Phase::kNone;
  demotion.refusal.clear();
  links_.ask(*shard.promoted, ReplyUse::kNone, {"CONFIG", "REWRITE"});
  failovers_.on_promoted(*shard.promoted);
}

void ConflictResolver::on_compared(Instance& server) {
  Shard& shard = server.shard;
  Demotion& demotion = shard.demotion;
  if (shard.step != FailoverStep::kDemotePrimary || demotion.phase != Phase::kComparing) return;
  if (&server == shard.primary.get()) demotion.primary_has_answered = true;
  if (&server == shard.promoted.get()) demotion.replica_has_answered = true;
  if (demotion.primary_has_answered && demotion.replica_has_answered) compare(shard);
}

void ConflictResolver::compare(Shard& shard) {
  // Give up if too much of the write pause has passed, for example because this Sentinel stalled. The pause
  // may have expired, and the primary may have accepted writes since its INFO reply.
  if (state_.since(shard.step_since) > kPause / 2)
    return cancel(shard, "the comparison did not finish in time");
  Instance& replica = *shard.promoted;
  update(replica);
  const bool is_decided =
      replica.role == Role::kPrimary && (shard.is_forced || replica.conflict == Conflict::kHasAll);
  if (!is_decided || shard.primary->role != Role::kPrimary)
    return cancel(shard, "the primary accepted new writes, or one of the two servers changed its role");
  // Send SLAVEOF on its own, in addition to the MULTI/EXEC that send_role() sends. The CLIENT UNPAUSE below
  // resumes writes, so the demotion must take effect even if the server rejects that transaction.
  links_.ask(*shard.primary, ReplyUse::kNone,
             {"SLAVEOF", state_.shown(replica.address), fmt::format("{}", replica.address.port)});
  failovers_.send_role(*shard.primary, &replica.address);
  links_.ask(*shard.primary, ReplyUse::kNone, {"CLIENT", "UNPAUSE"});
  shard.demotion.phase = Phase::kFollowing;
}

void ConflictResolver::cancel(Shard& shard, std::string_view why) {
  Demotion& demotion = shard.demotion;
  links_.ask(*shard.primary, ReplyUse::kNone, {"CLIENT", "UNPAUSE"});
  demotion.phase = Phase::kNone;
  demotion.refusal = why;
  demotion.not_before = state_.now.mono + 2 * shard.settings.failover_timeout;
  state_.warn(fmt::format("Could not demote the primary of '{}' after a replica was promoted manually: {}",
                          shard.name, why));
  failovers_.cancel(shard, "-failover-abort-slave-timeout");
}

}  // namespace skein::sentinel
