// What a primary sends is executed and noted once, however its link ends.
#include <skein/server/replication/primary_calls.h>

#include "command/fixture.h"

namespace skein {
namespace {

class PrimaryStreamTest : public CommandTest {
 protected:
  PrimaryStreamTest() { stream_.begin_session(7); }

  std::string value() { return run("GET", "n"); }
  // Of kIncrement, for a key that holds no number.
  bool breaks_link() {
    stream_.reset();
    stream_.append(kIncrement);
    return stream_.run(seconds{1}) == PrimaryCalls::Outcome::kFailed;
  }

  static constexpr std::string_view kIncrement = "*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n";

  ReplicationLog log_{1024 * 1024};
  Log logger_;
  int closed_ = 0;
  PrimaryCalls stream_{{config.settings(), keyspace, dispatcher, log_, facts, logger_, [] { return false; }},
                       [this] { ++closed_; }};
};

// The link goes a moment after CLIENT KILL. What is executed until then would come once more with the next.
TEST_F(PrimaryStreamTest, NothingIsExecutedOnceItHasBeenClosed) {
  stream_.append(kIncrement);
  EXPECT_EQ(stream_.run(seconds{1}), PrimaryCalls::Outcome::kHungry);
  const ReplOffset noted = log_.end();
  EXPECT_EQ(value(), bulk("1"));

  stream_.append(kIncrement);
  stream_.close(false);
  EXPECT_EQ(closed_, 1);
  EXPECT_EQ(stream_.run(seconds{1}), PrimaryCalls::Outcome::kAbandoned);
  EXPECT_EQ(value(), bulk("1"));
  EXPECT_EQ(log_.end(), noted);

  stream_.reset();
  stream_.append(kIncrement);
  EXPECT_EQ(stream_.run(seconds{1}), PrimaryCalls::Outcome::kHungry);
  EXPECT_EQ(value(), bulk("2"));
  EXPECT_EQ(log_.end() - noted, static_cast<std::int64_t>(kIncrement.size()));
}

// As behind a writable replica, whose snapshot has keys that its primary's writes do not suit.
TEST_F(PrimaryStreamTest, WritesThatGoOnFailingCostOneFullSync) {
  run("SET", "n", "text");
  EXPECT_TRUE(breaks_link());
  for (int i = 0; i < 3; ++i) {
    advance(seconds{3000});
    EXPECT_FALSE(breaks_link());
  }
  EXPECT_EQ(stream_.lacking_writes(), 3);
  advance(seconds{4000});
  EXPECT_TRUE(breaks_link());
}

TEST_F(PrimaryStreamTest, AReplicaThatEvictsMayLackKeys) {
  run("SET", "n", "text");
  ASSERT_EQ(line("CONFIG SET maxmemory 1gb replica-ignore-maxmemory no"), ok());
  EXPECT_FALSE(breaks_link());
}

}  // namespace
}  // namespace skein
