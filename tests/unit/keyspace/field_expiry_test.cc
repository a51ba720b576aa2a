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

TEST(FieldsThatExpire, CommandsWithManyFieldsFollowTheModel) {
  Keyspace keyspace(1, false, 7);
  keyspace.context().rules.values.hash_entries = 120;
  keyspace.context().now = {1000};
  Database& db = keyspace.db(0);
  Random random{3};
  Fields model;
  for (int step = 0; step < 1000; ++step) {
    if (random.one_in(8) && db.erase(db.ref("key"))) model.clear();
    std::vector<std::string> texts;
    std::uint64_t number = random.below(300);
    for (std::uint64_t left = 1 + random.below(70); left > 0; --left) {
      number = random.one_in(10) ? random.below(300) : number + 1;
      texts.push_back(std::string(number % 3, 'f') + std::to_string(number));
      texts.emplace_back(random.one_in(1000) ? 100 : random.below(20), 'v');
    }
    const std::vector<std::string_view> pairs(texts.begin(), texts.end());
    std::vector<std::string_view> names;
    for (std::size_t i = 0; i < pairs.size(); i += 2) names.push_back(pairs[i]);
    const auto expiry =
        random.one_in(2) ? std::nullopt : std::optional(UnixMillis{2000} + milliseconds{random.below(4)});
    if (const Entry* entry = db.peek(db.ref("key"))) {
      std::size_t seen = 0;
      HashView(*entry).find_all(names, [&](const std::optional<std::string_view>& value) {
        const auto at = model.find(std::string(names.at(seen++)));
        EXPECT_EQ(value.value_or("missing"), at != model.end() ? at->second.first : "missing");
      });
      ASSERT_EQ(seen, names.size());
      UnixMillis earliest{INT64_MAX};
      for (const auto& [name, field] : model) earliest = std::min(earliest, field.second.value_or(earliest));
      ASSERT_EQ(HashView(*entry).earliest_expiry().value, earliest.value);
    }
    const std::size_t before = model.size();
    edit(db, "key", [&](HashEditor& hash) {
      if (random.one_in(3)) {
        for (const std::string_view name : names) model.erase(std::string(name));
        EXPECT_EQ(hash.erase_all(names), before - model.size());
      } else {
        for (std::size_t i = 0; i < texts.size(); i += 2) model[texts[i]] = {texts[i + 1], expiry};
        EXPECT_EQ(hash.put_all(pairs, expiry), model.size() - before);
      }
    });
    ASSERT_TRUE(stored(db, "key") == model) << "step " << step;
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
