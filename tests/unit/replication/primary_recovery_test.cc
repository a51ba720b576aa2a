#include <skein/replication/primary_recovery.h>

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <random>
#include <string>
#include <vector>

namespace skein::primary_recovery_test {

using namespace std::chrono_literals;

constexpr MonoTime kStart{1000s};

ReplicationId stream(char digit) {
  return ReplicationId::parse(std::string(40, digit)).value_or(ReplicationId{});
}

DataStamp at(std::int64_t offset, char id = 'a') {
  return {stream(id), ReplOffset{offset}, ReplOffset{offset}};
}

PrimaryRecovery restart(std::size_t replicas, const DataStamp& loaded = at(100)) {
  return {{stream('a'), replicas}, loaded, {}, kStart};
}

TEST(PrimaryRecovery, CopiesALaterReplicaAsSoonAsAllHaveReported) {
  PrimaryRecovery recovery = restart(1);
  EXPECT_TRUE(recovery.on_offer("r", {at(200)}, kStart));
  recovery.on_copy_received();
  recovery.on_tick(kStart + 1h);
  EXPECT_FALSE(recovery.is_done());
  EXPECT_FALSE(recovery.is_copy_stalled(kStart + 1h));
  recovery.on_copy_installed(kStart + 1h);
  EXPECT_TRUE(recovery.is_done());
  EXPECT_EQ(recovery.newer_replica(), "");
}

TEST(PrimaryRecovery, DoesNotCopyAReplicaWithoutLaterWrites) {
  const DataStamp only_pings{stream('a'), ReplOffset{128}, ReplOffset{100}};
  for (const RecoveryOffer& offer : {RecoveryOffer{at(50)}, RecoveryOffer{at(100)}, RecoveryOffer{only_pings},
                                     RecoveryOffer{at(200), true}}) {
    PrimaryRecovery recovery = restart(1);
    EXPECT_FALSE(recovery.on_offer("r", offer, kStart));
    EXPECT_TRUE(recovery.is_done());
  }
}

TEST(PrimaryRecovery, IgnoresAnotherHistoryAndEndsTheWait) {
  PrimaryRecovery recovery = restart(1);
  EXPECT_FALSE(recovery.on_offer("r", {at(900, 'b')}, kStart));
  recovery.on_tick(kStart + 2999ms);
  EXPECT_FALSE(recovery.is_done());
  recovery.on_tick(kStart + 3s);
  EXPECT_TRUE(recovery.is_done());
  EXPECT_EQ(recovery.missing_replicas(), 1U);
  EXPECT_FALSE(recovery.on_offer("late", {at(900)}, kStart + 3s));
}

TEST(PrimaryRecovery, FilesFromBeforeTheNotedStreamAreOlderAtAnyOffset) {
  EXPECT_TRUE(restart(1, {}).on_offer("r", {at(0)}, kStart));
  EXPECT_TRUE(restart(1, at(900, 'b')).on_offer("r", {at(10)}, kStart));
}

TEST(PrimaryRecovery, PrefersTheNotedStreamToThatOfItsFiles) {
  PrimaryRecovery recovery = restart(1, at(100, 'b'));
  EXPECT_FALSE(recovery.on_offer("old", {at(900, 'b')}, kStart));
  EXPECT_TRUE(recovery.on_offer("new", {at(200)}, kStart));
}

// The AOF has got the ID of the process that crashed while it was waiting.
TEST(PrimaryRecovery, ComparesByAncestryAfterASecondCrash) {
  for (const std::int64_t offset : {90, 110}) {
    PrimaryRecovery recovery({stream('a'), 1}, at(100, 'b'), {{stream('a'), ReplOffset{100}}}, kStart);
    EXPECT_EQ(recovery.on_offer("r", {at(offset)}, kStart), offset > 100);
  }
}

TEST(PrimaryRecovery, GivesUpOnAReplicaWhoseCopiesFail) {
  PrimaryRecovery recovery = restart(1);
  EXPECT_TRUE(recovery.on_offer("r", {at(200)}, kStart));
  recovery.on_copy_progress(kStart + 5s);
  EXPECT_FALSE(recovery.is_copy_stalled(kStart + 14s));
  EXPECT_TRUE(recovery.is_copy_stalled(kStart + 15s));
  recovery.on_copy_failed(kStart + 15s);
  EXPECT_TRUE(recovery.on_offer("r", {at(200)}, kStart + 16s));
  recovery.on_copy_failed(kStart + 16s);
  EXPECT_TRUE(recovery.is_done());
  EXPECT_EQ(recovery.newer_replica(), "r");
}

TEST(PrimaryRecovery, ParsesOnlyValidOffers) {
  const RecoveryOffer offer{{stream('a'), ReplOffset{7}, ReplOffset{5}}, true};
  EXPECT_EQ(RecoveryOffer::parse(offer.encode()), offer);
  for (const char* rest : {"", ":7:5", ":7:8:0", ":-1:-1:0", ":x:5:0", ":9223372036854775807:0:0"})
    EXPECT_FALSE(RecoveryOffer::parse(stream('a').str() + rest)) << rest;
  EXPECT_FALSE(RecoveryOffer::parse("id:7:5:0"));
}

// Simulates a recovery with replicas that reconnect every second from a random time on, and some of which
// die. `noted` limits how many of them the primary's note counts.
class SimulatedRecovery {
 public:
  SimulatedRecovery(unsigned seed, std::size_t noted)
      : random_(seed), replicas_(1 + draw(4)), recovery_(restart(std::min(noted, replicas_.size()))) {
    for (Replica& replica : replicas_) {
      replica.offset = static_cast<std::int64_t>(draw(400));
      replica.first_tick = draw(50);
      replica.last_tick = draw(3) == 0 ? draw(80) : SIZE_MAX;
    }
  }

