// Whether a replica that says it is a primary may be made a replica again, by what both servers' INFO tells.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include <skein/sentinel/conflict.h>
#include <skein/sentinel/info_report.h>
#include <skein/sentinel/sentinel.h>
#include <skein/sentinel/shard.h>

namespace skein::sentinel {
namespace {

constexpr MonoTime kMoment{seconds{100'000}};
const std::string kOldHistory(40, 'a');  // the history before the site was lost
const std::string kPromotedHistory(40, 'b');
const std::string kNewHistory(40, 'c');

// What redis-server 7.0 and Skein say alike.
struct InfoFacts {
  std::string role = "master";
  std::string id;
  std::uint64_t end = 0;
  std::string former{};
  std::int64_t second = -1;
  int uptime = 1000;
  bool counts = true;
  bool has_keys = true;
  std::string more{};
};

std::string info(const InfoFacts& facts) {
  return fmt::format(
      "# Server\r\nuptime_in_seconds:{}\r\n# Persistence\r\n{}# Replication\r\nrole:{}\r\nmaster_replid:{}\r\n"
      "master_replid2:{}\r\nmaster_repl_offset:{}\r\nsecond_repl_offset:{}\r\nrepl_backlog_active:{}\r\n"
      "# Keyspace\r\n{}",
      facts.uptime, facts.more, facts.role, facts.id,
      facts.former.empty() ? std::string(40, '0') : facts.former, facts.end, facts.second,
      facts.counts ? 1 : 0, facts.has_keys ? "db0:keys=1,expires=0,avg_ttl=0\r\n" : "");
}

class PromotedByHand : public testing::Test {
 protected:
  PromotedByHand() {
    shard_.primary = std::make_shared<Instance>(shard_, Instance::Kind::kPrimary, "shop", Address{});
    replica_ = add();
  }

  std::shared_ptr<Instance> add() {
    return shard_.replicas.emplace_back(
        std::make_shared<Instance>(shard_, Instance::Kind::kReplica, "replica", Address{}));
  }

  static void say(Instance& server, const InfoFacts& facts) {
    const InfoReport report = read_info(info(facts));
    server.role = *report.role;
    server.history = report.history;
    server.is_loading = report.is_loading;
    server.started = kMoment - report.uptime;
  }
  Conflict judge(const InfoFacts& replica, const InfoFacts& primary) {
    say(*replica_, replica);
    say(*shard_.primary, primary);
    return check_conflict(*replica_);
  }

  // It got the old history up to 500, and was written to.
  const InfoFacts promoted_{
      .id = kPromotedHistory, .end = 800, .former = kOldHistory, .second = 501, .uptime = 9000};

  Shard shard_;
  std::shared_ptr<Instance> replica_;
};

TEST_F(PromotedByHand, ReplacesAPrimaryThatHasNothingElse) {
  EXPECT_EQ(Conflict::kHasAll,
            judge(promoted_,
                  {.id = kNewHistory, .end = 400, .former = kOldHistory, .second = 401, .uptime = 5}));
  EXPECT_EQ(Conflict::kHasAll, judge(promoted_, {.id = kOldHistory, .end = 500, .uptime = 9000}));
  EXPECT_EQ(Conflict::kHasAll,
            judge(promoted_, {.id = kNewHistory, .uptime = 5, .counts = false, .has_keys = false}));
}

TEST_F(PromotedByHand, ReplacesAPrimaryThatHasOnlySentPings) {
  InfoFacts returned{.id = kNewHistory, .end = 428, .former = kOldHistory, .second = 401, .uptime = 20};
  EXPECT_EQ(Conflict::kDiverged, judge(promoted_, returned));
  returned.more = "rdb_changes_since_last_save:0\r\nrdb_saves:0\r\n";
  EXPECT_EQ(Conflict::kHasAll, judge(promoted_, returned));
  returned.more = "rdb_changes_since_last_save:0\r\nrdb_saves:1\r\n";
  EXPECT_EQ(Conflict::kDiverged, judge(promoted_, returned));
}

TEST_F(PromotedByHand, WaitsForAPersonWhereBothWereWrittenTo) {
  EXPECT_EQ(Conflict::kDiverged,
            judge(promoted_,
                  {.id = kNewHistory, .end = 410, .former = kOldHistory, .second = 401, .uptime = 5}));
  EXPECT_EQ(Conflict::kDiverged, judge(promoted_, {.id = kOldHistory, .end = 501, .uptime = 9000}));
  // From an append-only file redis-server learns no history.
  EXPECT_EQ(Conflict::kDiverged, judge(promoted_, {.id = kNewHistory, .uptime = 5, .counts = false}));
  // Alone for so long that its history has begun anew.
  EXPECT_EQ(Conflict::kDiverged,
            judge({.id = kPromotedHistory, .end = 800, .uptime = 9000, .counts = false},
                  {.id = kNewHistory, .end = 400, .former = kOldHistory, .second = 401, .uptime = 5}));
}

TEST_F(PromotedByHand, IsAReplicaAgainWhereNothingIsLost) {
  const InfoFacts unused{
      .id = kPromotedHistory, .end = 500, .former = kOldHistory, .second = 501, .uptime = 9000};
  EXPECT_EQ(Conflict::kNone, judge(unused, {.id = kOldHistory, .end = 700, .uptime = 9000}));
  EXPECT_EQ(Conflict::kNone, judge({.id = kPromotedHistory, .counts = false, .has_keys = false},
                                   {.id = kOldHistory, .end = 700}));
}

TEST_F(PromotedByHand, IsNoServerThatLostItsPlaceToAnother) {
  const InfoFacts heir{
      .id = kPromotedHistory, .end = 800, .former = kOldHistory, .second = 501, .uptime = 9000};
  EXPECT_EQ(Conflict::kNone, judge({.id = kOldHistory, .end = 600, .uptime = 9000}, heir))
      << "it was cut off";
  const InfoFacts restarted{.id = kNewHistory, .end = 410, .former = kOldHistory, .second = 401, .uptime = 5};
  EXPECT_EQ(Conflict::kNone, judge(restarted, heir));
  replica_->past.was_replaced = true;
  EXPECT_EQ(Conflict::kNone, judge({.id = kNewHistory, .end = 800, .uptime = 10'000}, heir)) << "for long";
}

// Without a `replicaof`, as after a power cut.
TEST_F(PromotedByHand, IsNoReplicaThatWasStartedAsAPrimary) {
  EXPECT_EQ(Conflict::kNone, judge({.id = kPromotedHistory, .uptime = 30, .counts = false},
                                   {.id = kNewHistory, .uptime = 5, .counts = false}));
  EXPECT_EQ(Conflict::kNone,
            judge({.id = kPromotedHistory, .end = 500, .former = kOldHistory, .second = 501, .uptime = 30},
                  {.id = kNewHistory, .end = 700, .former = kOldHistory, .second = 401, .uptime = 5}));
}

TEST_F(PromotedByHand, CountsOnlyWhileThePrimaryWasAway) {
  const InfoFacts other{.id = kOldHistory, .end = 700, .uptime = 9000};
  replica_->past.followed_until = kMoment - seconds{20};
  EXPECT_EQ(Conflict::kNone, judge(promoted_, other));
  shard_.primary->last_silent = kMoment - seconds{15};
  EXPECT_EQ(Conflict::kDiverged, judge(promoted_, other));
}

TEST_F(PromotedByHand, IsJudgedAsEverWhereServersTellNothing) {
  say(*replica_, promoted_);
  shard_.primary->history = read_info("role:master\r\n# Keyspace\r\ndb0:keys=1\r\n").history;
  EXPECT_EQ(Conflict::kNone, check_conflict(*replica_));
}

TEST_F(PromotedByHand, IsNoneAnyMoreOnceThePrimaryFollowsIt) {
  replica_->address = {"10.0.0.2", "10.0.0.2", 6379};
  EXPECT_EQ(Conflict::kDiverged, judge(promoted_, {.id = kOldHistory, .end = 501, .uptime = 9000}));
  shard_.primary->role = Role::kReplica;
  shard_.primary->primary_host = "10.0.0.2";
  shard_.primary->primary_port = 6379;
  EXPECT_EQ(Conflict::kNone, check_conflict(*replica_));
}

TEST_F(PromotedByHand, DoesNotReplaceAPrimaryThatClientsHaveEmptied) {
  replica_->past.was_replaced = true;
  EXPECT_EQ(Conflict::kNone,
            judge({.id = kOldHistory, .end = 14},
                  {.id = kNewHistory, .end = 50, .former = kOldHistory, .second = 1, .has_keys = false}));
}

TEST_F(PromotedByHand, IsOneOfTwo) {
  const auto other = add();
  say(*other, {.id = kNewHistory, .end = 900, .former = kOldHistory, .second = 501, .uptime = 9000});
  EXPECT_EQ(Conflict::kDiverged, judge(promoted_, {.id = kOldHistory, .end = 500, .uptime = 9000}));
}

TEST_F(PromotedByHand, TakesOverWhereThePrimaryIsGone) {
  shard_.primary->is_down = true;
  replica_->past.followed_until = kMoment - seconds{20};
  EXPECT_EQ(Conflict::kHasAll, judge(promoted_, {.id = kOldHistory, .end = 700}));
  const auto other = add();
  say(*other, {.id = kNewHistory, .end = 900, .former = kOldHistory, .second = 501, .uptime = 9000});
  EXPECT_EQ(Conflict::kDiverged, judge(promoted_, {.id = kOldHistory, .end = 700}));
}

// What stands in a comment may be out of date: redis-sentinel has written the rest of the file meanwhile.
TEST(KeptPromotions, AreReadAgainAndRefuseNoStart) {
  Sentinel sentinel(Random(1), {kMoment, {1'700'000'000'000}});
  const std::vector<std::string> kept{"#skein:promoted-by-hand", "shop", "10.0.0.2", "6379"};
  const std::vector<std::string> undecided{"#skein:promoted-by-hand", "shop", "10.0.0.3", "6379",
                                           "undecided"};
  for (const auto& statement :
       std::vector<std::vector<std::string>>{{"monitor", "shop", "10.0.0.1", "6379", "2"},
                                             {"known-replica", "shop", "10.0.0.2", "6379"},
                                             {"known-replica", "shop", "10.0.0.3", "6379"},
                                             kept,
                                             undecided,
                                             {"#skein:promoted-by-hand", "shop", "10.0.0.1", "6379"},
                                             {"#skein:promoted-by-hand", "gone", "10.0.0.2", "6379"},
                                             {"#skein:of-a-later-version", "shop"}})
    EXPECT_TRUE(sentinel.apply_line(statement, [](const std::string&) { return true; })) << statement[0];
  // Nobody has answered yet.
  (void)sentinel.start(26379, {kMoment, {1'700'000'000'000}});
  (void)sentinel.tick({kMoment + seconds{1}, {1'700'000'001'000}});
  const auto written = sentinel.generate_lines();
  EXPECT_EQ(std::count(written.begin(), written.end(), kept), 1);
  EXPECT_EQ(std::count(written.begin(), written.end(), undecided), 1);
  EXPECT_EQ(std::count_if(written.begin(), written.end(), [](const auto& line) { return line[0][0] == '#'; }),
            2);
}

TEST(InfoReport, TellsNoHistoryWhileDataAreLoaded) {
  const InfoFacts facts{.id = kOldHistory, .end = 700};
  EXPECT_TRUE(read_info(info(facts)).history);
  InfoFacts loading = facts;
  loading.more = "loading:1\r\n";
  EXPECT_FALSE(read_info(info(loading)).history);
  EXPECT_TRUE(read_info(info(loading)).is_loading);
}

}  // namespace
}  // namespace skein::sentinel
