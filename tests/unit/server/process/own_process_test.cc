// What the server does to its own process. Whatever would outlast a test happens in a child.
#include <fcntl.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <functional>
#include <string>

#include <skein/base/clock.h>
#include <skein/config/config.h>
#include <skein/server/process/background.h>
#include <skein/server/process/cpu_list.h>
#include <skein/server/process/oom_score.h>
#include <skein/server/process/orphans.h>
#include <skein/server/process/pid_file.h>
#include <skein/server/process/process.h>
#include <skein/server/process/stop_signals.h>
#include <skein/server/process/watchdog.h>

#include "files/test_folder.h"
#include "snapshots/path_warnings.h"

namespace skein::test_files {
namespace {

class OwnProcess : public InFolder {
 protected:
  // What a child that runs `work` writes as its errors, and how it ends: "...exit 0" or "...signal 6".
  static std::string in_child(const std::function<void()>& work) {
    const pid_t child = ::fork();
    if (child == 0) {
      const rlimit no_core{0, 0};
      ::setrlimit(RLIMIT_CORE, &no_core);
      ::dup2(::open("said", O_WRONLY | O_CREAT | O_TRUNC, 0600), STDERR_FILENO);
      work();
      std::_Exit(0);
    }
    int status = 0;
    EXPECT_EQ(::waitpid(child, &status, 0), child);
    return read_file("said") + (WIFEXITED(status) ? "exit " + std::to_string(WEXITSTATUS(status))
                                                  : "signal " + std::to_string(WTERMSIG(status)));
  }
  static void tell(const std::string& text) { write_to_log(text + " "); }
  static void tell(std::int64_t number) { tell(std::to_string(number)); }

  // Tells the numbers of the signals that have come through to the node thread.
  static void tell_signals(int descriptor) {
    for (char signal = 0; ::read(descriptor, &signal, 1) == 1;) tell(signal);
  }
  static int catch_while_serving() {
    serve_on();
    return catch_signals().value();
  }
  static int oom_score() { return std::stoi(read_file("/proc/self/oom_score_adj")); }