  // Returns whether the primary serves within a minute, with its own writes and those of every replica that
  // has connected within the wait and stays up.
  bool keeps_promise() {
    for (std::size_t tick = 0; tick < 600 && !recovery_.is_done(); ++tick) step(tick);
    return recovery_.is_done() && offset_ >= 100 &&
           std::ranges::all_of(replicas_, [this](const Replica& one) {
             return one.first_tick >= 30 || one.last_tick != SIZE_MAX || one.offset <= offset_;
           });
  }

 private:
  struct Replica {
    std::int64_t offset = 0;
    std::size_t first_tick = 0;
    std::size_t last_tick = 0;
  };

  std::size_t draw(std::size_t below) { return random_() % below; }

  void step(std::size_t tick) {
    const MonoTime now = kStart + 100ms * static_cast<std::int64_t>(tick);
    if (sender_ != nullptr && tick > sender_->last_tick) {
      recovery_.on_copy_failed(now);
      sender_ = nullptr;
    } else if (sender_ != nullptr && draw(10) == 0) {
      offset_ = sender_->offset;
      recovery_.on_copy_installed(now);
      sender_ = nullptr;
    }
    for (std::size_t i = 0; i < replicas_.size(); ++i) {
      const Replica& replica = replicas_[i];
      if (&replica == sender_ || tick < replica.first_tick || tick > replica.last_tick ||
          (tick - replica.first_tick) % 10 != 0)
        continue;
      if (recovery_.on_offer(std::to_string(i), {at(replica.offset)}, now)) sender_ = &replica;
    }
    recovery_.on_tick(now);
  }

  std::mt19937 random_;
  std::vector<Replica> replicas_;
  PrimaryRecovery recovery_;
  const Replica* sender_ = nullptr;
  std::int64_t offset_ = 100;
};

int count_broken_promises(std::size_t noted) {
  int broken = 0;
  for (unsigned seed = 0; seed < 3000; ++seed)
    broken += SimulatedRecovery(seed, noted).keeps_promise() ? 0 : 1;
  return broken;
}

TEST(PrimaryRecovery, KeepsTheWritesOfEveryReplicaThatReturnsInTime) {
  EXPECT_EQ(count_broken_promises(SIZE_MAX), 0);
}

TEST(PrimaryRecovery, TheSimulationFindsAPrimaryThatWaitsForOnlyOneReplica) {
  EXPECT_GT(count_broken_promises(1), 0);
}

}  // namespace skein::primary_recovery_test
