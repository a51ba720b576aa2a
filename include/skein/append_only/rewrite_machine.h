// Decides when the append-only file gets a new base, and in which order its files and its manifest change.
//
// Knows no disk, clock, thread or log: it is told what happened and gives a plan of effects. The daemon and a
// simulator run the same machine. Loading at the start and the last write at the end are its owner's.
//
// The phase says what the files are worth:
//
//            turn_on                first base persisted
//     Off -----------> Beginning -------------------------> On <--- on_started
//                          ^     <-------------------------
//         begin_anew_later |      begin_anew_later, escape
//                     AwaitingData
//
// turn_off leads to Off from every phase, before_new_data to AwaitingData from every phase but Off.
//
// The work says what other processes and threads do for them; each fork begins a new round:
//
//     Idle -+-> WritingFirstBase --------------+-> Persisting --> Idle
//           +-> Switching --> WritingBase -----+
//           +-> WritingEscape (in trouble) ----+      a failure leads to Idle
//           +-> WritingAlone (file off) -------+
//
// The files that the manifest on the disk names stay as they are until another manifest has replaced it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include <skein/append_only/rewrite_pace.h>
#include <skein/append_only/rewrite_plan.h>

namespace skein::append_only {

class RewriteMachine {
 public:
  using Plan = RewritePlan;
  using Facts = RewriteFacts;
  using Findings = RewriteFindings;

  enum class Phase : std::uint8_t {
    kOff,
    kAwaitingData,  // a primary's: the old data are gone, the new ones not there yet
    kBeginning,     // a first base is being written, or will be; the files on the disk are older
    kOn,
  };
  struct Status {
    Phase phase = Phase::kOff;
    bool is_scheduled = false;
    bool awaits_quiet = false;       // is_scheduled, and only the appender's threads are in the way
    bool is_changing_files = false;  // Switching or Persisting: the disk may be ahead of manifest()
    bool is_being_replaced = false;  // a first base is on its way, and no try has failed
    std::uint64_t failures = 0;      // of rewrites, in a row
  };

  // The owner has read or written this manifest itself, at the start or at the end.
  void know_manifest(Manifest manifest) { manifest_ = std::move(manifest); }
  // The start is over: the stream goes into the last increment of manifest().
  void on_started();
  [[nodiscard]] Plan turn_on() const;
  [[nodiscard]] Plan turn_off(const Facts& facts) const;
  // BGREWRITEAOF. `later`: not before the call is over.
  [[nodiscard]] Plan ask_rewrite(bool later, bool child_writes_base, const Facts& facts);
  // The manifest drops its history, and then these files go.
  [[nodiscard]] Plan forget_history();
  [[nodiscard]] Plan on_cron(MonoTime now, const Facts& facts) const;

  [[nodiscard]] Plan before_new_data(const NewData& by, const Facts& facts);
  [[nodiscard]] Plan on_stream_restarts(const Facts& facts);
  // The files cannot be continued: new data are in place, or the increment is lost.
  [[nodiscard]] Plan begin_anew_later();

  [[nodiscard]] Plan on_quiet(const Facts& facts);
  [[nodiscard]] Plan on_base_ended(std::uint64_t round, const BaseOutcome& base, const Facts& facts);
  [[nodiscard]] Plan on_switched(const Result<void>& switched, const Facts& facts);
  [[nodiscard]] Plan on_persisted(const Result<void>& outcome, const Manifest& written, const Facts& facts);
  // A plan's effects have been carried out, up to the first that failed.
  [[nodiscard]] Plan resume(const rewrite_step::Step& step, const Findings& found, const Facts& facts);

  [[nodiscard]] Status status() const;
  [[nodiscard]] const std::optional<Manifest>& manifest() const { return manifest_; }
  // The reason why a first base that is owed cannot be written; empty: it can, or none is owed.
  [[nodiscard]] const std::string& trouble() const;
  [[nodiscard]] bool may_forget_history(const Facts& facts) const;

 private:
  // The state of every phase but kOff.
  struct InUse {
    Phase phase = Phase::kBeginning;
    // A first base is still to be begun. In kOn only where turn_on came while the start was loading.
    bool is_due = false;
    bool has_had_base = false;        // until then nobody has been promised anything
    bool awaits_quiet = false;        // a rewrite waits for the appender's threads
    std::optional<ListedFile> tried;  // the increment of the last try, which no manifest names yet
    std::string trouble;
  };
  // The tries of a first base. Turning off does not forget them: the disk is the same afterwards.
  struct Tries {
    std::uint64_t count = 0;
    MonoTime not_before{};
    MonoTime failed_at{};
    std::uint64_t room = 0;  // at `failed_at`

    void hurry() { not_before = failed_at = {}; }
  };

