// The waiting room: who goes on in which order, and every way in which a wait ends.
#include <skein/session/waiting_room.h>

#include <deque>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <skein/command/table/command.h>

namespace skein {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr MonoTime kStart = MonoTime{} + 1h;

class Waiter final : public Peer {
 public:
  explicit Waiter(std::uint64_t id) : session(id, this) {}
  void close(bool) override {}
  [[nodiscard]] InputFigures input_figures() const override { return {}; }
  void wake() override { ++woken; }
  std::string output() { return session.output().str(); }

  Session session;
  int woken = 0;
};

class WaitingRoomTest : public testing::Test {
 protected:
  SuspendedCall& wait(Waiter& waiter, SuspendReason reason) {
    const std::string_view words[] = {"wait", "1"};
    return room.admit(waiter.session, reason, command, words);
  }
  std::vector<std::uint64_t> waiting_for(SuspendReason reason) {
    std::vector<std::uint64_t> ids;
    room.each(reason, [&](SuspendedCall& call) { ids.push_back(call.session.id()); });
    return ids;
  }
  static auto late(std::int64_t number) {
    return [number](ReplyWriter& reply) { reply.integer(number); };
  }

  Command command;
  WaitingRoom room;
  Waiter one{1};
  Waiter two{2};
  Waiter three{3};
};

TEST_F(WaitingRoomTest, ThoseWhoWaitForOneThingStandInTheOrderTheyCame) {
  wait(three, SuspendReason::kPaused);
  wait(one, SuspendReason::kNoLease);
  wait(two, SuspendReason::kPaused);
  EXPECT_THAT(waiting_for(SuspendReason::kPaused), ElementsAre(3, 2));
  EXPECT_THAT(waiting_for(SuspendReason::kNoLease), ElementsAre(1));
  EXPECT_FALSE(room.has(SuspendReason::kReplicas));
  EXPECT_EQ(room.size(), 3u);
  EXPECT_THAT(one.session.suspended->call.arguments, ElementsAre("wait", "1"));
}

TEST_F(WaitingRoomTest, WhoHasToWaitOnKeepsItsPlace) {
  wait(one, SuspendReason::kKeysInFlight);
  wait(two, SuspendReason::kKeysInFlight);
  std::vector<std::uint64_t> called;
  room.each(SuspendReason::kKeysInFlight, [&](SuspendedCall& call) {
    called.push_back(call.session.id());
    const auto before = WaitingRoom::call_in(call.session);
    room.take_place_of(*before,
                       wait(static_cast<Waiter&>(*call.session.peer()), SuspendReason::kKeysInFlight));
  });
  EXPECT_THAT(called, ElementsAre(1, 2)) << "each once";
  wait(three, SuspendReason::kKeysInFlight);
  EXPECT_THAT(waiting_for(SuspendReason::kKeysInFlight), ElementsAre(1, 2, 3));
}

TEST_F(WaitingRoomTest, AVisitMayEndAnybodysWait) {
  wait(one, SuspendReason::kPaused);
  wait(two, SuspendReason::kPaused);
  wait(three, SuspendReason::kPaused);
  std::vector<std::uint64_t> called;
  room.each(SuspendReason::kPaused, [&](SuspendedCall& call) {
    called.push_back(call.session.id());
    one.session.suspended.reset();
    two.session.suspended.reset();
  });
  EXPECT_THAT(called, ElementsAre(1, 3));
  EXPECT_THAT(waiting_for(SuspendReason::kPaused), ElementsAre(3));
}

TEST_F(WaitingRoomTest, AnAnswerEndsTheWaitAndTheClientGoesOn) {
  WaitingRoom::answer(wait(one, SuspendReason::kReplicas), late(2));
  EXPECT_EQ(one.output(), ":2\r\n");
  EXPECT_EQ(one.woken, 1);
  EXPECT_EQ(room.size(), 0u);
}

TEST_F(WaitingRoomTest, ManyTimeoutsAreSpreadOverSeveralCalls) {
  std::deque<Waiter> crowd;
  for (std::uint64_t id = 10; id < 1510; ++id)
    room.limit(wait(crowd.emplace_back(id), SuspendReason::kReplicas), kStart, late(1));
  room.give_up_overdue(kStart);
  EXPECT_GT(room.size(), 0U);
  EXPECT_EQ(room.next_deadline(), kStart);
  room.give_up_overdue(kStart);
  EXPECT_EQ(room.size(), 0U);
}

TEST_F(WaitingRoomTest, WhoseTimeIsOverGivesUp) {
  room.limit(wait(one, SuspendReason::kReplicas), kStart + 2s, late(1));
  room.limit(wait(two, SuspendReason::kReplicas), kStart + 1s, late(2));
  room.limit(wait(three, SuspendReason::kReplicas), MonoTime{}, late(3));
  EXPECT_EQ(room.next_deadline(), kStart + 1s);
  room.give_up_overdue(kStart + 1s);
  EXPECT_EQ(two.output(), ":2\r\n");
  EXPECT_EQ(room.next_deadline(), kStart + 2s);
  one.session.suspended.reset();  // its client has gone
  EXPECT_EQ(room.next_deadline(), MonoTime{});
  room.give_up_overdue(kStart + 9s);
  EXPECT_EQ(one.output(), "");
  WaitingRoom::give_up(*three.session.suspended);
  EXPECT_EQ(three.output(), ":3\r\n");
  EXPECT_THAT(waiting_for(SuspendReason::kReplicas), IsEmpty());
}

}  // namespace
}  // namespace skein
