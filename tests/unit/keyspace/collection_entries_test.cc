// Hashes, sets, sorted sets and lists as entries: the same done to containers that are slow and right, with
// rules that are passed again and again, so that every form is changed into every other.
#include <algorithm>
#include <cmath>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <skein/base/random.h>
#include <skein/keyspace/hash_entry.h>
#include <skein/keyspace/list_entry.h>
#include <skein/keyspace/set_entry.h>
#include <skein/keyspace/zset_entry.h>

namespace skein {
namespace {

constexpr ValueRules kTight{.hash_seed = 7,
                            .hash_entries = 8,
                            .hash_value = 20,
                            .set_integers = 8,
                            .zset_entries = 8,
                            .zset_value = 20};

// Numbers, short texts and now and then one beyond what is kept packed.
std::string some_text(Random& random, std::uint64_t kinds) {
  const std::uint64_t n = random.below(kinds);
  if (n % 11 == 3) return fmt::format("text {}", n);
  if (n % 37 == 5) return std::string(70 + n, 'x');
  return n == 2 ? "" : std::to_string(static_cast<std::int64_t>(n) * (n % 2 == 0 ? 1 : -70'000));
}

// Begins anew each time, so that small collections come up as often as large ones.
template <typename Round>
void play(Round&& round) {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    Random random{seed};
    round(random, 3 + random.below(60));
    if (::testing::Test::HasFatalFailure()) return;
  }
}

OwnedEntry copied(const Entry& entry) { return OwnedEntry(Entry::copy_as(entry, "another")); }

TEST(CollectionEntries, AHashIsAMap) {
  play([](Random& random, std::uint64_t kinds) {
    std::map<std::string, std::string> model;
    OwnedEntry entry;
    for (int step = 0; step < 120; ++step) {
      const std::string field = some_text(random, kinds);
      HashEditor hash("key", entry.release(), kTight);
      if (random.below(3) > 0) {
        // Several at once, some of them twice or there already.
        std::vector<std::string> texts{field, some_text(random, kinds)};
        while (random.below(2) == 0)
          texts.insert(texts.end(), {some_text(random, kinds), some_text(random, kinds)});
        std::size_t added = 0;
        for (std::size_t i = 0; i < texts.size(); i += 2)
          added += model.insert_or_assign(texts[i], texts[i + 1]).second ? 1 : 0;
        ASSERT_EQ(hash.put_all(std::vector<std::string_view>(texts.begin(), texts.end())), added);
      } else {
        ASSERT_EQ(hash.erase(field), model.erase(field) == 1);
      }
      entry.reset(hash.entry());
      if (entry == nullptr) continue;
      ASSERT_EQ(hash.empty(), model.empty());
      ASSERT_EQ(entry->key(), "key");
      const OwnedEntry copy = copied(*entry);
      std::map<std::string, std::string> content;
      HashView(*copy).each([&](std::string_view f, std::string_view v) { content.emplace(f, v); });
      ASSERT_EQ(content, model);
      ASSERT_EQ(HashView(*entry).size(), model.size());
      HashView::Scratch scratch;
      const auto found = HashView(*entry).find(field, scratch);
      ASSERT_EQ(found.has_value(), model.contains(field));
      if (found) {
        ASSERT_EQ(*found, model[field]);
      }
    }
  });
}

TEST(CollectionEntries, ASetIsASet) {
  play([](Random& random, std::uint64_t kinds) {
    std::set<std::string> model;
    OwnedEntry entry;
    const bool only_numbers = random.one_in(2);
    for (int step = 0; step < 150; ++step) {
      const std::string member =
          only_numbers ? std::to_string(random.below(kinds)) : some_text(random, kinds);
      SetEditor set("key", entry.release(), kTight);
      if (random.below(3) > 0) {
        ASSERT_EQ(set.put(member), model.insert(member).second);
      } else {
        ASSERT_EQ(set.erase(member), model.erase(member) == 1);
      }
      entry.reset(set.entry());
      if (entry == nullptr) continue;
      std::set<std::string> content;
      SetView(*copied(*entry)).each([&](std::string_view m) { content.emplace(m); });
      ASSERT_EQ(content, model);
      ASSERT_EQ(SetView(*entry).size(), model.size());
      ASSERT_EQ(SetView(*entry).has(member), model.contains(member));
      // As redis 7.0 says it.
      const auto word = row_of(entry->encoding()).word;
      ASSERT_TRUE(word == "intset" || word == "hashtable");
      if (word == "intset") {
        ASSERT_LE(model.size(), kTight.set_integers);
      }
    }
  });
}

TEST(CollectionEntries, BulkInsertionBuildsTheSameSetAsSingleInsertions) {
  Random random(1);
  for (int round = 0; round < 600; ++round) {
    const ValueRules rules{.set_integers = random.below(40),
                           .set_entries = random.below(40),
                           .set_value = 3 + random.below(9)};
    SetEditor single("key", nullptr, rules);
    SetEditor bulk("key", nullptr, rules);
    for (int step = 0; step < 3; ++step) {
      std::vector<std::string> members(1 + random.below(20));
      std::size_t added = 0;
      for (std::string& member : members) {
        member =
            std::to_string(random.below(30) << (random.one_in(20) ? 30 : 0)) + (random.one_in(20) ? "x" : "");
        added += single.put(member) ? 1 : 0;
      }
      EXPECT_EQ(bulk.put_all(std::vector<std::string_view>(members.begin(), members.end())), added);
    }
    const OwnedEntry expected(single.entry());
    const OwnedEntry built(bulk.entry());
    ASSERT_EQ(built->encoding(), expected->encoding());
    ASSERT_EQ(packed_bytes(*built), packed_bytes(*expected));
    SetView(*expected).each([&](std::string_view member) { EXPECT_TRUE(bulk.has(member)); });
  }
}

TEST(CollectionEntries, BulkInsertionBuildsTheSameSortedSetAsSingleInsertions) {
  const auto text_of = [](const Entry& entry) {
    std::string text(packed_bytes(entry));
    ZsetView(entry).each(
        [&](std::string_view member, double score) { text.append(member).append(std::to_string(score)); });
    return text;
  };
  Random random(1);
  for (int round = 0; round < 600; ++round) {
    const ValueRules rules{.zset_entries = random.below(40)};
    ZsetEditor single("key", nullptr, rules);
    ZsetEditor bulk("key", nullptr, rules);
    for (int i = 0; i < round % 4 * 3; ++i) {
      const std::string name = some_text(random, 40);
      single.put(name, i);
      bulk.put(name, i);
    }
    std::vector<std::string> names(1 + random.below(50));
    std::vector<ScoredMember> members;
    for (std::string& name : names) {
      name = some_text(random, 40);
      members.push_back({random.one_in(80) ? -0.0 : static_cast<double>(random.below(20)) / 4, name});
      single.put(name, members.back().score);
    }
    bulk.add_in_bulk(members);
    for (const ScoredMember& one : members) bulk.put(one.member, one.score);
    ASSERT_EQ(text_of(*OwnedEntry(bulk.entry())), text_of(*OwnedEntry(single.entry())));
  }
}

TEST(CollectionEntries, ASortedSetIsInOrder) {
  play([](Random& random, std::uint64_t kinds) {
    std::map<std::string, double> scores;
    OwnedEntry entry;
    for (int step = 0; step < 120; ++step) {
      const std::string member = some_text(random, kinds);
      ZsetEditor set("key", entry.release(), kTight);
      const std::uint64_t what = random.below(12);
      if (what < 8) {
        const double score = what == 0 ? -INFINITY : static_cast<double>(random.below(20)) / 4;
        const bool was_there = scores.contains(member);
        const bool was_same = was_there && scores[member] == score;
        ASSERT_EQ(set.put(member, score), !was_there ? SortedSet::Put::kAdded
                                          : was_same ? SortedSet::Put::kSame
                                                     : SortedSet::Put::kChanged);
        scores[member] = score;
      } else if (what < 11) {
        ASSERT_EQ(set.erase(member), scores.erase(member) == 1);
      }
      std::set<std::pair<double, std::string>> order;
      for (const auto& [m, s] : scores) order.emplace(s, m);
      if (what == 11 && !order.empty()) {
        const std::size_t first = random.below(order.size());
        const std::size_t count = 1 + random.below(order.size() - first);
        set.erase_ranks(first, count);
        const auto begin = std::next(order.begin(), static_cast<std::ptrdiff_t>(first));
        const auto end = std::next(begin, static_cast<std::ptrdiff_t>(count));
        for (auto at = begin; at != end; ++at) scores.erase(at->second);
        order.erase(begin, end);
      }
      entry.reset(set.entry());
      if (entry == nullptr) continue;
      const ZsetView view(*entry);
      std::vector<std::pair<double, std::string>> content;
      ZsetView(*copied(*entry)).each([&](std::string_view m, double s) { content.emplace_back(s, m); });
      ASSERT_TRUE(std::equal(content.begin(), content.end(), order.begin(), order.end()));
      content.clear();
      if (!order.empty())
        view.walk(order.size() - 1, order.size(), true,
                  [&](std::string_view m, double s) { content.emplace_back(s, m); });
      ASSERT_TRUE(std::equal(content.begin(), content.end(), order.rbegin(), order.rend()));
      const double score = static_cast<double>(random.below(20)) / 4;
      const auto rank_at = [&](auto at) {
        return static_cast<std::size_t>(std::distance(order.begin(), at));
      };
      ASSERT_EQ(view.rank_of_score(score, false), rank_at(order.lower_bound({score, ""})));
      ASSERT_EQ(view.rank_of_score(score, true),
                rank_at(order.lower_bound({std::nextafter(score, INFINITY), ""})));
      const auto at = scores.find(member);
      ASSERT_EQ(view.score(member).has_value(), at != scores.end());
      if (at != scores.end()) {
        ASSERT_EQ(view.rank(member), rank_at(order.find({at->second, member})));
      }
    }
  });
}

TEST(CollectionEntries, AListIsASequence) {
  play([](Random& random, std::uint64_t kinds) {
    std::deque<std::string> model;
    OwnedEntry entry;
    const ValueRules rules{.list_bytes = 300, .list_elements = 10};
    for (int step = 0; step < 200; ++step) {
      const std::string text = some_text(random, kinds);
      ListEditor list("key", entry.release(), rules);
      const std::size_t index = random.below(model.size() + 1);
      const auto at = model.begin() + static_cast<std::ptrdiff_t>(index);
      switch (random.below(6)) {
        case 0: {
          std::vector<std::string> texts(1 + random.below(5), text);
          texts.back() = some_text(random, kinds);
          const auto end = random.below(2) == 0 ? List::End::kHead : List::End::kTail;
          list.push_all(end, std::vector<std::string_view>(texts.begin(), texts.end()));
          for (const std::string& each : texts) {
            if (end == List::End::kHead) model.push_front(each);
            if (end == List::End::kTail) model.push_back(each);
          }
          break;
        }
        case 1:
          list.push(List::End::kHead, text);
          model.push_front(text);
          break;
        case 2:
          list.push(List::End::kTail, text);
          model.push_back(text);
          break;
        case 3:
          list.insert(index, text);
          model.insert(at, text);
          break;
        case 4:
          if (index == model.size()) break;
          list.set(index, text);
          *at = text;
          break;
        default: {
          if (index == model.size()) break;
          const std::size_t count = 1 + random.below(std::min<std::size_t>(model.size() - index, 7));
          list.erase(index, count);
          model.erase(at, at + static_cast<std::ptrdiff_t>(count));
        }
      }
      entry.reset(list.entry());
      if (entry == nullptr) continue;
      std::deque<std::string> content;
      ListView(*copied(*entry)).each([&](std::string_view element) { content.emplace_back(element); });
      ASSERT_EQ(content, model);
      ASSERT_EQ(ListView(*entry).size(), model.size());
    }
  });
}

// What was large is small again: nothing is kept for what is gone.
TEST(CollectionEntries, PackedOnesGiveMemoryBack) {
  OwnedEntry entry;
  const ValueRules rules;
  const auto change = [&](auto&& what) {
    HashEditor hash("key", entry.release(), rules);
    what(hash);
    entry.reset(hash.entry());
  };
  change([](HashEditor& hash) {
    for (int i = 0; i < 300; ++i) hash.put(fmt::format("field {}", i), "a value of some length");
  });
  const std::size_t large = entry->memory();
  EXPECT_LT(large, 300U * 42);
  change([](HashEditor& hash) {
    for (int i = 3; i < 300; ++i) hash.erase(fmt::format("field {}", i));
  });
  EXPECT_LT(entry->memory(), 400U);
}

}  // namespace
}  // namespace skein
