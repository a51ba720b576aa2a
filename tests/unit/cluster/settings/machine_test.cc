// The limits of the settings record. The simulator tests the protocol.
#include <skein/cluster/settings/machine.h>

#include <algorithm>

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace skein::settings_record {
namespace {

class SettingsMachine : public testing::Test {
 protected:
  static NodeId node(int number) { return NodeId::parse(fmt::format("{:040}", number)).value(); }
  static RecordPtr record(std::uint64_t number, std::size_t bytes = 0) {
    return std::make_shared<const Record>(
        Record{{7, 0, 0, number, number}, {node(1)}, {9}, std::string(bytes, 'x')});
  }

  SettingsMachine() {
    machine_.store().restore({node(1), record(1, kMaxDocumentBytes)});
    machine_.store().set_takes_part(true);
    machine_.store().on_applied(record(1)->id);
  }
  void receive(int from, Message message) {
    message.status = {.process = 1, .takes_part = true, .saved = id_of(message.record)};
    machine_.peers().set_reach(node(from), Reach::kFull, now_);
    machine_.on_message(node(from), message, now_);
  }
  auto records_sent() {
    return std::ranges::count_if(machine_.peers().take_messages(),
                                 [](const Envelope& sent) { return sent.message.record != nullptr; });
  }
  Verdict verdict() { return machine_.requests().take_outcomes().at(0).verdict; }

  MonoTime now_{seconds{1}};
  Machine machine_{node(1), Random(1), [](const auto& current) { return current; }};
};

TEST_F(SettingsMachine, LimitsTheDocument) {
  EXPECT_TRUE(parse_file(encode_file(machine_.store().state())).has_value());
  EXPECT_FALSE(parse_file(encode_file({node(1), record(1, kMaxDocumentBytes + 1)})).has_value());
  machine_.set_document(machine_.submit(false, now_), std::string(kMaxDocumentBytes + 1, 'x'));
  EXPECT_EQ(verdict(), Verdict::kTooLarge);
}

TEST_F(SettingsMachine, LimitsWaitingRequests) {
  for (std::size_t i = 0; i < kMaxRequests; ++i) machine_.submit(false, now_);
  EXPECT_FALSE(machine_.requests().has_outcomes());
  machine_.submit(false, now_);
  EXPECT_EQ(verdict(), Verdict::kTooMany);
}

TEST_F(SettingsMachine, LimitsTheRecordsInFlight) {
  for (int peer = 2; peer <= 100; ++peer) receive(peer, {.kind = Message::Kind::kFetch});
  EXPECT_EQ(records_sent(), 64);
  receive(2, {.echo = 1});
  receive(100, {.kind = Message::Kind::kFetch});
  EXPECT_EQ(records_sent(), 1);
}

TEST_F(SettingsMachine, ShortensTheNamesInAHeartbeat) {
  machine_.store().report(std::vector(1000, std::string(1000, 'n')), {});
  const std::string bytes = encode(machine_.store().status());
  EXPECT_LT(bytes.size(), 1000U);
  EXPECT_EQ(parse_status(bytes).value().ignored.back(), "...");
}

TEST_F(SettingsMachine, IsUncertainIfItCannotTellWhoWon) {
  machine_.set_document(machine_.submit(false, now_), "own");
  machine_.advance(now_);
  ASSERT_TRUE(machine_.store().take_save());
  machine_.store().on_saved();
  machine_.advance(now_);
  receive(2, {.kind = Message::Kind::kRecord, .record = record(100)});
  EXPECT_EQ(verdict(), Verdict::kUncertain);
}

}  // namespace
}  // namespace skein::settings_record
