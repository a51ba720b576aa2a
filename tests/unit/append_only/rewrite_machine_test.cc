// The rewrite of the append-only file: the effects of each path in their order, and every way to fail.
#include <skein/append_only/rewrite_machine.h>

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <utility>

#include "effect_name.h"

namespace skein::append_only {
namespace {

namespace fx = rewrite_effect;
using namespace std::chrono_literals;
using FilePhase = RewriteMachine::Phase;
using Verdict = RewriteReply::Verdict;

// The machine with an owner that notes what it is asked for.
class Rewrites : public testing::Test {
 public:
  [[nodiscard]] RewriteInputs facts() const { return node; }
  void carry_out(const RewriteEffect& effect, RewriteResults& found) {
    const std::string name(name_of(effect));
    if (name != "NoteDump" && name != "EndStalledSnapshot") asked += (asked.empty() ? "" : " ") + name;
    if (name == inside) std::exchange(happens, [] {})();
    found = findings;
    if (name == fails) {
      found.outcome = Error("no room");
      return;
    }
    if (const auto* say = std::get_if<fx::Say>(&effect)) said = say->text;
    if (const auto* made = std::get_if<fx::CreateIncrFile>(&effect)) increment = made->file.name;
    if (const auto* removal = std::get_if<fx::RemoveUnlisted>(&effect)) removed = removal->file.name;
    if (const auto* over = std::get_if<fx::StartOver>(&effect)) started_at = over->from;
    if (const auto* persist = std::get_if<fx::Persist>(&effect)) next = persist->next;
    if (const auto* fork = std::get_if<fx::StartBase>(&effect)) round = fork->round;
    if (name == "StartBase" || name == "CancelSnapshot") node.has_snapshot = name == "StartBase";
    if (name == "BeginStream" || name == "EndStream") node.stream.is_on = name == "BeginStream";
  }

 protected:
  // Each returns the names of the effects.
  std::string run(RewritePlan plan) {
    reply = run_plan(machine, std::move(plan), *this);
    return std::exchange(asked, {});
  }
  std::string ask() { return run(machine.ask_rewrite(false, false, node)); }
  std::string cron(seconds later = 0s) {
    node.now += later;
    return run(machine.on_cron(node.now, node));
  }
  std::string child_ends(const BaseOutcome& base = {{}, "temp"}) {
    node.has_snapshot = false;
    return run(machine.on_base_ended(round, base, node));
  }
  std::string child_fails() { return child_ends({Error("no room"), "temp"}); }
  std::string switched(const Result<void>& outcome = {}) { return run(machine.on_switched(outcome, node)); }
  std::string persisted(const Result<void>& outcome = {}) {
    return run(machine.on_persisted(outcome, next, node));
  }

  void start() {
    Manifest manifest("a");
    (void)manifest.replace_base(true, 0);
    (void)manifest.add_incr_file();
    findings.manifest = manifest;
    machine.set_manifest(manifest);
    machine.on_started();
    node.stream.is_on = true;
  }
  void lose_file() {
    start();
    run(machine.schedule_restart());
  }
  void escape() {
    start();
    node.stream.has_error = true;
    node.stream.end = {100};
    EXPECT_EQ(ask(), "KeepForeignFiles StartBase");
    node.stream.end = {150};
  }
  [[nodiscard]] FilePhase phase() const { return machine.status().phase; }
  [[nodiscard]] std::string next_files() const {
    std::string names = next.base()->name;
    for (const ListedFile& file : next.increments()) names += " " + file.name;
    return names;
  }

  RewriteMachine machine;
  RewriteInputs node{.now = MonoTime{1000s}, .file_name = "a"};
  RewriteResults findings;
  std::string fails;   // the name of an effect
  std::string inside;  // the name of the effect in which `happens` is called, once
  std::function<void()> happens;

