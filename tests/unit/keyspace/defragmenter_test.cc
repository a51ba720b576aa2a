// In sanitizer builds every allocation is moved, so these tests also find pointers that were not updated.
#include <skein/keyspace/defragmenter.h>

#include <gtest/gtest.h>

#include <skein/keyspace/hash_builder.h>
#include <skein/keyspace/keyspace.h>
#include <skein/keyspace/values/list.h>
#include <skein/keyspace/values/sorted_set.h>
#include <skein/keyspace/values/stream.h>

namespace skein {
namespace {

// The parameter is cluster mode.
class Defragmenting : public testing::TestWithParam<bool> {
 protected:
  static constexpr int kItems = 20'000;
  static std::string name_of(int number) { return "item" + std::to_string(number); }
  static bool survives(int number) { return number % 4 == 0; }

  Database& db() { return keyspace_.db(1); }
  void store(Entry* entry) {
    const std::string key(entry->key());
    db().adopt(db().ref(key), OwnedEntry(entry), KeyEvent::kSet);
  }
  template <typename Object, typename Argument>
  Object& store_object(Encoding encoding, const Argument& argument) {
    store(Entry::create_object("large", encoding, std::make_unique<Object>(argument), std::nullopt));
    return large<Object>();
  }
  template <typename Object>
  Object& large() {
    const KeyRef key = db().ref("large");
    return *static_cast<Object*>(db().object_to_defragment(key, db().peek(key)));
  }
  void erase_most_keys() {
    for (int i = 0; i < kItems; ++i) {
      if (!survives(i)) db().erase(db().ref(name_of(i)));
    }
  }
  // Returns the number of allocations that were moved.
  std::uint64_t run_pass() {
    defragmenter_.reset_statistics();
    while (defragmenter_.step(8)) {
    }
    return defragmenter_.statistics().allocations.hits;
  }