  struct Idle {};
  struct WritingFirstBase {
    Manifest next;
  };
  struct WritingBase {
    bool is_snapshot;
    std::size_t increments_before;  // which the base replaces
  };
  struct Switching {
    std::uint64_t round;
    WritingBase base;
    Manifest next;
    std::optional<BaseOutcome> ended;  // the child was faster than the switch
  };
  using WritingEscape = rewrite_step::Escape;
  struct WritingAlone {
    Manifest next;
  };
  struct Persisting {
    std::uint64_t round;
    bool is_first_base;
  };
  using Work =
      std::variant<Idle, WritingFirstBase, WritingBase, Switching, WritingEscape, WritingAlone, Persisting>;

  // rewrite_machine.cc: phases, the cron, and what all rounds share.
  [[nodiscard]] Phase phase() const { return in_use_ ? in_use_->phase : Phase::kOff; }
  [[nodiscard]] bool lacks_base() const { return in_use_ && in_use_->phase != Phase::kOn; }
  [[nodiscard]] bool is_due() const { return in_use_ && in_use_->is_due; }
  [[nodiscard]] bool is_changing_files() const;
  [[nodiscard]] bool is_busy(const Facts& facts) const;
  [[nodiscard]] bool has_grown(const Facts& facts) const;
  [[nodiscard]] RewriteEffect begin_round(Work work);
  [[nodiscard]] RewriteEffect persist(Manifest next, std::string base, bool is_first_base,
                                      const Facts& facts);
  [[nodiscard]] static Plan drop(const BaseOutcome& base);
  [[nodiscard]] static Plan after(RewriteEffect first, Plan plan);
  [[nodiscard]] static RewriteEffect cannot_write(const Error& error);
  [[nodiscard]] static RewriteReply refusal(const Error& error);
  Plan go_on(const rewrite_step::TakenToTurnOn& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::EndedToTurnOff& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::EndedForNewData& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::ReplacedNoted& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::HistoryForgotten& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::CronPrepared& step, const Findings& found, const Facts& facts);

  // rewrite_first_base.cc
  [[nodiscard]] Plan retry_first_base(MonoTime now, const Facts& facts) const;
  [[nodiscard]] static Plan try_first_base(bool turns_on, const Facts& facts);
  [[nodiscard]] Plan make_first_increment(bool turns_on, const Facts& facts);
  [[nodiscard]] Plan end_try(bool turns_on, const Result<void>& outcome, const Facts& facts);
  [[nodiscard]] Plan take_first_base(Manifest next, const BaseOutcome& base, const Facts& facts);
  [[nodiscard]] Plan fail_first_base(const Error& error, const Facts& facts);
  [[nodiscard]] Plan end_beginning(Plan plan);
  [[nodiscard]] Plan note_trouble(std::string trouble);
  Plan go_on(const rewrite_step::RoomMeasuredForRetry& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::FirstFolderRead& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::FirstManifestWritten& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::FirstIncrementMade& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::FirstForked& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::RoomMeasuredAtFailure& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::StreamTrusted& step, const Findings& found, const Facts& facts);

  // rewrite_rounds.cc: rewrites that are asked for, or come by growth.
  [[nodiscard]] Plan rewrite_grown(MonoTime now, const Facts& facts);
  [[nodiscard]] Plan rewrite_when_quiet(const Facts& facts);
  [[nodiscard]] Plan start_rewrite(const Facts& facts);
  [[nodiscard]] Plan take_base(WritingBase writing, const BaseOutcome& base, const Facts& facts);
  [[nodiscard]] Plan take_escape(WritingEscape escape, const BaseOutcome& base, const Facts& facts);
  [[nodiscard]] Plan fork_alone(Manifest next, const Facts& facts);
  [[nodiscard]] Plan take_alone(Manifest next, const BaseOutcome& base, const Facts& facts);
  [[nodiscard]] Plan fail_fork(const Error& error);
  Plan go_on(const rewrite_step::WrittenOut& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::Forked& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::EscapeForked& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::OldFileTried& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::EscapeIncrementMade& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::AloneFolderRead& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::AloneManifestWritten& step, const Findings& found, const Facts& facts);
  Plan go_on(const rewrite_step::AloneForked& step, const Findings& found, const Facts& facts);

  std::optional<InUse> in_use_;
  Work work_;
  std::uint64_t round_ = 0;  // the outcome of an earlier round is nobody's any more
  std::optional<Manifest> manifest_;
  bool is_scheduled_ = false;  // a rewrite, also with the file off
  Tries tries_;
  RewritePace pace_;
  std::uint64_t told_failures_ = 0;  // in the log
};

// Carries out `plan` and the plans that follow from it. `owner` has `RewriteFacts facts()` and
// `void carry_out(const RewriteEffect&, RewriteFindings&)`. An effect may cause an event, whose plan is then
// carried out inside it.
template <typename Owner>
RewriteReply run_plan(RewriteMachine& machine, RewritePlan plan, Owner& owner) {
  RewriteReply reply;
  for (;;) {
    if (plan.reply) reply = *plan.reply;
    RewriteFindings found;
    for (const RewriteEffect& effect : plan.effects) {
      owner.carry_out(effect, found);
      if (!found.outcome) break;
    }
    if (!plan.then) return reply;
    plan = machine.resume(*plan.then, found, owner.facts());
  }
}

}  // namespace skein::append_only
