// The initial AOF rewrite: the whole dataset is written to a base file, while new writes go to a new
// incremental file. The manifest lists neither file until both exist.
#include <algorithm>

#include <fmt/format.h>

#include <skein/append_only/rewrite_machine.h>

namespace skein::append_only {

using namespace rewrite_effect;
using namespace rewrite_step;

namespace {

constexpr seconds kTryEvery{5};
// Each attempt costs a snapshot. After this many failures, the next attempt waits until free disk space has
// grown or a minute has passed.
constexpr std::uint64_t kFewFailures = 3;
constexpr seconds kLongestPause{60};
constexpr std::uint64_t kMinFreed = 1024 * 1024;

}  // namespace

RewritePlan RewriteMachine::retry_first_base(MonoTime now, const Inputs& facts) const {
  if (now < tries_.not_before) return {};
  if (pace_.failures() < kFewFailures || now - tries_.failed_at >= kLongestPause)
    return try_first_base(false, facts);
  return {.effects = {MeasureSpace{}}, .then = SpaceReadForRetry{now}};
}

RewritePlan RewriteMachine::advance(const SpaceReadForRetry& step, const Results& found,
                                    const Inputs& facts) {
  if (found.room >= tries_.room + std::max(tries_.room / 8, kMinFreed)) return try_first_base(false, facts);
  tries_.not_before = step.now + kTryEvery;
  return {};
}

RewritePlan RewriteMachine::try_first_base(bool turns_on, const Inputs& facts) {
  // If no incremental file is open, reread the manifest, so that a file name from an earlier attempt is never
  // reused.
  const RewriteEffect look =
      facts.stream.is_on ? RewriteEffect{KeepForeignFiles{}} : RewriteEffect{ReadManifest{}};
  return {.effects = {RestoreDir{}, look}, .then = FirstDirRead{turns_on}};
}

RewritePlan RewriteMachine::advance(const FirstDirRead& step, const Results& found, const Inputs& facts) {
  if (!found.outcome) return end_try(step.turns_on, found.outcome, facts);
  if (!facts.stream.is_on) manifest_ = found.manifest;
  if (manifest_) return make_first_increment(step.turns_on, facts);
  // Write an empty manifest, so that a restart knows that the files in the directory are incomplete.
  return {.effects = {WriteManifest{Manifest(std::string(facts.file_name))}},
          .then = FirstManifestWritten{step.turns_on}};
}

RewritePlan RewriteMachine::advance(const FirstManifestWritten& step, const Results& found,
                                    const Inputs& facts) {
  if (!found.outcome) return end_try(step.turns_on, found.outcome, facts);
  return make_first_increment(step.turns_on, facts);
}

RewritePlan RewriteMachine::make_first_increment(bool turns_on, const Inputs& facts) {
  Manifest next = manifest_.value_or(Manifest(std::string(facts.file_name)));
  // Skip the sequence numbers of earlier attempts, whose incremental files may still be open.
  for (std::uint64_t i = 0; i < tries_.count; ++i) (void)next.add_incr_file();
  ++tries_.count;
  const ListedFile file = next.add_incr_file();
  return {.effects = {CreateIncrFile{file, facts.stream.db}, LookForOldFiles{}},
          .then = FirstIncrCreated{turns_on, std::move(next)}};
}

RewritePlan RewriteMachine::advance(const FirstIncrCreated& step, const Results& found, const Inputs& facts) {
  if (!found.outcome) return end_try(step.turns_on, found.outcome, facts);
  Manifest next = step.next;
  const ListedFile file = next.increments().back();
  (void)next.replace_base(facts.base_is_rdb, 1);
  // If the old AOF files have disappeared, take them off the list of files to delete, because an operator may
  // be restoring a backup under the same names.
  if (found.old_files_are_gone) next.forget_history();

  Plan plan{.then = FirstBaseStarted{step.turns_on}};
  plan.effects.push_back(facts.stream.is_on ? RewriteEffect{StartOver{facts.stream.end}}
                                            : RewriteEffect{BeginStream{}});
  const auto tried = std::exchange(enabled_->tried, file);
  if (tried && tried->name != file.name) plan.effects.emplace_back(RemoveUnlisted{*tried});
  plan.effects.push_back(begin_round(WritingFirstBase{std::move(next)}));
  return plan;
}

RewritePlan RewriteMachine::advance(const FirstBaseStarted& step, const Results& found, const Inputs& facts) {
  if (!found.outcome) work_ = Idle{};
  return end_try(step.turns_on, found.outcome, facts);
}

RewritePlan RewriteMachine::end_try(bool turns_on, const Result<void>& outcome, const Inputs& facts) {
  enabled_->is_due = !outcome;
  tries_.not_before = facts.now + kTryEvery;
  if (outcome) return {};
  const std::string& why = outcome.error().message();
  Plan plan = after(Say{Say::Level::kWarning, fmt::format("Can't start the AOF: {}", why)},
                    turns_on ? turn_off(facts) : set_error(why));
  plan.reply = refusal(outcome.error());
  return plan;
}

RewritePlan RewriteMachine::on_first_base(Manifest next, const BaseOutcome& base, const Inputs& facts) {
  // The snapshot was cancelled for a reason unrelated to the disk, so retry without counting a failure.
  if (base.path.empty()) {
    enabled_->is_due = true;
    return {};
  }
  pace_.on_ended(base.written.has_value(), facts.now);
  if (!base.written) return fail_first_base(base.written.error(), facts);
  // Discard the base file if its incremental file was lost while the snapshot was running.
  if (is_due()) return drop(base);
  return {.effects = {persist(std::move(next), base.path, true, facts)}};
}

RewritePlan RewriteMachine::fail_first_base(const Error& error, const Inputs& facts) {
  enabled_->is_due = true;
  tries_.failed_at = facts.now;
  return {.effects = {MeasureSpace{}}, .then = SpaceReadAtFailure{error.message()}};
}

RewritePlan RewriteMachine::advance(const SpaceReadAtFailure& step, const Results& found, const Inputs&) {
  tries_.room = found.room;
  return set_error(step.why);
}

// Completes the initial rewrite, once the manifest on disk lists its base file.
RewritePlan RewriteMachine::finish_first_base(Plan plan) {
  // Another rewrite is needed if the dataset was replaced or the incremental file was lost in the meantime.
  if (is_due() || phase() == Phase::kAwaitingData) return plan;
  enabled_->phase = Phase::kOn;
  enabled_->has_had_base = true;
  enabled_->tried.reset();
  tries_.count = 0;
  plan.effects.emplace_back(ClearOutdated{});
  plan.effects.emplace_back(TrustStream{});
  plan.then = StreamTrusted{};
  return plan;
}

RewritePlan RewriteMachine::advance(const StreamTrusted&, const Results&, const Inputs&) {
  return set_error({});
}

// Sets or clears the error that makes the server refuse writes. Does nothing until the first base file has
// been installed, because clients cannot rely on the AOF before then.
RewritePlan RewriteMachine::set_error(std::string trouble) {
  if (enabled_->trouble == trouble || !enabled_->has_had_base) return {};
  enabled_->trouble = std::move(trouble);
  return {.effects = {RefreshGates{}}};
}

}  // namespace skein::append_only
