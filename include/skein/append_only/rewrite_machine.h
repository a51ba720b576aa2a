// Decides when to rewrite the AOF, and in which order to change its files and manifest. It does no I/O: each
// event returns a plan of effects for the caller to perform. The server and a simulator run the same class.
// The caller handles loading at startup and the final write at shutdown.
//
// The phase says whether the files on disk are up to date:
//
//            turn_on                first base persisted
//     Off -----------> Beginning -------------------------> On <--- on_started
//                          ^     <-------------------------
//         schedule_restart |     schedule_restart, recovery
//                     AwaitingData
//
// turn_off() leads to Off from every phase. before_new_data() leads to AwaitingData from every phase but Off.
//
// The work state says what is running in the background. Each snapshot starts a numbered attempt, called a
// round:
//
//     Idle -+-> WritingFirstBase ---------------+-> Persisting --> Idle
//           +-> Switching --> WritingBase ------+
//           +-> WritingRecovery (write error) --+      any failure returns to Idle
//           +-> WritingOneOff (AOF disabled) ---+
//
// A file is never deleted while the manifest on disk needs that file to load the data.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include <skein/append_only/rewrite_pace.h>
#include <skein/append_only/rewrite_plan.h>
#include <skein/append_only/rewrite_turns.h>

namespace skein::append_only {

class RewriteMachine {
 public:
  using Plan = RewritePlan;
  using Inputs = RewriteInputs;
  using Results = RewriteResults;

  enum class Phase : std::uint8_t {
    kOff,
    kAwaitingData,  // A full sync has discarded the old dataset and has not loaded the new one yet.
    kBeginning,     // An initial rewrite is running or pending, and the files on disk are outdated.
    kOn,
  };
  struct Status {
    Phase phase = Phase::kOff;
    bool is_scheduled = false;
    bool awaits_idle = false;  // A scheduled rewrite is waiting only for a background write or fsync.
    bool awaits_peer = false;  // An automatic rewrite is waiting for that of another node of the shard.
    // A background thread is changing the files, so the manifest on disk may be newer than manifest().
    bool is_changing_files = false;
    // An initial rewrite is running or pending, and no attempt has failed.
    bool is_being_replaced = false;
    std::uint64_t failures = 0;  // The number of consecutive failed rewrites.
  };

  // Sets the manifest that the caller itself read or wrote, at startup or shutdown.
  void set_manifest(Manifest manifest) { manifest_ = std::move(manifest); }
  // Called when startup is complete and writes are being appended to the last incremental file of manifest().
  void on_started();
  [[nodiscard]] Plan turn_on() const;
  [[nodiscard]] Plan turn_off(const Inputs& facts) const;
  // Handles BGREWRITEAOF. If `later` is set, the rewrite is only scheduled, and starts after the current
  // command.
  [[nodiscard]] Plan ask_rewrite(bool later, bool is_writing_base, const Inputs& facts);
  // Removes the history entries from the manifest, and then deletes their files.
  [[nodiscard]] Plan forget_history();
  [[nodiscard]] Plan on_cron(MonoTime now, const Inputs& facts) const;

  [[nodiscard]] Plan before_new_data(const NewData& by, const Inputs& facts);
  [[nodiscard]] Plan on_stream_restarts(const Inputs& facts);
  // Schedules an initial rewrite because the current files cannot be appended to: the dataset was replaced,
  // or the incremental file was lost.
  [[nodiscard]] Plan schedule_restart();

  [[nodiscard]] Plan on_idle(const Inputs& facts);
  [[nodiscard]] Plan on_base_ended(std::uint64_t round, const BaseOutcome& base, const Inputs& facts);
  // `written` is the new manifest, if the caller has added to the one in SwitchIncrFile.
  [[nodiscard]] Plan on_switched(const Result<void>& switched, const Inputs& facts,
                                 const Manifest* written = nullptr);
  [[nodiscard]] Plan on_persisted(const Result<void>& outcome, const Manifest& written, const Inputs& facts);
  // Returns the next plan. The caller calls this function after it has performed all effects of the previous
  // plan, or has stopped at one that failed. `found` holds the results of those effects.
  [[nodiscard]] Plan resume(const rewrite_step::Step& step, const Results& found, const Inputs& facts);

  [[nodiscard]] Status status() const;
  [[nodiscard]] const std::optional<Manifest>& manifest() const { return manifest_; }
  // Returns the error that prevents a required initial rewrite, or an empty string.
  [[nodiscard]] const std::string& trouble() const;
  [[nodiscard]] bool may_forget_history(const Inputs& facts) const;

 private:
  // The state that exists only while the AOF is enabled.
  struct Enabled {
    Phase phase = Phase::kBeginning;
    // An initial rewrite still has to be started. In phase kOn, this is set only if the AOF was enabled while
    // the server was loading at startup.
    bool is_due = false;
    // The AOF has been complete at least once, so clients rely on its durability.
    bool has_had_base = false;
    bool awaits_idle = false;  // A rewrite is waiting for a background write or fsync.
    // The incremental file that the last attempt at an initial rewrite created. No manifest lists this file
    // yet.
    std::optional<ListedFile> tried;
    std::string trouble;
  };
  // The retry state of the initial rewrite. This state survives turning the AOF off and on, because the disk
  // problem that caused the failures is probably still there.
  struct Tries {
    std::uint64_t count = 0;
    MonoTime not_before{};
    MonoTime failed_at{};
    std::uint64_t room = 0;  // The free disk space at the last failure.

    void skip_backoff() { not_before = failed_at = {}; }
  };

