// Rewrites started by BGREWRITEAOF or by AOF growth. A normal rewrite switches to a new incremental file, a
// recovery rewrite replaces an incremental file that cannot be written, and a one-off rewrite runs with the
// AOF disabled.
#include <algorithm>

#include <fmt/format.h>

#include <skein/append_only/rewrite_machine.h>

namespace skein::append_only {

using namespace rewrite_effect;
using namespace rewrite_step;

RewritePlan RewriteMachine::ask_rewrite(bool later, bool child_writes_base, const Facts& facts) {
  if (child_writes_base || is_changing_files())
    return {.reply = RewriteReply{RewriteReply::Verdict::kUnderWay}};
  if (!later && !is_busy(facts) && !lacks_base()) return rewrite_when_quiet(facts);
  is_scheduled_ = true;
  tries_.hurry();  // Skip the backoff, because the operator may have freed disk space.
  return {.reply = RewriteReply{RewriteReply::Verdict::kScheduled}};
}

RewritePlan RewriteMachine::rewrite_grown(MonoTime now, const Facts& facts) {
  const auto wait = std::chrono::ceil<std::chrono::minutes>(pace_.delay(now)).count();
  if (wait == 0) {
    const std::uint64_t growth = 100 * facts.size / std::max<std::uint64_t>(facts.base_size, 1) - 100;
    return after(Say{Say::Level::kNotice,
                     fmt::format("Starting automatic rewriting of AOF on {}% growth", growth)},
                 rewrite_when_quiet(facts));
  }
  if (std::exchange(told_failures_, pace_.failures()) == pace_.failures()) return {};
  std::string text = fmt::format(
      "Background AOF rewrite has repeatedly failed and triggered the limit, will retry in {} minutes", wait);
  return {.effects = {Say{Say::Level::kWarning, std::move(text)}}};
}

// Defers the rewrite while a background write or fsync is running, because flushing the AOF buffer would
// block the main thread until it finishes.
RewritePlan RewriteMachine::rewrite_when_quiet(const Facts& facts) {
  if (!facts.stream.is_at_work) return start_rewrite(facts);
  SKEIN_ASSERT(in_use_.has_value());
  in_use_->awaits_quiet = true;
  return {.effects = {AwaitQuiet{}}, .reply = RewriteReply{RewriteReply::Verdict::kScheduled}};
}

RewritePlan RewriteMachine::on_quiet(const Facts& facts) {
  SKEIN_ASSERT(in_use_.has_value());
  in_use_->awaits_quiet = false;
  if (!is_busy(facts)) return start_rewrite(facts);
  is_scheduled_ = true;
  return {};
}

RewritePlan RewriteMachine::start_rewrite(const Facts& facts) {
  if (lacks_base()) return {.reply = refusal(Error("an initial AOF rewrite is already pending"))};
  if (!in_use_)
    return {.effects = {TakeFolder{}, ReadManifest{.keeps_strange = true}}, .then = AloneFolderRead{}};
  if (!facts.stream.has_trouble) return {.effects = {KeepPutThere{}, WriteOut{}}, .then = WrittenOut{}};
  // The incremental file cannot be written, but the missing writes are still in memory. If a new base file
  // fits on the disk, the AOF continues from it. If it does not, or the incremental file becomes writable
  // first, the old files stay in use.
  const Escape escape{.from = facts.stream.end, .db = facts.stream.db, .is_snapshot = facts.base_is_snapshot};
  return {.effects = {KeepPutThere{}, begin_round(escape)}, .then = EscapeForked{}};
}

// Handles a failed fork. The Snapshots class has already logged the error.
RewritePlan RewriteMachine::fail_fork(const Error& error) {
  work_ = Idle{};
  return {.reply = refusal(error)};
}

// Forks after the AOF buffer has been flushed, so that the existing files hold exactly the data that the
// child writes.
RewritePlan RewriteMachine::go_on(const WrittenOut&, const Findings& found, const Facts& facts) {
  if (!found.outcome)
    return {.effects = {cannot_write(found.outcome.error())}, .reply = refusal(found.outcome.error())};
  const WritingBase writing{.is_snapshot = facts.base_is_snapshot,
                            .increments_before = manifest_->increments().size()};
  return {.effects = {begin_round(writing)}, .then = Forked{}};
}

RewritePlan RewriteMachine::go_on(const Forked&, const Findings& found, const Facts& facts) {
  if (!found.outcome) return fail_fork(found.outcome.error());
  Manifest next = *manifest_;
  (void)next.add_increment();
  const WritingBase writing = std::get<WritingBase>(work_);
  work_ = Switching{.round = round_, .base = writing, .next = next};
  return {.effects = {SwitchIncrement{std::move(next), facts.stream.db}}};
}

RewritePlan RewriteMachine::on_switched(const Result<void>& switched, const Facts& facts) {
  SKEIN_ASSERT(std::holds_alternative<Switching>(work_));
  Switching switching = std::get<Switching>(std::exchange(work_, Idle{}));
  if (switching.round != round_) return {};
  if (!switched) {
    // Discard the new base file, because later writes still go to the incremental file that it was meant to
    // replace.
    pace_.on_ended(false, facts.now);
    ++round_;
    const Plan left = switching.ended ? drop(*switching.ended) : Plan{};
    return after(cannot_write(switched.error()), after(KillChild{}, left));
  }
  manifest_ = std::move(switching.next);
  if (switching.ended) return after(MeasureFiles{}, take_base(switching.base, *switching.ended, facts));
  work_ = switching.base;
  return {.effects = {MeasureFiles{}}};
}

// Installs the base file, once the child has exited and writes have switched to a new incremental file.
RewritePlan RewriteMachine::take_base(WritingBase writing, const BaseOutcome& base, const Facts& facts) {
  pace_.on_ended(base.written.has_value(), facts.now);
  if (!base.written) return {};
  Manifest next = *manifest_;
  (void)next.replace_base(writing.is_snapshot, next.increments().size() - writing.increments_before);
  return {.effects = {persist(std::move(next), base.path, false, facts)}};
}

RewritePlan RewriteMachine::go_on(const EscapeForked&, const Findings& found, const Facts&) {
  return found.outcome ? Plan{} : fail_fork(found.outcome.error());
}

RewritePlan RewriteMachine::take_escape(WritingEscape escape, const BaseOutcome& base, const Facts& facts) {
  pace_.on_ended(base.written.has_value(), facts.now);
  if (!base.written || phase() != Phase::kOn) return drop(base);
  return {.effects = {WriteOut{.mark = escape.from}}, .then = OldFileTried{escape, base.path}};
}

RewritePlan RewriteMachine::go_on(const OldFileTried& step, const Findings& found, const Facts&) {
  // If the old incremental file has accepted writes again, even briefly, schedule a normal rewrite instead.
  is_scheduled_ = found.outcome.has_value() || found.has_passed;
  if (is_scheduled_ || phase() != Phase::kOn) return {.effects = {DropBase{step.base}}};
  Manifest next = *manifest_;
  const ListedFile file = next.add_increment();
  return {.effects = {MakeIncrement{file, step.escape.db}},
          .then = EscapeIncrementMade{step.escape, step.base, std::move(next)}};
}

// From this step on, a recovery rewrite is handled like an initial rewrite.
RewritePlan RewriteMachine::go_on(const EscapeIncrementMade& step, const Findings& found,
                                  const Facts& facts) {
  if (!found.outcome) return {.effects = {cannot_write(found.outcome.error()), DropBase{step.base}}};
  Manifest next = step.next;
  in_use_->tried = next.increments().back();
  in_use_->phase = Phase::kBeginning;
  ++tries_.count;
  (void)next.replace_base(step.escape.is_snapshot, 1);
  return {.effects = {StartOver{step.escape.from}, persist(std::move(next), step.base, true, facts)}};
}

// With the AOF disabled, a rewrite only produces a base file for a later start. The directory is locked only
// during the rewrite.
RewritePlan RewriteMachine::go_on(const AloneFolderRead&, const Findings& found, const Facts& facts) {
  if (!found.outcome) {
    return {.effects = {cannot_write(found.outcome.error()), ReleaseFolder{}},
            .reply = refusal(found.outcome.error())};
  }
  if (found.manifest) return fork_alone(*found.manifest, facts);
  return {.effects = {WriteManifest{Manifest(std::string(facts.file_name))}}, .then = AloneManifestWritten{}};
}

RewritePlan RewriteMachine::go_on(const AloneManifestWritten&, const Findings& found, const Facts& facts) {
  if (!found.outcome) return {.effects = {ReleaseFolder{}}, .reply = refusal(found.outcome.error())};
  return fork_alone(Manifest(std::string(facts.file_name)), facts);
}

RewritePlan RewriteMachine::fork_alone(Manifest next, const Facts& facts) {
  (void)next.replace_base(facts.base_is_snapshot, 0);
  return {.effects = {begin_round(WritingAlone{std::move(next)})}, .then = AloneForked{}};
}

RewritePlan RewriteMachine::go_on(const AloneForked&, const Findings& found, const Facts&) {
  return found.outcome ? Plan{} : after(ReleaseFolder{}, fail_fork(found.outcome.error()));
}

// If the AOF was enabled during a one-off rewrite, the directory stays locked and an initial rewrite follows.
RewritePlan RewriteMachine::take_alone(Manifest next, const BaseOutcome& base, const Facts& facts) {
  pace_.on_ended(base.written.has_value(), facts.now);
  if (base.written) return {.effects = {persist(std::move(next), base.path, false, facts)}};
  if (in_use_) return {};
  return {.effects = {ReleaseFolder{}}};
}

}  // namespace skein::append_only
