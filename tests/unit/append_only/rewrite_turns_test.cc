// The nodes of a shard take turns with automatic AOF rewrites, and none waits without a limit.
#include <gtest/gtest.h>
#include <skein/append_only/rewrite_turns.h>

namespace skein::append_only {
namespace {

MonoTime at_millisecond(int time) { return MonoTime{milliseconds{time}}; }

TEST(RewriteTurns, ANodeWithoutPeersStartsAtOnce) {
  EXPECT_TRUE(RewriteTurns().may_start({}, 100, at_millisecond(1)));
}

TEST(RewriteTurns, TheDelayOfARankStartsAgainAfterAnotherNodesRewrite) {
  RewriteTurns turns;
  EXPECT_FALSE(turns.may_start({.rank = 2}, 100, at_millisecond(0)));
  EXPECT_FALSE(turns.may_start({.rank = 2, .is_any_rewriting = true}, 100, at_millisecond(5000)));
  EXPECT_FALSE(turns.may_start({.rank = 2}, 100, at_millisecond(5999)));
  EXPECT_TRUE(turns.may_start({.rank = 2}, 100, at_millisecond(6000)));
}

TEST(RewriteTurns, GrowthOrTimeEndsTheWaitForAnEndlessRewrite) {
  RewriteTurns turns;
  const ShardPeers busy{.is_any_rewriting = true};
  EXPECT_FALSE(turns.may_start(busy, 100, at_millisecond(0)));
  EXPECT_FALSE(turns.may_start(busy, 125, at_millisecond(599'999)));
  EXPECT_TRUE(turns.may_start(busy, 126, at_millisecond(599'999)));
  EXPECT_TRUE(turns.may_start(busy, 100, at_millisecond(600'000)));
  turns.reset();
  EXPECT_FALSE(turns.may_start(busy, 126, at_millisecond(600'000)));
}

}  // namespace
}  // namespace skein::append_only
