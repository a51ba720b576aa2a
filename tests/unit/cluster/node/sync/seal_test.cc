#include <gtest/gtest.h>

#include <skein/base/random.h>
#include <skein/cluster/node/shard_record/seal_machine.h>

namespace skein::insync {

namespace {

constexpr Seal kSampleSeal{0xf1, {{3, 1, 0xf1, 2}, {100}}};

TEST(SealFile, HoldsASealOrNone) {
  for (const auto& seal : {std::optional(kSampleSeal), std::optional<Seal>()}) {
    const auto parsed = parse_seal_file(encode_seal_file(seal));
    ASSERT_TRUE(parsed.has_value());
    EXPECT_EQ(*parsed, seal);
  }
}

TEST(SealFile, EveryFlippedBitAndEveryTruncationIsDetected) {
  const std::string bytes = encode_seal_file(kSampleSeal);
  for (std::size_t at = 0; bytes[at] != '\0'; ++at) {
    EXPECT_FALSE(parse_seal_file(bytes.substr(0, at + 1)).has_value()) << at;
    for (int bit = 0; bit < 8; ++bit) {
      std::string damaged = bytes;
      damaged[at] = static_cast<char>(damaged[at] ^ (1 << bit));
      EXPECT_FALSE(parse_seal_file(damaged).has_value()) << at;
    }
  }
}

// Each test starts with kSampleSeal on disk.
class SealedMember : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(update(100, 100).value_or(SealWrite{}).seal, kSampleSeal);
    machine_.on_written({}, now_);
  }
  std::optional<SealWrite> update(std::int64_t data, std::int64_t fsynced) {
    return machine_.update(incarnation_, true, {{id_, {data}}, DataStamp{id_, {fsynced}}}, now_);
  }

  Random random_{1};
  ReplicationId id_ = VersionedId{7, kSampleSeal.version.generation}.encode(random_);
  Incarnation incarnation_ = kSampleSeal.incarnation;
  MonoTime now_{};
  SealMachine machine_;
};

TEST_F(SealedMember, TheSealFollowsTheAofAndAcknowledgementsFollowTheSeal) {
  EXPECT_FALSE(update(300, 100));
  EXPECT_TRUE(update(300, 200));
  EXPECT_FALSE(update(300, 300));
  EXPECT_EQ(machine_.limit(), ReplOffset{100});
  machine_.on_written({}, now_);
  EXPECT_EQ(machine_.limit(), ReplOffset{200});
}

TEST_F(SealedMember, UnversionedDataIsAcknowledgedOnlyAfterAnErasure) {
  id_ = make_unversioned_id(random_);
  EXPECT_EQ(machine_.limit(incarnation_, id_), ReplOffset{});
  EXPECT_EQ(update(50, 50).value_or(SealWrite{kSampleSeal}).seal, std::nullopt);
  EXPECT_EQ(machine_.limit(), ReplOffset{});
  machine_.on_written({}, now_);
  EXPECT_FALSE(update(50, 50));
  EXPECT_EQ(machine_.limit(), SealMachine::kNoLimit);
}

TEST_F(SealedMember, ALinkOfAnEarlierIncarnationAcknowledgesNothing) {
  ++incarnation_;
  EXPECT_FALSE(update(200, 100));
  EXPECT_EQ(machine_.limit(), ReplOffset{200});
  EXPECT_EQ(machine_.limit(kSampleSeal.incarnation, id_), ReplOffset{});
}

TEST_F(SealedMember, AHangingWriteIsReportedUntilItReturns) {
  EXPECT_TRUE(update(200, 200));
  now_ += seconds{3};
  EXPECT_FALSE(update(200, 200));
  EXPECT_EQ(machine_.state_name(), "stalled");
  machine_.on_written({}, now_);
  EXPECT_FALSE(update(200, 200));
  EXPECT_EQ(machine_.state_name(), "always");
}

}  // namespace

}  // namespace skein::insync
