// CLUSTER FORGET of a primary that a replica may yet replace.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "shards.h"

namespace skein {
namespace {

class DeferredForget : public testing::Test {
 protected:
  void forget_at(std::size_t at) { ASSERT_TRUE(net_.node(at).commands.forget(primary_.view(), net_.now())); }
  bool is_known_at(std::size_t at) { return !net_.node(at).topology().find(primary_).is_none(); }

  Shards net_{3, 1};
  const NodeId primary_ = net_.node(0).id();
};

TEST_F(DeferredForget, TakesEffectEverywhereAfterTheFailover) {
  net_.kill(0);
  forget_at(1);
  EXPECT_THAT(net_.node(1).views.doctor_text(net_.now()), testing::HasSubstr("[kForgetDeferred]"));
  net_.run_for(seconds{7});
  EXPECT_TRUE(net_.serves(3, 0));
  for (std::size_t at = 1; at < 6; ++at) EXPECT_FALSE(is_known_at(at)) << at;
}

TEST_F(DeferredForget, EndsWhenThePrimaryAnswers) {
  forget_at(1);
  net_.pump();
  EXPECT_FALSE(is_known_at(1));
}

TEST_F(DeferredForget, EndsWhenTheReplicaIsForgottenToo) {
  net_.kill(0);
  forget_at(1);
  ASSERT_TRUE(net_.node(1).commands.forget(net_.id(3), net_.now()));
  EXPECT_FALSE(is_known_at(1));
}

TEST_F(DeferredForget, DoesNotWaitWithoutAMajority) {
  net_.kill(0);
  net_.kill(2);
  net_.run_for(seconds{4});
  forget_at(1);
  EXPECT_FALSE(is_known_at(1));
}

TEST_F(DeferredForget, EndsAtADeadlineThatRepeatingDoesNotExtend) {
  net_.host(3).data = DataStatus{.primary_link_up = false, .is_whole = false};
  net_.kill(0);
  forget_at(1);
  net_.run_for(seconds{10});
  forget_at(1);
  EXPECT_TRUE(is_known_at(1));
  net_.run_for(seconds{2});
  EXPECT_FALSE(is_known_at(1));
}

TEST_F(DeferredForget, LetsTheOperatorAssignTheSlots) {
  net_.kill(0);
  const std::string_view slots[] = {"0"};
  EXPECT_FALSE(net_.node(1).commands.add_slots(slots, net_.now()));
  forget_at(1);
  EXPECT_TRUE(net_.node(1).commands.add_slots(slots, net_.now()));
}

}  // namespace
}  // namespace skein
