// Fields that expire, beside a model that is slow and right.
#include <map>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include <skein/keyspace/hash_entry.h>
#include <skein/keyspace/keyspace.h>

namespace skein::field_expiry_test {
namespace {

using Fields = std::map<std::string, std::pair<std::string, std::optional<UnixMillis>>>;

template <typename Change>
void edit(Database& db, const std::string& key, Change&& change) {
  db.alter(db.ref(key), KeyEvent::kHset, [&](Entry* before) -> Alteration {
    HashEditor hash(key, before, db.value_rules());
    change(hash);
    return {hash.entry(), 1, hash.empty()};
  });
}

Fields stored(const Database& db, const std::string& key) {
  Fields fields;
  if (const Entry* entry = db.peek(db.ref(key))) {
    HashView(*entry).each_with_expiry(
        [&](std::string_view field, std::string_view value, std::optional<UnixMillis> expiry) {
          fields[std::string(field)] = {std::string(value), expiry};
        });
  }
  return fields;
}

TEST(ExpiryQueue, KeepsTheOrderOfASet) {
  Random random{1};
  static const char things[50] = {};
  ExpiryQueue queue;
  std::set<std::pair<std::int64_t, const char*>> model;
  for (int step = 0; step < 20'000; ++step) {
    const std::pair item{static_cast<std::int64_t>(random.below(40)) + step / 500, &things[random.below(50)]};
    model.insert(item).second ? queue.insert({{item.first}, item.second})
                              : (model.erase(item), queue.erase({{item.first}, item.second}));
    ASSERT_EQ(queue.size(), model.size());
    if (step % 100 != 0 || model.empty()) continue;
    ASSERT_EQ(queue.back().object, model.rbegin()->second);
    ASSERT_EQ(queue.count_before({item.first}),
              std::distance(model.begin(), model.lower_bound({item.first, things})));
  }
  for (const auto& [time, object] : model) {
    ASSERT_EQ(queue.front().object, object);
    queue.erase({{time}, object});
  }
  EXPECT_TRUE(queue.empty());
}

TEST(FieldsThatExpire, FollowTheModelInEveryForm) {
  Keyspace keyspace(1, false, 7);
  keyspace.context().rules.values.hash_entries = 6;
  UnixMillis& now = keyspace.context().now = {1000};
  Database& db = keyspace.db(0);
  Random random{2};
  std::map<std::string, Fields> model;
  for (int step = 0; step < 10'000; ++step) {
    const std::string key = std::to_string(random.below(4));
    const std::string field = std::to_string(random.below(9));
    const std::string value(random.below(66), 'v');
    const auto expiry = random.one_in(5) ? std::nullopt : std::optional(now + milliseconds{random.below(9)});
    Fields& fields = model[key];
    edit(db, key, [&](HashEditor& hash) {
      if (random.one_in(3)) {
        EXPECT_EQ(hash.put(field, value),
                  fields.insert_or_assign(field, std::pair(value, std::nullopt)).second);
      } else if (random.one_in(4)) {
        EXPECT_EQ(hash.erase(field), fields.erase(field) > 0);
      } else if (hash.set_expiry(field, expiry)) {
        fields.at(field).second = expiry;
      }
    });
    if (random.one_in(6)) now = now + milliseconds{1};
    while (db.expire_some_fields()) {
    }
    std::size_t expiring = 0;
    for (auto& [name, its] : model) {
      std::erase_if(its, [&](const auto& each) { return each.second.second.value_or(now) < now; });
      expiring +=
          std::ranges::any_of(its, [](const auto& each) { return each.second.second.has_value(); }) ? 1 : 0;
      ASSERT_TRUE(stored(db, name) == its) << "step " << step;
    }
    ASSERT_EQ(db.expiring_hashes(), expiring);
  }
}

TEST(FieldsThatExpire, ALookupRemovesOnlySomeAndAWriteThoseThatItNames) {
  Keyspace keyspace(1, false, 7);
  keyspace.context().owed.collects_removals = true;
  Database& db = keyspace.db(0);
  edit(db, "h", [](HashEditor& hash) {
    hash.put("stays", "v");
    for (int i = 0; i < 5000; ++i) {
      hash.put(std::to_string(i), "v");
      hash.set_expiry(std::to_string(i), UnixMillis{i + 1});
    }
  });
  keyspace.context().now = {9000};
  const Entry* entry = db.find(db.ref("h"), Use::kRead);
  EXPECT_EQ(HashView(*entry).size(), 4001U);
  const HashView shown(*entry, db.expired_before());
  EXPECT_EQ(shown.size(), 1U);
  shown.pick(keyspace.context().random,
             [](std::string_view field, std::string_view) { EXPECT_EQ(field, "stays"); });
  const std::string_view named[] = {"4999", "stays"};
  db.expire_fields(db.ref("h"), named, 1);
  EXPECT_TRUE(keyspace.context().owed.removals.back() == PendingRemoval(0, "HDEL", "h", {"4999"}));
  EXPECT_EQ(keyspace.context().unsaved.count(), 1U);
}

}  // namespace
}  // namespace skein::field_expiry_test
