// The files that outlive a process for Sentinels' sake: a Sentinel's state, and a primary's resignation.
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <skein/server/sentinel/write_fence.h>

#include "components_fixture.h"
#include "sentinel/state_store.h"

namespace skein {
namespace {

// A configuration file that is missing stands for one that cannot be written: root may write any.
class StateOfSentinel : public ComponentsTest {
 protected:
  using Statements = SentinelStateStore::Statements;

  static std::vector<std::string> monitor(const char* port, const char* quorum = "2") {
    return {"monitor", "shard", "127.0.0.1", port, quorum};
  }
  // What counts at a start with this configuration, or the error as its one statement.
  Statements start_with(const Statements& configured) {
    store_ = SentinelStateStore("sentinel.conf", "sentinel.state");
    notice_.clear();
    std::vector<ForeignLine> lines;
    for (const auto& words : configured) lines.push_back({words, {"sentinel.conf", 1}});
    const auto read = store_.read(lines, notice_);
    if (!read) return {{read.error().message()}};
    Statements found;
    for (const ForeignLine& line : *read) found.push_back(line.words);
    return found;
  }
  void keep_a_failover_beside() {
    start_with(configured_);
    ASSERT_TRUE(store_.save(learnt_));
  }

  const Statements configured_{monitor("7001")};
  const Statements learnt_{monitor("7002"), {"current-epoch", "5"}};
  SentinelStateStore store_{"", ""};
  std::string notice_;
};

TEST_F(StateOfSentinel, GoesIntoTheConfigurationBetweenTheOperatorsLines) {
  std::ofstream("sentinel.conf") << "# mine\nsentinel monitor shard 127.0.0.1 7001 2\nport 7100\n";
  EXPECT_EQ(start_with(configured_), configured_);
  EXPECT_EQ(notice_, "");
  ASSERT_TRUE(store_.save(learnt_));
  EXPECT_EQ(read_file("sentinel.conf"),
            "# mine\nsentinel monitor shard 127.0.0.1 7002 2\nport 7100\nsentinel current-epoch 5\n");
  EXPECT_EQ(store_.trouble(), "");
  EXPECT_FALSE(std::filesystem::exists("sentinel.state"));
}

TEST_F(StateOfSentinel, IsKeptBesideAConfigurationThatCannotBeWrittenAndFoundAgain) {
  keep_a_failover_beside();
  EXPECT_EQ(store_.trouble(), "No such file or directory");
  EXPECT_FALSE(std::filesystem::exists("sentinel.conf"));
  EXPECT_EQ(start_with(configured_), learnt_);
  EXPECT_THAT(notice_, HasSubstr("Loading the Sentinel state from sentinel.state"));
}

TEST_F(StateOfSentinel, AnOperatorsNewQuorumCountsWithThePrimaryThatWasLearnt) {
  keep_a_failover_beside();
  EXPECT_EQ(start_with({monitor("7001", "3")}), (Statements{monitor("7002", "3"), {"current-epoch", "5"}}));
}

TEST_F(StateOfSentinel, TheOtherFileGoesOnceTheConfigurationCanBeWritten) {
  keep_a_failover_beside();
  std::ofstream("sentinel.conf") << "port 7100\n";
  ASSERT_TRUE(store_.save(learnt_));
  EXPECT_EQ(store_.trouble(), "");
  EXPECT_FALSE(std::filesystem::exists("sentinel.state"));
}

TEST_F(StateOfSentinel, AFileThatWasCutShortEndsTheStartAndAnEmptyOneDoesNot) {
  keep_a_failover_beside();
  std::filesystem::resize_file("sentinel.state", std::filesystem::file_size("sentinel.state") - 2);
  EXPECT_EQ(start_with(configured_), Statements{{"sentinel.state: the file is truncated"}});
  std::filesystem::resize_file("sentinel.state", 0);
  EXPECT_EQ(start_with(configured_), configured_);
}

// The file names programs that the Sentinel runs.
TEST_F(StateOfSentinel, AFileThatOthersMayWriteIsNeitherReadNorWritten) {
  keep_a_failover_beside();
  std::filesystem::permissions("sentinel.state", std::filesystem::perms::group_write,
                               std::filesystem::perm_options::add);
  EXPECT_EQ(start_with(configured_), configured_);
  EXPECT_EQ(notice_, "Ignoring sentinel.state: it must be a regular file that only this user can write");
  EXPECT_FALSE(store_.save(learnt_));
}

TEST_F(StateOfSentinel, ALinkInItsPlaceIsNotFollowed) {
  keep_a_failover_beside();
  std::filesystem::rename("sentinel.state", "elsewhere");
  std::filesystem::create_symlink("elsewhere", "sentinel.state");
  const std::string before = read_file("elsewhere");
  EXPECT_EQ(start_with(configured_), configured_);
  EXPECT_FALSE(store_.save(configured_));
  EXPECT_EQ(read_file("elsewhere"), before);
}

class ResignationOfPrimary : public ComponentsTest {
 protected:
  ResignationOfPrimary() {
    settings_.dir = folder_;
    settings_.port = 7001;
  }

