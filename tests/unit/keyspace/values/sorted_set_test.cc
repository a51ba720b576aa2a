#include <skein/keyspace/values/sorted_set.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <skein/base/random.h>

namespace skein {
namespace sorted_set_test {

using Pairs = std::vector<std::pair<double, std::string>>;

Pairs content_of(const SortedSet& set, std::size_t from, std::size_t count, bool backwards = false) {
  Pairs pairs;
  set.walk(from, count, backwards,
           [&](const ScoredMember& m) { pairs.emplace_back(m.score, std::string(m.member)); });
  return pairs;
}

// The same done to a std::set, which is slow and right.
class Model {
 public:
  explicit Model(std::uint64_t seed) : random_(seed) {}

  std::string some_member() {
    const std::uint64_t n = random_.below(members_);
    std::string member = fmt::format("m{}", n);
    // Now and then an empty one, a long one, and some that share their first bytes.
    if (n % 31 == 0) member = fmt::format("a common beginning {}", n);
    if (n % 97 == 0) member.append(300, 'x');
    member.append(n * 31 % (longest_ + 1), 'y');
    return n == 5 ? "" : member;
  }

  // A hint for any call, also where a member is not there, changes nothing.
  void fetch() {
    const std::string member = some_member();
    const std::string_view words[] = {"1.5", member};
    for (int step = 0; set_.fetch_part(words, step); ++step) ASSERT_LT(step, 10);
  }
  void put() {
    const std::string member = some_member();
    const double score = static_cast<double>(random_.below(scores_)) / 4;
    const auto at = scores_of_.find(member);
    const auto result = set_.put(member, score);
    if (at == scores_of_.end()) {
      ASSERT_EQ(result, SortedSet::Put::kAdded);
    } else {
      ASSERT_EQ(result, at->second == score ? SortedSet::Put::kSame : SortedSet::Put::kChanged);
      order_.erase({at->second, member});
    }
    scores_of_[member] = score;
    order_.emplace(score, member);
  }
  void erase() {
    const std::string member = some_member();
    const auto at = scores_of_.find(member);
    ASSERT_EQ(set_.erase(member), at != scores_of_.end());
    if (at == scores_of_.end()) return;
    order_.erase({at->second, member});
    scores_of_.erase(at);
  }

  void check() {
    ASSERT_EQ(set_.size(), order_.size());
    const Pairs all(order_.begin(), order_.end());
    ASSERT_EQ(content_of(set_, 0, all.size() + 1), all);
    ASSERT_EQ(content_of(set_, all.size() - 1, all.size(), true), Pairs(all.rbegin(), all.rend()));
    for (int i = 0; i < 20 && !all.empty(); ++i) {
      const std::size_t rank = random_.below(all.size());
      ASSERT_EQ(set_.rank(all[rank].second), rank);
      ASSERT_EQ(set_.score(all[rank].second), all[rank].first);
      ASSERT_EQ(content_of(set_, rank, 3),
                Pairs(all.begin() + static_cast<long>(rank),
                      all.begin() + static_cast<long>(std::min(rank + 3, all.size()))));
      const double score = static_cast<double>(random_.below(scores_ + 2)) / 4 - 0.25;
      const auto at_score = order_.lower_bound({score, ""});
      ASSERT_EQ(set_.rank_of_score(score, false), std::distance(order_.begin(), at_score));
      const auto above = order_.lower_bound({std::nextafter(score, 1e9), ""});
      ASSERT_EQ(set_.rank_of_score(score, true), std::distance(order_.begin(), above));
    }
    ASSERT_FALSE(set_.score("not there"));
    std::multiset<std::string> seen;
    std::uint64_t cursor = 0;
    do
      cursor = set_.scan(cursor, [&](const ScoredMember& m) {
        seen.emplace(m.member);
        ASSERT_EQ(scores_of_.at(std::string(m.member)), m.score);
      });
    while (cursor != 0);
    ASSERT_EQ(seen.size(), scores_of_.size());
    ASSERT_EQ(std::set<std::string>(seen.begin(), seen.end()).size(), seen.size());
  }

  std::uint64_t members_ = 3000;
  std::uint64_t scores_ = 400;
  std::uint64_t longest_ = 0;  // of what is appended to members

