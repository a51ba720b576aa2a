// The two decisions that pace a background snapshot: its share of the main thread, and its memory in a
// container.
#include <gtest/gtest.h>

#include <skein/server/snapshots/snapshot_memory_guard.h>
#include <skein/server/snapshots/snapshot_share.h>

namespace skein {
namespace {

// Returns the snapshot's share of the time if each round of the loop spends `others` on commands.
double measure_snapshot_share(microseconds others) {
  constexpr microseconds kPoll{1};
  SnapshotShare share;
  const MonoTime start{seconds{1}};
  MonoTime now = start;
  nanoseconds worked{};
  while (now - start < seconds{1}) {
    now += others + kPoll;
    const MonoTime begun = now;
    const nanoseconds allowance = share.allowance(now, others > microseconds{});
    now += allowance;
    worked += allowance;
    share.on_left(begun, now);
  }
  return std::chrono::duration<double>(worked) / (now - start);
}

TEST(SnapshotShare, IsAllOfAnIdleThreadAndAnEighthOfABusyOne) {
  EXPECT_GT(measure_snapshot_share(microseconds{0}), 0.98);
  for (const int turn : {10, 300, 5000})
    EXPECT_NEAR(measure_snapshot_share(microseconds{turn}), 0.125, 0.01) << turn;
}

class SnapshotInContainer : public testing::Test, public SnapshotMemoryGuard::Process {
 protected:
  using enum SnapshotMemoryGuard::Verdict;

  // The container has 1,000 MiB, of which the process needs 900 without the snapshot.
  SnapshotMemoryGuard::Verdict check(std::uint64_t held_mib, milliseconds later = milliseconds{1}) {
    now_ += later;
    peak_mib_ = std::max(peak_mib_, held_mib);
    return guard_.check({.now = now_, .limit = limit_, .held = held_mib << 20, .progress = progress_});
  }
  std::uint64_t read_resident() override { return (data_mib_ + unused_mib_ + peak_mib_) << 20; }
  void purge() override { unused_mib_ = 0; }
  void cancel_first_attempt() {
    ASSERT_EQ(check(60), kContinue);
    ASSERT_EQ(check(70), kCancel);
    guard_.on_ended(false);
  }

  SnapshotMemoryGuard guard_{*this};
  std::uint64_t data_mib_ = 900;
  std::uint64_t unused_mib_ = 0;
  MonoTime now_{seconds{1}};
  std::uint64_t limit_ = std::uint64_t{1000} << 20;
  std::uint64_t peak_mib_ = 0;
  std::uint64_t progress_ = 0;
};

TEST_F(SnapshotInContainer, WritesNeverWaitWithoutALimit) {
  limit_ = 0;
  EXPECT_EQ(check(5000), kContinue);
}

TEST_F(SnapshotInContainer, TheRetryPausesWritesUntilItsMemoryHasShrunk) {
  cancel_first_attempt();
  EXPECT_EQ(check(8), kContinue);
  EXPECT_EQ(check(20), kPauseWrites);
  for (int second = 0; second < 10; ++second, ++progress_) EXPECT_EQ(check(20, seconds{1}), kPauseWrites);
  EXPECT_EQ(check(18), kContinue);
  guard_.on_ended(true);
  EXPECT_EQ(check(20), kPauseWrites) << "the next snapshot is paced too";
}

TEST_F(SnapshotInContainer, AStallEndsThePauseAndNoAttemptPausesWritesForAMinute) {
  cancel_first_attempt();
  EXPECT_EQ(check(20, seconds{5}), kPauseWrites);
  EXPECT_EQ(check(20, milliseconds{4999}), kPauseWrites);
  EXPECT_EQ(check(20), kCancelStalled);
  for (int attempt = 0; attempt < 3; ++attempt) {
    guard_.on_ended(false);
    EXPECT_EQ(check(20, seconds{19}), kCancel);
  }
  guard_.on_ended(false);
  EXPECT_EQ(check(20, seconds{3}), kPauseWrites);
}

TEST_F(SnapshotInContainer, UnusedPagesArePurgedBeforeAnythingIsCancelledOrPaused) {
  unused_mib_ = 90;
  cancel_first_attempt();
  EXPECT_EQ(check(20), kPauseWrites);
  unused_mib_ = std::exchange(data_mib_, 0);
  EXPECT_EQ(check(20, seconds{1}), kContinue);
}

TEST_F(SnapshotInContainer, ACommandThatLeavesNoRoomMakesTheRetryPaced) {
  unused_mib_ = 90;
  EXPECT_TRUE(guard_.has_room(std::uint64_t{80} << 20, limit_));
  EXPECT_FALSE(guard_.has_room(std::uint64_t{95} << 20, limit_));
  guard_.on_ended(false);
  EXPECT_EQ(check(70), kPauseWrites);
}

TEST_F(SnapshotInContainer, PacingEndsWithASnapshotThatDidNotNeedIt) {
  cancel_first_attempt();
  EXPECT_EQ(check(8), kContinue);
  guard_.on_ended(true);
  EXPECT_EQ(check(20), kCancel);
}

}  // namespace
}  // namespace skein
