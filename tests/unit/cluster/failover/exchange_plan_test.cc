// The choice of the next replica that changes shards.
#include <gtest/gtest.h>

#include <algorithm>
#include <sstream>
#include <string>

#include <skein/base/random.h>
#include <skein/cluster/node/rules/exchange_plan.h>

namespace skein::replica_exchange {
namespace {

// Each word is a shard, and each letter is the host of a node. With zones, a and b are in one, c and d in the
// next.
Layout layout_of(const std::string& shards, const std::string& spares = "", bool has_zones = false) {
  Random random(1);
  const auto copy_on = [&](char host) {
    return Copy{*NodeId::parse(random.hex(NodeId::kSize)),
                {std::string(1, host), has_zones ? std::to_string((host - 'a') / 2) : ""}};
  };
  Layout layout;
  std::istringstream words(shards);
  for (std::string word; words >> word;) {
    layout.shards.push_back({copy_on(word.front())});
    for (const char host : word.substr(1)) layout.shards.back().replicas.push_back(copy_on(host));
  }
  for (const char host : spares) layout.spares.push_back(copy_on(host));
  return layout;
}

std::string hosts_of(const ShardCopies& shard) {
  std::string hosts = shard.primary.location.host;
  for (const Copy& replica : shard.replicas) hosts += replica.location.host;
  return hosts;
}

bool spans_hosts(const ShardCopies& shard) {
  return hosts_of(shard).find_first_not_of(shard.primary.location.host) != std::string::npos;
}

bool take_step(Layout& layout) {
  const auto move = choose_move(layout).move;
  if (!move) return false;
  Copy moved;
  const auto is_moved = [&](const Copy& copy) {
    if (copy.id == move->node) moved = copy;
    return copy.id == move->node;
  };
  std::erase_if(layout.spares, is_moved);
  for (ShardCopies& shard : layout.shards) std::erase_if(shard.replicas, is_moved);
  for (ShardCopies& shard : layout.shards) {
    if (shard.primary.id == move->to) shard.replicas.push_back(moved);
  }
  return true;
}

// Returns the shards after each move.
std::string steps_of(Layout layout) {
  std::string text;
  while (text.size() < 200 && take_step(layout)) {
    for (const ShardCopies& shard : layout.shards) text += hosts_of(shard) + " ";
    text.back() = ';';
  }
  return text;
}

TEST(ExchangePlan, OnlyTheShardOnOneHostDropsToOneCopy) {
  EXPECT_EQ(steps_of(layout_of("aa bc ca")), "a bca ca;ac ba ca;");
}

TEST(ExchangePlan, OneExtraNodeOnAnyHostKeepsTwoCopies) {
  EXPECT_EQ(steps_of(layout_of("aa bb cc", "b")), "aab bb cc;ab bba cc;ab ba ccb;");
  EXPECT_EQ(steps_of(layout_of("aa bc", "a")), "aa bca;aac ba;");
  EXPECT_EQ(steps_of(layout_of("aa baa cb")), "aa ba cba;aab ba ca;");
}

TEST(ExchangePlan, ZonesAreRepairedOnlyWithAnExtraNode) {
  EXPECT_EQ(steps_of(layout_of("ab cd", "", true)), "");
  EXPECT_EQ(steps_of(layout_of("ab cd", "c", true)), "abc cd;ac cdb;");
  EXPECT_EQ(steps_of(layout_of("aa cb ce", "", true)), "a cb cea;ae cb ca;");
}

TEST(ExchangePlan, NamesTheObstacle) {
  EXPECT_EQ(choose_move(layout_of("ab bc cab", "a")).verdict, Verdict::kBalanced);
  EXPECT_EQ(choose_move(layout_of("aa ab ba")).verdict, Verdict::kNoPartner);
  EXPECT_EQ(choose_move(layout_of("aa bc b")).verdict, Verdict::kOtherShardHasOneCopy);
  Layout layout = layout_of("aa bc");
  layout.shards.front().min_replicas = 1;
  EXPECT_EQ(choose_move(layout).verdict, Verdict::kReplicaIsNeeded);
}

Layout draw_layout(Random& random) {
  const std::uint64_t hosts = 1 + random.below(5);
  const auto draw_hosts = [&](std::uint64_t count) {
    std::string word;
    while (word.size() < count) word += static_cast<char>('a' + random.below(hosts));
    return word;
  };
  std::string shards;
  for (auto count = 2 + random.below(5); count > 0; --count)
    shards += draw_hosts(random.one_in(4) ? 3 + random.below(2) : 2) + " ";
  const std::string spares = draw_hosts(random.one_in(4) ? 1 : 0);
  Layout layout = layout_of(shards, spares, random.one_in(2));
  for (ShardCopies& shard : layout.shards) shard.min_replicas = random.one_in(6) ? shard.replicas.size() : 0;
  return layout;
}

TEST(ExchangePlan, RandomLayoutsSettleAndNoSpreadShardEndsOnOneHost) {
  for (std::uint64_t seed = 1; seed <= 5000; ++seed) {
    Random random(seed);
    Layout layout = draw_layout(random);
    Layout before = layout;
    for (std::size_t moves = 0; take_step(layout); ++moves, before = layout) {
      ASSERT_LT(moves, 3 * layout.shards.size()) << seed;
      for (std::size_t i = 0; i < layout.shards.size(); ++i) {
        const ShardCopies& shard = layout.shards[i];
        ASSERT_GE(shard.replicas.size(), shard.min_replicas) << seed;
        ASSERT_TRUE(spans_hosts(shard) || !spans_hosts(before.shards[i])) << seed;
        ASSERT_TRUE(spans_hosts(shard) || !before.shards[i].replicas.empty()) << seed;
      }
    }
    for (const ShardCopies& shard : layout.shards) ASSERT_FALSE(shard.replicas.empty()) << seed;
  }
}

}  // namespace
}  // namespace skein::replica_exchange
