// What a primary sends is executed and noted once, however its link ends.
#include <replication/replica/primary_calls.h>

#include "command/fixture.h"

namespace skein {
namespace {

class PrimaryStreamTest : public CommandTest {
 protected:
  PrimaryStreamTest() { stream_.begin_session(7); }

  std::string value() { return run("GET", "n"); }

  static constexpr std::string_view kIncrement = "*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n";

  ReplicationLog log_{1024 * 1024};
  Log logger_;
  int closed_ = 0;
  PrimaryCalls stream_{{config.settings(), keyspace, dispatcher, log_, facts, logger_},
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

}  // namespace
}  // namespace skein
