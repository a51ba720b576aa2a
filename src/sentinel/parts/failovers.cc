#include "failovers.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/assert.h>
#include <skein/base/text.h>
#include <skein/sentinel/attempt.h>
#include <skein/sentinel/conflict.h>
#include <skein/sentinel/datasets.h>
#include <skein/sentinel/promotion.h>

namespace skein::sentinel {

using Reconfiguration = Instance::Reconfiguration;

namespace {

// The maximum timeout for the primary's FAILOVER command, during which writes are paused.
constexpr milliseconds kHandoverTime{5000};
// The extra time allowed for the result of FAILOVER to show in INFO.
constexpr milliseconds kHandoverEnd{1000};
// How long the selection waits for the INFO replies of all replicas.
constexpr milliseconds kSlowestInfo{500};
// A stopping Sentinel waits this long for the promotion to be sent.
constexpr milliseconds kWaitWhileStopping{1000};

milliseconds handover_time(const Shard& shard) {
  return std::min(kHandoverTime, std::max(shard.settings.failover_timeout / 2, milliseconds{1}));
}

// Returns whether `replica` is the promoted replica, possibly under another hostname.
bool is_selected(const Instance& replica) {
  const auto& promoted = replica.shard.promoted;
  return replica.is_promoted || (promoted != nullptr && replica.address.is_same_endpoint(promoted->address));
}

bool is_reconfiguring(const Instance& replica) {
  return replica.reconfiguration == Reconfiguration::kSent ||
         replica.reconfiguration == Reconfiguration::kUnderWay;
}

bool can_be_reconfigured(const Instance& replica) {
  return replica.link->is_open() && replica.has_info() && !replica.membership.is_excluded() &&
         replica.conflict == Conflict::kNone;
}

// Returns whether a full sync could discard writes of the replica at any moment. That is the case if it has
// missed a failover, and the former primary has restarted with less data.
bool may_be_overwritten(const Instance& replica) {
  return replica.role == Role::kReplica && replica.has_keys &&
         std::ranges::any_of(replica.shard.replicas, [&](const auto& other) {
           return replica.follows(other->address) && other->history && !has_all_writes(*other, replica);
         });
}

// Returns whether a replica that seems reachable has not answered INFO since the selection began.
bool awaits_info(const Shard& shard) {
  return std::ranges::any_of(shard.replicas, [&](const auto& replica) {
    return !replica->is_down && replica->link->is_open() && replica->has_info() && replica->priority != 0 &&
           !has_answered_selection(*replica);
  });
}

// Returns whether selecting `replica` would ignore the wait for the primary, or an eligible replica with
// data.
bool gives_up_data(const std::shared_ptr<Instance>& replica, const Periods& periods, MonoTime now) {
  const Shard& shard = replica->shard;
  if (replica == find_manual_primary(shard) || replica == find_successor(shard)) return false;
  if (data_wait_deadline(shard, periods, now)) return true;
  return replica->lacks_data && !replica->has_keys &&
         std::ranges::any_of(shard.replicas, [&](const auto& other) {
           return check_replica(*other, periods, now) == Eligibility::kEligible;
         });
}

// Returns whether a promotion that rests on votes has yet to be sent.
bool relies_on_votes(const Shard& shard) {
  return shard.in_failover() && !shard.is_forced && shard.step <= FailoverStep::kSendPromotion;
}

}  // namespace

std::string_view step_name(FailoverStep step) {
  switch (step) {
    case FailoverStep::kNone: return "none";
    case FailoverStep::kWaitStart: return "wait_start";
    case FailoverStep::kSelectReplica: return "select_slave";
    case FailoverStep::kSendPromotion: return "send_slaveof_noone";
    case FailoverStep::kWaitPromotion: return "wait_promotion";
    case FailoverStep::kDemotePrimary: return "turn_master";
    case FailoverStep::kReconfigureReplicas: return "reconf_slaves";
    case FailoverStep::kUpdateConfig: return "update_config";
  }
  return "unknown";
}

void Failovers::enter(Shard& shard, FailoverStep step) {
  shard.step = step;
  shard.step_since = state_.now.mono;
}

bool Failovers::begin_if_needed(Shard& shard) {
  const MonoTime now = state_.now.mono;
  if (is_attempt_forgotten(shard, state_.periods, now)) shard.last_attempt.reset();
  if (!shard.is_objectively_down || shard.in_failover()) return false;
  const NextAttempt next = check_next_attempt(shard, state_.periods, now);
  if (next == NextAttempt::kNow) {
    begin(shard, false);
    return true;
  }
  if (next == NextAttempt::kNoData) {
    log_data_wait(shard);
  } else if (next != NextAttempt::kPrimaryIsBack) {
    log_retry_delay(shard);
  }
  return false;
}

void Failovers::log_data_wait(Shard& shard) {
  const auto until = data_wait_deadline(shard, state_.periods, state_.now.mono);
  // Wait for fresh INFO replies before logging, because the last ones may predate the primary's failure.
  constexpr seconds kInfoWait{2};
  if (!until || until == shard.logged_deadline || state_.since(shard.objectively_down_since) < kInfoWait)
    return;
  shard.logged_deadline = until;
  const auto left = std::chrono::duration_cast<milliseconds>(*until - state_.now.mono);
  state_.warn(fmt::format(
      "Delaying the failover of '{}' because no eligible replica has the primary's data. Unless the primary returns by {}, a replica is promoted without the data. SENTINEL FAILOVER {} does that immediately ({})",
      shard.name, local_time(state_.now.wall + left), shard.name,
      describe_replicas(shard, state_.periods, state_.now.mono)));
}

void Failovers::log_retry_delay(Shard& shard) {
  if (shard.logged_delay == shard.last_attempt) return;
  shard.logged_delay = shard.last_attempt;
  const auto when = [&](milliseconds pause) {
    const auto left = *shard.last_attempt + pause - state_.now.mono;
    return local_time(state_.now.wall + std::chrono::duration_cast<milliseconds>(left));
  };
  state_.warn(fmt::format(
      "Next failover delay: I will not start a failover before {}. Until {}, a retry also requires an eligible replica and that no other Sentinel is leading a failover",
      when(min_retry_delay(shard.settings, state_.periods)), when(max_retry_delay(shard.settings))));
}

void Failovers::begin(Shard& shard, bool is_forced) {
  shard.is_forced = is_forced;
  shard.failover_epoch = state_.current_epoch = state_.current_epoch.next();
  state_.emit_text(Level::kWarning, "+new-epoch", &shard, fmt::format("{}", state_.current_epoch.value));
  state_.emit(Level::kWarning, "+try-failover", *shard.primary);
  enter(shard, FailoverStep::kWaitStart);
  shard.last_attempt = state_.now_with_jitter();
}

void Failovers::cancel(Shard& shard, std::string_view event) {
  state_.emit(Level::kWarning, event, *shard.primary);
  // A host's shutdown can stop this Sentinel just after the primary has asked it for a failover. If it has
  // yielded to another leader instead, the voters must keep waiting.
  const bool has_led = shard.is_forced && shard.step > FailoverStep::kWaitStart;
  if (shard.step <= FailoverStep::kSendPromotion &&
      (has_led || is_stop_due() || (state_.stopping_since && !shard.is_forced))) {
    const std::string text = write_withdrawal({state_.run_id, state_.current_epoch, shard.name});
    for (const auto& other : shard.sentinels) {
      if (other->link->is_open())
        links_.ask(*other, ReplyUse::kNone, {"PUBLISH", std::string(kHelloChannel), text});
    }
  }
  enter(shard, FailoverStep::kNone);
  shard.is_forced = shard.is_handed_over = false;
  if (shard.promoted != nullptr) shard.promoted->is_promoted = false;
  shard.promoted.reset();
}

bool Failovers::is_stop_due() const {
  return state_.stopping_since && state_.since(*state_.stopping_since) > kWaitWhileStopping;
}

void Failovers::on_tilt(Shard& shard) {
  if (!relies_on_votes(shard)) return;
  state_.warn(fmt::format(
      "Aborting the failover of '{}' because this Sentinel stalled and its votes expire during TILT. Another "
      "Sentinel can fail over meanwhile; otherwise this one retries when TILT ends",
      shard.name));
  cancel(shard, "-failover-abort-not-elected");
}

void Failovers::on_tilt_end(const Shard& shard) {
  SKEIN_ASSERT(!relies_on_votes(shard));  // Invariant 3: no election outlasts a stall.
}

void Failovers::advance(Shard& shard) {
  SKEIN_ASSERT(!state_.in_tilt());  // Invariant 3.
  if (shard.in_failover() && shard.step <= FailoverStep::kSendPromotion && is_stop_due()) {
    state_.warn(
        fmt::format("Withdrawing the failover of '{}' because this Sentinel is shutting down", shard.name));
    return cancel(shard, "-failover-abort-not-elected");
  }
  switch (shard.step) {
    case FailoverStep::kNone:
    case FailoverStep::kDemotePrimary:  // ConflictResolver performs this step.
    case FailoverStep::kUpdateConfig: return;
    case FailoverStep::kWaitStart: return wait_for_votes(shard);
    case FailoverStep::kSelectReplica: return choose(shard);
    case FailoverStep::kSendPromotion: return promote(shard);
    case FailoverStep::kWaitPromotion: return wait_for_promotion(shard);
    case FailoverStep::kReconfigureReplicas: return reconfigure_replicas(shard);
  }
}

void Failovers::wait_for_votes(Shard& shard) {
  // Move this failover to the current epoch, because votes are requested in that epoch. The failover of
  // another monitored primary may have raised the epoch since this attempt began.
  if (!shard.is_forced) shard.failover_epoch = state_.current_epoch;
  const auto leader = elections_.leader(shard, shard.failover_epoch);
  if (!shard.is_forced && !(leader && equals_ignore_case(*leader, state_.run_id))) {
    const milliseconds timeout = std::min(state_.periods.election, shard.settings.failover_timeout);
    if (state_.since(*shard.last_attempt) > timeout) cancel(shard, "-failover-abort-not-elected");
    return;
  }
  if (shard.is_forced) {
    const ForcedVerdict verdict = check_forced_failover(shard, state_.run_id, state_.now.mono);
    if (verdict == ForcedVerdict::kYield) {
      state_.warn(fmt::format("Aborting: another Sentinel is already failing over '{}'", shard.name));
      cancel(shard, "-failover-abort-not-elected");
    }
    if (verdict != ForcedVerdict::kLead) return;
    if (const std::uint64_t left = epochs_to_skip(shard, state_.run_id); left > 0) {
      shard.failover_epoch = {shard.failover_epoch.value + left};
      elections_.learn_epoch(shard.failover_epoch, shard);
    }
  }
  state_.emit(Level::kWarning, "+elected-leader", *shard.primary);
  if (state_.crashes_when_elected) state_.effects.emplace_back(Crash{});
  start_selection(shard);
}

void Failovers::start_selection(Shard& shard) {
  enter(shard, FailoverStep::kSelectReplica);
  state_.emit(Level::kWarning, "+failover-state-select-slave", *shard.primary);
  for (const auto& replica : shard.replicas) {
    if (replica->link->is_open()) links_.ask(*replica, ReplyUse::kSelection, {"INFO"});
  }
}

void Failovers::choose(Shard& shard) {
  // The replica with the most data may not be the first to reply.
  if (shard.primary->is_down && !shard.primary->goodbye && state_.since(shard.step_since) < kSlowestInfo &&
      awaits_info(shard))
    return;
  const auto replica = choose_replica(shard, state_.periods, state_.now.mono);
  const bool is_manual = replica != nullptr && replica == find_manual_primary(shard);
  const bool is_late = state_.since(shard.step_since) > 3 * state_.periods.ping;
  // If no replica is eligible after the connection to the selected replica was lost, wait briefly for a
  // reconnect instead of aborting.
  if (replica == nullptr && shard.promoted != nullptr && !is_late) return;
  if (replica == nullptr || (shard.demotion.is_active && !is_manual)) {
    state_.warn(fmt::format("Aborting the failover of '{}' because no replica is eligible: {}", shard.name,
                            describe_replicas(shard, state_.periods, state_.now.mono)));
    return cancel(shard, "-failover-abort-no-good-slave");
  }
  // Require a fresh INFO reply. Otherwise a replica that became unreachable together with its primary could
  // be promoted needlessly when both return.
  if (!replica->has_info() || (shard.primary->is_down && !has_answered_selection(*replica))) {
    if (is_late) cancel(shard, "-failover-abort-no-good-slave");
    return;
  }
  // Disconnect the replica from that server, and check in a new INFO reply that it still has its data.
  // Each replica is asked only once, because it may refuse.
  if (shard.primary->is_down && replica->order.sent < shard.primary->went_down &&
      may_be_overwritten(*replica)) {
    shard.promoted = replica;
    send_role(*replica, &shard.primary->address);
    state_.emit(Level::kNotice, "+fix-slave-config", *replica);
    return start_selection(shard);
  }
  SKEIN_ASSERT(!gives_up_data(replica, state_.periods, state_.now.mono));  // Invariant 4.
  state_.emit(Level::kWarning, "+selected-slave", *replica);
  replica->is_promoted = true;
  shard.promoted = replica;
  const Instance& primary = *shard.primary;
  if (is_manual && !primary.is_down && primary.role == Role::kPrimary)
    return enter(shard, FailoverStep::kDemotePrimary);
  enter(shard, FailoverStep::kSendPromotion);
  state_.emit(Level::kNotice, "+failover-state-send-slaveof-noone", *replica);
}

void Failovers::promote(Shard& shard) {
  const Instance& primary = *shard.primary;
  const bool is_up = !primary.is_down && primary.role == Role::kPrimary;
  const bool answers = is_up && primary.link->is_open();
  // Abort if the primary is back, because a failover would lose the writes that it has accepted since. That
  // holds even if the connection to it has broken again.
  if (is_up && !shard.is_forced) return cancel(shard, "-failover-abort-master-is-back");
  // Select again if the primary was up during the selection, because the ranking then assumed that the
  // replica would get the primary's data in a handover.
  if (!shard.is_forced && primary.went_down > shard.step_since) {
    shard.promoted->is_promoted = false;
    return start_selection(shard);
  }
  // Select again if the connection to the replica was lost since the selection, because the replica may have
  // restarted without its data.
  const Link::Connection& connection = shard.promoted->link->requests;
  if (!connection.is_active || connection.since > shard.step_since) {
    state_.warn(fmt::format("Lost the connection to {} before promoting it: selecting a replica again",
                            state_.describe(*shard.promoted)));
    shard.promoted->is_promoted = false;
    return start_selection(shard);
  }
  // Do not promote a replica without data while the primary is only briefly unreachable, because the primary
  // may have the only copy.
  const bool is_unclear = shard.promoted->lacks_data && !primary.is_down && !answers;
  if (is_unclear || !shard.promoted->link->is_open()) return wait_for_promotion(shard);
  shard.is_handed_over = shard.is_forced && answers;
  if (shard.promoted->lacks_data && !answers) {
    state_.warn(fmt::format(
        "WARNING: promoting {} without the primary's data. The primary is down and has the only copy",
        state_.describe(*shard.promoted)));
  }
  shard.is_handed_over ? ask_to_hand_over(shard) : send_role(*shard.promoted, nullptr);
  // Request INFO now, because clients are directed to the replica only once it reports the primary role.
  if (!shard.is_handed_over) links_.ask(*shard.promoted, ReplyUse::kInfo, {"INFO"});
  state_.emit(Level::kNotice, "+failover-state-wait-promotion", *shard.promoted);
  enter(shard, FailoverStep::kWaitPromotion);
}

// Sends FAILOVER to the primary, which pauses writes until the replica has caught up, so that no acknowledged
// write is lost.
void Failovers::ask_to_hand_over(Shard& shard) {
  const Address& target = shard.promoted->address;
  links_.ask(*shard.primary, ReplyUse::kHandover,
             {"FAILOVER", "TO", state_.shown(target), fmt::format("{}", target.port), "TIMEOUT",
              fmt::format("{}", handover_time(shard).count())});
}

// If the primary lacks the FAILOVER command or an ACL denies it, the replica is promoted directly, as
// redis-sentinel does. Any other error aborts the failover, because the primary is still serving and a
// promotion would lose acknowledged writes.
void Failovers::on_not_handed_over(Shard& shard, std::string_view why) {
  if (shard.step != FailoverStep::kWaitPromotion || !std::exchange(shard.is_handed_over, false)) return;
  const bool can_be_asked = !why.starts_with("NOPERM") && !is_unknown_command(why);
  if (!can_be_asked && !shard.promoted->lacks_data) {
    state_.warn(fmt::format(
        "The primary of '{}' does not accept the FAILOVER command ({}). Promoting the replica directly, which loses any writes that it has not received",
        shard.name, why));
    return send_role(*shard.promoted, nullptr);
  }
  state_.warn(
      fmt::format("Failover of '{}' aborted because the primary did not hand over: {}", shard.name, why));
  cancel(shard, "-failover-abort-slave-timeout");
}

void Failovers::wait_for_promotion(Shard& shard) {
  // If the primary goes down while its FAILOVER command is running, promote the replica directly. Waiting for
  // another attempt would give the primary time to restart empty, and its replicas would then resync and lose
  // their data.
  if (shard.is_handed_over && shard.primary->is_down && !shard.promoted->lacks_data) {
    shard.is_handed_over = false;
    state_.warn(fmt::format("The primary of '{}' went down during the handover: promoting {} directly",
                            shard.name, state_.describe(*shard.promoted)));
    return send_role(*shard.promoted, nullptr);
  }
  // If the primary still replies after the FAILOVER timeout, it has cancelled the handover. If it is silent,
  // it will soon be marked down, which is handled above.
  const MonoTime called_off = shard.step_since + handover_time(shard);
  if (shard.primary->link->last_answer > called_off && state_.since(called_off) > kHandoverEnd) {
    on_not_handed_over(shard, "the replica did not catch up in time");
    if (!shard.in_failover()) return;
  }
  if (state_.since(shard.step_since) > shard.settings.failover_timeout)
    cancel(shard, "-failover-abort-slave-timeout");
}

void Failovers::on_promoted(Instance& replica) {
  Shard& shard = replica.shard;
  if (std::exchange(shard.is_handed_over, false)) {
    roles_.note_own_change(replica);
    roles_.note_own_change(*shard.primary);
  }
  // The other Sentinels adopt the configuration with the highest config epoch.
  shard.config_epoch = shard.failover_epoch;
  enter(shard, FailoverStep::kReconfigureReplicas);
  state_.save();
  state_.emit(Level::kWarning, "+promoted-slave", replica);
  if (state_.crashes_after_promotion) state_.effects.emplace_back(Crash{});
  state_.emit(Level::kWarning, "+failover-state-reconf-slaves", *shard.primary);
  // A primary that has restarted with less data is still running, and every write that it accepts now is
  // lost.
  if (shard.primary->lost_data && shard.primary->link->is_open()) send_role(*shard.primary, &replica.address);
  run_reconfig_script(shard, "leader", shard.primary->address, replica.address);
  Links::schedule_hellos(shard);
}

void Failovers::reconfigure_replicas(Shard& shard) {
  auto under_way = std::count_if(shard.replicas.begin(), shard.replicas.end(),
                                 [](const auto& replica) { return is_reconfiguring(*replica); });
  for (const auto& replica : shard.replicas) {
    if (under_way >= shard.settings.parallel_syncs) break;
    if (is_selected(*replica) || replica->reconfiguration == Reconfiguration::kDone) continue;
    // Do not reconfigure a manually promoted replica; the operator decides what happens to its data.
    if (replica->conflict != Conflict::kNone) {
      replica->reconfiguration = Reconfiguration::kDone;
      continue;
    }
    if (replica->reconfiguration == Reconfiguration::kSent &&
        state_.since(replica->reconfiguration_sent) > state_.periods.replica_reconfiguration) {
      state_.emit(Level::kNotice, "-slave-reconf-sent-timeout", *replica);
      // Stop waiting for this replica. If a later INFO reply shows that it still has the wrong primary, it is
      // reconfigured then (+fix-slave-config).
      replica->reconfiguration = Reconfiguration::kDone;
      continue;
    }
    if (is_reconfiguring(*replica) || !can_be_reconfigured(*replica)) continue;
    send_role(*replica, &shard.promoted->address);
    replica->reconfiguration = Reconfiguration::kSent;
    replica->reconfiguration_sent = state_.now.mono;
    state_.emit(Level::kNotice, "+slave-reconf-sent", *replica);
    ++under_way;
  }
  end_if_done(shard);
}

void Failovers::end_if_done(Shard& shard) {
  const bool is_late =
      state_.stopping_since || state_.since(shard.step_since) > shard.settings.failover_timeout;
  // If the promoted replica is down, wait for it until failover-timeout. Then end this failover, so that a
  // new failover can promote another replica.
  if (shard.promoted->is_down && !is_late) return;
  const bool is_done = std::all_of(shard.replicas.begin(), shard.replicas.end(), [](const auto& replica) {
    return is_selected(*replica) || replica->is_down || replica->reconfiguration == Reconfiguration::kDone;
  });
  if (is_late) state_.emit(Level::kWarning, "+failover-end-for-timeout", *shard.primary);
  if (!is_late && !is_done) return;
  state_.emit(Level::kWarning, "+failover-end", *shard.primary);
  enter(shard, FailoverStep::kUpdateConfig);
  if (!is_late) return;
  for (const auto& replica : shard.replicas) {
    if (is_selected(*replica) || replica->reconfiguration == Reconfiguration::kDone ||
        replica->reconfiguration == Reconfiguration::kSent || !can_be_reconfigured(*replica))
      continue;
    send_role(*replica, &shard.promoted->address);
    replica->reconfiguration = Reconfiguration::kSent;
    state_.emit(Level::kNotice, "+slave-reconf-sent-be", *replica);
  }
}

void Failovers::end(Shard& shard) {
  const Address& from = shard.primary->address;
  const Address& to = shard.current_address();
  state_.emit_text(Level::kWarning, "+switch-master", &shard,
                   fmt::format("{} {} {} {} {}", shard.name, state_.shown(from), from.port, state_.shown(to),
                               to.port));
  members_.switch_primary(shard, to);
}

void Failovers::send_role(Instance& server, const Address* primary) {
  const Shard& shard = server.shard;
  if (primary == nullptr) {
    // Invariant 2: only a leader promotes, and only the replica that it has selected.
    SKEIN_ASSERT(shard.step >= FailoverStep::kSendPromotion && &server == shard.promoted.get());
  } else if (&server == shard.primary.get()) {
    // Invariant 7: the current primary is demoted only once its successor is a primary.
    SKEIN_ASSERT(shard.step >= FailoverStep::kDemotePrimary);
  } else {
    // Invariant 5: a manually promoted replica keeps its writes.
    SKEIN_ASSERT(server.role != Role::kPrimary || server.conflict == Conflict::kNone);
  }
  SKEIN_ASSERT(primary != &server.address);  // Invariant 6.
  roles_.send(server, primary);
}

void Failovers::run_reconfig_script(const Shard& shard, std::string_view role, const Address& from,
                                    const Address& to) {
  const std::string& script = shard.settings.client_reconfig_script;
  if (script.empty()) return;
  state_.scripts.add({script, shard.name, std::string(role), "start", state_.shown(from),
                      fmt::format("{}", from.port), state_.shown(to), fmt::format("{}", to.port)});
}

}  // namespace skein::sentinel
