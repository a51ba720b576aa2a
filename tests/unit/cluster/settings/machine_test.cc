// The limits and the retirement of the settings record. The simulator tests the protocol.
#include <skein/cluster/settings/machine.h>

#include <algorithm>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <skein/base/checksums.h>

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

TEST_F(SettingsMachine, RefusesATakeoverWhoseCountWouldWrapAround) {
  Record forged = *record(2);
  forged.id.takeovers = UINT64_MAX;
  // The first message only reports the record, and the second delivers it.
  for (const auto kind : {Message::Kind::kStatus, Message::Kind::kRecord}) {
    receive(2, {.kind = kind, .record = std::make_shared<const Record>(forged)});
    machine_.submit(true, now_);
    machine_.advance(now_ + kSpreadTimeout);
    EXPECT_EQ(verdict(), Verdict::kNoRecord);
  }
}

TEST_F(SettingsMachine, ResumesARetiredRecordWithItsVote) {
  State state{node(1), record(5), {{3, 4}, {3, 4}, record(6)}};
  ASSERT_TRUE(state.retire({}));
  for (const std::uint64_t received : {4U, 5U, 6U}) {
    Store store(node(1), 1);
    store.restore(*parse_file(encode_file(state)));
    EXPECT_TRUE(store.status().saved.is_none());
    store.adopt(record(received), false, now_);
    EXPECT_EQ(store.state().record->id.number, std::max<std::uint64_t>(received, 5));
    EXPECT_EQ(store.state().vote.value != nullptr, received <= 5);
    EXPECT_FALSE(store.state().has_lost_votes);
  }
}

TEST_F(SettingsMachine, AbstainsOnlyWhereItsRetiredVoteWasDisplaced) {
  Store& store = machine_.store();
  Record foreign = *record(1);
  ++foreign.id.cluster;
  store.retire();
  store.adopt(std::make_shared<const Record>(foreign), false, now_);
  EXPECT_FALSE(store.state().has_lost_votes);
  store.retire();
  store.adopt(record(1), false, now_);
  EXPECT_TRUE(store.state().has_lost_votes);
}

TEST_F(SettingsMachine, ARunningSaveDoesNotUndoARetirement) {
  Store& store = machine_.store();
  store.adopt(record(2), false, now_);
  ASSERT_TRUE(store.take_save());
  store.retire();
  store.on_saved();
  EXPECT_EQ(store.to_apply(), nullptr);
  EXPECT_EQ(id_of(store.take_save().value().retired.record), record(2)->id);
}

TEST_F(SettingsMachine, RetiresAFileThatRelease020HasLeftBehind) {
  Record shared = *record(1);
  shared.acceptors.push_back(node(2));
  std::string file = encode_file({node(1), std::make_shared<const Record>(shared)});
  constexpr std::size_t kLaterFieldsAndChecksum = 46 + 8;
  file.resize(file.size() - kLaterFieldsAndChecksum);
  const std::uint64_t checksum = crc64(0, file);
  for (int shift = 0; shift < 64; shift += 8) file += static_cast<char>(checksum >> shift);
  ASSERT_TRUE(parse_file(file).has_value());
  EXPECT_EQ(id_of(decide_start(file, node(1), true)->record), shared.id);
  EXPECT_TRUE(decide_start(file, node(1), true, {.is_alone = true})->retired.keeps.password);
  for (const auto& unused :
       {decide_start(file, node(1), true, {.takes_part = false}), decide_start(file, node(1), false)}) {
    EXPECT_EQ(id_of(unused->retired.record), shared.id);
    EXPECT_EQ(unused->retired.keeps, Safeguards{});
  }
}

}  // namespace
}  // namespace skein::settings_record