  struct Idle {};
  struct WritingFirstBase {
    Manifest next;
  };
  struct WritingBase {
    bool is_snapshot;
    std::size_t increments_before;  // The number of incremental files that the new base file replaces.
  };
  struct Switching {
    std::uint64_t round;
    WritingBase base;
    Manifest next;
    // Set if the snapshot ended before the switch to the new incremental file finished.
    std::optional<BaseOutcome> ended;
  };
  using WritingRecovery = rewrite_step::Recovery;
  struct WritingOneOff {
    Manifest next;
  };
  struct Persisting {
    std::uint64_t round;
    bool is_first_base;
  };
  using Work = std::variant<Idle, WritingFirstBase, WritingBase, Switching, WritingRecovery, WritingOneOff,
                            Persisting>;

  // Defined in rewrite_machine.cc: phase changes, periodic work, and the steps that all rewrites share.
  [[nodiscard]] Phase phase() const { return enabled_ ? enabled_->phase : Phase::kOff; }
  [[nodiscard]] bool lacks_base() const { return enabled_ && enabled_->phase != Phase::kOn; }
  [[nodiscard]] bool is_due() const { return enabled_ && enabled_->is_due; }
  [[nodiscard]] bool is_changing_files() const;
  [[nodiscard]] bool is_busy(const Inputs& facts) const;
  [[nodiscard]] bool has_grown(const Inputs& facts) const;
  [[nodiscard]] RewriteEffect begin_round(Work work);
  [[nodiscard]] RewriteEffect persist(Manifest next, std::string base, bool is_first_base,
                                      const Inputs& facts);
  [[nodiscard]] static Plan drop(const BaseOutcome& base);
  [[nodiscard]] static Plan after(RewriteEffect first, Plan plan);
  [[nodiscard]] static RewriteEffect cannot_write(const Error& error);
  [[nodiscard]] static RewriteReply refusal(const Error& error);
  Plan advance(const rewrite_step::LockedToEnable& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::ClosedToDisable& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::ClosedForSync& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::OutdatedMarked& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::HistoryForgotten& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::CronPrepared& step, const Results& found, const Inputs& facts);

  // Defined in rewrite_first_base.cc: the initial rewrite.
  [[nodiscard]] Plan retry_first_base(MonoTime now, const Inputs& facts) const;
  [[nodiscard]] static Plan try_first_base(bool turns_on, const Inputs& facts);
  [[nodiscard]] Plan make_first_increment(bool turns_on, const Inputs& facts);
  [[nodiscard]] Plan end_try(bool turns_on, const Result<void>& outcome, const Inputs& facts);
  [[nodiscard]] Plan on_first_base(Manifest next, const BaseOutcome& base, const Inputs& facts);
  [[nodiscard]] Plan fail_first_base(const Error& error, const Inputs& facts);
  [[nodiscard]] Plan finish_first_base(Plan plan);
  [[nodiscard]] Plan set_error(std::string trouble);
  Plan advance(const rewrite_step::SpaceReadForRetry& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::FirstDirRead& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::FirstManifestWritten& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::FirstIncrCreated& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::FirstBaseStarted& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::SpaceReadAtFailure& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::StreamTrusted& step, const Results& found, const Inputs& facts);

  // Defined in rewrite_rounds.cc: rewrites started by BGREWRITEAOF or by AOF growth.
  [[nodiscard]] Plan rewrite_grown(MonoTime now, const Inputs& facts);
  [[nodiscard]] Plan rewrite_when_idle(const Inputs& facts);
  [[nodiscard]] Plan start_rewrite(const Inputs& facts);
  [[nodiscard]] Plan on_base(WritingBase writing, const BaseOutcome& base, const Inputs& facts);
  [[nodiscard]] Plan on_recovery(WritingRecovery recovery, const BaseOutcome& base, const Inputs& facts);
  [[nodiscard]] Plan start_one_off(Manifest next, const Inputs& facts);
  [[nodiscard]] Plan on_one_off(Manifest next, const BaseOutcome& base, const Inputs& facts);
  [[nodiscard]] Plan fail_start(const Error& error);
  void retry_if_cancelled(const BaseOutcome& base, const Inputs& facts);
  Plan advance(const rewrite_step::WrittenOut& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::BaseStarted& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::RecoveryBaseStarted& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::OldFileTried& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::RecoveryFileCreated& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::OneOffDirRead& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::OneOffManifestWritten& step, const Results& found, const Inputs& facts);
  Plan advance(const rewrite_step::OneOffBaseStarted& step, const Results& found, const Inputs& facts);

  std::optional<Enabled> enabled_;
  Work work_;
  // The number of the current attempt. Results of earlier attempts are discarded.
  std::uint64_t round_ = 0;
  std::optional<Manifest> manifest_;
  bool is_scheduled_ = false;  // A rewrite is scheduled, which is also possible with the AOF disabled.
  Tries tries_;
  RewritePace pace_;
  RewriteTurns turns_;
  std::uint64_t logged_failures_ = 0;  // The failure count for which the backoff was last logged.
};

// Executes `plan` and the plans that follow from it. `owner` supplies the current RewriteInputs and performs
// each effect. An effect may trigger another event, whose plan then runs in a nested call.
template <typename Owner>
RewriteReply run_plan(RewriteMachine& machine, RewritePlan plan, Owner& owner) {
  RewriteReply reply;
  for (;;) {
    if (plan.reply) reply = *plan.reply;
    RewriteResults found;
    for (const RewriteEffect& effect : plan.effects) {
      owner.carry_out(effect, found);
      if (!found.outcome) break;
    }
    if (!plan.then) return reply;
    plan = machine.resume(*plan.then, found, owner.facts());
  }
}

}  // namespace skein::append_only
