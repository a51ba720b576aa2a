#include <skein/keyspace/keyspace.h>

#include <map>
#include <set>

#include <skein/base/memory.h>
#include <skein/keyspace/string_entry.h>
#include <skein/keyspace/strings.h>

namespace skein {
namespace {

class DatabaseTest : public testing::TestWithParam<bool> {
 protected:
  DatabaseTest() { keyspace_.context().now = {1'000'000}; }

  std::optional<std::string> get(std::string_view key) {
    const Entry* entry = db().find(db().ref(key), Use::kRead);
    if (entry == nullptr) return std::nullopt;
    Entry::Scratch scratch;
    return std::string(entry->bytes(scratch));
  }
  Database& db() { return keyspace_.db(0); }
  void set_now(std::int64_t millis) { keyspace_.context().now = {millis}; }

  Keyspace keyspace_{2, GetParam(), 42};
};

INSTANTIATE_TEST_SUITE_P(PlainAndCluster, DatabaseTest, testing::Bool());

TEST_P(DatabaseTest, ValuesOfEverySizeReplaceEachOther) {
  const std::size_t sizes[] = {0, 1, 5, 16, 44, 45, 200, 255, 256, 300, 5000, 100000};
  for (const std::size_t key_size :
       {std::size_t{0}, std::size_t{3}, std::size_t{255}, std::size_t{256}, std::size_t{70000}}) {
    const std::string key(key_size, 'k');
    for (const auto first : sizes) {
      for (const auto second : sizes) {
        for (const bool expiring : {false, true}) {
          set_string(db(), db().ref(key), std::string(first, 'a'));
          if (expiring) db().set_expiry(db().ref(key), UnixMillis{2'000'000});
          set_string(db(), db().ref(key), std::string(second, 'b'), OldExpiry::kKeep);
          ASSERT_EQ(get(key), std::string(second, 'b'));
          ASSERT_EQ(db().peek(db().ref(key))->has_expiry(), expiring);
          ASSERT_EQ(db().expiring(), expiring ? 1U : 0U);
          set_integer(db(), db().ref(key), -77);
          ASSERT_EQ(get(key), "-77");
          write_into_string(db(), db().ref(key), second, "ccc", KeyEvent::kAppend);
          ASSERT_EQ(get(key)->size(), second + 3);
          ASSERT_EQ(db().peek(db().ref(key))->key(), key);
        }
      }
    }
    db().erase(db().ref(key));
  }
  EXPECT_EQ(db().size(), 0U);
  EXPECT_EQ(db().expiring(), 0U);
}

// Memory that holds just the value becomes the entry's: nothing is copied, whatever stood there before.
TEST_P(DatabaseTest, AValueInMemoryOfItsOwnIsTakenOver) {
  for (const std::size_t before : {0U, 20U, 300U, 50'000U}) {
    for (const bool expiring : {false, true}) {
      for (const std::size_t key_size : {3U, 300U}) {
        const std::string key(key_size, 'k');
        if (before != 0) set_string(db(), db().ref(key), std::string(before, 'b'));
        OwnedBytes own;
        own.reallocate(20'000, 0);
        std::memset(own.data(), 'o', 20'000);
        const char* const place = own.data();
        const std::string_view value{place, 20'000};
        if (expiring) {
          set_string_until(db(), db().ref(key), value, UnixMillis{2'000'000}, std::move(own));
        } else {
          set_string(db(), db().ref(key), value, OldExpiry::kDrop, KeyEvent::kSet, std::move(own));
        }
        Entry::Scratch scratch;
        EXPECT_EQ(place, db().peek(db().ref(key))->bytes(scratch).data());
        EXPECT_EQ(std::string(20'000, 'o'), get(key));
        db().erase(db().ref(key));
      }
    }
  }
}

TEST_P(DatabaseTest, NumbersAreStoredAsNumbers) {
  for (const auto* text : {"0", "-1", "9223372036854775807", "-9223372036854775808"}) {
    set_string(db(), db().ref("n"), text);
    EXPECT_EQ(db().peek(db().ref("n"))->encoding(), Encoding::kInt) << text;
    EXPECT_EQ(get("n"), text);
  }
  set_string(db(), db().ref("n"), "007");
  EXPECT_EQ(db().peek(db().ref("n"))->encoding(), Encoding::kEmbstr);
}

TEST_P(DatabaseTest, ExpiredKeysVanishOnAccess) {
  set_string_until(db(), db().ref("k"), "v", UnixMillis{1'000'100});
  EXPECT_EQ(get("k"), "v");
  set_now(1'000'101);
  EXPECT_EQ(get("k"), std::nullopt);
  EXPECT_EQ(db().size(), 0U);
  EXPECT_EQ(keyspace_.context().counters.expired_keys, 1U);
}

TEST_P(DatabaseTest, AReplicaHidesExpiredKeysAndKeepsThem) {
  set_string_until(db(), db().ref("k"), "v", UnixMillis{1'000'100});
  keyspace_.context().rules.delete_expired = false;
  set_now(1'000'101);
  EXPECT_EQ(get("k"), std::nullopt);
  EXPECT_EQ(db().size(), 1U);
  EXPECT_EQ(db().expire_some(1000), 0U);
}

TEST_P(DatabaseTest, TheMeanTimeToLiveBearsKeysThatLiveToTheEndOfTime) {
  for (int i = 0; i < 40; ++i) {
    set_string_until(db(), db().ref("k" + std::to_string(i)), "v", UnixMillis{INT64_MAX});
  }
  for (int round = 0; round < 300; ++round) (void)db().expire_some(100);
  EXPECT_GT(db().average_ttl(), INT64_MAX / 2);
}

TEST_P(DatabaseTest, SweepingFindsEveryExpiredKey) {
  for (int i = 0; i < 5000; ++i) {
    const std::string key = "k" + std::to_string(i);
    if (i % 5 == 0) {
      set_string(db(), db().ref(key), "v");
    } else {
      set_string_until(db(), db().ref(key), "v", UnixMillis{i % 5 == 1 ? 9'000'000 : 1'000'050});
    }
  }
  set_now(1'000'051);
  std::size_t removed = 0;
  for (int round = 0; round < 200; ++round) removed += db().expire_some(100);
  EXPECT_EQ(removed, 3000U);
  EXPECT_EQ(db().size(), 2000U);
  EXPECT_EQ(db().expiring(), 1000U);
}

TEST_P(DatabaseTest, FewThatExpireAreFoundAmongMany) {
  constexpr int kMany = 500'000;
  const auto name = [](int i) { return "k" + std::to_string(i); };
  for (int i = 0; i < kMany; ++i) set_string(db(), db().ref(name(i)), "v");
  (void)db().expire_some(kMany);
  for (int i = 0; i < kMany; i += 5000) set_string_until(db(), db().ref(name(i)), "v", UnixMillis{1'000'050});
  set_string_until(db(), db().ref("new"), "v", UnixMillis{1'000'050});
  set_now(1'000'051);
  // With one table a look at few buckets is enough.
  std::size_t removed = 0;
  for (int step = 0; step < (GetParam() ? 1000 : 4); ++step) removed += db().expire_some(1000);
  EXPECT_EQ(removed, 101U);
  EXPECT_EQ(db().expiring(), 0U);
}

TEST_P(DatabaseTest, KnowsWhenNoKeyIsDue) {
  set_string_until(db(), db().ref("a"), "v", UnixMillis{3'000'000});
  set_string_until(db(), db().ref("b"), "v", UnixMillis{3'000'000});
  set_string_until(db(), db().ref("c"), "v", UnixMillis{3'000'000});
  for (const bool overwrites : {false, true}) {
    EXPECT_FALSE(db().may_have_expired());
    const UnixMillis soon{db().now().value + 10};
    if (overwrites) set_string_until(db(), db().ref("a"), "v", soon);
    if (!overwrites) db().set_expiry(db().ref("b"), soon);
    set_now(soon.value + 1);
    EXPECT_TRUE(db().may_have_expired());
    EXPECT_EQ(db().expire_some(1000), 1U);
    EXPECT_EQ(db().expire_some(1000), 0U);
  }
  set_now(3'000'001);
  EXPECT_TRUE(db().may_have_expired());
}

// The table grows and shrinks between the steps of the sweep, which moves the only key with a TTL.
TEST_P(DatabaseTest, ResizingHidesNoKeyFromExpiryOrSampling) {
  const auto name = [](int i) { return "{tag}" + std::to_string(i); };
  for (int round = 1; round <= 40; ++round) {
    const UnixMillis soon{db().now().value + 10};
    set_string_until(db(), db().ref(name(-round)), "v", soon);
    (void)db().expire_some(SIZE_MAX);
    for (int i = 0; i < 4000; ++i) set_string(db(), db().ref(name(i)), "v");
    (void)db().expire_some(GetParam() ? 200 : 2);
    for (int i = round * 10; i < 4000; ++i) db().erase(db().ref(name(i)));
    (void)db().expire_some(SIZE_MAX);
    int sampled = 0;
    db().sample(5, true, [&](const Entry&) { ++sampled; });
    ASSERT_EQ(sampled, 1);
    set_now(soon.value + 1);
    ASSERT_TRUE(db().may_have_expired());
    ASSERT_EQ(db().expire_some(SIZE_MAX), 1U);
  }
}

TEST(DatabaseSlots, ListingAndDeletingInTurnFindsEveryKeyOnce) {
  Keyspace keyspace{1, true, 42};
  Database& db = keyspace.db(0);
  const Slot slot = db.ref("tag").slot;
  int added = 0;
  const auto add = [&] { set_string(db, db.ref("{tag}" + std::to_string(added++)), "v"); };
  while (added < 3000) add();
  while (db.size() > 1) {
    const auto entries = db.entries_in_slot(slot, 10);
    ASSERT_EQ(std::set(entries.begin(), entries.end()).size(), std::min<std::size_t>(10, db.size()));
    ASSERT_EQ(db.entries_in_slot(slot, 10), entries);
    for (const Entry* entry : entries) db.erase(db.ref(std::string(entry->key())));
    add();
  }
}

TEST_P(DatabaseTest, ScanVisitsEverything) {
  for (int i = 0; i < 3000; ++i) set_string(db(), db().ref("k" + std::to_string(i)), "v");
  std::map<std::string, int> seen;
  std::uint64_t cursor = 0;
  int calls = 0;
  do {
    cursor = db().scan(cursor, 10, [&](const Entry& e) { ++seen[std::string(e.key())]; });
    ++calls;
  } while (cursor != 0);
  EXPECT_EQ(seen.size(), 3000U);
  EXPECT_GT(calls, 100);
}

TEST_P(DatabaseTest, ScanKeepsItsPromiseWhileTheTableGrowsAndShrinks) {
  for (const bool growing : {true, false}) {
    for (int i = 0; i < 500; ++i) set_string(db(), db().ref("stays" + std::to_string(i)), "v");
    if (!growing) {
      for (int i = 0; i < 20000; ++i) set_string(db(), db().ref("other" + std::to_string(i)), "v");
    }
    std::map<std::string, int> seen;
    std::uint64_t cursor = 0;
    int step = 0;
    do {
      cursor = db().scan(cursor, 10, [&](const Entry& e) { ++seen[std::string(e.key())]; });
      for (int i = 0; i < 150; ++i, ++step) {
        const std::string key = "other" + std::to_string(step % 20000);
        if (growing && step < 20000) set_string(db(), db().ref(key), "v");
        if (!growing) db().erase(db().ref(key));
      }
    } while (cursor != 0);
    for (int i = 0; i < 500; ++i)
      ASSERT_EQ(seen.count("stays" + std::to_string(i)), 1U) << i << ' ' << growing;
    (void)keyspace_.flush(-1);
  }
}

TEST_P(DatabaseTest, ScanTakesAnyCursorAndAnyCount) {
  for (int i = 0; i < 1000; ++i) set_string(db(), db().ref("k" + std::to_string(i)), "v");
  for (const std::uint64_t cursor : {std::uint64_t{1}, std::uint64_t{16383}, UINT64_MAX, UINT64_MAX >> 1}) {
    for (const std::size_t count : {std::size_t{1}, SIZE_MAX / 10, SIZE_MAX}) {
      (void)db().scan(cursor, count, [](const Entry&) {});
    }
  }
}

TEST_P(DatabaseTest, TextStaysText) {
  set_text(db(), db().ref("t"), "5", KeyEvent::kIncrbyfloat);
  EXPECT_EQ(db().peek(db().ref("t"))->encoding(), Encoding::kEmbstr);
  set_string(db(), db().ref("t"), "77");
  db().set_expiry(db().ref("t"), UnixMillis{2'000'000});
  for (const std::size_t size : {std::size_t{44}, std::size_t{300}, std::size_t{1}}) {
    set_text(db(), db().ref("t"), std::string(size, '7'), KeyEvent::kIncrbyfloat);
    EXPECT_EQ(get("t"), std::string(size, '7'));
    EXPECT_EQ(db().peek(db().ref("t"))->encoding(), size <= 44 ? Encoding::kEmbstr : Encoding::kRaw);
    EXPECT_EQ(db().expiring(), 1U);
  }
}

TEST_P(DatabaseTest, ReplacingAKeyAReplicaHidesLeavesOne) {
  for (const auto* name : {"a", "b"}) set_string_until(db(), db().ref(name), "old", UnixMillis{1'000'050});
  set_string(db(), db().ref("c"), "v");
  set_string(db(), db().ref("d"), "v");
  keyspace_.context().rules.delete_expired = false;
  set_now(1'000'100);
  db().copy_from(db(), db().ref("c"), db().ref("a"));
  db().rename(db().ref("d"), db().ref("b"));
  EXPECT_EQ(get("a"), "v");
  EXPECT_EQ(get("b"), "v");
  EXPECT_EQ(db().size(), 3U);
  EXPECT_EQ(db().expiring(), 0U);
}

// What SUNIONSTORE and its like store takes the place of a live value; one that has expired goes as such
// before.
TEST_P(DatabaseTest, AValueThatIsStoredOverAnExpiredOneHasItExpire) {
  set_string_until(db(), db().ref("k"), "old", UnixMillis{1'000'050});
  set_string(db(), db().ref("l"), "old");
  set_now(1'000'100);
  for (const auto* name : {"k", "l"}) {
    db().adopt(db().ref(name), OwnedEntry(Entry::create(name, Encoding::kEmbstr, "new", std::nullopt)),
               KeyEvent::kSet);
    EXPECT_EQ(get(name), "new");
  }
  EXPECT_EQ(keyspace_.context().counters.expired_keys, 1U);
  EXPECT_EQ(db().size(), 2U);
}

TEST_P(DatabaseTest, RemovalByExpiryIsNoChangeOfItsOwn) {
  set_string_until(db(), db().ref("k"), "v", UnixMillis{1'000'100});
  const auto dirty = keyspace_.context().unsaved.count();
  set_now(1'000'101);
  EXPECT_EQ(get("k"), std::nullopt);
  EXPECT_EQ(keyspace_.context().unsaved.count(), dirty);
}

TEST_P(DatabaseTest, RandomEntryReachesEveryKey) {
  for (int i = 0; i < 50; ++i) set_string(db(), db().ref("k" + std::to_string(i)), "v");
  std::map<std::string, int> seen;
  for (int i = 0; i < 5000; ++i) ++seen[std::string(db().random_entry()->key())];
  EXPECT_EQ(seen.size(), 50U);
}

TEST_P(DatabaseTest, RandomEntryPassesOverWhatHasExpired) {
  for (int i = 0; i < 2000; ++i)
    set_string_until(db(), db().ref("k" + std::to_string(i)), "v", UnixMillis{1'000'100});
  set_string(db(), db().ref("living"), "v");
  set_now(1'000'101);
  const Entry* const found = db().random_entry();
  ASSERT_NE(found, nullptr);
  EXPECT_EQ(found->key(), "living");
}

TEST_P(DatabaseTest, RenameCopyAndSwapCarryTheExpiry) {
  set_string_until(db(), db().ref("a"), "v", UnixMillis{2'000'000});
  db().rename(db().ref("a"), db().ref("b"));
  EXPECT_EQ(get("a"), std::nullopt);
  EXPECT_EQ(db().peek(db().ref("b"))->expiry().value, 2'000'000);
  auto& other = keyspace_.db(1);
  other.copy_from(db(), db().ref("b"), other.ref("c"));
  EXPECT_EQ(other.expiring(), 1U);
  keyspace_.swap(0, 1);
  EXPECT_EQ(get("c"), "v");
}

TEST_P(DatabaseTest, LoadedEntriesAreNoChangeAndNeverReplace) {
  db().reserve(1000);
  for (int i = 0; i < 1000; ++i) {
    const std::string key = "k" + std::to_string(i);
    OwnedEntry entry(
        create_string(key, "v", i % 2 == 0 ? std::optional(UnixMillis{2'000'000}) : std::nullopt));
    ASSERT_TRUE(db().load(db().ref(key), entry));
    ASSERT_EQ(entry, nullptr);
    OwnedEntry again(Entry::create_integer(key, 7, std::nullopt));
    ASSERT_FALSE(db().load(db().ref(key), again));
    ASSERT_NE(again, nullptr);
  }
  db().shrink_to_fit();
  EXPECT_EQ(db().size(), 1000U);
  EXPECT_EQ(db().expiring(), 500U);
  EXPECT_EQ(keyspace_.context().unsaved.count(), 0U);
  EXPECT_EQ(get("k999"), "v");
  std::map<std::string, int> seen;
  db().walk([&](const Entry& entry) { ++seen[std::string(entry.key())]; });
  EXPECT_EQ(seen.size(), 1000U);
}

TEST_P(DatabaseTest, AnAdoptedEntryTakesTheKeysPlace) {
  set_string_until(db(), db().ref("k"), "old", UnixMillis{2'000'000});
  db().adopt(db().ref("k"), OwnedEntry(Entry::create_integer("k", -12, std::nullopt)), KeyEvent::kRestore);
  EXPECT_EQ(get("k"), "-12");
  EXPECT_EQ(db().find(db().ref("k"), Use::kCheck)->encoding(), Encoding::kInt);
  EXPECT_EQ(db().size(), 1U);
  EXPECT_EQ(db().expiring(), 0U);
  EXPECT_EQ(keyspace_.context().unsaved.count(), 2U);
}

TEST_P(DatabaseTest, KnownUseBecomesTheClockOfItsOwnPolicyOnly) {
  const auto clocked = [&](const KnownUse& use) {
    OwnedEntry entry(create_string("k", "v", std::nullopt));
    entry->set_access_clock(db().access_clock(use));
    return entry;
  };
  set_now(1'700'000'000'000);
  EXPECT_EQ(db().idle_time(*clocked({.idle = seconds{77}})), seconds{77});
  EXPECT_EQ(db().idle_time(*clocked({.frequency = 9})), seconds{0});
  EXPECT_EQ(db().idle_time(*clocked({.idle = seconds{INT64_MAX}})), seconds{0xffffff});
  keyspace_.context().rules.access.lfu = true;
  EXPECT_EQ(db().frequency(*clocked({.frequency = 9})), 9U);
  EXPECT_EQ(db().frequency(*clocked({.idle = seconds{77}})), 5U);
}

// Read as if it were its own, a clock of seconds is a counter long decayed, and one of minutes weeks ago.
TEST_P(DatabaseTest, AClockOfAnotherPolicyIsAsThatOfAKeyNewWithTheChange) {
  const auto change_to = [&](bool lfu) {
    keyspace_.context().rules.access.lfu = lfu;
    keyspace_.context().rules.access.lfu_changed = keyspace_.context().now;
  };
  const auto entry = [&](std::string_view key) -> const Entry& { return *db().peek(db().ref(key)); };
  for (const char* key : {"a", "b", "long"}) set_string(db(), db().ref(key), key);
  for (std::int64_t time = 1'700'000'000'000; time < 1'700'000'600'000; time += 77'000) {
    set_now(time);
    set_string(db(), db().ref("a"), "seconds");
    change_to(true);
    EXPECT_EQ(db().frequency(entry("a")), 5U);
    set_now(time + 2 * 60'000);
    EXPECT_EQ(db().frequency(entry("a")), 3U);
    set_string(db(), db().ref("b"), "counted");
    // The clock stays what it is when its entry changes its shape.
    db().set_expiry(db().ref("b"), UnixMillis{time + 1'000'000});
    set_string(db(), db().ref("b"), std::string(1000, 'x'), OldExpiry::kKeep);
    EXPECT_GE(db().frequency(entry("b")), 5U);
    change_to(false);
    EXPECT_EQ(db().idle_time(entry("b")), seconds{0});
    set_now(time + 3 * 60'000);
    EXPECT_EQ(db().idle_time(entry("b")), seconds{60});
    // Nobody used it meanwhile: what was known of it still holds.
    EXPECT_EQ(db().idle_time(entry("a")), seconds{180});
    set_string(db(), db().ref("b"), "seconds");
    EXPECT_EQ(db().idle_time(entry("b")), seconds{0});
  }
}

TEST_P(DatabaseTest, MemoryComesBackToTheByte) {
  const auto before = allocated_bytes();
  {
    for (int i = 0; i < 20000; ++i)
      set_string(db(), db().ref("key" + std::to_string(i)), std::string(i % 700, 'x'));
    for (int i = 0; i < 20000; i += 2) db().erase(db().ref("key" + std::to_string(i)));
    auto gone = keyspace_.flush(-1);
  }
  EXPECT_LE(allocated_bytes(), before + 4096);
}

TEST(ClusterDatabase, SlotsThatMoveEachOthersBucketsLoseNothing) {
  Keyspace keyspace{1, true, 1};
  auto& db = keyspace.db(0);
  std::set<std::string> model;
  Random random{9};
  const auto check = [&] {
    ASSERT_EQ(db.size(), model.size());
    for (const auto& key : model) ASSERT_NE(db.peek(db.ref(key)), nullptr) << key;
    std::size_t seen = 0;
    db.for_each([&](const Entry& entry) { seen += model.count(std::string(entry.key())); });
    ASSERT_EQ(seen, model.size());
  };
  for (int step = 0; step < 120'000; ++step) {
    // Grows all slots together, then shrinks them.
    const bool adds = random.below(4) < (step < 80'000 ? 3U : 1U);
    const std::string key = "{" + std::to_string(random.below(30)) + "}" + std::to_string(random.below(1500));
    if (adds) {
      set_string(db, db.ref(key), "v");
      model.insert(key);
    } else {
      ASSERT_EQ(db.erase(db.ref(key)), model.erase(key) == 1);
    }
    if (step % 10'000 != 0) continue;
    ASSERT_NO_FATAL_FAILURE(check());
  }
  ASSERT_NO_FATAL_FAILURE(check());
  const auto gone = keyspace.flush(-1);
  EXPECT_EQ(gone.at(0).keys(), model.size());
  model.clear();
  check();
}

TEST(ClusterDatabase, CountsListsAndErasesASlot) {
  Keyspace keyspace{1, true, 1};
  auto& db = keyspace.db(0);
  for (int i = 0; i < 100; ++i) set_string(db, db.ref("{foo}" + std::to_string(i)), "v");
  set_string(db, db.ref("bar"), "v");
  EXPECT_EQ(db.count_in_slot(Slot{12182}), 100U);
  EXPECT_EQ(db.entries_in_slot(Slot{12182}, 10).size(), 10U);
  EXPECT_EQ(db.erase_slot(Slot{12182}), 100U);
  EXPECT_EQ(db.size(), 1U);
}

TEST(ClusterDatabase, LeavesTheKeysOfALargeErasedSlotToTheBackgroundThread) {
  Keyspace keyspace{1, true, 1};
  DeferredWork& deferred = keyspace.context().owed;
  deferred.collects_discarded = true;
  auto& db = keyspace.db(0);
  // The first two tables share a shelf, and the third has its own segments.
  const std::pair<std::string, std::size_t> slots[] = {{"{foo}", 100}, {"{bar}", 100}, {"{baz}", 5000}};
  for (const auto& [tag, count] : slots) {
    for (std::size_t i = 0; i < count; ++i) set_string(db, db.ref(tag + std::to_string(i)), "v");
    ASSERT_TRUE(db.set_expiry(db.ref(tag + "0"), UnixMillis{INT64_MAX / 2}));
  }
  EXPECT_EQ(db.erase_slot(db.ref("foo").slot), 100U);
  EXPECT_EQ(db.erase_slot(db.ref("baz").slot), 5000U);
  EXPECT_EQ(deferred.discarded.size(), 2U);
  EXPECT_GT(deferred.discarded_bytes, 5100U * 16);
  EXPECT_EQ(db.size(), 100U);
  EXPECT_EQ(db.expiring(), 1U);
  EXPECT_EQ(db.peek(db.ref("{foo}1")), nullptr);
  for (int i = 0; i < 100; ++i) EXPECT_NE(db.peek(db.ref("{bar}" + std::to_string(i))), nullptr);
  set_string(db, db.ref("{foo}1"), "v");
  EXPECT_EQ(db.erase_slot(db.ref("foo").slot), 1U);
  EXPECT_EQ(deferred.discarded.size(), 2U);
}

}  // namespace
}  // namespace skein
