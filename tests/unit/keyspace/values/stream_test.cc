#include <skein/keyspace/values/stream.h>

#include <map>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <skein/base/random.h>

namespace skein {
namespace stream_test {

using Words = std::vector<std::string>;
using Content = std::vector<std::pair<StreamId, Words>>;

Words words_of(const Stream::Entry& entry) {
  Words words;
  packed::Element::Scratch scratch;
  entry.each([&](const packed::Element& field, const packed::Element& value) {
    words.emplace_back(field.bytes(scratch));
    words.emplace_back(value.bytes(scratch));
  });
  EXPECT_EQ(words.size(), 2 * entry.pairs());
  return words;
}

Content content_of(const Stream& stream, StreamId from = {}, StreamId to = kLastStreamId,
                   bool backwards = false) {
  Content all;
  const auto take = [&](const Stream::Entry& entry) {
    all.emplace_back(entry.id(), words_of(entry));
    return true;
  };
  if (backwards) {
    stream.walk_back(from, to, take);
  } else {
    stream.walk(from, to, take);
  }
  return all;
}

void append(Stream& stream, StreamId id, const Words& words, const Stream::Limits& limits = {}) {
  const std::vector<std::string_view> views(words.begin(), words.end());
  stream.append(id, views, limits);
}

std::string hex_of(std::string_view bytes) {
  std::string hex;
  for (const char c : bytes) hex += fmt::format("{:02x}", static_cast<unsigned char>(c));
  return hex;
}

TEST(Stream, IsWrittenAsRedisWritesIt) {
  Stream stream;
  append(stream, {1, 1}, {"a", "1", "b", "2"});
  append(stream, {1, 2}, {"a", "3", "b", "4"});
  append(stream, {5, 0}, {"c", "x", "dd", "-7", "e", "yy"});
  append(stream, {5, 1}, {"a", "x"});
  EXPECT_TRUE(stream.erase({1, 2}));
  EXPECT_FALSE(stream.erase({1, 2}));
  stream.each_node([](StreamId first, std::string_view bytes) {
    EXPECT_EQ(first, (StreamId{1, 1}));
    EXPECT_EQ(
        hex_of(bytes),
        "5c0000002400030101010201816102816202000102010001000101010201050103010001010103010401050100010401dfff020301"
        "81630281780282646403dff902816502827979030a0100010401000101018161028178020601ff");
  });
  EXPECT_EQ(stream.max_deleted_id(), (StreamId{1, 2}));
  EXPECT_EQ(stream.first_id(), (StreamId{1, 1}));
}

TEST(Stream, IsWhatAMapIs) {
  for (const Stream::Limits& limits : {Stream::Limits{}, Stream::Limits{.bytes = 0, .entries = 7}}) {
    Stream stream;
    std::map<StreamId, Words> expected;
    Random random(limits.entries);
    StreamId id{1000, 0};
    for (int round = 0; round < 60; ++round) {
      for (int i = 0; i < 100; ++i) {
        if (random.below(10) < 7) {
          id = random.one_in(3) ? StreamId{id.ms, id.seq + 1}
                                : StreamId{id.ms + random.below(5000), id.seq + 1};
          Words words{"temperature", fmt::format("{}", random.below(100)), "place", "here"};
          if (random.one_in(4)) words = {"other", std::string(random.below(300), 'x')};
          if (random.one_in(30)) words.insert(words.end(), {"temperature", "twice"});
          append(stream, id, words, limits);
          expected.emplace(id, words);
        } else if (!expected.empty()) {
          auto at = expected.lower_bound({id.ms - random.below(200000), 0});
          if (at == expected.end()) at = expected.begin();
          ASSERT_TRUE(stream.erase(at->first));
          expected.erase(at);
        }
      }
      const auto to = [&](StreamId limit) {
        return expected.erase(expected.begin(), expected.lower_bound(limit));
      };
      if (round % 7 == 3) {
        const std::size_t length = random.below(expected.size() + 1);
        ASSERT_EQ(stream.trim({.length = length}), expected.size() - length);
        while (expected.size() > length) expected.erase(expected.begin());
      }
      if (round % 7 == 5 && !expected.empty()) {
        const StreamId before{id.ms - 30000, 3};
        stream.trim({.before = before});
        to(before);
      }
      if (round % 11 == 10) {
        const std::size_t length = expected.size() / 2;
        const std::size_t gone = stream.trim({.length = length, .whole_nodes = true});
        ASSERT_GE(stream.size(), length);
        for (std::size_t i = 0; i < gone; ++i) expected.erase(expected.begin());
      }
      const Content all(expected.begin(), expected.end());
      ASSERT_EQ(stream.size(), all.size());
      ASSERT_EQ(content_of(stream), all);
      ASSERT_EQ(content_of(stream, {}, kLastStreamId, true), Content(all.rbegin(), all.rend()));
      const StreamId from{id.ms - random.below(100000), 0};
      const StreamId until{from.ms + random.below(50000), 5};
      const Content part(expected.lower_bound(from), expected.upper_bound(until));
      ASSERT_EQ(content_of(stream, from, until), part);
      ASSERT_EQ(content_of(stream, from, until, true), Content(part.rbegin(), part.rend()));

      Stream loaded;
      stream.each_node(
          [&](StreamId first, std::string_view bytes) { ASSERT_EQ(loaded.add_node(first, bytes), nullptr); });
      ASSERT_EQ(content_of(loaded), all);
    }
  }
}

// The last ID is sometimes lowered as by XSETID, so that deleted entries are out of order.
TEST(Stream, FindsErasesAndReloadsAmongDeletedEntries) {
  for (const std::size_t node_entries : {3U, 20U, 300U}) {
    Stream stream;
    std::map<StreamId, Words> model;
    Random random(node_entries);
    for (int round = 0; round < 150; ++round) {
      if (random.one_in(2)) stream.set_last_id(stream.newest_id());
      for (std::uint64_t left = random.below(40) + 1; left > 0; --left) {
        const StreamId id{stream.last_id().ms + 1 + random.below(3), 0};
        append(stream, id, model[id] = {"round", std::to_string(round)},
               {.bytes = 0, .entries = node_entries});
      }
      Stream::Hint hint;
      const std::uint64_t last = stream.last_id().ms;
      StreamId id = stream.first_id();
      for (int step = 0; step < 60; ++step) {
        id.ms = random.one_in(8) ? last - random.below(std::min<std::uint64_t>(last, 90))
                                 : id.ms + random.below(3);
        const auto found = stream.find(id, &hint);
        ASSERT_EQ(found ? words_of(*found) : Words{}, model.contains(id) ? model.at(id) : Words{});
        const StreamId to{id.ms + 4, 0};
        const Content part(model.lower_bound(id), model.upper_bound(to));
        ASSERT_EQ(content_of(stream, id, to), part);
        ASSERT_EQ(content_of(stream, id, to, true), Content(part.rbegin(), part.rend()));
        if (random.one_in(2)) continue;
        ASSERT_EQ(stream.erase(id, &hint), model.erase(id) == 1);
      }
      stream.trim({.length = 200});
      while (model.size() > 200) model.erase(model.begin());
      ASSERT_EQ(stream.first_id(), model.empty() ? StreamId{} : model.begin()->first);
      Stream loaded;
      stream.each_node([&](StreamId first, std::string_view bytes) {
        ASSERT_STREQ(loaded.add_node(first, bytes), nullptr);
      });
      ASSERT_EQ(content_of(loaded), Content(model.begin(), model.end()));
    }
  }
}

TEST(Stream, KeepsItsLagAndMemoryUpToDate) {
  Stream stream;
  std::vector<StreamId> ids;
  Random random(5);
  for (int round = 0; round < 300; ++round) {
    for (int i = 0; i < 20; ++i) {
      ids.push_back({stream.last_id().ms + 1, 0});
      append(stream, ids.back(), {"f", std::string(random.below(50), 'v')}, {.entries = 3});
    }
    const std::size_t erased = random.one_in(10) ? ids.size() - 6 : random.below(ids.size() / 2);
    for (std::uint64_t left = random.below(7); left > 0; --left) {
      ASSERT_TRUE(stream.erase(ids[erased]));
      ids.erase(ids.begin() + static_cast<std::ptrdiff_t>(erased));
    }
    ids.erase(ids.begin());
    stream.trim({.length = ids.size()});
    for (int i = 0; i < 10; ++i) {
      const std::size_t unread = random.below(std::min<std::size_t>(ids.size(), 400));
      StreamGroup group;
      group.last_id = ids[ids.size() - 1 - unread];
      ASSERT_EQ(stream.lag_of(group), unread);
    }
  }
  EXPECT_GT(stream.memory(), ids.size() * 50);
  stream.trim({.length = 0});
  EXPECT_EQ(stream.memory(), Stream().memory());
}

TEST(Stream, RejectsFlagsThatTakeSeveralBytes) {
  Stream whole;
  append(whole, {1, 1}, {"a", "b"});
  whole.each_node([](StreamId first, std::string_view bytes) {
    std::string wide(bytes);
    packed::splice(wide, {.at = packed::Listpack(bytes).seek(5), .removed = 2, .inserted = "\xc0\x02\x02"});
    EXPECT_STREQ(Stream().add_node(first, wide), "a stream has a malformed listpack");
  });
}

// Where nodes share their memory: they are read, changed and dropped like others.
TEST(Stream, IsTheSameWhereItIsLong) {
  Stream stream;
  Content expected;
  [[maybe_unused]] double alone = 0;
  for (std::uint64_t i = 0; i < 150'000; ++i) {
    const Words words{"f0", fmt::format("{:08x}", i * 2654435761 % 4294967296),
                      "f1", "12345678",
                      "f2", std::to_string(i)};
    append(stream, {1000 + i, 0}, words);
    expected.emplace_back(StreamId{1000 + i, 0}, words);
    if (i == 90'000) alone = static_cast<double>(stream.memory()) / 90'000;
  }
#ifndef SKEIN_SANITIZED  // whose allocator has a size for everything
  EXPECT_LT(static_cast<double>(stream.memory()) / 150'000, alone);
#endif
  ASSERT_EQ(content_of(stream), expected);

  const auto copy = stream.copy();
  Content left;
  for (std::size_t i = 0; i < expected.size(); ++i) {
    if (i % 997 == 3) {
      ASSERT_TRUE(stream.erase(expected[i].first));
    } else if (i >= 20'000) {
      left.push_back(expected[i]);
    }
  }
  stream.trim({.length = left.size()});
  ASSERT_EQ(content_of(stream), left);
  ASSERT_EQ(content_of(dynamic_cast<const Stream&>(*copy)), expected);
}

TEST(Stream, IsTrimmedInsideALongListpackInOneGo) {
  constexpr int kEntries = 30'000;
  const auto id = [](int i) { return StreamId{static_cast<std::uint64_t>(i), 0}; };
  for (const bool by_length : {true, false}) {
    Stream stream;
    for (int i = 1; i <= kEntries; ++i) append(stream, id(i), {"a", "b"}, {.bytes = 0, .entries = 0});
    ASSERT_EQ(stream.nodes(), 1U);
    EXPECT_TRUE(stream.erase(id(1)));
    EXPECT_EQ(stream.first_id(), id(2));
    const Stream::Trim trim =
        by_length ? Stream::Trim{.length = 5} : Stream::Trim{.before = id(kEntries - 4)};
    EXPECT_EQ(stream.trim(trim), kEntries - 6U);
    EXPECT_EQ(stream.size(), 5U);
    EXPECT_EQ(stream.first_id(), id(kEntries - 4));
    EXPECT_EQ(content_of(stream).size(), 5U);
    Stream again;
    stream.each_node(
        [&](StreamId first, std::string_view bytes) { EXPECT_EQ(again.add_node(first, bytes), nullptr); });
    EXPECT_EQ(content_of(again), content_of(stream));
    EXPECT_EQ(stream.trim({.length = 0}), 5U);
    EXPECT_EQ(stream.first_id(), StreamId{});
  }
}

TEST(Stream, TakesNoDamagedListpack) {
  Stream whole;
  append(whole, {1, 1}, {"a", "1", "b", "2"});
  append(whole, {1, 2}, {"a", "3", "b", "4"});
  append(whole, {5, 0}, {"c", "x"});
  whole.erase({1, 2});
  whole.each_node([](StreamId first, std::string_view bytes) {
    for (std::size_t at = 0; at < bytes.size(); ++at) {
      for (int value = 0; value < 256; ++value) {
        std::string damaged(bytes);
        damaged[at] = static_cast<char>(value);
        // Whatever is taken can be walked.
        Stream stream;
        if (stream.add_node(first, damaged) != nullptr) continue;
        ASSERT_EQ(content_of(stream).size(), stream.size());
        ASSERT_EQ(content_of(stream, {}, kLastStreamId, true).size(), stream.size());
      }
    }
  });
}

TEST(Stream, KeepsLittleBesideItsEntries) {
  Stream stream;
  for (int i = 0; i < 100000; ++i) {
    append(stream, {1700000000000ULL + static_cast<std::uint64_t>(i), 0},
           {"sensor", fmt::format("{}", i % 100), "value", "12345678", "unit", "cel"});
  }
  EXPECT_LT(stream.memory() / 100000, 28U);
}

TEST(Stream, LagIsWhatTheGroupHasStillToGet) {
  Random random(41);
  Stream stream;
  StreamGroup group;
  std::uint64_t last = 0;
  for (int step = 0; step < 3000; ++step) {
    const std::uint64_t what = random.below(20);
    if (what < 14) {
      last += 1 + random.below(2);
      append(stream, {last, 0}, {"field", "value"}, {.entries = 5});
    } else if (what < 19) {
      stream.erase({last - std::min(last, random.below(60)), 0});
    } else {
      stream.trim({.length = random.below(80)});
    }
    group.last_id = {last + 2 - std::min(last, random.below(120)), 0};
    ASSERT_EQ(stream.lag_of(group), content_of(stream, {group.last_id.ms, 1}).size()) << step;
  }
}

}  // namespace stream_test
}  // namespace skein
