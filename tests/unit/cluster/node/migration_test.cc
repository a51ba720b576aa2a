// The formats of atomic slot migration, and the plans of CLUSTER REBALANCE and CLUSTER DRAIN.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include <skein/cluster/node/migration/rebalance_plan.h>
#include <skein/cluster/node/types/migration_marks.h>
#include <skein/cluster/topology/slot_ranges.h>

namespace skein {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

NodeId id_from(char digit) { return NodeId::parse(std::string(NodeId::kSize, digit)).value_or(NodeId{}); }
SlotBitmap slot_set(std::string_view text) { return parse_slot_ranges(text).value_or(SlotBitmap{}); }

TEST(SlotRanges, TextRoundTripsAndInvalidTextIsRejected) {
  EXPECT_EQ(format_slot_ranges(slot_set("7,0-3,4,16383")), "0-4,7-7,16383-16383");
  EXPECT_EQ(format_slot_ranges((slot_set("0-9") - slot_set("3-4")) & slot_set("2-20")), "2-2,5-9");
  for (const char* const text : {"3-2", "16384", "-1", "a", "1,,2", "1-2-3"})
    EXPECT_FALSE(parse_slot_ranges(text)) << text;
}

TEST(MigrationMarks, TheSavedFormatIsStableAndEveryTruncationIsRejected) {
  const MigrationMarks marks{id_from('a'),       id_from('b'), MigrationPhase::kGranted,
                             slot_set("0-9,20"), id_from('c'), {id_from('d'), id_from('e')},
                             slot_set("30-31")};
  const std::string text = id_from('a').str() + ";" + id_from('b').str() + ";granted;0-9,20-20;" +
                           id_from('c').str() + ";" + id_from('d').str() + "," + id_from('e').str() +
                           ";30-31;";
  EXPECT_EQ(encode(marks), text);
  EXPECT_EQ(parse_migration_marks(text), marks);
  EXPECT_EQ(parse_migration_marks(text + "later-field;"), marks);
  EXPECT_EQ(parse_migration_marks(""), MigrationMarks{});
  for (std::size_t size = 1; size < text.size(); ++size)
    EXPECT_FALSE(parse_migration_marks(text.substr(0, size))) << size;
}

TEST(MigrationMessage, EachPartRoundTrips) {
  MigrationMessage message{.digest = 7, .question = {}, .answer = {}};
  EXPECT_EQ(parse_migration_message(encode(message)), message);
  message.answer = {id_from('a'), MigrationPhase::kOtherShard, 9};
  EXPECT_EQ(parse_migration_message(encode(message)), message);
  for (const auto phase : {std::optional<MigrationPhase>(), std::optional(MigrationPhase::kTaken)}) {
    message.question = {id_from('a'), id_from('b'), id_from('c'), phase, 8};
    EXPECT_EQ(parse_migration_message(encode(message)), message);
  }
  EXPECT_FALSE(parse_migration_message("7;x;"));
}

class RebalancePlans : public testing::Test {
 protected:
  static Node node(char digit, const char* ip) {
    Node made;
    made.id = id_from(digit);
    made.flags = digit == '1' ? NodeFlag::kPrimary | NodeFlag::kMyself : NodeFlags(NodeFlag::kPrimary);
    made.address.ip = ip;
    made.address.port = static_cast<std::uint16_t>(7000 + digit);
    return made;
  }

  void give(NodeIndex owner, std::string_view slots) {
    slot_set(slots).for_each([&](Slot slot) { topology_.set_owner(slot, owner); });
  }
  NodeIndex add(char digit, std::string_view slots = "", const char* ip = "10.0.0.1") {
    const NodeIndex index = topology_.add(node(digit, ip)).value_or(kNoNode);
    give(index, slots);
    return index;
  }

  static std::vector<std::string> moves(const Result<RebalancePlan>& plan) {
    if (!plan) return {plan.error().message()};
    std::vector<std::string> texts;
    for (const RebalancePlan::Move& move : plan->moves)
      texts.push_back(std::string{move.source.view()[0], '>', move.target.view()[0], ' '} +
                      format_slot_ranges(move.slots));
    return texts;
  }

  Topology topology_{node('1', "10.0.0.1")};
};

TEST_F(RebalancePlans, ANewPrimaryGetsTheEndOfEachRange) {
  give(kSelf, "0-5460");
  add('2', "5461-10922");
  add('3', "10923-16383");
  EXPECT_THAT(moves(plan_rebalance(topology_, {}, 1)), ElementsAre());
  add('4');
  EXPECT_THAT(moves(plan_rebalance(topology_, {}, 1)),
              ElementsAre("2>4 9557-10922", "1>4 4096-5460", "3>4 15019-16383"));
  const NodeId excluded[] = {id_from('2'), id_from('3')};
  EXPECT_THAT(moves(plan_rebalance(topology_, excluded, 1)), ElementsAre("1>4 2731-5460"));
}

TEST_F(RebalancePlans, ALeftoverNodeComesFromTheMostCrowdedZone) {
  give(kSelf, "0-16383");
  for (const char digit : {'2', '3', '4', '5'}) add(digit);
  topology_.edit(topology_.find(id_from('2')), [](Node& node) {
    node.flags = NodeFlag::kReplica;
    node.primary = kSelf;
  });
  for (const char alone : {'3', '4', '5'}) {
    std::vector<Location> locations;
    for (const char digit : {'1', '2', '3', '4', '5'})
      locations.push_back({std::string(1, digit), digit == alone ? "east" : "west"});
    EXPECT_THAT(plan_rebalance(topology_, {}, 1, locations)->spares,
                ElementsAre(testing::Ne(id_from(alone))));
  }
}

TEST_F(RebalancePlans, ADrainFillsTheSmallestPrimariesFirst) {
  give(kSelf, "0-99");
  add('2', "100-199");
  add('3', "200-339");
  const NodeIndex last = add('4', "340-16382");
  EXPECT_THAT(moves(plan_drain(topology_, false)), ElementsAre(HasSubstr("no owner")));
  give(last, "16383");
  EXPECT_THAT(moves(plan_drain(topology_, false)), ElementsAre("1>2 30-99", "1>3 0-29"));
  give(last, "100-199");
  EXPECT_THAT(moves(plan_drain(topology_, false)), ElementsAre(HasSubstr("FORCE")));
  EXPECT_THAT(moves(plan_drain(topology_, true)), ElementsAre("1>3 0-99"));
}

}  // namespace
}  // namespace skein
