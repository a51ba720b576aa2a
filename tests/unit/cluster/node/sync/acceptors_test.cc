#include <gtest/gtest.h>

#include <algorithm>
#include <bit>
#include <string>
#include <utility>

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

// Six nodes on three hosts. The first one chooses, and each of the others is in one of these states.
enum class NodeState : std::uint8_t { kUp, kSuspected, kStopping, kDown };
constexpr unsigned kNodes = 6;

std::vector<AcceptorCandidate> six_nodes(unsigned states, unsigned current, unsigned primaries,
                                         bool first_is_stopping) {
  std::vector<AcceptorCandidate> nodes;
  for (unsigned i = 0; i < kNodes; ++i) {
    const auto state = i == 0 ? NodeState::kUp : static_cast<NodeState>((states >> (2 * (i - 1))) & 3U);
    nodes.push_back(
        {.id = NodeId::parse(std::string(NodeId::kSize, static_cast<char>('1' + i))).value_or(NodeId{}),
         .host = std::string_view("xyz").substr(i % 3, 1),
         .is_reachable = state == NodeState::kUp,
         .is_primary = ((primaries >> i) & 1U) != 0,
         .is_current = ((current >> i) & 1U) != 0,
         .is_stopping = i == 0 ? first_is_stopping : state == NodeState::kStopping,
         .is_only_suspected = state == NodeState::kSuspected});
  }
  return nodes;
}

bool survives_any_host(const std::vector<AcceptorCandidate>& nodes, const auto& votes) {
  const auto total = std::ranges::count_if(nodes, votes);
  return std::ranges::all_of(nodes, [&](const AcceptorCandidate& lost) {
    return 2 * std::ranges::count_if(nodes,
                                     [&](const auto& one) { return votes(one) && one.host == lost.host; }) <
           total;
  });
}

// Returns the rule that the choice among `nodes` breaks, or an empty string.
std::string_view check_choice(std::vector<AcceptorCandidate> nodes) {
  const std::vector<NodeId> chosen = choose_node_acceptors(nodes);
  const auto is_chosen = [&](const AcceptorCandidate& node) {
    return std::ranges::binary_search(chosen, node.id);
  };
  const auto is_current = [](const AcceptorCandidate& node) { return node.is_current; };
  const auto is_failed_acceptor = [](const AcceptorCandidate& node) {
    return node.is_current && !node.is_reachable && !node.is_stopping && !node.is_only_suspected;
  };
  if (!is_chosen(nodes.front()) || (chosen.size() != 3 && chosen.size() != 5)) return "wrong size";
  if (std::ranges::any_of(nodes, [&](const auto& one) {
        return is_chosen(one) && !one.is_current && !one.is_reachable;
      }))
    return "an absent node is added";
  if (survives_any_host(nodes, is_current) && !survives_any_host(nodes, is_chosen) &&
      std::ranges::none_of(nodes, is_failed_acceptor))
    return "one host gets most votes, although no acceptor has failed";
  // Further records must settle on one list.
  std::vector<NodeId> next = chosen;
  for (int round = 0; round < 3; ++round) {
    for (AcceptorCandidate& node : nodes) node.is_current = std::ranges::binary_search(next, node.id);
    if (std::exchange(next, choose_node_acceptors(nodes)) == next) return {};
  }
  return "the list keeps changing";
}

TEST(NodeAcceptors, EveryStateOfSixNodesOnThreeHosts) {
  int checked = 0;
  for (unsigned current = 1; current < 1U << kNodes; current += 2) {
    if (std::popcount(current) != 3 && std::popcount(current) != 5) continue;
    for (unsigned states = 0; states < 1U << (2 * (kNodes - 1)); ++states) {
      for (const unsigned primaries : {0b000001U, 0b000111U, 0b010011U, 0b001101U, 0b110001U}) {
        for (const bool is_stopping : {false, true}) {
          ASSERT_EQ(check_choice(six_nodes(states, current, primaries, is_stopping)), "")
              << "states " << states << ", current " << current << ", primaries " << primaries << ", "
              << is_stopping;
          ++checked;
        }
      }
    }
  }
  EXPECT_EQ(checked, 15 * 1024 * 10);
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
