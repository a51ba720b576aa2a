#include <skein/keyspace/values/field_table.h>

#include <map>
#include <set>
#include <string>

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace skein {
namespace field_table_test {

std::map<std::string, std::string> content_of(const FieldTable& table) {
  std::map<std::string, std::string> all;
  table.each([&](const FieldTable::Field& field) { all.emplace(field.name, field.value); });
  return all;
}

TEST(FieldTable, IsWhatAMapIs) {
  FieldTable table(5);
  std::map<std::string, std::string> expected;
  Random random(3);
  for (int round = 0; round < 40; ++round) {
    for (int i = 0; i < 500; ++i) {
      std::string name = fmt::format("{}", random.below(2000));
      if (name == "7") name = "";
      if (name == "8") name.append(1000, 'n');
      const std::string_view words[] = {name, "a value"};
      for (int step = 0; table.fetch_part(words, step); ++step) ASSERT_LT(step, 10);
      if (random.below(10) < (round % 10 < 5 ? 8U : 2U)) {
        const std::string value(random.below(random.one_in(30) ? 2000 : 40), 'v');
        ASSERT_EQ(table.put(name, value), expected.insert_or_assign(name, value).second);
      } else {
        ASSERT_EQ(table.erase(name), expected.erase(name) > 0);
      }
    }
    ASSERT_EQ(content_of(table), expected);
    ASSERT_EQ(content_of(*static_cast<FieldTable*>(table.copy().get())), expected);
    for (const auto& [name, value] : expected) ASSERT_EQ(table.find(name)->value, value);
    ASSERT_FALSE(table.has("not there"));
    std::set<std::string> seen;
    std::uint64_t cursor = 0;
    do
      cursor = table.scan_some(cursor, 1 + random.below(100),
                               [&](const FieldTable::Field& field) { seen.emplace(field.name); });
    while (cursor != 0);
    ASSERT_EQ(seen.size(), expected.size());
  }
}

TEST(FieldTable, PicksAllWithTheSameOdds) {
  FieldTable table(5);
  constexpr int kFields = 50;
  constexpr int kEach = 2000;
  for (int i = 0; i < kFields; ++i) table.put(fmt::format("{}", i));
  std::map<std::string, int> counts;
  Random random(1);
  for (int i = 0; i < kFields * kEach; ++i) ++counts[std::string(table.pick(random).name)];
  ASSERT_EQ(counts.size(), static_cast<std::size_t>(kFields));
  // Five standard deviations.
  for (const auto& [name, count] : counts) EXPECT_NEAR(count, kEach, 5 * 45) << name;
}

TEST(FieldTable, KeepsLittleBesideItsFields) {
  FieldTable members(1);
  FieldTable fields(1);
  for (int i = 0; i < 100000; ++i) {
    const std::string name = fmt::format("element:{:08}", i);
    members.put(name);
    fields.put(name, name);
  }
  EXPECT_LT(members.memory() / 100000, 46U);
  EXPECT_LT(fields.memory() / 100000, 62U);
}

}  // namespace field_table_test
}  // namespace skein
