// The dictionary of field names may change a hash's memory, and nothing else.
#include <skein/keyspace/packed/field_names.h>

#include <cstdlib>
#include <set>
#include <thread>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <skein/keyspace/hash_entry.h>

namespace skein {
namespace {

// Uses the name in many keys, and returns its ID.
int make_common(std::string_view name) {
  int id = packed::kNoFieldName;
  for (unsigned key = 0; key < 4 * packed::kKeysPerFieldName && id == packed::kNoFieldName; ++key)
    id = packed::use_field_name(name, std::to_string(key));
  return id;
}

std::string describe_hash(const Entry& entry) {
  std::string text(name_of(entry.encoding()));
  // Only a listpack has an order that does not depend on the names.
  const HashView hash(entry);
  if (!hash.is_packed()) return fmt::format("a table of {}", hash.size());
  hash.each_with_expiry(
      [&](std::string_view field, std::string_view value, std::optional<UnixMillis> expiry) {
        HashView::Scratch scratch;
        EXPECT_EQ(hash.find(field, scratch), value);
        EXPECT_EQ(hash.expiry_of(field), expiry);
        text += fmt::format(" {}={}@{}", field, value, expiry.value_or(UnixMillis{}).value);
      });
  std::string storage;
  if (!is_listpack(entry.encoding())) return text;
  const std::string plain(plain_listpack(entry, storage));
  EXPECT_EQ(plain_listpack(*OwnedEntry(create_hash("key", plain, std::nullopt, {})), storage), plain);
  return text + plain;
}

// One hash has common names that start with '+'. The other has the same names with '!', which never enter the
// dictionary, because only one key uses them.
TEST(FieldNames, ACodedHashBehavesLikeAPlainOne) {
  const auto name_of_field = [](char mark, std::uint64_t n) {
    return n % 100 == 0 ? std::to_string(n) : fmt::format("{}{:x<{}}", mark, n, n % 66);
  };
  for (std::uint64_t n = 1; n < 300; ++n) {
    if (n % 5 != 0) make_common(name_of_field('+', n));
  }
  const ValueRules rules{.hash_entries = 40};
  std::set<Encoding> seen;
  for (std::uint64_t seed = 0; seed < 400; ++seed) {
    std::string results[2];
    for (const char mark : {'!', '+'}) {
      Random random(seed);
      const std::uint64_t first = random.below(260);
      const auto some_name = [&] { return name_of_field(mark, first + random.below(40)); };
      const auto some_value = [&] { return std::string(random.below(seed % 2 == 0 ? 20 : 120), 'v'); };
      HashEditor hash("key", nullptr, rules);
      std::string& result = results[mark == '+' ? 1 : 0];
      for (int step = 0; step < 40; ++step) {
        std::vector<std::string> pairs;
        for (std::uint64_t i = random.below(4); i < 4; ++i)
          pairs.insert(pairs.end(), {some_name(), some_value()});
        result += std::to_string(hash.put_all(std::vector<std::string_view>(pairs.begin(), pairs.end())));
        if (random.one_in(2)) result += hash.erase(some_name()) ? "erased" : "missing";
        if (seed % 4 == 0) hash.set_expiry(some_name(), UnixMillis{1 + step});
        result += describe_hash(*hash.entry());
        seen.insert(hash.entry()->encoding());
      }
      Entry::destroy(hash.entry());
      std::ranges::replace(result, '!', '+');
    }
    ASSERT_TRUE(results[0] == results[1]) << "seed " << seed;
  }
  EXPECT_EQ(std::ranges::count_if(seen, has_coded_names), 3);
}

TEST(FieldNames, FindsANameThatEnteredAfterItWasStored) {
  const ValueRules rules;
  make_common("early name");
  HashEditor hash("key", nullptr, rules);
  hash.put("early name", "1");
  hash.put("late name", "2");
  ASSERT_NE(make_common("late name"), packed::kNoFieldName);
  EXPECT_FALSE(hash.put("late name", "3"));
  EXPECT_EQ(HashView(*OwnedEntry(hash.entry())).size(), 2U);
}

TEST(FieldNames, ALoadedHashIsCodedUnlessItHasANumericName) {
  const ValueRules rules;
  const int id = make_common("a loaded name");
  for (const std::string& other : {std::string("rare"), std::to_string(id)}) {
    std::string elements;
    for (const std::string_view text : {"a loaded name", "1", other.c_str(), "2"})
      packed::append_element(elements, text);
    const std::string plain = packed::make_listpack(elements, 4);
    const OwnedEntry entry(create_hash("key", plain, std::nullopt, rules));
    EXPECT_EQ(packed_bytes(*entry).size() < plain.size(), other == "rare");
    std::string storage;
    EXPECT_EQ(plain_listpack(*entry, storage), plain);
    HashView::Scratch scratch;
    EXPECT_EQ(HashView(*entry).find(std::to_string(id), scratch).has_value(), other != "rare");
  }
}

TEST(FieldNames, ALoadedNameWithALongHeaderKeepsItsBytes) {
  make_common("xyz");
  const std::string plain = packed::make_listpack("\xe0\x03xyz\x05\x81v\x02", 2);
  std::string storage;
  EXPECT_EQ(plain_listpack(*OwnedEntry(create_hash("key", plain, std::nullopt, {})), storage), plain);
}

TEST(FieldNames, ANameOfOneKeyAndALongNameStayOut) {
  for (int i = 0; i < 1000; ++i) ASSERT_EQ(packed::use_field_name("private", "key"), packed::kNoFieldName);
  EXPECT_NE(make_common(std::string(packed::kLongestFieldName, 'n')), packed::kNoFieldName);
  EXPECT_EQ(make_common(std::string(packed::kLongestFieldName + 1, 'n')), packed::kNoFieldName);
}

// This runs in a process of its own, because the dictionary stays full.
TEST(FieldNamesDeathTest, TwoThreadsFillTheDictionaryToItsLimit) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto fill = [] {
    for (std::size_t n = 0; n < 2 * packed::kMaxFieldNames; ++n) make_common(fmt::format("name {}", n));
  };
  const auto count_names = [&] {
    std::jthread other(fill);
    fill();
    other.join();
    std::size_t count = 0;
    for (std::size_t n = 0; n < 2 * packed::kMaxFieldNames; ++n) {
      const std::string name = fmt::format("name {}", n);
      const int id = make_common(name);
      if (id != packed::kNoFieldName && packed::field_name(id) == name) ++count;
    }
    return count;
  };
  EXPECT_EXIT(std::_Exit(count_names() == packed::kMaxFieldNames ? 0 : 1), testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace skein
