// Replies that promise more than is certain yet.
#include <skein/server/clients/reply_gate.h>

#include "clients_fixture.h"

namespace skein {
namespace {

class ReplyGateTest : public ClientsTest {
 protected:
  ReplyGate gate_{clients_};
};

TEST_F(ReplyGateTest, AWriteIsHeldUntilTheTurnIsOver) {
  Client& client = connect();
  EXPECT_FALSE(gate_.take_wrote());
  gate_.on_write(client);
  EXPECT_NE(client.held_for, 0);
  EXPECT_TRUE(gate_.take_wrote());
  gate_.end_turn(client, true);
  EXPECT_EQ(client.held_for, 0);
}

TEST_F(ReplyGateTest, WithoutTheLeaseItWaitsForThat) {
  Client& client = connect();
  Client& reader = connect();
  gate_.on_write(client);
  gate_.end_turn(client, false);
  gate_.end_turn(reader, false);
  EXPECT_EQ(client.held_for, ReplyGate::kLease);
  EXPECT_EQ(reader.held_for, 0) << "what only reads promises nothing";
  gate_.on_lease_renewed();
  EXPECT_EQ(woken(), std::vector<Client*>{&client});
  gate_.end_turn(client, true);
  EXPECT_EQ(client.held_for, 0);
}

TEST_F(ReplyGateTest, WhoseSlotsAreLostIsClosedUnanswered) {
  Client& before = connect();
  Client& in_turn = connect();
  gate_.on_write(before);
  gate_.end_turn(before, false);
  gate_.on_write(in_turn);
  in_turn.session.writer().ok();
  gate_.on_slots_lost(true);
  EXPECT_TRUE(before.session.closing);
  EXPECT_FALSE(in_turn.session.closing) << "what this turn wrote before was its to write";
  gate_.on_slots_lost(false);
  EXPECT_TRUE(in_turn.session.closing);
  EXPECT_TRUE(in_turn.session.output().empty());
}

TEST_F(ReplyGateTest, IsOpenedByHowFarTheStreamIsSafe) {
  Client& first = connect();
  Client& second = connect();
  gate_.hold_for_stream(first);
  gate_.release_up_to(ReplOffset{1000});
  EXPECT_NE(first.held_for, 0) << "its turn is not over: nobody knows where its writes end";
  gate_.note_stream_end(ReplOffset{10}, MonoTime{} + seconds{1});
  gate_.hold_for_stream(second);
  gate_.note_stream_end(ReplOffset{20}, MonoTime{} + seconds{2});
  EXPECT_EQ(gate_.next_deadline(MonoTime::max()), MonoTime{} + seconds{1});
  gate_.release_up_to(ReplOffset{9});
  EXPECT_TRUE(woken().empty());
  gate_.release_up_to(ReplOffset{10});
  EXPECT_EQ(woken(), std::vector<Client*>{&first});
  EXPECT_EQ(gate_.release_overdue(MonoTime{} + seconds{1}), std::nullopt);
  EXPECT_EQ(gate_.release_overdue(MonoTime{} + seconds{2}), ReplOffset{20});
  EXPECT_EQ(woken(), std::vector<Client*>{&second});
  EXPECT_FALSE(gate_.holds_for_stream());
}

TEST_F(ReplyGateTest, WhoWritesAgainWaitsForThatToo) {
  Client& client = connect();
  gate_.hold_for_stream(client);
  gate_.note_stream_end(ReplOffset{10}, MonoTime{} + seconds{1});
  gate_.hold_for_stream(client);
  gate_.release_up_to(ReplOffset{10});
  EXPECT_TRUE(gate_.holds_for_stream());
  gate_.note_stream_end(ReplOffset{30}, MonoTime{} + seconds{9});
  EXPECT_EQ(gate_.next_deadline(MonoTime::max()), MonoTime{} + seconds{1}) << "but no longer than at first";
  gate_.forget(client);
  EXPECT_FALSE(gate_.holds_for_stream());
}

TEST_F(ReplyGateTest, WhoWaitsTooLongForTheFileIsClosedUnanswered) {
  Client& first = connect();
  Client& second = connect();
  const MonoTime begun = MonoTime{} + seconds{1};
  gate_.hold_for_file(first, ReplOffset{10}, begun);
  first.session.writer().ok();
  gate_.hold_for_file(second, ReplOffset{20}, begun + seconds{3});
  gate_.hold_for_file(first, ReplOffset{30}, begun + seconds{3});
  EXPECT_EQ(gate_.drop_waiting_for_file(begun - seconds{1}), 0U);
  EXPECT_EQ(gate_.drop_waiting_for_file(begun), 1U);
  EXPECT_TRUE(first.session.closing && first.session.output().empty());
  EXPECT_FALSE(second.session.closing);
  EXPECT_EQ(gate_.release_from_file(ReplOffset{30}), std::vector<Client*>{&second});
}

}  // namespace
}  // namespace skein
