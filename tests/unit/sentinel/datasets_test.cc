// Ranks replicas and detects a primary's lost writes from replication IDs and offsets.
#include <gtest/gtest.h>

#include <skein/sentinel/datasets.h>
#include <skein/sentinel/promotion.h>

#include "watched.h"

namespace skein::sentinel {
namespace {

// The primary has the ID `b`, which left `a` at offset 500.
class SentinelDatasets : public testing::Test, protected Watched {
 protected:
  SentinelDatasets() {
    first_.role = second_.role = Role::kReplica;
    report(primary_, 'b', 600, 'a', 500);
    note_history(primary_, true);
    primary_.is_down = true;
    primary_.went_down = at(1000);
    hear(at(1000));
  }

  static void report(Instance& server, char id, std::uint64_t end, char previous = 0,
                     std::uint64_t previous_end = 0) {
    server.history = History{.id = std::string(40, id),
                             .end = end,
                             .previous_id = std::string(previous == 0 ? 0 : 40, previous),
                             .previous_end = previous_end,
                             .has_backlog = true,
                             .has_keys = true};
    server.end_of_data = server.offset = end;
  }
  void restart_primary(std::uint64_t loaded, std::uint64_t end) {
    primary_.restart = Instance::Restart{primary_.history->id};
    report(primary_, 'c', end, 'b', loaded);
  }
  const Instance* chosen() { return choose_replica(shard, Periods{}, at(1000)).get(); }

  Instance& primary_ = *shard.primary;
  Instance& first_ = *shard.replicas[0];
  Instance& second_ = *shard.replicas[1];
};

TEST_F(SentinelDatasets, ThePrimarysHistoryBeatsEarlierAndLaterBranches) {
  report(second_, 'b', 700);
  report(first_, 'a', 9000);
  EXPECT_EQ(&second_, chosen());
  report(first_, 'c', 9000, 'a', 8000);
  EXPECT_EQ(&second_, chosen());
  report(first_, 'c', 9000, 'b', 650);
  EXPECT_EQ(&second_, chosen());
  first_.priority = 1;
  EXPECT_EQ(&first_, chosen());
}

TEST_F(SentinelDatasets, AnOutdatedSentinelUsesWhatTheReplicasReport) {
  primary_.last_primary_id.clear();
  report(first_, 'b', 9000);
  report(second_, 'c', 800, 'b', 700);
  EXPECT_EQ(&second_, chosen());
}

TEST_F(SentinelDatasets, AnEmptyReplicaBeatsKeysOnlyWithThePrimarysHistory) {
  first_.priority = 1;
  second_.has_keys = true;
  report(first_, 'c', 9000);
  report(second_, 'd', 700);
  EXPECT_EQ(&second_, chosen());
  report(first_, 'b', 600);
  EXPECT_EQ(&first_, chosen());
}

TEST_F(SentinelDatasets, CircularIdsEndTheSearchForAncestors) {
  report(first_, 'c', 100, 'd', 50);
  report(second_, 'd', 50, 'c', 50);
  EXPECT_EQ(DatasetOrder::kAhead, compare_servers(first_, second_));
}

TEST_F(SentinelDatasets, NewWritesOutweighLostOnesOnlyAfterTheFirstSeconds) {
  report(first_, 'b', 700);
  restart_primary(600, 650);
  EXPECT_TRUE(has_lost_writes(first_, false));
  report(primary_, 'c', 9000, 'b', 600);
  EXPECT_TRUE(has_lost_writes(first_, true));
  EXPECT_FALSE(has_lost_writes(first_, false));
}

TEST_F(SentinelDatasets, AnAbandonedHistoryIsNoLossOfTheRestart) {
  report(first_, 'a', 9000);
  restart_primary(600, 600);
  EXPECT_FALSE(has_lost_writes(first_, true));
}

TEST_F(SentinelDatasets, AnAofIsComparedWithTheReplicasLastWrite) {
  primary_.aof_enabled = true;
  report(first_, 'b', 700);
  restart_primary(600, 600);
  EXPECT_FALSE(has_lost_writes(first_, true));
  first_.history->last_write = 600;
  EXPECT_FALSE(has_lost_writes(first_, true));
  first_.history->last_write = 601;
  EXPECT_TRUE(has_lost_writes(first_, true));
  report(primary_, 'c', 650, 'b', 600);
  EXPECT_FALSE(has_lost_writes(first_, true)) << "a failover would lose more than it saves";
  report(primary_, 'c', 100, 'd', 100);
  EXPECT_TRUE(has_lost_writes(first_, true)) << "the AOF is older than any history that the Sentinel knows";
  report(primary_, 'c', 0);
  EXPECT_FALSE(has_lost_writes(first_, true)) << "Redis restores no offset from an AOF";
}

}  // namespace
}  // namespace skein::sentinel
