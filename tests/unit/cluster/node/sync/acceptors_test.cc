#include <gtest/gtest.h>

#include <string>

#include <skein/base/text.h>
#include <skein/cluster/node/shard_record/acceptors.h>

namespace skein::insync {

namespace {

// Each word is a node: the digit of its ID, the letter of its host, and any of "-" for unreachable, "P" for
// primary, "?" for only suspected, "Z" for the second zone and "*" for a current acceptor. Returns the digits
// of the chosen nodes.
std::string acceptors_among(std::string_view words) {
  std::vector<AcceptorCandidate> candidates;
  while (!words.empty()) {
    const std::string_view word = take_until(' ', words);
    const auto has = [&](char flag) { return word.find(flag) != std::string_view::npos; };
    candidates.push_back({NodeId::parse(std::string(NodeId::kSize, word[0])).value_or(NodeId{}),
                          word.substr(1, 1), !has('-'), has('P'), has('*'), has('Z') ? "second" : "first",
                          false, has('?')});
  }
  std::string digits;
  for (const NodeId& id : choose_node_acceptors(candidates)) digits += id.view().front();
  return digits;
}

TEST(NodeAcceptors, TheCountIsOddAndAtMostNineExceptForTwoNodes) {
  EXPECT_EQ(acceptors_among("1x"), "1");
  EXPECT_EQ(acceptors_among("1x 2x 3x-"), "12");
  EXPECT_EQ(acceptors_among("1x 2x 3x 4x"), "123");
  EXPECT_EQ(acceptors_among("1x 2x 3x 4x 5x 6x 7x 8x 9x ax bx"), "123456789");
}

TEST(NodeAcceptors, AFailedAcceptorStaysUntilAnotherNodeDisplacesIt) {
  EXPECT_EQ(acceptors_among("1x* 2y* 3z-*"), "123");
  EXPECT_EQ(acceptors_among("1x* 2y* 3z-* 4x"), "124");
}

TEST(NodeAcceptors, ASuspectedAcceptorStaysIfOneHostWouldGetAMajority) {
  EXPECT_EQ(acceptors_among("1x* 2y* 3z-?* 4x"), "123");
  EXPECT_EQ(acceptors_among("1x* 2y* 3z-?* 4w"), "124");
}

TEST(NodeAcceptors, ZonesComeBeforeHosts) { EXPECT_EQ(acceptors_among("1w 2x 3y 4zZ"), "124"); }

TEST(NodeAcceptors, HostsComeBeforePrimariesCurrentAcceptorsAndIds) {
  EXPECT_EQ(acceptors_among("1x* 2xP* 3y* 4z"), "134");
  EXPECT_EQ(acceptors_among("1x* 2y* 3z* 4zP"), "124");
  EXPECT_EQ(acceptors_among("1x* 2y* 3z 4z*"), "124");
  EXPECT_EQ(acceptors_among("3x 1x 2x 4x"), "134");
}

}  // namespace

}  // namespace skein::insync
