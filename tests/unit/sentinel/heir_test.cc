// The choice of an heir where replicas have not got the primary's data.
#include <gtest/gtest.h>

#include <skein/sentinel/attempt.h>
#include <skein/sentinel/promotion.h>

#include "watched.h"

namespace skein::sentinel {
namespace {

// The primary is down since 1000 s, and the first replica, which would be chosen, has never had its data.
struct Emptied : Watched {
  Emptied() : empty(*shard.replicas[0]), full(*shard.replicas[1]) {
    shard.primary->is_down = true;
    shard.primary->went_down = at(1000);
    empty.lacks_data = true;
    empty.priority = 1;
  }
  const Instance* heir(int second) {
    hear(at(second));
    return choose_replica(shard, Periods{}, at(second)).get();
  }

  Instance& empty;
  Instance& full;
};

TEST(Heir, IsTheOneWithTheData) {
  Emptied it;
  EXPECT_EQ(&it.full, it.heir(1001));
}

TEST(Heir, HasASoundDiskUnlessThatCostsWrites) {
  Watched it;
  Instance& failing = *it.shard.replicas[0];
  Instance& sound = *it.shard.replicas[1];
  failing.disk_fails = it.shard.primary->is_down = true;
  failing.offset = sound.offset = 100;
  it.hear(it.at(1000));
  const auto heir = [&] { return choose_replica(it.shard, Periods{}, it.at(1000)).get(); };
  EXPECT_EQ(&sound, heir());
  ++failing.offset;
  EXPECT_EQ(&failing, heir());
  it.shard.primary->is_down = false;
  EXPECT_EQ(&sound, heir()) << "a primary that hands over lets it catch up";
}

TEST(Heir, IsTheOnePromotedByHandThatHasAllAndMore) {
  Watched it;
  Instance& behind = *it.shard.replicas[0];
  Instance& promoted = *it.shard.replicas[1];
  it.shard.primary->is_down = true;
  behind.role = Role::kReplica;
  behind.offset = 100;
  behind.history = History{.id = it.one, .end = 100};
  promoted.role = Role::kPrimary;
  promoted.offset = 0;
  promoted.history =
      History{.id = it.other, .end = 900, .previous_id = it.one, .previous_end = 200, .has_backlog = true};
  it.hear(it.at(1000));
  const auto heir = [&] { return choose_replica(it.shard, Periods{}, it.at(1000)).get(); };
  EXPECT_EQ(&promoted, heir());
  promoted.history->previous_id = std::string(40, 'c');
  EXPECT_EQ(&behind, heir());
}

TEST(Heir, IsAwaitedWithThePrimarysData) {
  Emptied it;
  it.full.lacks_data = true;
  EXPECT_EQ(nullptr, it.heir(1179));
  EXPECT_EQ(it.at(1180), data_wait_deadline(it.shard, Periods{}, it.at(1179)));
  EXPECT_EQ(NextAttempt::kNoData, check_next_attempt(it.shard, Periods{}, it.at(1179)));
  EXPECT_EQ(&it.empty, it.heir(1180));
  EXPECT_EQ(NextAttempt::kNow, check_next_attempt(it.shard, Periods{}, it.at(1180)));
}

TEST(Heir, IsAtOnceWhomAPersonWants) {
  Emptied it;
  it.full.lacks_data = it.shard.is_forced = true;
  EXPECT_EQ(&it.empty, it.heir(1001));
  // A primary that answers hands over to it when it has got the data.
  it.shard.primary->is_down = false;
  EXPECT_EQ(&it.empty, it.heir(1002));
  it.shard.is_forced = false;
  EXPECT_EQ(nullptr, it.heir(1002));
}

TEST(Heir, IsNobodyWhomTheOnlyDataSetWouldFollow) {
  Emptied it;
  it.full.priority = 0;
  EXPECT_EQ(nullptr, it.heir(1001));
  EXPECT_EQ(nullptr, it.heir(2000));
  it.full.is_down = true;
  EXPECT_EQ(&it.empty, it.heir(2000));
  // Old data are better than none.
  it.full.is_down = false;
  it.full.priority = 100;
  it.full.link_down = seconds{10'000};
  EXPECT_EQ(nullptr, it.heir(1179));
  EXPECT_EQ(&it.full, it.heir(1180));
}

}  // namespace
}  // namespace skein::sentinel
