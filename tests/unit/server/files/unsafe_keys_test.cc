// Keys whose changes the append-only file has not got yet.
#include <gtest/gtest.h>

#include "append_only/unsafe_keys.h"

namespace skein {
namespace {

class UnsafeKeysTest : public testing::Test {
 protected:
  void change(std::uint64_t hash) {
    const KeyRef key{"", hash, Slot{}};
    keys_.on_changed({0, key, KeyEvent::kSet});
  }
  UnsafeKeys keys_;
};

TEST_F(UnsafeKeysTest, AreSafeOnceTheSyncBehindTheirLastChangeHasEnded) {
  EXPECT_TRUE(keys_.empty());
  change(1);
  change(2);
  keys_.begin_sync();
  change(2);
  change(3);
  EXPECT_TRUE(keys_.has(1) && keys_.has(2) && keys_.has(3));
  keys_.end_sync();
  EXPECT_FALSE(keys_.has(1));
  EXPECT_TRUE(keys_.has(2) && keys_.has(3)) << "they have changed since";
  keys_.begin_sync();
  keys_.begin_sync();  // the first has failed
  keys_.end_sync();
  EXPECT_TRUE(keys_.empty());
}

TEST_F(UnsafeKeysTest, AFlushChangesAll) {
  keys_.on_flushed(0);
  EXPECT_TRUE(keys_.has(7));
  keys_.begin_sync();
  EXPECT_TRUE(keys_.has(7));
  keys_.end_sync();
  EXPECT_FALSE(keys_.has(7));
}

TEST_F(UnsafeKeysTest, AreForgottenWhenWhatHasChangedMayBeTold) {
  change(1);
  keys_.begin_sync();
  change(2);
  keys_.on_flushed(0);
  keys_.forget();
  EXPECT_TRUE(keys_.empty());
  keys_.end_sync();
  change(1);
  EXPECT_TRUE(keys_.has(1));
  EXPECT_FALSE(keys_.has(2));
}

}  // namespace
}  // namespace skein
