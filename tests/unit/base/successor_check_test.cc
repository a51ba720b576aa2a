#include <skein/base/successor_check.h>

#include <gtest/gtest.h>

namespace skein {
namespace {

using Contact = SuccessorFacts::Contact;

SuccessorFacts reporting(SuccessorReport report, std::uint64_t primary_maxmemory = 0) {
  return {true, Contact::kPossible, report, primary_maxmemory};
}

TEST(SuccessorCheck, NamesAFailedContactEvenIfTheReplicaIsNotInSync) {
  EXPECT_EQ(check_successor({.contact = Contact::kNoConnection}), Obstacle::kClientPort);
  EXPECT_EQ(check_successor({.contact = Contact::kNoHandshake}), Obstacle::kTls);
  EXPECT_EQ(check_successor({.contact = Contact::kRefused}), Obstacle::kLogin);
  EXPECT_EQ(check_successor({.contact = Contact::kPossible}), Obstacle::kNotInSync);
}

TEST(SuccessorCheck, AReplicaThatReportsNothingIsAble) {
  EXPECT_EQ(check_successor({.is_in_sync = true}), Obstacle::kUnchecked);
  EXPECT_EQ(check_successor({.is_in_sync = true, .contact = Contact::kPossible}), Obstacle::kNone);
}

TEST(SuccessorCheck, MaxmemoryCountsOnlyBelowBothTheDataAndThePrimarysLimit) {
  EXPECT_EQ(check_successor(reporting({.maxmemory = 10, .used_memory = 20})), Obstacle::kMaxmemory);
  EXPECT_EQ(check_successor(reporting({.maxmemory = 10, .used_memory = 20}, 11)), Obstacle::kMaxmemory);
  EXPECT_EQ(check_successor(reporting({.maxmemory = 10, .used_memory = 20}, 10)), Obstacle::kNone);
  EXPECT_EQ(check_successor(reporting({.maxmemory = 10, .used_memory = 10}, 99)), Obstacle::kNone);
  EXPECT_EQ(check_successor(reporting({.maxmemory = 0, .used_memory = 20}, 10)), Obstacle::kNone);
}

TEST(SuccessorCheck, AForbiddenReplicaHasNoFlaw) {
  EXPECT_EQ(check_successor(reporting({.can_write = false})), Obstacle::kStorage);
  EXPECT_EQ(check_successor(reporting({.would_restart = false})), Obstacle::kNoRestart);
  EXPECT_FALSE(is_flaw(check_successor(reporting({.can_write = false, .is_forbidden = true}))));
}

TEST(SuccessorCheck, AFlawStandsUntilACheckHasAResult) {
  EXPECT_EQ(update_obstacle(Obstacle::kLogin, Obstacle::kNotInSync), Obstacle::kLogin);
  EXPECT_EQ(update_obstacle(Obstacle::kLogin, Obstacle::kUnchecked), Obstacle::kLogin);
  EXPECT_EQ(update_obstacle(Obstacle::kLogin, Obstacle::kNone), Obstacle::kNone);
  EXPECT_EQ(update_obstacle(Obstacle::kNone, Obstacle::kNotInSync), Obstacle::kNotInSync);
}

TEST(SuccessorCheck, AcceptsTheReportsOfLaterReleases) {
  const SuccessorReport sent{7, 9, false, true};
  const auto parsed = SuccessorReport::parse(sent.encode() + " more");
  ASSERT_TRUE(parsed);
  EXPECT_EQ(parsed->encode(), "7 9 0 1 1");
  EXPECT_FALSE(SuccessorReport::parse("OK"));
  EXPECT_EQ(decode_obstacle(200), Obstacle::kNone);
  EXPECT_EQ(parse_obstacle("later"), Obstacle::kNone);
  EXPECT_EQ(parse_obstacle(describe(Obstacle::kMaxmemory).name), Obstacle::kMaxmemory);
}

}  // namespace
}  // namespace skein