  Config config_;
};

TEST_F(OwnProcess, OnceTheEndIsAskedForOnlyHupComesThrough) {
  EXPECT_EQ(in_child([] {
              const int signals = catch_while_serving();
              for (const int signal : {SIGHUP, SIGTERM, SIGTERM, SIGQUIT, SIGHUP}) std::raise(signal);
              tell_signals(signals);
            }),
            "1 15 1 exit 0");
}

TEST_F(OwnProcess, AnIntDuringTheLastSaveEndsAtOnceAndRemovesTheHalfWrittenFile) {
  put("temp.rdb", "half");
  EXPECT_EQ(in_child([] {
              catch_while_serving();
              wait_to_stop();
              save_to_stop();
              const HalfWritten file("temp.rdb");
              std::raise(SIGINT);
            }),
            "You insist... exiting now.\nexit 1");
  EXPECT_FALSE(fs::exists("temp.rdb"));
}

TEST_F(OwnProcess, AFileThatHasBeenFinishedStaysThen) {
  put("temp.rdb", "whole");
  EXPECT_EQ(in_child([] {
              catch_while_serving();
              {
                const HalfWritten file("temp.rdb");
              }
              std::raise(SIGINT);
              std::raise(SIGINT);
            }),
            "You insist... exiting now.\nexit 1");
  EXPECT_TRUE(fs::exists("temp.rdb"));
}

TEST_F(OwnProcess, OnceEverythingIsSavedNoSignalChangesTheExitCode) {
  EXPECT_EQ(in_child([] {
              const int signals = catch_while_serving();
              stop_for_good();
              for (const int signal : {SIGINT, SIGINT, SIGTERM}) std::raise(signal);
              tell_signals(signals);
            }),
            "exit 0");
}

TEST_F(OwnProcess, ACrashIsReportedWithTheBuildAndEndsByItsOwnSignal) {
  const std::string said = in_child([&] {
    name_build("this build");
    install_crash_reports(STDERR_FILENO, config_.settings());
    std::raise(SIGABRT);
  });
  EXPECT_TRUE(holds(said, "=== SKEIN BUG REPORT: this build crashed by signal: 6 ===\n------ STACK TRACE"));
  EXPECT_TRUE(said.ends_with("===\nsignal 6")) << said;
}

TEST_F(OwnProcess, TheReportAndTheSignalOfAPanicCanEachBeSwitchedOff) {
  const auto panic = [&] {
    install_crash_reports(STDERR_FILENO, config_.settings());
    std::raise(SIGABRT);
  };
  ASSERT_TRUE(config_.set("crash-log-enabled", "no"));
  EXPECT_EQ(in_child(panic), "signal 6");
  ASSERT_TRUE(config_.set("use-exit-on-panic", "yes"));
  EXPECT_EQ(in_child(panic), "exit 1");
  ASSERT_TRUE(config_.set("crash-log-enabled", "yes"));
  EXPECT_TRUE(in_child(panic).ends_with("===\nexit 1"));
}

TEST_F(OwnProcess, TheWatchdogSaysWhereAThreadIsThatHasNotFedIt) {
  const std::string said = in_child([&] {
    // The first backtrace loads a library, which the server does here and not in a signal's handler.
    install_crash_reports(STDERR_FILENO, config_.settings());
    Watchdog watchdog;
    watchdog.set(milliseconds{20});
    const MonoTime deadline = read_boot_clock() + seconds{60};
    while (fs::file_size("said") == 0 && read_boot_clock() < deadline) ::usleep(1000);
  });
  EXPECT_TRUE(said.starts_with("\n--- WATCHDOG TIMER EXPIRED ---\n")) << said;
  EXPECT_TRUE(said.ends_with("------\nexit 0")) << said;
}

TEST_F(OwnProcess, TheWatchdogIsSilentWithinItsPeriod) {
  EXPECT_EQ(in_child([] {
              Watchdog watchdog;
              watchdog.set(seconds{1000});
              std::raise(SIGALRM);
            }),
            "exit 0");
}

TEST_F(OwnProcess, TheDescriptorLimitIsRaisedForClientsAndTheServersOwnAndNeverLowered) {
  EXPECT_EQ(in_child([] {
              const rlimit few{100, 200};
              ::setrlimit(RLIMIT_NOFILE, &few);
              for (const std::uint32_t clients : {150U, 10U}) {
                tell(raise_descriptor_limit(clients).clients);
                tell(std::to_string(descriptor_limit()));
              }
            }),
            "150 182 10 182 exit 0");
}

TEST_F(OwnProcess, WhereTheSystemGrantsFewerDescriptorsClientsGetWhatIsLeft) {
  EXPECT_EQ(in_child([] {
              const DescriptorRoom room = raise_descriptor_limit(UINT32_MAX);
              tell(room.error.empty() ? "granted" : "refused");
              tell(static_cast<std::int64_t>(descriptor_limit() - room.clients));
            }),
            "refused 32 exit 0");
}

TEST_F(OwnProcess, EndedChildrenOfOthersAreCollectedAndItsOwnLeftToTheirWaiter) {
  EXPECT_EQ(in_child([] {
              const auto ended_child = [] {
                const pid_t child = ::fork();
                if (child == 0) std::_Exit(0);
                siginfo_t ended{};
                ::waitid(P_PID, static_cast<id_t>(child), &ended, WEXITED | WNOWAIT);
                return child;
              };
              const pid_t orphans[] = {ended_child(), ended_child()};
              const pid_t own = ended_child();
              reap_orphans([&](pid_t child) { return child == own; });
              for (const pid_t child : {orphans[0], orphans[1], own})
                tell(::waitpid(child, nullptr, WNOHANG) == child ? "left" : "collected");
            }),
            "collected collected left exit 0");
}

TEST_F(OwnProcess, TheOomScoreFollowsTheRoleAndIsPutBack) {
  const int before = oom_score();
  const auto above = [&](int by) { return std::to_string(std::min(before + 100 + by, 1000)) + " "; };
  ASSERT_TRUE(config_.set("oom-score-adj-values", "10 200 2000"));
  EXPECT_EQ(in_child([&] {
              put("/proc/self/oom_score_adj", above(0));
              OomScore score;
              const auto apply = [&](const char* how, OomScore::Role role) {
                (void)config_.set("oom-score-adj", how);
                tell(score.apply(config_.settings(), role) ? oom_score() : -1);
              };
              apply("relative", OomScore::Role::kPrimary);
              apply("relative", OomScore::Role::kReplica);
              (void)config_.set("oom-score-adj-values", "10 2000 0");
              apply("absolute", OomScore::Role::kReplica);
              apply("no", OomScore::Role::kReplica);
            }),
            above(10) + above(200) + "1000 " + above(0) + "exit 0");
}

TEST_F(OwnProcess, AListOfProcessorsBindsTheThreadAndAnEmptyOrWrongOneDoesNot) {
  EXPECT_EQ(in_child([] {
              const auto processors = [] {
                cpu_set_t set;
                ::sched_getaffinity(0, sizeof set, &set);
                return CPU_COUNT(&set);
              };
              const int before = processors();
              tell(failure_of(set_affinity("")) + failure_of(set_affinity("0-")));
              tell(before - processors());
              tell(set_affinity(std::to_string(::sched_getcpu())) ? processors() : -1);
            }),
            "'0-' is not a valid CPU list (example: 0-3,8-14:2) 0 1 exit 0");
}

TEST_F(OwnProcess, TheStarterOfADaemonEndsWithZeroOnlyOnceThatIsReady) {
  EXPECT_EQ(in_child([] { daemonize().value().tell_ready(); }), "exit 0");
  const std::string said = in_child([] {
    auto starter = daemonize();
    starter->tell_failure("The port is taken");
    std::_Exit(1);
  });
  EXPECT_TRUE(holds(said, "The port is taken"));
  EXPECT_TRUE(said.ends_with("exit 1")) << said;
}

TEST_F(OwnProcess, ADaemonHoldsNoDescriptorOfItsStarterButTheStandardOnes) {
  EXPECT_EQ(in_child([] {
              const int inherited = ::open("lock", O_WRONLY | O_CREAT, 0600);
              close_inherited_descriptors();
              tell(::fcntl(inherited, F_GETFD));
            }),
            "-1 exit 0");
}

TEST_F(OwnProcess, AFolderThatItsUserMayNotWriteIsWarnedOfWhereThereAreSavePoints) {
  fs::create_directory("data");
  fs::permissions("data", fs::perms{0555});
  fs::permissions(".", fs::perms{0755});
  const std::string said = in_child([&] {
    constexpr uid_t kNobody = 65534;
    // Root may write everywhere.
    if (::geteuid() == 0 && ::setuid(kNobody) != 0) return tell("still root");
    for (const char* points : {"", "3600 1"}) {
      (void)config_.set("save", points);
      tell(std::string("save ") + points + ":");
      for (const std::string& line : rdb_path_warnings(config_.settings(), "data/dump.rdb", false))
        tell(line);
    }
  });
  EXPECT_TRUE(
      holds(said, "save : save 3600 1: WARNING: data/ is not writable, but save points are configured."));
}

TEST_F(OwnProcess, ThePidFileOfAKilledServerIsWrittenOverAndOneWithoutAFolderIsAnError) {
  put("pid", "123456789012345\n");
  const auto file = PidFile::write("pid");
  EXPECT_EQ(read_file("pid"), std::to_string(::getpid()) + "\n");
  EXPECT_EQ(failure_of(PidFile::write("none/pid")), "No such file or directory");
}

}  // namespace
}  // namespace skein::test_files
