// TERM, INT, QUIT and HUP, which the test's process sends itself.
#include "shutdown/signals.h"

#include <array>
#include <csignal>
#include <optional>
#include <string>

#include <skein/server/process/stop_signals.h>

#include "life/driven_node.h"

namespace skein::test_files {
namespace {

class Signalled : public DrivenNode {
 protected:
  static constexpr std::array kCaught{SIGTERM, SIGINT, SIGQUIT, SIGHUP};

  void SetUp() override {
    for (std::size_t i = 0; i < kCaught.size(); ++i) ::sigaction(kCaught[i], nullptr, &before_[i]);
    ASSERT_TRUE(start({{"save", "3600 1"}, {"shutdown-timeout", "1000"}}));
    // The stage is the process's, and other tests have ended their nodes.
    serve_on();
    signals_.emplace(Signals::Parts{node_->loop, node_->config, log_, node_->turn, node_->shutdown,
                                    node_->stopping, node_->settings_effects, node_->role, node_->status});
    ASSERT_TRUE(signals_->start());
    ASSERT_EQ(say("SET a 1"), kOk);
  }
  void TearDown() override {
    for (std::size_t i = 0; i < kCaught.size(); ++i) ::sigaction(kCaught[i], &before_[i], nullptr);
    signals_.reset();
  }

  // Whether the node has ended by it.
  bool ends_by(int signal) {
    std::raise(signal);
    run_ready();
    return has_ended();
  }
  void let_a_replica_lag() {
    attach_replica(replica_);
    ASSERT_EQ(say("SET b 2"), kOk);
  }

  std::array<struct sigaction, kCaught.size()> before_{};
  std::optional<Signals> signals_;
};

TEST_F(Signalled, TermSavesAndEnds) {
  EXPECT_TRUE(ends_by(SIGTERM));
  EXPECT_TRUE(has_logged("Received SIGTERM scheduling shutdown..."));
  EXPECT_EQ(names_in("."), "dump.rdb log");
}

TEST_F(Signalled, IntEndsAsItsOwnDirectiveSays) {
  ASSERT_EQ(say("CONFIG SET shutdown-on-sigint nosave shutdown-on-sigterm save"), kOk);
  EXPECT_TRUE(ends_by(SIGINT));
  EXPECT_EQ(names_in("."), "log");
}

TEST_F(Signalled, QuitEndsAsTheDirectiveForTermSays) {
  let_a_replica_lag();
  obstruct_saves();
  ASSERT_EQ(say("CONFIG SET shutdown-on-sigterm \"now force\""), kOk);
  EXPECT_TRUE(ends_by(SIGQUIT));
  EXPECT_TRUE(has_logged("Received SIGQUIT scheduling shutdown..."));
}

TEST_F(Signalled, ASecondTermLeavesTheWaitForReplicasAloneAndAnIntEndsIt) {
  let_a_replica_lag();
  ASSERT_FALSE(ends_by(SIGTERM));
  ASSERT_FALSE(ends_by(SIGTERM));
  EXPECT_TRUE(ends_by(SIGINT));
  EXPECT_EQ(names_in("."), "dump.rdb log");
}

TEST_F(Signalled, TermBehindAClientsShutdownChangesNothing) {
  let_a_replica_lag();
  ASSERT_EQ(say("CONFIG SET shutdown-on-sigterm now"), kOk);
  ASSERT_FALSE(shut_down());
  EXPECT_FALSE(ends_by(SIGTERM));
  EXPECT_TRUE(has_logged("Received SIGTERM: shutting down already"));
}

TEST_F(Signalled, AfterAnEndThatFailedTheNextTermAsksAgain) {
  obstruct("dump.rdb");
  ASSERT_FALSE(ends_by(SIGTERM));
  EXPECT_TRUE(has_logged("SIGTERM received but errors trying to shut down the server"));
  fs::remove_all("dump.rdb");
  EXPECT_TRUE(ends_by(SIGTERM));
}

TEST_F(Signalled, AfterAnAbortTheNextTermAsksAgain) {
  let_a_replica_lag();
  ASSERT_FALSE(ends_by(SIGTERM));
  ASSERT_EQ(say("SHUTDOWN ABORT\nCONFIG SET shutdown-timeout 0"), "+OK\r\n+OK\r\n");
  EXPECT_TRUE(ends_by(SIGTERM));
}

TEST_F(Signalled, HupBeginsANewLogWhereTheOldOneWasMovedAway) {
  fs::rename("log", "log.1");
  EXPECT_FALSE(ends_by(SIGHUP));
  EXPECT_TRUE(has_logged("Received SIGHUP, log file opened again"));
  EXPECT_FALSE(holds(read_file("log.1"), "SIGHUP"));
}

}  // namespace
}  // namespace skein::test_files
