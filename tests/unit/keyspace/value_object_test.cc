// Values that are objects of their own: the entry owns them, whatever becomes of it.
#include <skein/keyspace/values/value_object.h>

#include <skein/keyspace/keyspace.h>
#include <skein/keyspace/strings.h>

namespace skein {
namespace {

class Parts final : public ValueObject {
 public:
  Parts(int& alive, std::size_t count) : alive_(alive), count_(count) { ++alive_; }
  ~Parts() override { --alive_; }
  [[nodiscard]] std::unique_ptr<ValueObject> copy() const override {
    return std::make_unique<Parts>(alive_, count_);
  }
  [[nodiscard]] std::size_t memory() const override { return 1000 * count_; }
  [[nodiscard]] std::size_t allocations() const override { return count_; }

 private:
  int& alive_;
  std::size_t count_;
};

class ValueObjects : public testing::Test {
 protected:
  ValueObjects() { keyspace_.context().now = {1'000'000}; }
  [[nodiscard]] KeyRef ref(std::string_view key) { return db().ref(key); }
  [[nodiscard]] Database& db() { return keyspace_.db(0); }
  void put(std::string_view key, std::size_t parts = 1) {
    db().overwrite(ref(key), KeyEvent::kSet, [&](Entry* before) {
      auto object = std::make_unique<Parts>(alive_, parts);
      return before == nullptr ? Entry::create_object(key, Encoding::kRaw, std::move(object), std::nullopt)
                               : Entry::assign_object(before, Encoding::kRaw, std::move(object), true);
    });
  }

  int alive_ = 0;
  Keyspace keyspace_{2, false, 42};
};

TEST_F(ValueObjects, GoWithTheirEntry) {
  put("k");
  EXPECT_EQ(alive_, 1);
  db().erase(ref("k"));
  EXPECT_EQ(alive_, 0);
  put("k");
  (void)keyspace_.flush(-1);
  EXPECT_EQ(alive_, 0);
}

TEST_F(ValueObjects, GoWhenAnotherValueComes) {
  put("k");
  put("k");
  EXPECT_EQ(alive_, 1);
  set_string(db(), ref("k"), "text");
  EXPECT_EQ(alive_, 0);
  put("k");
  set_integer(db(), ref("k"), 5);
  EXPECT_EQ(alive_, 0);
  EXPECT_EQ(db().find(ref("k"), Use::kCheck)->integer(), 5);
}

TEST_F(ValueObjects, StayWhenTheirEntryMoves) {
  put("k", 3);
  const ValueObject* object = db().find(ref("k"), Use::kCheck)->object();
  db().set_expiry(ref("k"), UnixMillis{2'000'000});
  db().rename(ref("k"), ref("another"));
  db().set_expiry(ref("another"), std::nullopt);
  const std::string long_key(300, 'l');
  db().rename(ref("another"), ref(long_key));
  EXPECT_EQ(db().find(ref(long_key), Use::kCheck)->object(), object);
  EXPECT_GE(db().find(ref(long_key), Use::kCheck)->memory(), 3000U);
  EXPECT_EQ(alive_, 1);
}

TEST_F(ValueObjects, AreCopied) {
  put("k", 3);
  db().copy_from(db(), ref("k"), ref("copy"));
  EXPECT_EQ(alive_, 2);
  EXPECT_NE(db().find(ref("copy"), Use::kCheck)->object(), db().find(ref("k"), Use::kCheck)->object());
  db().erase(ref("k"));
  EXPECT_EQ(db().find(ref("copy"), Use::kCheck)->object()->allocations(), 3U);
}

TEST_F(ValueObjects, AreLeftToOthersWhenFreeingThemTakesLong) {
  KeyspaceContext& context = keyspace_.context();
  put("k", 1000);
  db().erase(ref("k"));
  EXPECT_EQ(alive_, 0) << "nobody collects them";
  context.owed.collects_discarded = true;
  put("small", 64);
  db().erase(ref("small"));
  EXPECT_EQ(alive_, 0);
  put("deleted", 1000);
  put("overwritten", 1000);
  db().erase(ref("deleted"));
  set_string(db(), ref("overwritten"), "text");
  EXPECT_EQ(alive_, 2);
  EXPECT_EQ(context.owed.discarded.size(), 2U);
  context.owed.discarded.clear();
  EXPECT_EQ(alive_, 0);
}

}  // namespace
}  // namespace skein
