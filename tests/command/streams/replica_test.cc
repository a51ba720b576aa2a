// A replica is told of groups in other words than redis-server uses (docs/reference/differences.md), so these
// tests look at what it makes of them: the same pending entries, with their owners, times and counts.
#include <string>

#include "fixture.h"

namespace skein {
namespace {

class GroupsOnAReplica : public CommandTest {
 protected:
  GroupsOnAReplica() {
    for (int id = 1; id <= 5; ++id) run("XADD", "x", std::to_string(id), "f", "v");
    run("XGROUP", "CREATE", "x", "g", "0");
  }

  // The replica hears of it later, so a time that it took from its own clock would differ.
  void expect_same_after(const char* request) {
    EXPECT_FALSE(line(request).starts_with('-')) << request;
    advance(milliseconds{70});
    replica_.advance(milliseconds{70});
    for (const std::string& effect : take_effects()) {
      if (!effect.starts_with("0 ")) continue;
      EXPECT_FALSE(replica_.line(effect.substr(2)).starts_with('-')) << effect;
    }
    for (const char* question : {"XPENDING x g - + 10", "XINFO GROUPS x"}) {
      EXPECT_EQ(replica_.line(question), line(question)) << question << " after " << request;
    }
  }

  CommandBed replica_;
};

TEST_F(GroupsOnAReplica, FollowReadsAndAcknowledgements) {
  expect_same_after("XREADGROUP GROUP g ann COUNT 2 STREAMS x >");
  expect_same_after("XREADGROUP GROUP g bob COUNT 1 STREAMS x >");
  expect_same_after("XACK x g 1 3");
  expect_same_after("XGROUP SETID x g 0");
  expect_same_after("XREADGROUP GROUP g bob STREAMS x >");
}

TEST_F(GroupsOnAReplica, FollowReadsThatLeaveNothingPending) {
  expect_same_after("XREADGROUP GROUP g ann NOACK COUNT 2 STREAMS x >");
  expect_same_after("XREADGROUP GROUP g bob NOACK STREAMS x >");
}

TEST_F(GroupsOnAReplica, FollowClaims) {
  expect_same_after("XREADGROUP GROUP g ann COUNT 3 STREAMS x >");
  expect_same_after("XCLAIM x g bob 50 1 2");
  expect_same_after("XCLAIM x g eve 0 2 4 IDLE 500 RETRYCOUNT 9 FORCE");
  expect_same_after("XAUTOCLAIM x g bob 200 0 COUNT 2");
  expect_same_after("XAUTOCLAIM x g ann 0 0 JUSTID");
}

TEST_F(GroupsOnAReplica, LoseTheDeletedEntriesThatAClaimDrops) {
  expect_same_after("XREADGROUP GROUP g ann STREAMS x >");
  expect_same_after("XDEL x 1 2");
  expect_same_after("XCLAIM x g ann 0 1");
  expect_same_after("XAUTOCLAIM x g ann 0 0");
}

TEST_F(GroupsOnAReplica, FollowAConsumerThatHadToWait) {
  expect_same_after("XGROUP SETID x g $");
  EXPECT_EQ(connect().line("XREADGROUP GROUP g ann BLOCK 0 STREAMS x >"), "");
  expect_same_after("XADD x 6 f v");
  EXPECT_EQ(replica_.line("XACK x g 6"), integer(1));
}

}  // namespace
}  // namespace skein
