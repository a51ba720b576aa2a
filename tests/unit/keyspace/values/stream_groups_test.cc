// Items in runs, and what a group and its consumers have of the same entries.
#include <skein/keyspace/values/stream_groups.h>

#include <map>

#include <gtest/gtest.h>

#include <skein/base/random.h>

namespace skein {
namespace stream_groups_test {

struct Numbered {
  StreamId id;
  std::uint64_t value;
};

TEST(SortedRuns, HoldWhatAMapHolds) {
  SortedRuns<Numbered> runs;
  std::map<StreamId, std::uint64_t> model;
  Random random{5};
  for (std::uint64_t step = 0; step < 20'000; ++step) {
    // At the end, anywhere, and gone from the front.
    const StreamId id{random.below(3) == 0 ? random.below(900) : step / 20, random.below(3)};
    if (random.below(5) < 3) {
      if (model.emplace(id, step).second) runs.insert({id, step});
    } else {
      const StreamId gone = random.below(2) == 0 || model.empty() ? id : model.begin()->first;
      EXPECT_EQ(runs.erase(gone), model.erase(gone) > 0);
    }
    ASSERT_EQ(runs.size(), model.size());
    const auto expected = model.lower_bound(id);
    const Numbered* found = runs.at_or_after(id);
    ASSERT_EQ(found == nullptr, expected == model.end());
    if (found != nullptr) {
      ASSERT_EQ(found->id, expected->first);
      ASSERT_EQ(found->value, expected->second);
    }
  }
  auto expected = model.lower_bound({500, 0});
  runs.walk({500, 0}, [&](const Numbered& item) {
    EXPECT_EQ(item.id, (expected++)->first);
    return true;
  });
  EXPECT_EQ(expected, model.end());
}

TEST(StreamGroups, AnEntryIsInTheGroupAndWithOneConsumer) {
  StreamGroup group;
  StreamConsumer& one = *group.add_consumer("one", UnixMillis{1});
  StreamConsumer& two = *group.add_consumer("two", UnixMillis{1});
  EXPECT_EQ(group.add_consumer("one", UnixMillis{2}), nullptr);
  for (std::uint64_t i = 1; i <= 200; ++i)
    group.add_pending({.id = {i, 0}, .consumer = i % 2 != 0 ? &one : &two});
  group.reassign(*group.find_pending({7, 0}), two);
  EXPECT_EQ(one.pending.size(), 99U);
  EXPECT_EQ(two.pending.size(), 101U);
  EXPECT_TRUE(group.acknowledge({7, 0}));
  EXPECT_FALSE(group.acknowledge({7, 0}));
  EXPECT_EQ(two.pending.size(), 100U);

  // A copy has consumers of its own.
  const StreamGroup copy(group);
  group.remove_consumer(one);
  EXPECT_EQ(group.pending().size(), 100U);
  EXPECT_EQ(copy.pending().size(), 199U);
  copy.pending().walk({}, [&](const PendingEntry& entry) {
    EXPECT_EQ(&copy.consumers().find(entry.consumer->name)->second, entry.consumer);
    return true;
  });
}

}  // namespace stream_groups_test
}  // namespace skein
