// What clients were told of and a file that cannot be written lacks.
#include <gtest/gtest.h>

#include "append_only/unwritten_acks.h"

namespace skein {
namespace {

TEST(RepliesAheadTest, AreCountedFromWhereTheFileIsWhole) {
  UnwrittenAcks ahead;
  EXPECT_EQ(ahead.bytes(ReplOffset{50}), 0U);
  ahead.on_error(ReplOffset{100});
  EXPECT_EQ(ahead.bytes(ReplOffset{100}), 0U) << "replies wait";
  ahead.acknowledge(ReplOffset{130});
  EXPECT_EQ(ahead.bytes(ReplOffset{100}), 30U);
  ahead.on_error(ReplOffset{120});
  EXPECT_EQ(ahead.bytes(ReplOffset{120}), 30U) << "the file that takes its place is not whole either";
  ahead.on_error(ReplOffset{80});
  EXPECT_EQ(ahead.bytes(ReplOffset{120}), 50U)
      << "a sync has failed: the disk may have less than was written";
  ahead.on_written();
  EXPECT_EQ(ahead.bytes(ReplOffset{130}), 0U);
}

TEST(RepliesAheadTest, BesideASlowSyncTheyAreAheadOfWhatIsWritten) {
  UnwrittenAcks ahead;
  ahead.acknowledge(ReplOffset{130});
  EXPECT_EQ(ahead.bytes(ReplOffset{100}), 30U);
  ahead.acknowledge(ReplOffset{110});
  EXPECT_EQ(ahead.acked(), ReplOffset{130}) << "what was told is not taken back";
}

}  // namespace
}  // namespace skein
