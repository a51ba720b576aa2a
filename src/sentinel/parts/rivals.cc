#include "rivals.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/sentinel/rivalry.h>

namespace skein::sentinel {

using Phase = Handback::Phase;

namespace {

// The duration of CLIENT PAUSE WRITE on the primary. On redis-server it also blocks the Sentinels' hello
// messages. SLAVEOF is sent only in the first half of the pause, so that it arrives before writes resume.
constexpr milliseconds kPause{2000};
constexpr milliseconds kMostFollowing{5000};
constexpr int kUnansweredPings = 3;

}  // namespace

void Rivals::judge(Shard& shard) {
  const auto look = [&](Instance& server) {
    if (state_.since(server.link->last_good) > kUnansweredPings * state_.periods.ping)
      server.last_silent = state_.now.mono;
  };
  look(*shard.primary);
  for (const auto& replica : shard.replicas) {
    look(*replica);
    judge(*replica);
  }
  if (!shard.fails_over()) shard.handback.is_reason = false;
}

void Rivals::judge(Instance& replica) {
  const Instance& primary = *replica.shard.primary;
  // Keep the state from the configuration file until the replica has replied to INFO.
  if (!replica.info_at) return;
  if (!primary.is_down && !primary.is_introduced() && replica.role == Role::kPrimary) return;
  const Rivalry before = std::exchange(replica.rivalry, judge_rivalry(replica));
  if (replica.rivalry == before) return;
  replica.past.was_promoted_by_hand = replica.rivalry != Rivalry::kNone;
  state_.save_soon();
  if (replica.rivalry != Rivalry::kBothWrote || primary.is_down) return;
  state_.say(fmt::format(
      "{} was promoted manually, and its data has diverged from its former primary. Neither is demoted until you choose which data to keep; see SENTINEL DOCTOR",
      state_.describe(replica)));
  // Persist the promotion, because the server would lose its writes if it restarted as a replica.
  links_.ask(replica, AnswerUse::kNone, {"CONFIG", "REWRITE"});
}

bool Rivals::can_begin(const Shard& shard) const {
  const Instance& primary = *shard.primary;
  if (shard.fails_over() || shard.is_objectively_down || primary.is_down || primary.is_loading) return false;
  if (primary.role != Role::kPrimary || !primary.history || !primary.link->is_whole()) return false;
  return find_heir_by_hand(shard) != nullptr;
}

bool Rivals::begin_if_needed(Shard& shard) {
  Handback& handback = shard.handback;
  if (!can_begin(shard)) {
    if (!shard.fails_over()) handback.not_before.reset();
    return false;
  }
  // Add a random delay, so that the Sentinels do not all request votes at the same time.
  if (!handback.not_before) handback.not_before = state_.begins_about_now();
  if (state_.now.mono < *handback.not_before) return false;
  // If this Sentinel recently voted for another one, give that leader time to finish.
  const milliseconds election = std::min(state_.periods.election, shard.settings.failover_timeout);
  if (shard.last_attempt && state_.since(*shard.last_attempt) < election) return false;
  handback.is_reason = true;
  handback.not_before = state_.begins_about_now() + election / 2;
  failovers_.begin(shard, false);
  return true;
}

void Rivals::go_on(Shard& shard) {
  Handback& handback = shard.handback;
  if (shard.step != FailoverStep::kTurnPrimary) {
    handback.phase = Phase::kNone;
    return;
  }
  const nanoseconds passed = state_.since(shard.step_since);
  switch (handback.phase) {
    case Phase::kNone:
      handback.phase = Phase::kPausing;
      handback.primary_has_answered = handback.replica_has_answered = false;
      links_.ask(*shard.primary, AnswerUse::kPause,
                 {"CLIENT", "PAUSE", fmt::format("{}", kPause.count()), "WRITE"});
      return;
    case Phase::kPausing:
    case Phase::kComparing:
      if (passed > kPause / 2) give_up(shard, "one of the two servers did not reply in time");
      return;
    case Phase::kFollowing:
      if (passed > kMostFollowing) return give_up(shard, "it did not report the replica role in time");
      links_.ask(*shard.primary, AnswerUse::kInfo, {"INFO"});
      return;
  }
}

void Rivals::on_paused(Instance& primary, const Reply& reply) {
  Shard& shard = primary.shard;
  if (shard.step != FailoverStep::kTurnPrimary || shard.handback.phase != Phase::kPausing) return;
  if (reply.kind == Reply::Kind::kError) return give_up(shard, "CLIENT PAUSE failed: " + reply.text);
  shard.handback.phase = Phase::kComparing;
  links_.ask(primary, AnswerUse::kComparison, {"INFO"});
  links_.ask(*shard.promoted, AnswerUse::kComparison, {"INFO"});
}

void Rivals::note(Instance& server, const InfoReport& report) {
  ReplicaPast& past = server.past;
  if (!server.run_id.empty() && server.run_id != report.run_id) past.followed_until.reset();
  if (report.role == Role::kReplica) {
    if (past.was_promoted_by_hand) state_.save_soon();
    past = {};
    past.followed_until = state_.now.mono;
  }
  server.history = report.history;
  server.started = state_.now.mono - report.uptime;
}

void Rivals::on_info(Instance& server) {
  Shard& shard = server.shard;
  Handback& handback = shard.handback;
  if (server.kind == Instance::Kind::kReplica) judge(server);
  if (shard.step != FailoverStep::kTurnPrimary || handback.phase != Phase::kFollowing ||
      &server != shard.primary.get() || !server.follows(shard.promoted->address))
    return;
  handback.phase = Phase::kNone;
  handback.refusal.clear();
  links_.ask(*shard.promoted, AnswerUse::kNone, {"CONFIG", "REWRITE"});
  failovers_.on_promoted(*shard.promoted);
}

void Rivals::on_compared(Instance& server) {
  Shard& shard = server.shard;
  Handback& handback = shard.handback;
  if (shard.step != FailoverStep::kTurnPrimary || handback.phase != Phase::kComparing) return;
  if (&server == shard.primary.get()) handback.primary_has_answered = true;
  if (&server == shard.promoted.get()) handback.replica_has_answered = true;
  if (handback.primary_has_answered && handback.replica_has_answered) compare(shard);
}

void Rivals::compare(Shard& shard) {
  // After a stall, the replies can be older than writes that the primary accepted when the pause expired.
  if (state_.since(shard.step_since) > kPause / 2)
    return give_up(shard, "the comparison did not finish in time");
  Instance& replica = *shard.promoted;
  judge(replica);
  const bool is_decided =
      replica.role == Role::kPrimary && (shard.is_forced || replica.rivalry == Rivalry::kHasAll);
  if (!is_decided || shard.primary->role != Role::kPrimary)
    return give_up(shard, "the primary accepted new writes, or one of the two servers changed its role");
  // Also send SLAVEOF outside the transaction. CLIENT UNPAUSE resumes writes, so the demotion must take
  // effect even if the server rejects the transaction.
  links_.ask(*shard.primary, AnswerUse::kNone,
             {"SLAVEOF", state_.shown(replica.address), fmt::format("{}", replica.address.port)});
  failovers_.send_role(*shard.primary, &replica.address);
  links_.ask(*shard.primary, AnswerUse::kNone, {"CLIENT", "UNPAUSE"});
  shard.handback.phase = Phase::kFollowing;
}

void Rivals::give_up(Shard& shard, std::string_view why) {
  Handback& handback = shard.handback;
  links_.ask(*shard.primary, AnswerUse::kNone, {"CLIENT", "UNPAUSE"});
  handback.phase = Phase::kNone;
  handback.refusal = why;
  handback.not_before = state_.now.mono + 2 * shard.settings.failover_timeout;
  state_.say(fmt::format("Could not demote the primary of '{}' after a replica was promoted manually: {}",
                         shard.name, why));
  failovers_.give_up(shard, "-failover-abort-slave-timeout");
}

}  // namespace skein::sentinel
