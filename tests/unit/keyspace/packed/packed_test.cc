// Bytes as redis-server writes them, and what becomes of them when they are damaged.
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include <skein/base/random.h>
#include <skein/keyspace/packed/intset.h>
#include <skein/keyspace/packed/legacy.h>
#include <skein/keyspace/packed/listpack.h>

namespace skein::packed {
namespace {

std::string from_hex(std::string_view hex) {
  std::string bytes;
  for (std::size_t i = 0; i < hex.size(); i += 2) {
    bytes += static_cast<char>(std::stoi(std::string(hex.substr(i, 2)), nullptr, 16));
  }
  return bytes;
}

std::vector<std::string> elements_of(const Listpack& list) {
  std::vector<std::string> all;
  Element::Scratch scratch;
  for (std::size_t at = list.begin(); at != list.end(); at = list.next(at)) {
    all.emplace_back(list.at(at).bytes(scratch));
  }
  return all;
}

void append(std::string& listpack, std::string_view text) {
  std::string element;
  append_element(element, text);
  ASSERT_EQ(element.size(), element_size(text));
  splice(listpack, {.at = listpack.size() - 1, .inserted = element, .elements = 1});
}

// A hash of redis-server 7.0.15 with a value of each kind.
const std::vector<std::string> kPairs{"a",  "1",
                                      "bb", "-1",
                                      "c",  "127",
                                      "d",  "128",
                                      "e",  "-4096",
                                      "f",  "4096",
                                      "g",  "-32769",
                                      "h",  "8388608",
                                      "i",  "2147483648",
                                      "j",  "007",
                                      "k",  "",
                                      "l",  std::string(64, 'x'),
                                      "m",  "9223372036854775807"};
const std::string kHash =
    from_hex(
        "a90000001a00816102010182626203dfff028163027f01816402c08002816502d00002816602f1001003816702f2ff7fff04816802"
        "f30000800005816902f4000000800000000009816a028330303704816b028001816c02e040") +
    std::string(64, 'x') + from_hex("42816d02f4ffffffffffffff7f09ff");

TEST(Listpacks, AreWrittenAsRedisWritesThem) {
  std::string ours = empty_listpack();
  for (const std::string& text : kPairs) ASSERT_NO_FATAL_FAILURE(append(ours, text));
  EXPECT_EQ(ours, kHash);
  EXPECT_EQ(check_listpack(kHash), nullptr);
  const Listpack list(kHash);
  EXPECT_EQ(list.count(), kPairs.size());
  EXPECT_EQ(elements_of(list), kPairs);
}

TEST(Listpacks, AreWalkedFromEitherEnd) {
  std::string bytes = empty_listpack();
  // Lengths at the edges of their codes, those of the way back too.
  std::vector<std::string> all;
  for (const std::size_t size : {0, 1, 63, 64, 125, 126, 127, 4095, 4096, 16376, 16377, 16378, 2097200}) {
    all.emplace_back(size, 'x');
    ASSERT_NO_FATAL_FAILURE(append(bytes, all.back()));
  }
  ASSERT_EQ(check_listpack(bytes), nullptr);
  const Listpack list(bytes);
  EXPECT_EQ(elements_of(list), all);
  std::size_t at = list.end();
  for (std::size_t i = all.size(); i-- > 0;) {
    at = list.previous(at);
    ASSERT_EQ(list.at(at).text, all[i]);
    ASSERT_EQ(list.seek(static_cast<std::int64_t>(i)), at);
    ASSERT_EQ(list.seek(static_cast<std::int64_t>(i) - static_cast<std::int64_t>(all.size())), at);
  }
  EXPECT_EQ(at, list.begin());
  EXPECT_EQ(list.seek(13), list.end());
  EXPECT_EQ(list.seek(-14), list.end());
}

// Runs of one size, cut short by others that may begin or end with the same byte.
TEST(Listpacks, AreSkippedFromEitherEnd) {
  Random random(3);
  for (int round = 0; round < 50; ++round) {
    std::string bytes;
    std::vector<std::size_t> places;
    while (places.size() < 200) {
      const std::vector<std::string> kinds{std::string(random.below(4), 'x'),
                                           std::to_string(random.below(300)), "5000000000",
                                           std::string(100, '\x85'), std::string(5000, 'y')};
      const std::string& text = kinds[random.below(kinds.size())];
      for (std::size_t i = random.below(20); i > 0; --i) {
        places.push_back(bytes.size());
        append_element(bytes, text);
      }
    }
    places.push_back(bytes.size());
    // In memory of its own, so that a look beyond an end is seen.
    const std::vector<char> exact(bytes.begin(), bytes.end());
    const char* const begin = exact.data();
    const char* const end = begin + exact.size();
    for (std::size_t i = 0; i < places.size(); ++i) {
      ASSERT_EQ(skip(begin, i, end) - begin, places[i]);
      ASSERT_EQ(skip_back(end, i, begin) - begin, places[places.size() - 1 - i]);
    }
  }
}

TEST(Listpacks, FindWhatIsThere) {
  const Listpack list(kHash);
  // As fields, which every other element is.
  for (std::size_t i = 0; i < kPairs.size(); i += 2) {
    EXPECT_EQ(list.find(list.begin(), SearchValue(kPairs[i]), 2), list.seek(static_cast<std::int64_t>(i)));
  }
  EXPECT_EQ(list.find(list.begin(), SearchValue("127"), 2), list.end()) << "a value";
  EXPECT_NE(list.find(list.begin(), SearchValue("127")), list.end());
  EXPECT_EQ(list.find(list.begin(), SearchValue("7")), list.end()) << "007 is text";
  EXPECT_NE(list.find(list.begin(), SearchValue("007")), list.end());
}

TEST(Listpacks, KnowWhetherOneElementIsThereTwice) {
  std::string elements;
  for (int i = 0; i < 1000; ++i) {
    append_element(elements, i % 2 == 0 ? "name" + std::to_string(i) : std::to_string(i));
    append_element(elements, "same");
  }
  const std::string once = make_listpack(elements, 2000);
  append_element(elements, "name500");
  append_element(elements, "same");
  const std::string twice = make_listpack(elements, 2002);
  EXPECT_FALSE(has_duplicates(Listpack(once), 2, 7));
  EXPECT_TRUE(has_duplicates(Listpack(twice), 2, 7));
  EXPECT_TRUE(has_duplicates(Listpack(once), 1, 7));
}

TEST(Listpacks, KeepNumbersAsNumbers) {
  // "12" as a text of two bytes: nobody who looks for it would find it.
  const std::string bytes(
      "\x0b\0\0\0\x01\0\x82"
      "12\x03\xff",
      11);
  EXPECT_NE(check_listpack(bytes), nullptr);
}

TEST(Listpacks, AreChangedInPlace) {
  std::string bytes = kHash;
  std::vector<std::string> expected = kPairs;
  Random random(1);
  for (int i = 0; i < 3000; ++i) {
    const std::size_t at = random.below(expected.size() + 1);
    const std::size_t place = Listpack(bytes).seek(static_cast<std::int64_t>(at));
    const bool removes = random.one_in(2) && at < expected.size();
    const bool adds = !removes || random.one_in(2);
    std::string element;
    std::string text(random.below(80), 'y');
    if (random.one_in(2)) text = std::to_string(static_cast<std::int64_t>(random.next() >> random.below(64)));
    if (adds) append_element(element, text);
    splice(bytes, {.at = place,
                   .removed = removes ? Listpack(bytes).next(place) - place : 0,
                   .inserted = element,
                   .elements = (adds ? 1 : 0) - (removes ? 1 : 0)});
    const auto where = expected.begin() + static_cast<std::ptrdiff_t>(at);
    const auto behind = removes ? expected.erase(where) : where;
    if (adds) expected.insert(behind, text);
    ASSERT_EQ(check_listpack(bytes), nullptr);
    ASSERT_EQ(Listpack(bytes).count(), expected.size());
  }
  EXPECT_EQ(elements_of(Listpack(bytes)), expected);
}

const std::string kIntset =
    from_hex("0800000004000000fbffffffffffffff0100000000000000409c00000000000000f2052a01000000");
// Of KeyDB, which writes as Redis 6 does.
const std::string kZiplistHash = from_hex("120000000e000000020000026630040162ff");
const std::string kZiplistZset = from_hex(
    "8400000081000000140000027a3804062d38652b313708027a3604062d36652b313708027a3504062d35652b313708027a3304062d33652b"
    "313708027a3004f102027a310413302e313432383537313432383537313432383515027a320412302e3238353731343238353731343238353"
    "714027a3404f502027a3704f802027a3904faff");
// fields "foo" and "hello", the first value one byte shorter than its room.
const std::string kZipmap = from_hex("0203666f6f0301626172000568656c6c6f0500776f726c64ff");

TEST(Intsets, AreWrittenAsRedisWritesThem) {
  std::string ours = empty_intset();
  for (const std::int64_t n : {40000LL, -5LL, 1LL, 5000000000LL}) EXPECT_TRUE(insert(ours, n));
  EXPECT_FALSE(insert(ours, 1));
  EXPECT_EQ(ours, kIntset);
  EXPECT_EQ(check_intset(ours), nullptr);
  EXPECT_TRUE(Intset(ours).has(-5));
  EXPECT_FALSE(Intset(ours).has(-4));
  EXPECT_EQ(make_intset(std::vector<std::int64_t>{-5, 1, 40000, 5000000000}), kIntset);
  ours.resize(erase_at(ours.data(), 3));
  EXPECT_EQ(check_intset(ours), nullptr);
  EXPECT_EQ(Intset(ours).count(), 3U);
  EXPECT_EQ(Intset(ours).at(2), 40000);
}

std::vector<std::string> read(const char* (*reader)(std::string_view, const TakeElement&),
                              std::string_view bytes) {
  std::vector<std::string> all;
  const char* problem = reader(bytes, [&](const Element& element) {
    Element::Scratch scratch;
    all.emplace_back(element.bytes(scratch));
    return nullptr;
  });
  EXPECT_EQ(problem, nullptr);
  return all;
}

TEST(Legacy, IsReadAsItWasMeant) {
  EXPECT_EQ(read(read_ziplist, kZiplistHash), (std::vector<std::string>{"f0", "b"}));
  EXPECT_EQ(read(read_ziplist, kZiplistZset), (std::vector<std::string>{"z8", "-8e+17",
                                                                        "z6", "-6e+17",
                                                                        "z5", "-5e+17",
                                                                        "z3", "-3e+17",
                                                                        "z0", "0",
                                                                        "z1", "0.14285714285714285",
                                                                        "z2", "0.2857142857142857",
                                                                        "z4", "4",
                                                                        "z7", "7",
                                                                        "z9", "9"}));
  EXPECT_EQ(read(read_zipmap, kZipmap), (std::vector<std::string>{"foo", "bar", "hello", "world"}));
}

// No server that we test with still writes zipmaps.
TEST(Zipmaps, LengthsTakeFiveBytesFrom254On) {
  const std::string shorter(253, 's');
  const std::string longer(254, 'l');
  const std::string bytes = from_hex("02fd") + shorter + from_hex("fefe00000000") + longer +
                            from_hex("fefe000000") + longer + from_hex("fd00") + shorter + from_hex("ff");
  EXPECT_EQ(read(read_zipmap, bytes), (std::vector{shorter, longer, longer, shorter}));
}

// Each in an allocation of its own size, so that the sanitizer sees a byte too far.
void read_damaged(std::string_view bytes) {
  const std::vector<char> exact(bytes.begin(), bytes.end());
  const std::string_view view(exact.data(), exact.size());
  const TakeElement count = [](const Element&) { return nullptr; };
  (void)read_ziplist(view, count);
  (void)read_zipmap(view, count);
  if (check_intset(view) == nullptr) (void)Intset(view).has(7);
  if (check_listpack(view) != nullptr) return;
  const Listpack list(view);
  const std::size_t elements = elements_of(list).size();
  std::size_t back = 0;
  for (std::size_t at = list.end(); at != list.begin(); at = list.previous(at)) ++back;
  ASSERT_EQ(back, elements);
}

TEST(Packed, DamageIsNeverReadBeyondItsEnd) {
  for (const std::string& whole : {kHash, kIntset, kZiplistHash, kZiplistZset, kZipmap}) {
    for (std::size_t at = 0; at < whole.size(); ++at) {
      ASSERT_NO_FATAL_FAILURE(read_damaged(whole.substr(0, at)));
      for (const int value : {0, 1, 0x7f, 0x80, 0xe0, 0xf0, 0xf4, 0xfe, 0xff}) {
        std::string damaged = whole;
        damaged[at] = static_cast<char>(value);
        ASSERT_NO_FATAL_FAILURE(read_damaged(damaged));
        // With a size that fits, so that it is looked at.
        if (at >= 4) {
          damaged.resize(at + 1);
          damaged.push_back('\xff');
          const auto size = static_cast<std::uint32_t>(damaged.size());
          std::memcpy(damaged.data(), &size, sizeof size);
          ASSERT_NO_FATAL_FAILURE(read_damaged(damaged));
        }
      }
    }
  }
}

}  // namespace
}  // namespace skein::packed
