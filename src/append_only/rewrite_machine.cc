// RewriteMachine's phase changes and periodic work, and the steps that all rewrites share: starting a
// snapshot, handling its end, and committing the new base file to the manifest.
#include <skein/append_only/rewrite_machine.h>

#include <fmt/format.h>

namespace skein::append_only {

using namespace rewrite_effect;
using namespace rewrite_step;

RewriteMachine::Status RewriteMachine::status() const {
  const bool has_failed = !trouble().empty() || tries_.count > 1 || (tries_.count == 1 && is_due());
  const bool awaits_idle = enabled_ && enabled_->awaits_idle;
  return {.phase = phase(),
          .is_scheduled = is_scheduled_ || is_due() || awaits_idle,
          .awaits_idle = awaits_idle,
          .awaits_peer = turns_.awaits_peer(),
          .is_changing_files = is_changing_files(),
          .is_being_replaced = lacks_base() && !has_failed,
          .failures = pace_.failures()};
}

const std::string& RewriteMachine::trouble() const {
  static const std::string kNone;
  return enabled_ ? enabled_->trouble : kNone;
}

bool RewriteMachine::is_changing_files() const {
  return std::holds_alternative<Switching>(work_) || std::holds_alternative<Persisting>(work_);
}

bool RewriteMachine::is_busy(const Inputs& facts) const {
  return facts.has_snapshot || facts.is_loading || is_changing_files();
}

bool RewriteMachine::has_grown(const Inputs& facts) const {
  return phase() == Phase::kOn && RewritePace::has_grown(facts.growth, facts.size, facts.base_size);
}

RewritePlan RewriteMachine::resume(const rewrite_step::Step& step, const Results& found,
                                   const Inputs& facts) {
  return std::visit([&](const auto& one) { return advance(one, found, facts); }, step);
}

void RewriteMachine::on_started() {
  if (!enabled_) enabled_ = Enabled{};
  enabled_->phase = Phase::kOn;
  enabled_->has_had_base = true;
}

RewritePlan RewriteMachine::turn_on() const {
  SKEIN_ASSERT(!enabled_);
  return {.effects = {LockDir{}, ReadManifest{.keeps_foreign = true}}, .then = LockedToEnable{}};
}

RewritePlan RewriteMachine::advance(const LockedToEnable&, const Results& found, const Inputs& facts) {
  if (!found.outcome)
    return {.effects = {cannot_write(found.outcome.error())}, .reply = refusal(found.outcome.error())};
  enabled_ = Enabled{};
  // Do not start inside a transaction, because its writes are already in the dataset but have not been
  // propagated yet.
  if (!is_busy(facts) && !facts.is_in_transaction) return try_first_base(true, facts);
  enabled_->is_due = true;
  return {.effects = {ResetDurable{.has_file = true},
                      Say{Say::Level::kNotice,
                          "AOF enabled; an AOF background was scheduled to write the initial base file."}}};
}

// Starts disabling the AOF. The phase becomes kOff only in the next step, after the file is closed, because
// the final fsync may fail and call back into this state machine.
RewritePlan RewriteMachine::turn_off(const Inputs& facts) const {
  SKEIN_ASSERT(enabled_.has_value());
  Plan plan{.effects = {CancelSnapshot{.spares_snapshot = true}}, .then = ClosedToDisable{}};
  if (facts.stream.is_on) plan.effects.emplace_back(EndStream{.writes_out = phase() == Phase::kOn});
  plan.effects.emplace_back(ResetDurable{.has_file = false});
  return plan;
}

RewritePlan RewriteMachine::advance(const ClosedToDisable&, const Results&, const Inputs&) {
  Plan plan{.effects = {CloseDir{enabled_->has_had_base ? manifest_ : std::nullopt}}};
  if (!enabled_->trouble.empty()) plan.effects.emplace_back(RefreshGates{});
  enabled_.reset();
  manifest_.reset();
  is_scheduled_ = false;
  ++round_;
  // Stay busy if a background thread is still changing the AOF files. That job cannot be cancelled, and no
  // other rewrite may start before the job has finished.
  if (!is_changing_files()) work_ = Idle{};
  return plan;
}

RewritePlan RewriteMachine::on_stream_restarts(const Inputs& facts) {
  if (!facts.stream.is_on) return {};
  // Cancel a waiting rewrite, because the upcoming initial rewrite makes it redundant.
  if (enabled_) enabled_->awaits_idle = false;
  return {.effects = {EndStream{.writes_out = true}}};
}

RewritePlan RewriteMachine::before_new_data(const NewData& by, const Inputs& facts) {
  if (!enabled_) return {};
  Plan plan = on_stream_restarts(facts);
  plan.then = ClosedForSync{by};
  return plan;
}

RewritePlan RewriteMachine::advance(const ClosedForSync& step, const Results&, const Inputs&) {
  enabled_->phase = Phase::kAwaitingData;
  enabled_->is_due = false;
  Plan plan{.effects = {MarkOutdated{step.by}}, .then = OutdatedMarked{}};
  // If a base file of the old dataset is being installed, let the installation finish first, so that the
  // outdated mark applies to that base file.
  return std::holds_alternative<Persisting>(work_) ? after(WaitForJobs{}, std::move(plan)) : plan;
}

RewritePlan RewriteMachine::advance(const OutdatedMarked&, const Results& found, const Inputs&) {
  if (found.outcome) return {};
  return {.effects = {cannot_write(found.outcome.error())}};
}

RewritePlan RewriteMachine::schedule_restart() {
  if (!enabled_) return {};
  enabled_->phase = Phase::kBeginning;
  enabled_->is_due = true;
  tries_.skip_backoff();
  return {.effects = {RefreshGates{}}};
}

bool RewriteMachine::may_forget_history(const Inputs& facts) const {
  return phase() == Phase::kOn && !is_busy(facts) && !manifest_->history().empty() && !facts.keeps_history;
}

RewritePlan RewriteMachine::forget_history() {
  RemoveHistory removal{manifest_->history()};
  manifest_->forget_history();
  return {.effects = {WriteManifest{*manifest_}, std::move(removal)}, .then = HistoryForgotten{}};
}

RewritePlan RewriteMachine::advance(const HistoryForgotten&, const Results& found, const Inputs&) {
  if (found.outcome) return {};
  return {.reply = refusal(found.outcome.error())};
}

RewritePlan RewriteMachine::on_cron(MonoTime now, const Inputs& facts) const {
  Plan plan{.then = CronPrepared{now}};
  if (enabled_ && phase() != Phase::kAwaitingData) plan.effects.emplace_back(NoteDump{});
  if (is_due() || is_scheduled_ || has_grown(facts)) plan.effects.emplace_back(EndStalledSnapshot{});
  return plan;
}

RewritePlan RewriteMachine::advance(const CronPrepared& step, const Results&, const Inputs& facts) {
  if (is_busy(facts) || (enabled_ && enabled_->awaits_idle)) return {};
  if (phase() == Phase::kAwaitingData) {
    if (facts.follows_primary) return {};
    // The full sync did not load and this node is no longer a replica, so rebuild the AOF from the current
    // data.
    Plan plan = schedule_restart();
    plan.then = step;
    return plan;
  }
  if (is_due()) return retry_first_base(step.now, facts);
  if (std::exchange(is_scheduled_, false)) return rewrite_when_idle(facts);
  if (!has_grown(facts)) {
    turns_.reset();
    return {};
  }
  const bool was_waiting = turns_.awaits_peer();
  if (turns_.may_start(facts.peers, facts.size, step.now)) return rewrite_grown(step.now, facts);
  if (was_waiting || !turns_.awaits_peer()) return {};
  std::string text = fmt::format(
      "Delaying the automatic AOF rewrite for at most {} s, because another node of this shard is rewriting or saving. "
      "BGREWRITEAOF starts it at once",
      RewriteTurns::kLongestWait.count());
  return {.effects = {Say{Say::Level::kNotice, std::move(text)}}};
}

RewriteEffect RewriteMachine::begin_round(Work work) {
  SKEIN_ASSERT(!is_changing_files());
  work_ = std::move(work);
  turns_.reset();
  return StartBase{++round_};
}

RewritePlan RewriteMachine::on_base_ended(std::uint64_t round, const BaseOutcome& base, const Inputs& facts) {
  if (round != round_) return drop(base);
  if (auto* switching = std::get_if<Switching>(&work_)) {
    switching->ended = base;
    return {};
  }
  Work work = std::exchange(work_, Idle{});
  if (auto* first = std::get_if<WritingFirstBase>(&work))
    return on_first_base(std::move(first->next), base, facts);
  if (const auto* writing = std::get_if<WritingBase>(&work)) return on_base(*writing, base, facts);
  if (const auto* recovery = std::get_if<WritingRecovery>(&work)) return on_recovery(*recovery, base, facts);
  SKEIN_ASSERT(std::holds_alternative<WritingOneOff>(work));
  return on_one_off(std::move(std::get<WritingOneOff>(work).next), base, facts);
}

RewriteEffect RewriteMachine::persist(Manifest next, std::string base, bool is_first_base,
                                      const Inputs& facts) {
  work_ = Persisting{.round = round_, .is_first_base = is_first_base};
  return Persist{.next = std::move(next), .base = std::move(base), .keeps_history = facts.keeps_history};
}

RewritePlan RewriteMachine::on_persisted(const Result<void>& outcome, const Manifest& written,
                                         const Inputs& facts) {
  SKEIN_ASSERT(std::holds_alternative<Persisting>(work_));
  const Persisting persisting = std::get<Persisting>(std::exchange(work_, Idle{}));
  if (persisting.round != round_) return {};
  if (!outcome) {
    pace_.on_ended(false, facts.now);
    Plan plan =
        after(Say{Say::Level::kWarning, fmt::format("Can't rewrite the AOF: {}", outcome.error().message())},
              lacks_base() ? fail_first_base(outcome.error(), facts) : Plan{});
    return enabled_ ? plan : after(UnlockDir{}, std::move(plan));
  }
  const Say success{Say::Level::kNotice, "Background AOF rewrite finished successfully"};
  if (!enabled_) return {.effects = {UnlockDir{}, NoteOwnFiles{written}, success}};
  manifest_ = written;
  Plan plan{.effects = {MeasureFiles{.has_new_base = true}, success}};
  return persisting.is_first_base ? finish_first_base(std::move(plan)) : plan;
}

RewritePlan RewriteMachine::drop(const BaseOutcome& base) {
  if (!base.written) return {};
  return {.effects = {DropBase{base.path}}};
}

RewritePlan RewriteMachine::after(RewriteEffect first, Plan plan) {
  plan.effects.insert(plan.effects.begin(), std::move(first));
  return plan;
}

RewriteEffect RewriteMachine::cannot_write(const Error& error) {
  return Say{Say::Level::kWarning, fmt::format("Can't write the AOF: {}", error.message())};
}

RewriteReply RewriteMachine::refusal(const Error& error) {
  return {.verdict = RewriteReply::Verdict::kFailed, .why = error.message()};
}

}  // namespace skein::append_only
