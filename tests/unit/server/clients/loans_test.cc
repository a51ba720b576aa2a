// Large values that a deep pipeline is lent across several batches.
#include "components_fixture.h"

namespace skein {
namespace {

class LoansOfAPipeline : public ComponentsTest {
 protected:
  static std::string request(std::initializer_list<std::string_view> words) {
    std::string text = fmt::format("*{}\r\n", words.size());
    for (const std::string_view word : words) text += bulk(word);
    return text;
  }
  static std::string bulk(std::string_view text) { return fmt::format("${}\r\n{}\r\n", text.size(), text); }
  static std::string times(int count, const std::string& text) {
    std::string all;
    for (int i = 0; i < count; ++i) all += text;
    return all;
  }
  std::string read(Caller& client, std::size_t size) {
    std::string got;
    run_until([&] { return (got += client.take()).size() >= size || client.is_closed(); });
    return got;
  }
  void SetUp() override {
    ASSERT_TRUE(start());
    ASSERT_EQ(ask(request({"SET", "k", value_})), "+OK\r\n");
  }

  const std::string value_ = std::string(Output::kLent, 'a');
  const std::string get_ = request({"GET", "k"});
  // In place, in the bytes that are lent.
  const std::string change_ = request({"SETRANGE", "k", "0", "b"});
  const std::string changed_ = "b" + value_.substr(1);
  const std::string length_ = fmt::format(":{}\r\n", value_.size());
};

TEST_F(LoansOfAPipeline, NeverShowAChangeThatTheSameClientMakesLater) {
  for (const int reads : {15, 16, 17, 32, 40}) {
    ASSERT_EQ(ask(request({"SETRANGE", "k", "0", "a"})), length_);
    Caller& client = connect();
    client.send(times(reads, get_) + change_ + get_);
    const std::string wanted = times(reads, bulk(value_)) + length_ + bulk(changed_);
    EXPECT_TRUE(read(client, wanted.size()) == wanted) << reads;
  }
}

TEST_F(LoansOfAPipeline, NeverShowAChangeThatTheNextClientMakes) {
  for (const int reads : {16, 20, 32}) {
    ASSERT_EQ(ask(request({"SETRANGE", "k", "0", "a"})), length_);
    Caller& reader = connect();
    Caller& writer = connect();
    run_ready();  // the two sockets are all that is ready then, in the order of their sends
    // Half a request behind them: the reader is not served to its end.
    reader.send(times(reads, get_) + "*2");
    writer.send(change_);
    const std::string got = read(reader, reads * bulk(value_).size());
    // The turn's time may end between two batches: the values change once, and not before the first batch.
    const std::size_t old = std::min(got.find(changed_), got.size()) / bulk(value_).size();
    EXPECT_GE(old, RequestBatch::kSize) << reads;
    EXPECT_TRUE(got == times(static_cast<int>(old), bulk(value_)) +
                           times(reads - static_cast<int>(old), bulk(changed_)))
        << reads;
    EXPECT_EQ(writer.await(), length_);
  }
}

TEST_F(LoansOfAPipeline, LeaveBeforeAProtocolErrorClosesTheClient) {
  Caller& client = connect();
  client.send(times(16, get_) + "*x");
  const std::string wanted = times(16, bulk(value_)) + "-ERR Protocol error: invalid multibulk length\r\n";
  EXPECT_TRUE(read(client, wanted.size()) == wanted);
}

TEST_F(LoansOfAPipeline, WaitForNoFurtherBatchUnderAHardLimit) {
  const auto sends_for = [&](int reads) {
    Caller& client = connect();
    const std::uint64_t before = node_->turns.net().writes;
    // One value in a batch is large: the socket takes all at once.
    client.send(times(reads / 16, times(15, request({"GET", "none"})) + get_));
    read(client, reads / 16 * (15 * 5 + bulk(value_).size()));
    return node_->turns.net().writes - before;
  };
  ASSERT_EQ(ask(request({"CONFIG", "SET", "client-output-buffer-limit", "normal 1mb 0 0"})), "+OK\r\n");
  EXPECT_GE(sends_for(64), 4U);
}

TEST_F(LoansOfAPipeline, AreOverWhenTheTurnEnds) {
  Caller& reader = connect();
  reader.send(times(200, get_) + "*2");
  run_ready();
  ASSERT_EQ(ask("DEL k"), ":1\r\n");
  ASSERT_EQ(ask(request({"SET", "other", std::string(value_.size(), 'x')})), "+OK\r\n");
  EXPECT_TRUE(read(reader, 200 * bulk(value_).size()) == times(200, bulk(value_)));
}

}  // namespace
}  // namespace skein
