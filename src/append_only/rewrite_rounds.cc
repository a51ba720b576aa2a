// Rewrites started by BGREWRITEAOF or by AOF growth. A normal rewrite switches to a new incremental file, a
// recovery rewrite replaces an incremental file that cannot be written, and a one-off rewrite runs with the
// AOF disabled.
#include <algorithm>

#include <fmt/format.h>

#include <skein/append_only/rewrite_machine.h>

namespace skein::append_only {

using namespace rewrite_effect;
using namespace rewrite_step;

RewritePlan RewriteMachine::ask_rewrite(bool later, bool is_writing_base, const Inputs& facts) {
  if (is_writing_base || is_changing_files())
    return {.reply = RewriteReply{RewriteReply::Verdict::kUnderWay}};
  if (!later && !is_busy(facts) && !lacks_base()) return rewrite_when_idle(facts);
  is_scheduled_ = true;
  tries_.skip_backoff();  // Skip the backoff, because the operator may have freed disk space.
  return {.reply = RewriteReply{RewriteReply::Verdict::kScheduled}};
}

RewritePlan RewriteMachine::rewrite_grown(MonoTime now, const Inputs& facts) {
  const auto wait = std::chrono::ceil<std::chrono::minutes>(pace_.delay(now)).count();
  if (wait == 0) {
    const std::uint64_t growth = 100 * facts.size / std::max<std::uint64_t>(facts.base_size, 1) - 100;
    return after(Say{Say::Level::kNotice,
                     fmt::format("Starting automatic rewriting of AOF on {}% growth", growth)},
                 rewrite_when_idle(facts));
  }
  if (std::exchange(logged_failures_, pace_.failures()) == pace_.failures()) return {};
  std::string text = fmt::format(
      "Background AOF rewrite has repeatedly failed and triggered the limit, will retry in {} minutes", wait);
  return {.effects = {Say{Say::Level::kWarning, std::move(text)}}};
}

// Defers the rewrite while a background write or fsync is running, because flushing the AOF buffer would
// block the main thread until that operation finishes.
RewritePlan RewriteMachine::rewrite_when_idle(const Inputs& facts) {
  if (!facts.stream.is_writing) return start_rewrite(facts);
  SKEIN_ASSERT(enabled_.has_value());
  enabled_->awaits_idle = true;
  return {.effects = {AwaitIdle{}}, .reply = RewriteReply{RewriteReply::Verdict::kScheduled}};
}

RewritePlan RewriteMachine::on_idle(const Inputs& facts) {
  SKEIN_ASSERT(enabled_.has_value());
  enabled_->awaits_idle = false;
  if (!is_busy(facts)) return start_rewrite(facts);
  is_scheduled_ = true;
  return {};
}

RewritePlan RewriteMachine::start_rewrite(const Inputs& facts) {
  if (lacks_base()) return {.reply = refusal(Error("an initial AOF rewrite is already pending"))};
  if (!enabled_)
    return {.effects = {LockDir{}, ReadManifest{.keeps_foreign = true}}, .then = OneOffDirRead{}};
  if (!facts.stream.has_error) return {.effects = {KeepForeignFiles{}, WriteOut{}}, .then = WrittenOut{}};
  // Start a recovery rewrite: the incremental file cannot be written, but the dataset in memory has all
  // writes. If a new base file fits on the disk, it replaces the old files. The old files stay in use if the
  // new base does not fit, or if the incremental file becomes writable first.
  const Recovery recovery{.from = facts.stream.end, .db = facts.stream.db, .is_snapshot = facts.base_is_rdb};
  return {.effects = {KeepForeignFiles{}, begin_round(recovery)}, .then = RecoveryBaseStarted{}};
}

// Handles a snapshot that could not start. The Snapshots class has already logged the error.
RewritePlan RewriteMachine::fail_start(const Error& error) {
  work_ = Idle{};
  return {.reply = refusal(error)};
}

// Starts after the AOF buffer has been flushed, so that the existing files hold exactly the data that the
// snapshot writes.
RewritePlan RewriteMachine::advance(const WrittenOut&, const Results& found, const Inputs& facts) {
  if (!found.outcome)
    return {.effects = {cannot_write(found.outcome.error())}, .reply = refusal(found.outcome.error())};
  const WritingBase writing{.is_snapshot = facts.base_is_rdb,
                            .increments_before = manifest_->increments().size()};
  return {.effects = {begin_round(writing)}, .then = BaseStarted{}};
}

RewritePlan RewriteMachine::advance(const BaseStarted&, const Results& found, const Inputs& facts) {
  if (!found.outcome) return fail_start(found.outcome.error());
  Manifest next = *manifest_;
  (void)next.add_incr_file();
  const WritingBase writing = std::get<WritingBase>(work_);
  work_ = Switching{.round = round_, .base = writing, .next = next};
  return {.effects = {SwitchIncrFile{std::move(next), facts.stream.db}}};
}

RewritePlan RewriteMachine::on_switched(const Result<void>& switched, const Inputs& facts,
                                        const Manifest* written) {
  SKEIN_ASSERT(std::holds_alternative<Switching>(work_));
  Switching switching = std::get<Switching>(std::exchange(work_, Idle{}));
  if (switching.round != round_) return {};
  if (!switched) {
    // The switch to a new incremental file failed, so discard the new base file. Installing the base would
    // delete the old incremental file, which is still receiving writes.
    pace_.on_ended(false, facts.now);
    ++round_;
    const Plan left = switching.ended ? drop(*switching.ended) : Plan{};
    return after(cannot_write(switched.error()), after(CancelSnapshot{}, left));
  }
  manifest_ = written != nullptr ? *written : switching.next;
  if (switching.ended) return after(MeasureFiles{}, on_base(switching.base, *switching.ended, facts));
  work_ = switching.base;
  return {.effects = {MeasureFiles{}}};
}

// The retry of a snapshot that lacked memory slows down writes instead. Repeated failures end the retries.
void RewriteMachine::retry_if_cancelled(const BaseOutcome& base, const Inputs& facts) {
  if (base.lacked_memory && pace_.delay(facts.now) == milliseconds{0}) is_scheduled_ = true;
}

// Installs the base file, once the snapshot has ended and writes have switched to a new incremental file.
RewritePlan RewriteMachine::on_base(WritingBase writing, const BaseOutcome& base, const Inputs& facts) {
  pace_.on_ended(base.written.has_value(), facts.now);
  retry_if_cancelled(base, facts);
  if (!base.written) return {};
  Manifest next = *manifest_;
  (void)next.replace_base(writing.is_snapshot, next.increments().size() - writing.increments_before);
  return {.effects = {persist(std::move(next), base.path, false, facts)}};
}

RewritePlan RewriteMachine::advance(const RecoveryBaseStarted&, const Results& found, const Inputs&) {
  return found.outcome ? Plan{} : fail_start(found.outcome.error());
}

RewritePlan RewriteMachine::on_recovery(WritingRecovery recovery, const BaseOutcome& base,
                                        const Inputs& facts) {
  pace_.on_ended(base.written.has_value(), facts.now);
  if (!base.written || phase() != Phase::kOn) return drop(base);
  return {.effects = {WriteOut{.mark = recovery.from}}, .then = OldFileTried{recovery, base.path}};
}

RewritePlan RewriteMachine::advance(const OldFileTried& step, const Results& found, const Inputs&) {
  // If the old incremental file has accepted writes again, even briefly, schedule a normal rewrite instead.
  is_scheduled_ = found.outcome.has_value() || found.has_passed;
  if (is_scheduled_ || phase() != Phase::kOn) return {.effects = {DropBase{step.base}}};
  Manifest next = *manifest_;
  const ListedFile file = next.add_incr_file();
  return {.effects = {CreateIncrFile{file, step.recovery.db}},
          .then = RecoveryFileCreated{step.recovery, step.base, std::move(next)}};
}

// Installs the base file of a recovery rewrite, which replaces an AOF that could not be written. The
// remaining steps are the same as for the initial rewrite after the AOF is enabled.
RewritePlan RewriteMachine::advance(const RecoveryFileCreated& step, const Results& found,
                                    const Inputs& facts) {
  if (!found.outcome) return {.effects = {cannot_write(found.outcome.error()), DropBase{step.base}}};
  Manifest next = step.next;
  enabled_->tried = next.increments().back();
  enabled_->phase = Phase::kBeginning;
  ++tries_.count;
  (void)next.replace_base(step.recovery.is_snapshot, 1);
  return {.effects = {StartOver{step.recovery.from}, persist(std::move(next), step.base, true, facts)}};
}

// With the AOF disabled, a rewrite only produces a base file for a later start. The directory is locked only
// during the rewrite.
RewritePlan RewriteMachine::advance(const OneOffDirRead&, const Results& found, const Inputs& facts) {
  if (!found.outcome) {
    return {.effects = {cannot_write(found.outcome.error()), UnlockDir{}},
            .reply = refusal(found.outcome.error())};
  }
  if (found.manifest) return start_one_off(*found.manifest, facts);
  return {.effects = {WriteManifest{Manifest(std::string(facts.file_name))}},
          .then = OneOffManifestWritten{}};
}

RewritePlan RewriteMachine::advance(const OneOffManifestWritten&, const Results& found, const Inputs& facts) {
  if (!found.outcome) return {.effects = {UnlockDir{}}, .reply = refusal(found.outcome.error())};
  return start_one_off(Manifest(std::string(facts.file_name)), facts);
}

RewritePlan RewriteMachine::start_one_off(Manifest next, const Inputs& facts) {
  (void)next.replace_base(facts.base_is_rdb, 0);
  return {.effects = {begin_round(WritingOneOff{std::move(next)})}, .then = OneOffBaseStarted{}};
}

RewritePlan RewriteMachine::advance(const OneOffBaseStarted&, const Results& found, const Inputs&) {
  return found.outcome ? Plan{} : after(UnlockDir{}, fail_start(found.outcome.error()));
}

// Handles the snapshot's end for a BGREWRITEAOF that started with the AOF disabled. If the AOF has been
// enabled since, the directory stays locked and an initial rewrite follows.
RewritePlan RewriteMachine::on_one_off(Manifest next, const BaseOutcome& base, const Inputs& facts) {
  pace_.on_ended(base.written.has_value(), facts.now);
  retry_if_cancelled(base, facts);
  if (base.written) return {.effects = {persist(std::move(next), base.path, false, facts)}};
  if (enabled_) return {};
  return {.effects = {UnlockDir{}}};
}

}  // namespace skein::append_only
