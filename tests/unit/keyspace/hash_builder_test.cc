#include <skein/keyspace/hash_builder.h>

#include <map>

#include <gtest/gtest.h>

namespace skein {
namespace {

using BuiltFields = std::map<std::string, std::pair<std::string, std::optional<UnixMillis>>>;

BuiltFields fields_in(const Entry& entry) {
  BuiltFields fields;
  HashView(entry).each_with_expiry([&](std::string_view field, std::string_view value, auto expiry) {
    fields[std::string(field)] = {std::string(value), expiry};
  });
  return fields;
}

// The inputs include duplicates, values that are too long for a listpack, and too many fields.
TEST(HashBuilder, BuildsTheSameHashAsTheEditor) {
  ValueRules rules;
  rules.hash_entries = 32;
  rules.hash_value = 64;
  Random random(1);
  for (int trial = 0; trial < 500; ++trial) {
    HashBuilder builder(rules);
    HashEditor editor("key", nullptr, rules);
    for (std::uint64_t left = 1 + random.below(40); left > 0; --left) {
      const std::string field = std::to_string(random.below(500));
      const std::string value(random.one_in(100) ? 65 : random.below(10), 'v');
      const auto expiry = random.one_in(3)
                              ? std::nullopt
                              : std::optional(UnixMillis{static_cast<std::int64_t>(random.below(50))});
      ASSERT_EQ(builder.put("key", field, value, expiry), editor.put(field, value));
      if (expiry) editor.set_expiry(field, expiry);
    }
    const OwnedEntry built = builder.finish("key");
    const OwnedEntry edited(editor.entry());
    ASSERT_EQ(built->encoding(), edited->encoding());
    ASSERT_EQ(packed_bytes(*built), packed_bytes(*edited));
    ASSERT_EQ(fields_in(*built), fields_in(*edited));
  }
}

TEST(HashBuilder, ReturnsNullWithoutFields) {
  const ValueRules rules;
  EXPECT_EQ(HashBuilder(rules).finish("key"), nullptr);
}

TEST(MostlyExpiredHash, ShowsAndPicksExactlyTheLiveFields) {
  const ValueRules rules;
  HashBuilder builder(rules);
  for (int i = 0; i < 20'000; ++i) builder.put("key", std::to_string(i), "", UnixMillis{1 + i % 100});
  builder.put("key", "persistent", "", std::nullopt);
  builder.put("key", "due now", "", UnixMillis{500});
  builder.put("key", "later", "", UnixMillis{900});
  const OwnedEntry entry = builder.finish("key");
  EXPECT_EQ(HashView(*entry, UnixMillis{11}).size(), 18'003U);
  EXPECT_EQ(HashView(*entry, UnixMillis{91}).size(), 2'003U);

  const HashView hash(*entry, UnixMillis{500});
  std::map<std::string, int> shown;
  hash.each([&](std::string_view field, std::string_view /*value*/) { ++shown[std::string(field)]; });
  EXPECT_EQ(shown, (std::map<std::string, int>{{"persistent", 1}, {"due now", 1}, {"later", 1}}));
  Random random(1);
  for (int i = 0; i < 300; ++i)
    hash.pick(random,
              [&](std::string_view field, std::string_view /*value*/) { ++shown[std::string(field)]; });
  EXPECT_EQ(shown.size(), 3U);
  for (const auto& [field, count] : shown) EXPECT_GT(count, 60) << field;
}

}  // namespace
}  // namespace skein