  std::string asked;
  RewriteReply reply;
  std::string said;
  std::string increment;
  std::string removed;
  ReplOffset started_at;
  Manifest next{"a"};
  std::uint64_t round = 0;
};

TEST_F(Rewrites, TurningOnWritesAFirstBase) {
  EXPECT_EQ(
      run(machine.turn_on()),
      "LockDir ReadManifest RestoreDir ReadManifest WriteManifest CreateIncrFile LookForOldFiles BeginStream StartBase");
  EXPECT_EQ(reply.verdict, Verdict::kDone);
  EXPECT_EQ(child_ends(), "Persist");
  EXPECT_EQ(next_files(), "a.1.base.rdb a.1.incr.aof");
  EXPECT_EQ(phase(), FilePhase::kBeginning);
  EXPECT_EQ(persisted(), "MeasureFiles Say ClearOutdated TrustStream");
  EXPECT_EQ(phase(), FilePhase::kOn);
}

TEST_F(Rewrites, TurningOnInATransactionLeavesTheBaseToTheCron) {
  node.is_in_transaction = true;
  EXPECT_EQ(run(machine.turn_on()), "LockDir ReadManifest ResetDurable Say");
  EXPECT_TRUE(machine.status().is_scheduled);
  EXPECT_TRUE(cron().ends_with("BeginStream StartBase"));
  EXPECT_FALSE(machine.status().is_scheduled);
}

TEST_F(Rewrites, TurningOnThatFailsAnywhereLeavesTheFileOff) {
  for (const char* effect :
       {"LockDir", "ReadManifest", "RestoreDir", "WriteManifest", "CreateIncrFile", "StartBase"}) {
    fails = effect;
    run(machine.turn_on());
    EXPECT_EQ(reply.verdict, Verdict::kFailed) << effect;
    EXPECT_EQ(reply.why, "no room") << effect;
    EXPECT_EQ(phase(), FilePhase::kOff) << effect;
    EXPECT_FALSE(node.stream.is_on) << effect;
  }
}

TEST_F(Rewrites, AFirstBaseThatFailsRefusesNoWritesBeforeAnyWasPromised) {
  run(machine.turn_on());
  EXPECT_EQ(child_fails(), "MeasureSpace");
  EXPECT_EQ(machine.trouble(), "");
}

TEST_F(Rewrites, ALostFileIsTriedAgainUnderNewNames) {
  lose_file();
  EXPECT_EQ(cron(), "RestoreDir KeepForeignFiles CreateIncrFile LookForOldFiles StartOver StartBase");
  EXPECT_TRUE(machine.status().is_being_replaced);
  EXPECT_EQ(child_fails(), "MeasureSpace RefreshGates");
  EXPECT_EQ(machine.trouble(), "no room");
  EXPECT_FALSE(machine.status().is_being_replaced);
  EXPECT_EQ(cron(4s), "");
  EXPECT_TRUE(cron(1s).ends_with("StartOver RemoveUnlisted StartBase"));
  EXPECT_EQ(removed, "a.2.incr.aof");
  child_ends();
  EXPECT_EQ(next_files(), "a.2.base.rdb a.3.incr.aof");
  EXPECT_TRUE(persisted().ends_with("TrustStream RefreshGates"));
  EXPECT_EQ(machine.trouble(), "");
}

TEST_F(Rewrites, FilesThatWereRemovedAreNoHistory) {
  lose_file();
  findings.old_files_are_gone = true;
  cron();
  child_ends();
  EXPECT_TRUE(next.history().empty());
}

TEST_F(Rewrites, AfterThreeFailuresAFirstBaseWaitsForRoomOrAMinuteOrTheOperator) {
  lose_file();
  for (int i = 0; i < 3; ++i) {
    EXPECT_TRUE(cron(5s).ends_with("StartBase"));
    child_fails();
  }
  EXPECT_EQ(cron(5s), "MeasureSpace");
  findings.room = 1 << 20;
  EXPECT_EQ(cron(4s), "");
  EXPECT_TRUE(cron(1s).ends_with("StartBase"));
  child_fails();
  EXPECT_EQ(cron(55s), "MeasureSpace");
  EXPECT_TRUE(cron(5s).ends_with("StartBase"));
  child_fails();
  ask();
  EXPECT_EQ(reply.verdict, Verdict::kScheduled);
  EXPECT_TRUE(cron().ends_with("StartBase"));
}

TEST_F(Rewrites, AKilledFirstBaseIsNoFailure) {
  lose_file();
  cron();
  EXPECT_EQ(child_ends({Error("killed"), ""}), "");
  EXPECT_EQ(machine.status().failures, 0u);
  EXPECT_TRUE(machine.status().is_scheduled);
}

TEST_F(Rewrites, AFirstBaseWhoseIncrementIsLostIsNotTrusted) {
  lose_file();
  cron();
  run(machine.schedule_restart());
  EXPECT_EQ(child_ends(), "DropBase");
  cron();
  child_ends();
  run(machine.schedule_restart());
  EXPECT_EQ(persisted(), "MeasureFiles Say");
  EXPECT_EQ(phase(), FilePhase::kBeginning);
}

TEST_F(Rewrites, TheBaseIsPersistedWhenTheChildEndsBehindTheSwitch) {
  start();
  EXPECT_EQ(ask(), "KeepForeignFiles WriteOut StartBase SwitchIncrFile");
  EXPECT_EQ(reply.verdict, Verdict::kDone);
  EXPECT_EQ(switched(), "MeasureFiles");
  EXPECT_EQ(child_ends(), "Persist");
  EXPECT_EQ(next_files(), "a.2.base.rdb a.2.incr.aof");
  EXPECT_EQ(ask(), "");
  EXPECT_EQ(reply.verdict, Verdict::kUnderWay);
  EXPECT_EQ(persisted(), "MeasureFiles Say");
  EXPECT_EQ(said, "Background AOF rewrite finished successfully");
}

TEST_F(Rewrites, ABaseWaitsForTheSwitch) {
  start();
  ask();
  EXPECT_EQ(child_ends(), "");
  EXPECT_EQ(switched(), "MeasureFiles Persist");
  EXPECT_EQ(next_files(), "a.2.base.rdb a.2.incr.aof");
}

TEST_F(Rewrites, AFailedSwitchEndsTheRound) {
  start();
  ask();
  EXPECT_EQ(switched(Error("no room")), "Say CancelSnapshot");
  EXPECT_EQ(said, "Can't write the AOF: no room");
  EXPECT_EQ(child_ends(), "DropBase");
  EXPECT_EQ(machine.status().failures, 1u);
  EXPECT_EQ(machine.manifest()->increments().size(), 1u);
}

TEST_F(Rewrites, AFailedPersistKeepsTheOldFiles) {
  start();
  ask();
  switched();
  child_ends();
  EXPECT_EQ(persisted(Error("no room")), "Say");
  EXPECT_EQ(machine.manifest()->base()->name, "a.1.base.rdb");
  EXPECT_EQ(machine.manifest()->increments().size(), 2u);
  EXPECT_EQ(phase(), FilePhase::kOn);
}

TEST_F(Rewrites, NoIncrementIsBegunWithoutAChild) {
  start();
  fails = "WriteOut";
  EXPECT_EQ(ask(), "KeepForeignFiles WriteOut Say");
  EXPECT_EQ(reply.verdict, Verdict::kFailed);
  fails = "StartBase";
  EXPECT_EQ(ask(), "KeepForeignFiles WriteOut StartBase");
  EXPECT_EQ(reply.verdict, Verdict::kFailed);
}

TEST_F(Rewrites, ARewriteWaitsForTheAppenderAndThenForAnotherChild) {
  start();
  node.stream.is_writing = true;
  EXPECT_EQ(ask(), "AwaitIdle");
  EXPECT_EQ(reply.verdict, Verdict::kScheduled);
  node.stream.is_writing = false;
  node.has_snapshot = true;
  EXPECT_EQ(run(machine.on_idle(node)), "");
  EXPECT_EQ(cron(), "");
  node.has_snapshot = false;
  EXPECT_TRUE(cron().ends_with("SwitchIncrFile"));
}

TEST_F(Rewrites, GrowthRewritesEverLessOftenAfterFailures) {
  start();
  node.growth = {.percentage = 100, .least = 0};
  node.base_size = 100;
  node.size = 250;
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(cron(), "Say KeepForeignFiles WriteOut StartBase SwitchIncrFile");
    EXPECT_EQ(said, "Starting automatic rewriting of AOF on 150% growth");
    switched();
    child_fails();
  }
  EXPECT_EQ(cron(), "Say");
  EXPECT_TRUE(said.ends_with("will retry in 1 minutes"));
  EXPECT_EQ(cron(59s), "");
  EXPECT_TRUE(cron(1s).ends_with("SwitchIncrFile"));
}

TEST_F(Rewrites, AnEscapeGoesOnFromTheFork) {
  escape();
  fails = "WriteOut";
  EXPECT_EQ(child_ends(), "WriteOut CreateIncrFile StartOver Persist");
  EXPECT_EQ(started_at, ReplOffset{100});
  EXPECT_EQ(phase(), FilePhase::kBeginning);
  EXPECT_TRUE(persisted().ends_with("TrustStream"));
  EXPECT_EQ(phase(), FilePhase::kOn);
}

TEST_F(Rewrites, AnEscapeIsDroppedWhenTheOldFileTakesWritesAgain) {
  escape();
  EXPECT_EQ(child_ends(), "WriteOut DropBase");
  EXPECT_TRUE(machine.status().is_scheduled);
}

TEST_F(Rewrites, AnEscapeIsDroppedWhenTheOldFileHasPassedTheFork) {
  escape();
  fails = "WriteOut";
  findings.has_passed = true;
  EXPECT_EQ(child_ends(), "WriteOut DropBase");
}

TEST_F(Rewrites, AnEscapeIsDroppedWhenTheOldFileIsLostInsideItsLastWrite) {
  escape();
  fails = inside = "WriteOut";
  happens = [this] { run_plan(machine, machine.schedule_restart(), *this); };
  EXPECT_EQ(child_ends(), "WriteOut RefreshGates DropBase");
}

TEST_F(Rewrites, WithTheFileOffTheFolderIsHeldForTheRewriteAlone) {
  EXPECT_EQ(ask(), "LockDir ReadManifest WriteManifest StartBase");
  EXPECT_EQ(child_ends(), "Persist");
  EXPECT_EQ(next_files(), "a.1.base.rdb");
  EXPECT_EQ(persisted(), "UnlockDir NoteOwnFiles Say");
  ask();
  EXPECT_EQ(child_fails(), "UnlockDir");
  for (const char* effect : {"LockDir", "ReadManifest", "WriteManifest", "StartBase"}) {
    fails = effect;
    EXPECT_TRUE(ask().ends_with("UnlockDir")) << effect;
    EXPECT_EQ(reply.verdict, Verdict::kFailed) << effect;
  }
}

TEST_F(Rewrites, ARewriteWithTheFileOffIsNoFirstBase) {
  ask();
  run(machine.turn_on());
  child_ends();
  EXPECT_EQ(persisted(), "MeasureFiles Say");
  EXPECT_EQ(phase(), FilePhase::kBeginning);
}

TEST_F(Rewrites, TurningOffDisownsTheChild) {
  start();
  ask();
  switched();
  EXPECT_EQ(run(machine.turn_off(node)), "CancelSnapshot EndStream ResetDurable CloseDir");
  EXPECT_EQ(child_ends(), "DropBase");
}

TEST_F(Rewrites, AJobOfAnEarlierRoundIsWaitedForAndNotHeard) {
  run(machine.turn_on());
  child_ends();
  run(machine.turn_off(node));
  run(machine.turn_on());
  EXPECT_EQ(cron(5s), "");
  EXPECT_EQ(persisted(), "");
  EXPECT_TRUE(cron().ends_with("StartBase"));
}

TEST_F(Rewrites, NewDataAreNotedBehindABaseThatTheLastSwitchPersists) {
  start();
  ask();
  child_ends();
  inside = "EndStream";
  happens = [this] { run_plan(machine, machine.on_switched({}, node), *this); };
  EXPECT_EQ(run(machine.before_new_data({}, node)),
            "EndStream MeasureFiles Persist WaitForJobs MarkOutdated");
  EXPECT_EQ(phase(), FilePhase::kAwaitingData);
}

TEST_F(Rewrites, NoBaseIsBegunWhileAPrimaryOwesData) {
  start();
  node.follows_primary = true;
  run(machine.before_new_data({}, node));
  EXPECT_EQ(cron(), "");
  node.follows_primary = false;
  EXPECT_EQ(cron(),
            "RefreshGates RestoreDir ReadManifest CreateIncrFile LookForOldFiles BeginStream StartBase");
}

TEST_F(Rewrites, HistoryGoesOnlyOnceTheManifestSaysSo) {
  start();
  node.keeps_history = true;
  ask();
  switched();
  child_ends();
  persisted();
  EXPECT_FALSE(machine.may_forget_history(node));
  node.keeps_history = false;
  ASSERT_TRUE(machine.may_forget_history(node));
  fails = "WriteManifest";
  EXPECT_EQ(run(machine.forget_history()), "WriteManifest");
  EXPECT_EQ(reply.verdict, Verdict::kFailed);
}

}  // namespace
}  // namespace skein::append_only