  SortedSet set_{7};
  std::map<std::string, double> scores_of_;
  std::set<std::pair<double, std::string>> order_;
  Random random_;
};

TEST(SortedSet, IsWhatASlowOneIs) {
  for (const std::uint64_t scores : {1ULL, 3ULL, 400ULL, 100000ULL}) {
    Model model(scores);
    model.scores_ = scores;
    for (int round = 0; round < 24; ++round) {
      // Grows and shrinks, to nothing at the end.
      const std::uint64_t puts = round % 8 < 4 ? 8 : 2;
      for (int i = 0; i < 1500; ++i) {
        model.fetch();
        if (model.random_.below(10) < puts) {
          ASSERT_NO_FATAL_FAILURE(model.put());
        } else {
          ASSERT_NO_FATAL_FAILURE(model.erase());
        }
      }
      ASSERT_NO_FATAL_FAILURE(model.check()) << scores << " scores, round " << round;
    }
    while (model.set_.size() > 0) {
      model.set_.erase_ranks(model.random_.below(model.set_.size()), 7);
    }
    EXPECT_EQ(content_of(model.set_, 0, 1), Pairs{});
    EXPECT_EQ(model.set_.put("again", 1), SortedSet::Put::kAdded);
  }
}

// A leaf has room for seven of the longest: what makes room for short ones need not do for them.
TEST(SortedSet, HasRoomForMembersOfAllLengths) {
  for (const std::uint64_t longest : {60ULL, 150ULL, 240ULL}) {
    Model model(longest);
    model.longest_ = longest;
    for (int round = 0; round < 12; ++round) {
      for (int i = 0; i < 4000; ++i) {
        if (model.random_.below(10) < (round % 4 < 2 ? 8U : 3U)) {
          ASSERT_NO_FATAL_FAILURE(model.put());
        } else {
          ASSERT_NO_FATAL_FAILURE(model.erase());
        }
      }
      ASSERT_NO_FATAL_FAILURE(model.check()) << "members of up to " << longest << " bytes, round " << round;
    }
  }
}

TEST(SortedSet, TakesMembersInEitherOrder) {
  for (const int step : {1, -1}) {
    SortedSet set(1);
    constexpr int kCount = 100000;
    for (int i = 0; i < kCount; ++i) set.put(fmt::format("member:{:08}", i), i * step);
    ASSERT_EQ(set.size(), static_cast<std::size_t>(kCount));
    ASSERT_EQ(set.rank("member:00000007"), step > 0 ? 7 : kCount - 8);
    // 8 bytes of score, 15 of member, and what finds them.
    EXPECT_LT(set.memory() / kCount, 46U) << step;
    const auto copy = set.copy();
    ASSERT_EQ(content_of(static_cast<SortedSet&>(*copy), 0, kCount), content_of(set, 0, kCount));
  }
}

TEST(SortedSet, ErasesRangesAcrossLeaves) {
  Model model(1);
  model.members_ = 20000;
  for (int round = 0; round < 12; ++round) {
    for (int i = 0; i < 1500; ++i) ASSERT_NO_FATAL_FAILURE(model.put());
    const std::size_t first = round % 3 == 0 ? 0 : model.random_.below(model.set_.size());
    const std::size_t count = round == 9 ? model.set_.size() : model.random_.below(2000);
    for (const auto& gone : content_of(model.set_, first, count)) {
      model.order_.erase(gone);
      model.scores_of_.erase(gone.second);
    }
    model.set_.erase_ranks(first, count);
    ASSERT_NO_FATAL_FAILURE(model.check()) << round;
  }
}

TEST(SortedSet, CopiesAndErasesALeafOfManyTinyMembers) {
  SortedSet set(1);
  for (int i = 0; i < 170; ++i) set.put(std::string(1, static_cast<char>(i)), i);
  set.erase_ranks(0, 13);
  // These overflow the second leaf, whose tiny members then take the first leaf beyond 128.
  for (int i = 0; i < 30; ++i) set.put(fmt::format("{:040}", i), 168.5);
  const Pairs all = content_of(set, 0, set.size());
  EXPECT_EQ(content_of(static_cast<SortedSet&>(*set.copy()), 0, set.size()), all);
  set.erase_ranks(0, set.size() - 1);
  EXPECT_EQ(content_of(set, 0, 2), Pairs{all.back()});
}

TEST(SortedSet, RadixSortAgreesWithComparisonSort) {
  constexpr double kOddScores[] = {0.0, -0.0, HUGE_VAL, -HUGE_VAL, 5e-324, -5e-324, 1e300, -1};
  Random random(1);
  for (unsigned round = 0; round < 90; ++round) {
    Pairs pairs(random.below(round < 6 ? 5000 : 300));
    for (auto& [score, name] : pairs) {
      if (round % 3 == 1) score = kOddScores[random.below(std::size(kOddScores))];
      if (round % 3 == 2) score = static_cast<double>(random.below(1000)) / 7 - 50;
      name.assign(round / 2, 'p');
      for (auto size = random.below(12); size > 0; --size) name += "\0a\xff"[random.below(3)];
    }
    std::vector<ScoredMember> members;
    for (const auto& [score, name] : pairs) members.push_back({score, name});
    sort_members(members);
    Pairs sorted;
    for (const ScoredMember& one : members) sorted.emplace_back(one.score, one.member);
    std::sort(pairs.begin(), pairs.end());
    ASSERT_EQ(sorted, pairs) << round;
  }
}

TEST(SortedSet, PrefetchingVisitsEachMemberOnceWhileTheSetChanges) {
  std::vector<std::string> names(20001);
  SortedSet set(1, names.size());
  for (std::size_t i = 0; i < names.size(); ++i)
    set.put(names[i] = std::to_string(i), static_cast<double>(i));
  ASSERT_TRUE(set.exceeds_cache());
  each_prefetched(
      &set, names.size(), [&](std::size_t i) { return std::string_view(names[i]); },
      [&](std::size_t i) { ASSERT_TRUE(set.erase(names[i])); });
  EXPECT_EQ(set.size(), 0U);
}

TEST(SortedSet, FindsPlacesAmongEqualScores) {
  SortedSet set(1);
  for (int i = 0; i < 20000; i += 2) set.put(fmt::format("{:05}", i), 0);
  EXPECT_EQ(set.rank_of_member("00100", false), 50U);
  EXPECT_EQ(set.rank_of_member("00100", true), 51U);
  EXPECT_EQ(set.rank_of_member("00101", false), 51U);
  EXPECT_EQ(set.rank_of_member("", false), 0U);
  EXPECT_EQ(set.rank_of_member("x", true), 10000U);
}

}  // namespace sorted_set_test
}  // namespace skein
