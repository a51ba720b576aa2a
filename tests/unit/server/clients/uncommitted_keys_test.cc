// Tests for tracking changed keys by replication offset.
#include <skein/server/clients/gates/uncommitted_reads.h>

#include <gtest/gtest.h>

namespace skein {
namespace {

class UncommittedKeysTest : public testing::Test {
 protected:
  void SetUp() override { keys_.set_tracking(true, KeyEvents::kAll); }

  void change(std::uint64_t hash) {
    const KeyRef key{"", hash, Slot{}};
    keys_.on_changed({0, key, KeyEvent::kSet});
  }
  Keyspace keyspace_{1, false, 1};
  CallListeners calls_;
  UncommittedReads keys_{Commit::kInSyncSet, keyspace_, calls_};
};

TEST_F(UncommittedKeysTest, AKeyIsCommittedWithItsLastChange) {
  EXPECT_TRUE(keys_.empty());
  change(1);
  change(2);
  keys_.on_propagated({10});
  change(2);
  keys_.on_propagated({20});
  change(3);
  keys_.commit({9});
  EXPECT_TRUE(keys_.has(1) && keys_.has(2) && keys_.has(3));
  keys_.commit({10});
  EXPECT_FALSE(keys_.has(1));
  EXPECT_TRUE(keys_.has(2));
  keys_.commit({25});
  EXPECT_FALSE(keys_.has(2));
  EXPECT_TRUE(keys_.has(3)) << "its change has no offset yet";
  keys_.on_propagated({30});
  keys_.commit({30});
  EXPECT_TRUE(keys_.empty());
}

TEST_F(UncommittedKeysTest, AFlushChangesAllKeys) {
  keys_.on_flushed(0);
  EXPECT_TRUE(keys_.has(7));
  keys_.on_propagated({10});
  EXPECT_TRUE(keys_.has(7));
  keys_.commit({10});
  EXPECT_FALSE(keys_.has(7));
}

TEST_F(UncommittedKeysTest, ChangesOfAnUnfinishedScriptGetNoOffset) {
  change(1);
  keyspace_.context().rules.has_partial_writes = true;
  keys_.on_propagated({10});
  keys_.commit({10});
  EXPECT_TRUE(keys_.has(1));
}

TEST_F(UncommittedKeysTest, StoppingForgetsChangesAndOffsets) {
  keys_.commit({100});
  change(2);
  keys_.on_propagated({110});
  keys_.on_flushed(0);
  keys_.set_tracking(false, KeyEvents::kAll & ~kEventsByTime);
  EXPECT_TRUE(keys_.empty());
  keys_.set_tracking(true, KeyEvents::kAll);
  change(1);
  keys_.on_propagated({10});
  EXPECT_TRUE(keys_.has(1));
  EXPECT_FALSE(keys_.has(2));
}

}  // namespace
}  // namespace skein