  Keyspace keyspace_{2, GetParam(), 1};
  Defragmenter defragmenter_{keyspace_};
};

INSTANTIATE_TEST_SUITE_P(Modes, Defragmenting, testing::Bool());

TEST_P(Defragmenting, StringsKeepTheirValuesAndExpiriesAndCountAsUnchanged) {
  const auto value_of = [](int i) {
    return std::string(static_cast<std::size_t>(i % 3 * 200), 'v') + name_of(i);
  };
  for (int i = 0; i < kItems; ++i) {
    store(Entry::create(name_of(i), Encoding::kRaw, value_of(i),
                        i % 8 == 0 ? std::optional(UnixMillis{1000}) : std::nullopt));
  }
  erase_most_keys();
  const auto changes = keyspace_.context().unsaved.total();
  EXPECT_GT(run_pass(), kItems / 16U);
  EXPECT_EQ(defragmenter_.statistics().key_hits + defragmenter_.statistics().key_misses, db().size());
  EXPECT_EQ(keyspace_.context().unsaved.total(), changes);
  Entry::Scratch scratch;
  for (int i = 0; i < kItems; i += 4) ASSERT_EQ(db().peek(db().ref(name_of(i)))->bytes(scratch), value_of(i));
  keyspace_.context().now = UnixMillis{2000};
  while (db().expire_some(kItems) != 0) {
  }
  EXPECT_EQ(db().size(), kItems / 8U);
}

TEST_P(Defragmenting, SmallHashesStillExpireTheirFields) {
  for (int i = 0; i < kItems; ++i) {
    HashBuilder builder(db().value_rules());
    builder.put(name_of(i), "field", "value", UnixMillis{1000});
    store(builder.finish(name_of(i)).release());
  }
  erase_most_keys();
  EXPECT_GT(run_pass(), kItems / 16U);
  keyspace_.context().now = UnixMillis{2000};
  for (int i = 0; i < kItems && db().expire_some_fields(); ++i) {
  }
  EXPECT_EQ(db().size(), 0U);
}

TEST_P(Defragmenting, ALargeHashKeepsItsFieldsInTheExpiryQueue) {
  auto& table = store_object<FieldTable>(Encoding::kHashTable, 1U);
  for (int i = 0; i < kItems; ++i) table.put(name_of(i), name_of(-i), UnixMillis{1000 + i % 7});
  for (int i = 0; i < kItems; ++i) {
    if (!survives(i)) table.erase(name_of(i));
  }
  EXPECT_GT(run_pass(), kItems / 16U);
  for (int i = 0; i < kItems; i += 4) {
    ASSERT_EQ(large<FieldTable>().find(name_of(i))->value, name_of(-i));
    ASSERT_TRUE(large<FieldTable>().erase(name_of(i)));
  }
  EXPECT_EQ(large<FieldTable>().expiries(), nullptr);
}

TEST_P(Defragmenting, ALargeSortedSetKeepsItsOrderAndItsIndex) {
  const auto member_of = [](int i) { return std::string(i % 5 == 0 ? 300 : 60, 'm') + name_of(i); };
  auto& set = store_object<SortedSet>(Encoding::kZsetTree, 1U);
  for (int i = 0; i < kItems; ++i) set.put(member_of(i), i);
  for (int i = 0; i < kItems; ++i) {
    if (!survives(i)) set.erase(member_of(i));
  }
  EXPECT_GT(run_pass(), 100U);
  int next = kItems;
  large<SortedSet>().walk(kItems / 4 - 1, kItems, true,
                          [&](const ScoredMember& found) { EXPECT_EQ(found.member, member_of(next -= 4)); });
  EXPECT_EQ(next, 0);
  for (int i = 0; i < kItems; i += 4) {
    ASSERT_EQ(large<SortedSet>().rank(member_of(i)), 0U);
    ASSERT_TRUE(large<SortedSet>().erase(member_of(i)));
  }
}

TEST_P(Defragmenting, ALongListKeepsItsElements) {
  auto& list = store_object<List>(Encoding::kListBuffers, List::Limits{.elements = 1});
  // The elements are long enough to fill many slabs of 64 KiB, which jemalloc uses on ARM64.
  const std::string padding(500, 'x');
  for (int i = 0; i < 4000; ++i) list.push(List::End::kTail, name_of(i) + padding);
  for (std::size_t i = 0; i < 1000; ++i) list.erase(i + 1, 3);
  EXPECT_GT(run_pass(), 100U);
  packed::Element::Scratch scratch;
  for (int i = 0; i < 1000; ++i)
    ASSERT_EQ(large<List>().at(static_cast<std::size_t>(i)).bytes(scratch), name_of(4 * i) + padding);
}

TEST_P(Defragmenting, StreamsKeepTheirEntriesGroupsAndConsumers) {
  constexpr int kStreams = 2000;
  const auto consumer_of = [](std::uint64_t ms) {
    return "a consumer with a long name " + std::to_string(ms % 2);
  };
  const auto length_of = [](int i) -> std::uint64_t { return i == 0 ? 1500 : 3; };
  const auto find_idle = [](StreamGroup& group) {
    return group.find_idle(UnixMillis{9}, SIZE_MAX, [](StreamId) { return true; });
  };
  for (int i = 0; i < kStreams; ++i) {
    auto stream = std::make_unique<Stream>();
    const std::string name = name_of(i);
    const std::string_view pairs[] = {"field", name};
    for (std::uint64_t ms = 1; ms <= length_of(i); ++ms) {
      stream->append({ms, 0}, pairs, {.entries = 1});
      for (const char* group_name : {"", "group"}) {
        StreamGroup& group = stream->groups()[group_name];
        group.add_consumer(consumer_of(ms), UnixMillis{1});
        group.add_pending({{ms, 0}, group.find_consumer(consumer_of(ms)), UnixMillis{1}});
      }
    }
    find_idle(stream->groups()["group"]);
    store(Entry::create_object(name, Encoding::kStream, std::move(stream), std::nullopt));
  }
  erase_most_keys();
  EXPECT_GT(run_pass(), kStreams * 1U);
  for (int i = 0; i < kStreams; i += 4) {
    const std::string key_name = name_of(i);
    const KeyRef key = db().ref(key_name);
    auto change = db().before_change(key);
    auto& stream = change.as<Stream>();
    ASSERT_EQ(stream.groups().size(), 2U);
    for (auto& [name, group] : stream.groups()) {
      const auto ids = find_idle(group);
      ASSERT_EQ(ids.size(), length_of(i));
      for (const StreamId id : ids) {
        ASSERT_TRUE(stream.has(id));
        ASSERT_EQ(group.find_pending(id)->consumer, group.find_consumer(consumer_of(id.ms)));
        ASSERT_TRUE(group.acknowledge(id));
      }
    }
  }
}

TEST_P(Defragmenting, AValueMayBeReplacedOrFlushedBetweenSteps) {
  for (int steps = 0; steps < 40; ++steps) {
    auto& table = store_object<FieldTable>(Encoding::kSetTable, 1U);
    for (int i = 0; i < 500; ++i) table.put(name_of(i));
    defragmenter_.restart();
    for (int i = 0; i < steps; ++i) defragmenter_.step(1);
    if (steps % 2 == 0) static_cast<void>(keyspace_.flush(-1));
    store_object<SortedSet>(Encoding::kZsetTree, 1U).put("member", 1);
    run_pass();
    ASSERT_EQ(large<SortedSet>().score("member"), 1);
  }
}

}  // namespace
}  // namespace skein
