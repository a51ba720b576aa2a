// Lists, sets, hashes and sorted sets as redis 7.0 writes them, as older versions did, and damaged.
#include <functional>

#include <skein/keyspace/hash_entry.h>
#include <skein/keyspace/list_entry.h>
#include <skein/keyspace/set_entry.h>
#include <skein/keyspace/zset_entry.h>
#include <skein/persist/dump_payload.h>

#include "rdb_bed.h"

namespace skein {
namespace {

using namespace std::string_literals;

const ValueRules kRules{.hash_seed = 3, .hash_entries = 8, .set_integers = 8, .zset_entries = 8};

// What is in a collection as text, in order where there is one.
std::string text_of(const Entry& entry) {
  std::string text;
  switch (entry.type()) {
    case ValueType::kHash: {
      std::map<std::string, std::string> fields;
      HashView(entry).each([&](std::string_view f, std::string_view v) { fields.emplace(f, v); });
      for (const auto& [field, value] : fields) text += field + "=" + value + " ";
      break;
    }
    case ValueType::kSet: {
      std::map<std::string, int> members;
      SetView(entry).each([&](std::string_view m) { ++members[std::string(m)]; });
      for (const auto& [member, count] : members) text += member + " ";
      break;
    }
    case ValueType::kZset:
      ZsetView(entry).each(
          [&](std::string_view m, double s) { text += std::string(m) + "=" + std::to_string(s) + " "; });
      break;
    case ValueType::kList:
      ListView(entry).each([&](std::string_view e) { text += std::string(e) + " "; });
      break;
    default: text = "?";
  }
  return text;
}

// Small and large ones, so that each encoding is there.
std::vector<OwnedEntry> samples() {
  std::vector<OwnedEntry> all;
  for (const int size : {1, 5, 9, 300}) {
    HashEditor hash("key", nullptr, kRules);
    SetEditor numbers("key", nullptr, kRules);
    SetEditor texts("key", nullptr, kRules);
    ZsetEditor zset("key", nullptr, kRules);
    ListEditor list("key", nullptr, kRules);
    for (int i = 0; i < size; ++i) {
      const std::string name = "name" + std::to_string(i);
      hash.put(name, std::to_string(i * 1000));
      numbers.put(std::to_string(i * 40'000));
      texts.put(name);
      zset.put(name, i / 3.0);
      list.push(List::End::kTail, i % 7 == 0 ? std::string(100, 'x') : name);
    }
    for (Entry* entry : {hash.entry(), numbers.entry(), texts.entry(), zset.entry(), list.entry()})
      all.emplace_back(entry);
  }
  // The name "common" enters the dictionary, and a numeric name prevents coding.
  for (unsigned i = 0; i < 2 * packed::kKeysPerFieldName; ++i)
    (void)packed::use_field_name("common", std::to_string(i));
  for (const std::string_view name : {"common", "7"}) {
    for (const std::size_t size : {1, 100}) {
      HashEditor hash("key", nullptr, kRules);
      hash.put(name, std::string(size, 'x'));
      all.emplace_back(hash.entry());
    }
  }
  return all;
}

TEST(RdbCollections, ComeBackInEveryEncoding) {
  std::set<Encoding> seen;
  for (const OwnedEntry& entry : samples()) {
    seen.insert(entry->encoding());
    for (const bool compress : {true, false}) {
      const std::string payload(ValueDumper(compress).dump(*entry));
      const auto again = restore_value(payload, "other", kNow, kRules);
      ASSERT_TRUE(again) << again.error().message();
      EXPECT_EQ(text_of(**again), text_of(*entry));
      EXPECT_EQ(with_coded_names((*again)->encoding(), false), with_coded_names(entry->encoding(), false));
      EXPECT_EQ((*again)->key(), "other");
      EXPECT_EQ((*again)->expiry(), kNow);
      // Into a node that keeps no more than one element packed.
      const auto elsewhere = restore_value(payload, "k", std::nullopt,
                                           {.hash_entries = 1, .set_integers = 1, .zset_entries = 1});
      ASSERT_TRUE(elsewhere);
      EXPECT_EQ(text_of(**elsewhere), text_of(*entry));
    }
  }
  EXPECT_EQ(seen.size(), kEncodings.size() - 7) << "all but strings, streams and hashes whose fields expire";
}

TEST(RdbCollections, AZeroHasASignInALargeSortedSetAlone) {
  const ValueRules unpacked{.hash_seed = 3, .zset_entries = 0};
  for (const auto& [size, member, text] :
       {std::tuple{9, "short", "-0.000000"}, std::tuple{3, "short", "0.000000"},
        std::tuple{3, "longer than the rules have it", "-0.000000"}}) {
    ZsetEditor zset("key", nullptr, unpacked);
    for (int i = 0; i < size; ++i) zset.put(member + std::to_string(i), -0.0);
    const OwnedEntry entry(zset.entry());
    const auto again = restore_value(std::string(ValueDumper(true).dump(*entry)), "key", std::nullopt,
                                     {.hash_seed = 3, .zset_entries = 8, .zset_value = 10});
    ASSERT_TRUE(again);
    std::string expected;
    for (int i = 0; i < size; ++i) expected += member + std::to_string(i) + "=" + text + " ";
    EXPECT_EQ(text_of(**again), expected);
    EXPECT_EQ(ZsetView(**again).is_packed(), text[0] != '-');
  }
}

// With a length of one byte each.
std::string strings(std::initializer_list<std::string_view> all) {
  std::string bytes(1, static_cast<char>(all.size()));
  for (const auto one : all) bytes += plain(one);
  return bytes;
}

std::string restored(std::string_view body) {
  const std::string bytes = std::string(body) + little_endian(10, 2);
  const auto entry = restore_value(bytes + little_endian(crc64(0, bytes), 8), "k", std::nullopt, kRules);
  return entry ? text_of(**entry) : entry.error().message();
}

TEST(RdbCollections, OldFormsAreRead) {
  EXPECT_EQ(restored("\1" + strings({"a", "b", "a"})), "a b a ");
  EXPECT_EQ(restored("\2" + strings({"a", "b"})), "a b ");
  EXPECT_EQ(restored("\4\1" + plain("f") + plain("v")), "f=v ");
  EXPECT_EQ(restored("\3\4" + plain("a") +
                     "\3"
                     "1.5" +
                     plain("b") + "\xfe" + plain("c") + "\xff" + plain("d") +
                     "\1"
                     "2"),
            "c=-inf a=1.500000 d=2.000000 b=inf ");
  const std::string ziplist = "\x10\0\0\0\x0d\0\0\0\2\0\0\1a\3\xf3\xff"s;  // "a", 2
  EXPECT_EQ(restored("\x0a" + plain(ziplist)), "a 2 ");
  EXPECT_EQ(restored("\x0c" + plain(ziplist)), "a=2.000000 ");
  EXPECT_EQ(restored("\x0d" + plain(ziplist)), "a=2 ");
  EXPECT_EQ(restored("\x0e\1" + plain(ziplist)), "a 2 ");
  EXPECT_EQ(restored("\x09" + plain("\1\1f\1\0v\xff"s)), "f=v ");
}

TEST(RdbCollections, WhatMakesNoSenseIsRefused) {
  const auto refused = [](std::string_view body, std::string_view why) {
    EXPECT_TRUE(restored(body).ends_with(why)) << restored(body);
  };
  refused("\2" + strings({"a", "a"}), "duplicate member");
  refused("\4\2" + plain("f") + plain("v") + plain("f") + plain("w"), "duplicate field");
  refused("\2\0"s, "the value is empty");
  refused("\3\1" + plain("a") + "\xfd", "a score is invalid");
  refused("\x12\1\3" + plain("x"), "unknown list node type");
  const auto listpack = [](std::initializer_list<std::string_view> elements) {
    std::string packed_elements;
    for (const auto element : elements) packed::append_element(packed_elements, element);
    return plain(packed::make_listpack(packed_elements, elements.size()));
  };
  EXPECT_EQ(restored("\x11" + listpack({"a", "1", "b", "2"})), "a=1.000000 b=2.000000 ");
  refused("\x11" + listpack({"a", "2", "b", "1"}), "its members are not in order");
  refused("\x11" + listpack({"a", "1", "a", "1"}), "its members are not in order");
  refused("\x11" + listpack({"a", "x"}), "a score is invalid");
  refused("\x11" + listpack({"a"}), "a member has no score");
  refused("\x10" + listpack({"f"}), "a field has no value");
  refused("\x10" + listpack({"f", "1", "g", "1", "f", "2"}), "duplicate field");
  refused("\x11" + listpack({"a", "1", "b", "1", "a", "2"}), "duplicate member");
  refused("\x12\1\1"s + plain(""), "empty list node");
  refused("\x0a" + plain("\x10\0\0\0\x0a\0\0\0\2\0\0\1a\3\xf3\xff"s), "has a wrong tail offset");
  refused("\x09" + plain("\1\xfe\1\0\0\0f\1\0v\xff"s), "a truncated element");
}

// A few bytes may unpack to many: who restores them is asked for the room first.
TEST(RdbCollections, TellWhatTheirPartsUnpackTo) {
  HashEditor hash("key", nullptr, kRules);
  for (int i = 0; i < 20; ++i) hash.put(std::to_string(i), std::string(100'000, 'x'));
  const OwnedEntry entry(hash.entry());
  const std::string payload(ValueDumper(true).dump(*entry));
  EXPECT_LT(payload.size(), 100'000U);
  EXPECT_GT(unpacked_size(payload), 2'000'000U);
}

}  // namespace
}  // namespace skein
