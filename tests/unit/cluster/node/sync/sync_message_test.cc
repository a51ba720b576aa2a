#include <gtest/gtest.h>

#include <skein/cluster/node/shard_record/message.h>
#include <skein/cluster/node/types/saved_state.h>

namespace skein::insync {

namespace {

NodeId repeated_id(char digit) { return NodeId::parse(std::string(NodeId::kSize, digit)).value_or(NodeId{}); }

Record sample_record(std::uint64_t number) {
  return {{0x51, 3, 1, 0xf0, number},
          0x7e,
          true,
          {{repeated_id('a'), 0xf0}},
          {repeated_id('a'), repeated_id('b')}};
}

Message sample_message() {
  const Record record = sample_record(4);
  return {{UINT64_MAX, true, false, record.id, record.id,
           Candidacy{.offset = {77}, .has_data = true, .loaded_position = DataPosition{}}},
          record,
          record,
          Request{{2, 9}, sample_record(5), true},
          Vote{{2, 9}, {1, 8}, sample_record(5)},
          Seal{0xf0, {{3, 1, 0xf1, 2}, {77}}},
          {},
          LeaseMessage{LeaseRequest{0x7e, 900, true}, LeaseAnswer{{0x7f, 800, false}, true, false}},
          HealthReport{Sickness::kDiskError, true, 0xaa, 0xbb, true, false, true,
                       LinkReport{PathRequest{0xcc, repeated_id('b')}, 0xdd, PathVerdict::kOtherFails,
                                  true}}};
}

// Returns the message as release 0.4.0 encodes it. The default AutoReport has eight fields that are zero.
std::string encode_without_auto_report(const Message& message) {
  constexpr std::string_view kDefaultReport = "0,0,0,0,0,0,0,0,";
  const std::string text = encode(message);
  EXPECT_TRUE(text.ends_with(kDefaultReport));
  return text.substr(0, text.size() - kDefaultReport.size());
}

TEST(SyncMessage, SurvivesEncodingAndIgnoresAppendedFields) {
  EXPECT_EQ(parse_message(encode(sample_message())), sample_message());
  EXPECT_EQ(parse_message(encode(sample_message()) + "1,later,"), sample_message());
}

TEST(SyncMessage, ATruncationIsRejected) {
  const std::string text = encode(sample_message());
  const std::size_t older_size = encode_without_auto_report(sample_message()).size();
  for (std::size_t size = 0; size < text.size(); ++size)
    EXPECT_EQ(parse_message(text.substr(0, size)).has_value(), size == older_size) << size;
}

TEST(SyncMessage, AMessageOfRelease040HasNoAutoReport) {
  EXPECT_EQ(parse_message(encode_without_auto_report(sample_message())), sample_message());
}

TEST(SyncMessage, EachFieldOfTheAutoReportIsAppendedAndSurvivesEncoding) {
  const std::vector<AutoReport> reports{{.is_auto = true},
                                        {.may_diverge = true},
                                        {.is_streaming = true},
                                        {.finds_far = true},
                                        {.is_placed = true},
                                        {.is_empty = true},
                                        {.guarantee = {Guarantee::kHolds}},
                                        {.guarantee = {Guarantee::kFarReplica, repeated_id('b')}}};
  for (const AutoReport& report : reports) {
    Message message = sample_message();
    message.automatic = report;
    EXPECT_TRUE(encode(message).starts_with(encode_without_auto_report(sample_message())));
    EXPECT_EQ(parse_message(encode(message)), message);
    EXPECT_EQ(parse_message(encode(message) + "1,later,"), message);
  }
}

TEST(SyncMessage, TheLeaseAndTheReportsAreEncodedAsOptionalsThatAreSet) {
  EXPECT_TRUE(encode_without_auto_report(sample_message())
                  .ends_with(",1,1,7e,384,1,1,7f,320,0,1,0,1,6,1,aa,bb,1,0,1,1,1,cc," +
                             repeated_id('b').str() + ",dd,3,1,"));
}

TEST(SyncMessage, ARecordOutsideTheLimitsIsRejected) {
  const std::vector<void (*)(Record&)> faults{[](Record& record) { record.members.clear(); },
                                              [](Record& record) { record.members.resize(kMaxMembers + 1); },
                                              [](Record& record) { record.acceptors.clear(); },
                                              [](Record& record) {
                                                record.acceptors.push_back(record.acceptors.back());
                                              },
                                              [](Record& record) { record.term = 0; },
                                              [](Record& record) { record.id.number = UINT64_MAX; }};
  for (const auto& apply : faults) {
    Record record = sample_record(1);
    apply(record);
    EXPECT_FALSE(parse_message(encode(Message{.status = {.own = record.id}, .own_record = record})));
  }
  EXPECT_FALSE(parse_saved_records("ffffffffffffffff,"));
}

TEST(SyncMessage, AProposalMustFollowTheRecordThatItNames) {
  Message message = sample_message();
  message.request = Request{{2, 9}, sample_record(6)};
  EXPECT_FALSE(parse_message(encode(message)));
}

TEST(SyncMessage, AClaimAnywhereSelectsTheSecondFormat) {
  ShardClaim claim{Epoch{7}, {}};
  claim.slots.set(Slot{0});
  claim.slots.set(Slot{kSlotCount - 1});
  std::vector<Message> messages(5, sample_message());
  EXPECT_FALSE(encode(messages[0]).starts_with("v2,"));
  messages[0].own_record->claim = claim;
  messages[1].your_record->claim = claim;
  messages[2].request->claim = claim;
  messages[3].request->value->claim = claim;
  messages[4].vote->value->claim = claim;
  for (const Message& message : messages) {
    EXPECT_TRUE(encode(message).starts_with("v2,"));
    EXPECT_EQ(parse_message(encode(message)), message);
  }
}

TEST(SyncMessage, SavedRecordsReturnToTheOldFormatWithoutTheirClaim) {
  const std::string a(NodeId::kSize, 'a');
  const std::string record = "1,51,3,1,f0,4,7e,1,1," + a + ",f0,1," + a + ",";
  const std::string rest = "2,9,0,0,0,1," + a + ",51,0,0,";
  const auto with_ranges = [&](const char* ranges) { return "v2," + record + "1,7," + ranges + rest; };
  auto saved = parse_saved_records(with_ranges("2,0,9,3fff,3fff,"));
  ASSERT_TRUE(saved);
  EXPECT_EQ(encode(*saved), with_ranges("2,0,9,3fff,3fff,"));
  auto& claim = saved->shards.front().record.claim;
  EXPECT_EQ(claim.value_or(ShardClaim{}).slots.count(), 11U);
  claim.reset();
  EXPECT_EQ(encode(*saved), record + rest);
  EXPECT_EQ(parse_saved_records(record + rest), saved);
  for (const char* ranges : {"1,0,4000,", "1,9,8,", "2,0,9,9,a,", "1,10000,10001,"})
    EXPECT_FALSE(parse_saved_records(with_ranges(ranges))) << ranges;
}

TEST(SyncMessage, NodesConfKeepsRecordsAndPromises) {
  const std::string a(NodeId::kSize, 'a');
  const std::string b(NodeId::kSize, 'b');
  const std::string without =
      a + " 10.0.0.1:7000@17000 myself,master - 0 0 3 connected 0-16383\nvars currentEpoch 3 lastVoteEpoch 0";
  const std::string with = without + " syncRecords 1,51,3,1,f0,4,7e,1,1," + a + ",f0,2," + a + "," + b +
                           ",2,9,0,0,0,1," + a + ",51,0,0,";
  for (const std::string& text : {without, with}) {
    const auto state = parse_nodes_conf(text + "\n");
    ASSERT_TRUE(state.has_value());
    const SavedRecords expected{{{sample_record(4), {.promised = {2, 9}}}}, {{repeated_id('a'), 0x51}}};
    EXPECT_EQ(state->sync, text == with ? expected : SavedRecords{});
    EXPECT_EQ((UnsavedState{*state, {LineFacts{.connected = true}}}.text()), text + "\n");
  }
  EXPECT_FALSE(parse_nodes_conf(with.substr(0, with.size() - 3) + "\n").has_value());
}

}  // namespace

}  // namespace skein::insync