  WriteFence at_next_start() {
    WriteFence found(settings_);
    found.load();
    return found;
  }
  static void date_back(seconds by) {
    std::filesystem::last_write_time(".resigned-7001", std::filesystem::file_time_type::clock::now() - by);
  }

  Settings settings_;
  WriteFence write_fence_{settings_};
  const std::vector<sentinel::Address> heir_{{"127.0.0.1", {}, 7002}};
};

TEST_F(ResignationOfPrimary, IsFoundByTheNextStartUnlessItWasWithdrawn) {
  EXPECT_FALSE(at_next_start().is_armed());
  write_fence_.arm("asked", heir_);
  EXPECT_TRUE(at_next_start().is_armed());
  write_fence_.take_effect(read_boot_clock());
  write_fence_.disarm();
  EXPECT_FALSE(write_fence_.refuses_until());
  EXPECT_FALSE(at_next_start().is_armed());
}

TEST_F(ResignationOfPrimary, IsNotThatOfAnotherServerInTheSameFolder) {
  write_fence_.arm("asked", heir_);
  settings_.port = 7003;
  EXPECT_FALSE(at_next_start().is_armed());
}

TEST_F(ResignationOfPrimary, OneOlderThanAMinuteIsRemoved) {
  write_fence_.arm("asked", heir_);
  date_back(seconds{61});
  EXPECT_FALSE(at_next_start().is_armed());
  EXPECT_FALSE(std::filesystem::exists(".resigned-7001"));
}

TEST_F(ResignationOfPrimary, OneThatNamesTheNewPrimaryDoesNotExpire) {
  write_fence_.on_promoted(heir_[0]);
  date_back(seconds{86'400});
  EXPECT_TRUE(at_next_start().is_armed());
}

TEST_F(ResignationOfPrimary, OneFromTheFutureOfAClockThatWasSetBackDoesNotCount) {
  write_fence_.arm("asked", heir_);
  date_back(seconds{-3600});
  EXPECT_FALSE(at_next_start().is_armed());
}

TEST_F(ResignationOfPrimary, IsRenewedAfterALongSaveWithItsHeir) {
  write_fence_.renew();
  EXPECT_FALSE(at_next_start().is_armed());
  write_fence_.arm("asked", heir_);
  date_back(seconds{61});
  write_fence_.renew();
  EXPECT_TRUE(at_next_start().is_armed());
  write_fence_.on_promoted(heir_[0]);
  write_fence_.renew();
  EXPECT_TRUE(at_next_start().is_over(heir_, {}, read_boot_clock()));
}

TEST_F(ResignationOfPrimary, EndsAfterThirtySeconds) {
  const MonoTime now = read_boot_clock();
  write_fence_.arm("asked", heir_);
  write_fence_.take_effect(now);
  EXPECT_FALSE(write_fence_.is_over({}, {}, now + milliseconds{29'999}));
  EXPECT_TRUE(write_fence_.is_over({}, {}, now + seconds{30}));
}

TEST_F(ResignationOfPrimary, EndsAfterAnAbortedFailoverWhenAllCandidatesAreReplicas) {
  const MonoTime now = read_boot_clock();
  const std::vector<sentinel::Address> both{heir_[0], {"127.0.0.1", {}, 7003}};
  write_fence_.arm("asked", both);
  write_fence_.on_aborted();
  auto restarted = at_next_start();
  restarted.take_effect(now);
  EXPECT_FALSE(restarted.is_over(both, {}, now + seconds{1}));
  EXPECT_FALSE(restarted.is_over(heir_, {}, now + seconds{3}));
  EXPECT_TRUE(restarted.is_over(both, {}, now + seconds{3}));
}

TEST_F(ResignationOfPrimary, EndsAfterARestartWhenTheAskedSentinelAndAllCandidatesAreBack) {
  write_fence_.arm("asked", heir_);
  auto restarted = at_next_start();
  const MonoTime now = read_boot_clock() + seconds{5};
  restarted.take_effect(now);
  std::vector<sentinel::Hello> heard(1);
  heard[0].run_id = "other";
  EXPECT_FALSE(restarted.is_over(heir_, heard, now));
  heard[0].run_id = "asked";
  EXPECT_FALSE(restarted.is_over(heir_, heard, now + seconds{1}));  // A promotion may still be on its way.
  EXPECT_FALSE(restarted.is_over({}, heard, now + seconds{2}));
  EXPECT_TRUE(restarted.is_over(heir_, heard, now + seconds{2}));
}

TEST_F(ResignationOfPrimary, EndsSoonerOnlyWhenTheHeirIsAReplicaAgain) {
  const MonoTime now = read_boot_clock();
  const std::vector<sentinel::Address> others{{"127.0.0.1", {}, 7003}, {"", {}, 0}};
  write_fence_.arm("asked", heir_);
  EXPECT_FALSE(write_fence_.is_over(others, {}, now));
  write_fence_.on_promoted(heir_[0]);
  EXPECT_FALSE(write_fence_.is_over(others, {}, now));
  EXPECT_TRUE(write_fence_.is_over(heir_, {}, now));
}

}  // namespace
}  // namespace skein
