#include <skein/replication/id_keeper.h>

#include <gtest/gtest.h>

#include <skein/base/random.h>

namespace skein {

namespace {

class KeptId : public testing::Test {
 protected:
  ReplicationId id_in_series(std::uint32_t series) {
    return VersionedId{7, {1, series, 2, 0}}.encode(random_);
  }

  Random random_{1};
  const ReplicationId loaded_ = id_in_series(1);
  const ReplicationId granted_ = id_in_series(2);
  History history_;
  IdKeeper ids_{history_, random_};
};

TEST_F(KeptId, TheEncodingIsStable) {
  const VersionedId fields{0xabcdef, Generation::of_record(0x12, 0x34, 0x5678ULL << 48, 0x9a)};
  const ReplicationId id = fields.encode(random_);
  EXPECT_EQ(id.view().substr(0, 34), "5ce1abcdef00000120000345679000009a");
  EXPECT_EQ(VersionedId::decode(id), fields);
  EXPECT_FALSE(VersionedId::decode(make_unversioned_id(random_)));
  EXPECT_FALSE(Generation::parse("0000012000034567900009a"));
  EXPECT_FALSE(Generation::parse("000001200003-5679000009a"));
}

TEST_F(KeptId, GenerationsStillRiseIfTheEpochDoesNotFit) {
  const Generation first = Generation{}.next_series(Epoch{1ULL << 40}, random_);
  const Generation second = first.next_series(Epoch{1ULL << 41}, random_);
  EXPECT_GT(second, first);
  EXPECT_EQ(Generation::parse(second.text()), second);
}

TEST_F(KeptId, ADeferredGrantTakesEffectBeforeTheFirstWrite) {
  ids_.on_loaded(loaded_, {100}, true);
  EXPECT_FALSE(ids_.may_expire_keys());
  EXPECT_FALSE(ids_.follow_grant(IdGrant{granted_, true}, {100}));
  EXPECT_TRUE(ids_.may_expire_keys());
  EXPECT_EQ(history_.id, loaded_);
  // The grant is withdrawn too late, after a write.
  ids_.follow_grant(std::nullopt, {130});
  EXPECT_EQ(ids_.stamp({130}, {130}).id, granted_);
  EXPECT_EQ(history_.former, (History::Former{loaded_, {100}}));
}

TEST_F(KeptId, WritesDuringRecoveryNeitherExtendTheLoadedIdNorRaiseTheRank) {
  ids_.on_loaded(loaded_, {100}, true);
  ids_.follow_grant(std::nullopt, {130});
  ids_.follow_grant(std::nullopt, {160});
  EXPECT_FALSE(VersionedId::decode(ids_.file_id({160})));
  EXPECT_EQ(ids_.stamp({160}, {160}), (DataStamp{loaded_, {100}, {100}}));
  EXPECT_TRUE(ids_.follow_grant(IdGrant{granted_}, {160}));
  EXPECT_TRUE(history_.includes(loaded_, {100}));
  EXPECT_FALSE(history_.includes(loaded_, {101}));
}

TEST_F(KeptId, AnInexactPositionKeepsItsVersionButCannotBeContinued) {
  ids_.on_loaded(loaded_, {100}, false);
  EXPECT_EQ(VersionedId::decode(ids_.file_id({100})), VersionedId::decode(loaded_));
  EXPECT_FALSE(history_.includes(loaded_, {100}));
}

TEST_F(KeptId, ALaggingReplicaEntersTheGenerationWhereItsPrimaryDid) {
  ids_.on_loaded(loaded_, {100}, true);
  ids_.on_following({100});
  ids_.on_continued(granted_, {200}, {100});
  EXPECT_EQ(history_.id, granted_);
  EXPECT_EQ(VersionedId::decode(ids_.stamp({199}, {199}).id), VersionedId::decode(loaded_));
  EXPECT_EQ(ids_.stamp({200}, {200}).id, granted_);
}

TEST_F(KeptId, ALaggingReplicaInheritsAsMuchOfTheOldStreamAsItHasReceived) {
  for (const auto& [promoted_at, inherited] : {std::pair{150, 150}, std::pair{300, 200}}) {
    ids_.on_loaded(loaded_, {100}, true);
    ids_.on_following({100});
    ids_.on_continued(granted_, {200}, {100}, loaded_);
    ids_.randomize({promoted_at});
    EXPECT_EQ(history_.ancestry.front(), (DatasetPosition::Ancestor{loaded_, {inherited}}));
  }
}

TEST_F(KeptId, AReplicaInheritsTheStreamOfAnIdThatItHasMissed) {
  const ReplicationId missed = id_in_series(7);
  for (const auto& [promoted_at, inherited] : {std::pair{150, 150}, std::pair{300, 200}}) {
    ids_.on_loaded(loaded_, {100}, true);
    ids_.on_following({100});
    ids_.on_continued(id_in_series(8), {200}, {100}, missed);
    ids_.randomize({promoted_at});
    ASSERT_EQ(history_.ancestry.size(), 3U);
    EXPECT_EQ(history_.ancestry[0], (DatasetPosition::Ancestor{loaded_, {100}}));
    EXPECT_EQ(history_.ancestry[1], (DatasetPosition::Ancestor{missed, {inherited}}));
  }
}

TEST_F(KeptId, TheNumberOfEarlierIdsIsLimited) {
  ids_.on_loaded(loaded_, {100}, true);
  for (std::uint32_t i = 0; i < History::kMaxEarlier + 2; ++i) {
    EXPECT_TRUE(history_.includes(loaded_, {100}));
    ids_.follow_grant(IdGrant{id_in_series(2 + i)}, {100});
  }
  EXPECT_FALSE(history_.includes(loaded_, {100}));
}

}  // namespace

}  // namespace skein
