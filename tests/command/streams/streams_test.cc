// Streams: what replicas are sent, and who waits. What they answer is compared with redis-server
// (tests/integration/differential.py).
#include "fixture.h"

namespace skein {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class Streams : public CommandTest {};

TEST_F(Streams, ReplicasGetTheIdThatWasMade) {
  EXPECT_EQ(run("XADD", "s", "5-*", "f", "v"), bulk("5-0"));
  run("XADD", "s", "6-1", "f", "v");
  run("XADD", "s", "MAXLEN", "~", "1", "LIMIT", "7", "7-*", "f", "v");
  EXPECT_THAT(take_effects(),
              ElementsAre("0 XADD s 5-0 f v", "0 XADD s 6-1 f v", "0 XADD s MAXLEN = 3 LIMIT 7 7-0 f v"));
}

TEST_F(Streams, WhatAGroupGetsIsToldInOneCall) {
  for (int i = 1; i <= 3; ++i) run("XADD", "s", std::to_string(i), "f", "v");
  run("XGROUP", "CREATE", "s", "g", "0");
  take_effects();
  run("XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">");
  const auto told = take_effects();
  ASSERT_EQ(told.size(), 2U);
  EXPECT_THAT(told[0], testing::StartsWith("0 XCLAIM s g c 0 1-0 2-0 3-0 TIME "));
  EXPECT_THAT(told[0], testing::EndsWith(" RETRYCOUNT 1 FORCE JUSTID LASTID 3-0"));
  EXPECT_EQ(told[1], "0 XGROUP SETID s g 3-0 ENTRIESREAD 3");
  run("XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", "0");
  EXPECT_THAT(take_effects(), ElementsAre(testing::EndsWith(" RETRYCOUNT 2 FORCE JUSTID LASTID 3-0")));
}

TEST_F(Streams, AGroupDoesNotBreakWatch) {
  run("XADD", "s", "1", "f", "v");
  run("XGROUP", "CREATE", "s", "g", "0");
  run("WATCH", "s");
  run("XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">");
  run("XGROUP", "DESTROY", "s", "g");
  run("MULTI");
  run("PING");
  EXPECT_THAT(run("EXEC"), HasSubstr("PONG"));
}

TEST_F(Streams, WhatIsNewIsWhatCameAfterTheCall) {
  run("XADD", "s", "1", "f", "v");
  BedClient& reader = connect();
  EXPECT_EQ(reader.run("XREAD", "BLOCK", "0", "STREAMS", "s", "$"), "");
  run("XADD", "s", "2", "f", "v");
  EXPECT_THAT(reader.take_output(), HasSubstr("2-0"));
}

TEST_F(Streams, WhoWaitsForOneTwiceIsServedOnce) {
  BedClient& reader = connect();
  EXPECT_EQ(reader.run("XREAD", "BLOCK", "0", "STREAMS", "s", "s", "$", "$"), "");
  run("XADD", "s", "2", "f", "v");
  EXPECT_THAT(reader.take_output(), testing::StartsWith("*1\r\n"));
  EXPECT_THAT(run("XREAD", "STREAMS", "s", "s", "0", "0"), testing::StartsWith("*2\r\n"));
}

TEST_F(Streams, AKeyStaysWithoutEntries) {
  run("XADD", "s", "1", "f", "v");
  EXPECT_EQ(run("XDEL", "s", "1"), integer(1));
  EXPECT_EQ(run("EXISTS", "s"), integer(1));
  EXPECT_EQ(run("XLEN", "s"), integer(0));
}

}  // namespace
}  // namespace skein
