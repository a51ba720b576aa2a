// A primary that starts without its data, among members that have it.
#include <gtest/gtest.h>

#include <skein/cluster/node/node.h>

#include "loopback.h"

namespace skein {
namespace {

using std::chrono_literals::operator""ms;

// Three primaries; the fourth node is the first one's replica.
class Caution : public testing::Test {
 protected:
  Caution() : net(4) {
    net.form(3);
    EXPECT_TRUE(net.node(kReplica).commands.replicate(net.id(kPrimary), net.now()));
    net.pump();
    give_data(kReplica, 100);
    net.run_for(4000ms);
  }
  void give_data(std::size_t i, std::int64_t offset) {
    net.node(i).on_data({.offset = ReplOffset{offset}}, net.now());
  }
  void start_empty() {
    net.crash(kPrimary);
    net.restart(kPrimary);
    net.host(kPrimary).sent.clear();
    net.node(kPrimary).recovery.hold_back_without_data(net.now());
    net.pump();
  }
  static DataPosition data_up_to(std::int64_t offset) {
    return {.history = *ReplicationId::parse(std::string(40, 'a')), .offset = ReplOffset{offset}};
  }
  static constexpr std::size_t kPrimary = 0;
  static constexpr std::size_t kOther = 1;
  static constexpr std::size_t kReplica = 3;
  Loopback net;
};

TEST_F(Caution, SaysNothingAndServesNothing) {
  net.host(kReplica).keys.counts[0] = 5;
  start_empty();
  net.run_for(4500ms);
  EXPECT_TRUE(net.node(kPrimary).recovery.is_holding_back());
  // It asks, as nobody in particular.
  for (const MessageType type : net.host(kPrimary).sent) EXPECT_EQ(type, MessageType::kPing);
  for (const auto& [link, end] : net.host(kPrimary).outbound) EXPECT_FALSE(net.trusts(end.first, end.second));
  EXPECT_EQ(net.node(kPrimary).state(), ClusterState::kFail);
  EXPECT_TRUE(net.view(kOther, kPrimary).has_failed());
}

// The offsets by which a handover chooses say nothing of who has the lost data.
TEST_F(Caution, ToldToEndItHandsOverToNoReplicaThatItHasNotChosen) {
  start_empty();
  net.run_for(500ms);
  net.node(kPrimary).shutdown.begin_handover(net.now());
  net.pump();
  ASSERT_EQ(net.seen<HandoverEnded>(kPrimary).size(), 1u);
  EXPECT_TRUE(net.seen<PauseWriters>(kPrimary).empty());
}

TEST_F(Caution, JoinsANewOwnerOfItsSlots) {
  start_empty();
  net.run_for(200ms);
  // Another node takes what was its.
  const std::vector<std::string_view> range{"0", "5460"};
  ASSERT_TRUE(net.node(kOther).commands.del_slot_ranges(range, net.now()));
  ASSERT_TRUE(net.node(kOther).commands.add_slot_ranges(range, net.now()));
  ASSERT_TRUE(net.node(kOther).commands.bump_epoch(net.now()));
  net.run_for(3000ms);
  EXPECT_FALSE(net.node(kPrimary).recovery.is_holding_back());
  EXPECT_TRUE(net.node(kPrimary).topology().self().is_replica());
  EXPECT_TRUE(net.view(kOther, kPrimary).is_replica());
  EXPECT_FALSE(net.view(kOther, kPrimary).has_failed());
}

// Where nobody knows to look for it nobody tells it anything, unless it asks.
TEST_F(Caution, AtAnotherAddressItHearsOfItsHeir) {
  net.host(kReplica).data = DataStatus{.offset = ReplOffset{100}, .primary_silence = 0ms};
  net.crash(kPrimary);
  net.host(kPrimary).settings.port = 7700;
  net.restart(kPrimary);
  net.host(kPrimary).sent.clear();
  net.node(kPrimary).recovery.hold_back_without_data(net.now());
  const auto ended = net.run_finely(10000ms, [&] { return !net.node(kPrimary).recovery.is_holding_back(); });
  EXPECT_TRUE(ended) << "well before its time is over";
  EXPECT_TRUE(net.node(kReplica).topology().self().is_primary());
  net.run_finely(3000ms);
  EXPECT_TRUE(net.node(kPrimary).topology().self().is_replica());
  EXPECT_EQ(net.view(kOther, kPrimary).address.port, 7700);
  for (const auto& event : net.seen<LogEvent>(kPrimary))
    EXPECT_EQ(event.text.find("EMPTY"), std::string::npos) << event.text;
}

TEST_F(Caution, AloneItServesNothingAndSaysSo) {
  for (const std::size_t i : {1, 2, 3}) net.crash(i);
  start_empty();
  net.run_for(61000ms);
  EXPECT_TRUE(net.node(kPrimary).recovery.is_holding_back());
  EXPECT_EQ(net.node(kPrimary).state(), ClusterState::kFail);
  const auto logged = net.seen<LogEvent>(kPrimary);
  const auto says = [&](std::string_view text) {
    return std::any_of(logged.begin(), logged.end(),
                       [&](const LogEvent& e) { return e.text.find(text) != std::string::npos; });
  };
  EXPECT_TRUE(says("too few primaries are reachable"));
  EXPECT_FALSE(says("TAKEOVER")) << "that would take the slots from an heir";
}

TEST_F(Caution, ServesWhenItsReplicaIsEmptyToo) {
  give_data(kReplica, 0);
  start_empty();
  net.run_for(3000ms);
  EXPECT_FALSE(net.node(kPrimary).recovery.is_holding_back());
  EXPECT_EQ(net.node(kPrimary).state(), ClusterState::kOk);
  EXPECT_FALSE(net.view(kOther, kPrimary).is_suspected());
}

TEST_F(Caution, ServesAtLastWhenNobodyTakesOver) {
  net.crash(kReplica);
  start_empty();
  net.run_for(13800ms);
  EXPECT_TRUE(net.node(kPrimary).recovery.is_holding_back());
  net.run_for(5000ms);
  EXPECT_FALSE(net.node(kPrimary).recovery.is_holding_back());
  EXPECT_TRUE(net.node(kPrimary).topology().self().is_voter());
  const auto logged = net.seen<LogEvent>(kPrimary);
  const bool warned = std::any_of(logged.begin(), logged.end(), [](const LogEvent& event) {
    return event.level == EventLevel::kWarning &&
           event.text.find("serves its slots EMPTY") != std::string::npos;
  });
  EXPECT_TRUE(warned);
}

// It dies before it has heard that the one it has replaced follows, and comes back to copy from it.
TEST_F(Caution, WhomItHasJustReplacedMayHaveTheData) {
  net.host(kPrimary).data = net.host(kReplica).data =
      DataStatus{.offset = ReplOffset{100}, .primary_silence = 0ms};
  net.host(kPrimary).is_frozen = true;
  const auto& heir = net.node(kReplica);
  ASSERT_TRUE(
      net.run_finely(10000ms, [&] { return heir.topology().self().is_primary() && !heir.is_saving(); }));
  net.crash(kReplica);
  net.host(kPrimary).is_frozen = false;
  net.run_finely(500ms);
  ASSERT_TRUE(net.node(kPrimary).topology().self().is_replica());
  net.restart(kReplica);
  net.node(kReplica).recovery.hold_back_without_data(net.now());
  net.pump();
  EXPECT_TRUE(net.node(kReplica).recovery.is_holding_back());
  EXPECT_TRUE(net.run_finely(10000ms, [&] { return !net.node(kReplica).recovery.is_holding_back(); }));
  EXPECT_TRUE(net.node(kPrimary).topology().self().is_voter());
  EXPECT_TRUE(net.node(kReplica).topology().self().is_replica());
}

// The same with the data of its last save.
TEST_F(Caution, WhomItHasJustReplacedMayHaveNewerData) {
  net.host(kPrimary).keys.counts[0] = net.host(kReplica).keys.counts[0] = 5;
  net.host(kPrimary).data = net.host(kReplica).data =
      DataStatus{.offset = ReplOffset{100}, .primary_silence = 0ms};
  net.host(kPrimary).is_frozen = true;
  const auto& heir = net.node(kReplica);
  ASSERT_TRUE(
      net.run_finely(10000ms, [&] { return heir.topology().self().is_primary() && !heir.is_saving(); }));
  net.crash(kReplica);
  net.host(kPrimary).is_frozen = false;
  net.run_finely(500ms);
  ASSERT_TRUE(net.node(kPrimary).topology().self().is_replica());
  Random random(1);
  const ReplicationId id = VersionedId{hash_shard_id(net.node(kPrimary).shard_id()), {}}.encode(random);
  net.host(kPrimary).data->stamp = {id, ReplOffset{100}, ReplOffset{100}};
  net.host(kReplica).data = DataStatus{.offset = ReplOffset{50}};
  net.restart(kReplica);
  net.node(kReplica).recovery.compare_data({id, ReplOffset{50}}, net.now());
  EXPECT_TRUE(net.node(kReplica).recovery.refuses_replicas());
  EXPECT_TRUE(net.run_finely(10000ms, [&] { return net.node(kReplica).topology().self().is_replica(); }));
  EXPECT_TRUE(net.node(kPrimary).topology().self().is_voter());
}

// The first primary is replaced by one of its two replicas, while the other one, which keeps its data, is
// down.
class Siblings : public testing::Test {
 protected:
  Siblings() : net(5) {
    net.form(3);
    for (const std::size_t i : {kWinner, kSibling}) {
      EXPECT_TRUE(net.node(i).commands.replicate(net.id(kPredecessor), net.now()));
      net.host(i).data = DataStatus{.offset = ReplOffset{100}, .primary_silence = 0ms};
      net.host(i).keys.counts[0] = 5;
    }
    net.run_for(4000ms);
    net.crash(kPredecessor);
    net.crash(kSibling);
    const auto& winner = net.node(kWinner);
    EXPECT_TRUE(net.run_finely(20000ms,
                               [&] { return winner.topology().self().is_primary() && !winner.is_saving(); }));
  }
  void start_empty(std::size_t i) {
    net.host(i).data = DataStatus{};
    net.host(i).keys.counts[0] = 0;
    net.restart(i);
    net.node(i).recovery.hold_back_without_data(net.now());
    net.pump();
  }
  void expect_the_sibling_to_take_over() {
    EXPECT_TRUE(net.run_finely(10000ms, [&] { return !net.node(kWinner).recovery.is_holding_back(); }));
    EXPECT_TRUE(net.node(kSibling).topology().self().is_voter());
    EXPECT_TRUE(net.node(kWinner).topology().self().is_replica());
  }
  static constexpr std::size_t kPredecessor = 0;
  static constexpr std::size_t kWinner = 3;
  static constexpr std::size_t kSibling = 4;
  Loopback net;
};

TEST_F(Siblings, OneThatWasHeardToFollowThePredecessorIsWaitedFor) {
  net.crash(kWinner);
  for (const std::size_t i : {1, 2}) net.host(i).is_frozen = true;  // else they tell it who has won
  net.restart(kSibling);
  start_empty(kWinner);
  net.run_finely(500ms);
  ASSERT_TRUE(net.view(kSibling, kWinner).is_replica()) << "it has not heard of the election";
  net.host(kSibling).is_frozen = true;
  for (const std::size_t i : {1, 2}) net.host(i).is_frozen = false;
  start_empty(kPredecessor);
  ASSERT_TRUE(net.run_finely(8000ms, [&] { return net.view(kWinner, kPredecessor).is_replica(); }));
  net.run_finely(300ms);
  ASSERT_TRUE(net.node(kWinner).recovery.is_holding_back());
  net.host(kSibling).is_frozen = false;
  expect_the_sibling_to_take_over();
}

TEST_F(Siblings, OneThatFollowsAReplicaInTheFileIsWaitedFor) {
  start_empty(kPredecessor);
  ASSERT_TRUE(net.run_finely(8000ms, [&] { return net.view(kWinner, kPredecessor).is_replica(); }));
  net.run_for(1000ms);
  net.crash(kWinner);
  start_empty(kWinner);
  net.run_finely(4000ms);
  ASSERT_TRUE(net.node(kWinner).recovery.is_holding_back());
  net.restart(kSibling);
  expect_the_sibling_to_take_over();
}

// Where nobody gives epochs, one primary keeps the 0 that all have begun with.
TEST(Predecessors, OneWithoutAnEpochMayHaveTheData) {
  constexpr std::size_t kWinner = 3;
  Loopback net(4);
  net.give_slots(0, 0, 99);
  net.give_slots(1, 100, 199);
  net.give_slots(2, 200, kSlotCount - 1);
  for (const std::size_t i : {1, 2, 3})
    ASSERT_TRUE(net.node(i).commands.set_config_epoch(std::to_string(i), net.now()));
  for (const std::size_t i : {1, 2, 3}) net.meet(0, i);
  net.run_for(8000ms);
  ASSERT_TRUE(net.node(kWinner).commands.replicate(net.id(0), net.now()));
  net.host(kWinner).data = DataStatus{.offset = ReplOffset{100}, .primary_silence = 0ms};
  net.run_for(4000ms);
  ASSERT_EQ(net.node(0).topology().self().config_epoch, Epoch{});
  net.crash(0);
  const auto& winner = net.node(kWinner);
  ASSERT_TRUE(
      net.run_finely(10000ms, [&] { return winner.topology().self().is_primary() && !winner.is_saving(); }));
  net.crash(kWinner);
  net.restart(kWinner);
  net.node(kWinner).recovery.hold_back_without_data(net.now());
  EXPECT_TRUE(net.node(kWinner).recovery.is_holding_back());
}

// One that lost its slots long ago is a member that says so: nobody waits for it after that.
TEST_F(Caution, APrimaryWithoutSlotsIsWaitedForUntilItIsHeard) {
  const std::vector<std::string_view> range{"5461", "10921"};
  ASSERT_TRUE(net.node(kOther).commands.del_slot_ranges(range, net.now()));
  net.run_for(300ms);
  ASSERT_TRUE(net.node(2).commands.del_slot_ranges(range, net.now()));
  ASSERT_TRUE(net.node(2).commands.add_slot_ranges(range, net.now()));
  ASSERT_TRUE(net.node(2).commands.bump_epoch(net.now()));
  net.run_for(3000ms);
  ASSERT_EQ(net.view(2, kOther).slot_count, 0);
  net.crash(2);
  net.restart(2);
  net.node(2).recovery.compare_data(data_up_to(50), net.now());
  EXPECT_TRUE(net.node(2).recovery.refuses_replicas());
  EXPECT_TRUE(net.run_finely(1000ms, [&] { return !net.node(2).recovery.refuses_replicas(); }));
}

// The replica has all there is, and does not take over: no time makes the primary overwrite that.
TEST_F(Caution, AReplicaWithDataThatAnswersIsNeverOverwritten) {
  net.host(kReplica).keys.counts[0] = 5;
  net.crash(kReplica);
  net.host(kReplica).settings.mark_packets = false;
  net.restart(kReplica);
  give_data(kReplica, 100);
  start_empty();
  net.run_for(300000ms);
  EXPECT_TRUE(net.node(kPrimary).recovery.is_holding_back());
  EXPECT_FALSE(net.seen<AskToTakeOver>(kPrimary).empty()) << "it knows no offers by the bus";
  // The cure that log and doctor name.
  ASSERT_TRUE(net.node(kReplica).commands.reset({}, net.now()));
  net.run_for(2000ms);
  EXPECT_FALSE(net.node(kPrimary).recovery.is_holding_back());
  EXPECT_TRUE(net.node(kPrimary).topology().self().is_voter());
}

// Two of three primaries, with nobody but the third to elect their replicas.
TEST(LostPlaces, AreOfferedToReplicasWithTheData) {
  Loopback net(5);
  net.form(3);
  for (const std::size_t shard : {0, 1}) {
    ASSERT_TRUE(net.node(shard + 3).commands.replicate(net.id(shard), net.now()));
    net.pump();
    net.host(shard + 3).keys.counts[static_cast<std::uint16_t>(shard * 6000)] = 5;
  }
  net.run_for(4000ms);
  for (const std::size_t shard : {0, 1}) {
    net.host(shard + 3).data = DataStatus{.offset = ReplOffset{100}};
    net.host(shard).data = DataStatus{};
    net.crash(shard);
  }
  net.run_for(5000ms);
  for (const std::size_t shard : {0, 1}) {
    net.restart(shard);
    net.node(shard).recovery.hold_back_without_data(net.now());
  }
  net.run_for(10000ms);
  for (const std::size_t shard : {0, 1}) {
    EXPECT_TRUE(net.node(shard + 3).topology().self().is_voter()) << shard;
    EXPECT_TRUE(net.node(shard).topology().self().is_replica()) << shard;
  }
}

// CLUSTER FAILOVER without an option promises to lose nothing.
TEST(LostPlaces, DoNotGoToAnEmptierReplicaThatAsks) {
  for (const std::int64_t offset : {0, 50}) {
    Loopback net(5);
    net.form(3);
    for (const std::size_t replica : {3, 4})
      ASSERT_TRUE(net.node(replica).commands.replicate(net.id(0), net.now()));
    net.run_for(4000ms);
    net.host(3).data = DataStatus{.offset = ReplOffset{100}};
    net.host(3).keys.counts[0] = 5;
    net.host(4).data = DataStatus{.offset = ReplOffset{offset}};
    net.host(4).keys.counts[0] = offset == 0 ? 0 : 2;
    net.host(0).data = DataStatus{};
    net.run_for(1500ms);
    net.crash(0);
    net.restart(0);
    net.node(0).recovery.hold_back_without_data(net.now());
    const auto is_replaced = [&] { return net.node(0).topology().self().is_replica(); };
    for (int asked = 0; asked < 40 && !is_replaced(); ++asked) {
      (void)net.node(4).commands.failover({}, net.now());  // refused while the primary is called failed
      net.run_finely(500ms, is_replaced);
    }
    EXPECT_TRUE(net.node(3).topology().self().is_voter()) << offset;
    EXPECT_TRUE(net.node(4).topology().self().is_replica()) << offset;
  }
}

// Killed, and back with its last save before anybody called it FAIL.
TEST_F(Caution, OffersItsPlaceToAReplicaWithNewerData) {
  net.host(kReplica).keys.counts[0] = 5;
  net.host(kReplica).data = DataStatus{.offset = ReplOffset{100}, .primary_silence = 0ms};
  net.host(kPrimary).data = DataStatus{.offset = ReplOffset{50}};
  net.run_for(200ms);
  net.crash(kPrimary);
  net.restart(kPrimary);
  net.node(kPrimary).recovery.compare_data(data_up_to(50), net.now());
  EXPECT_TRUE(net.node(kPrimary).recovery.refuses_replicas()) << "they have not told yet";
  EXPECT_EQ(net.node(kPrimary).views.restart_guard_state(), "comparing");
  EXPECT_TRUE(net.run_finely(3000ms, [&] { return net.node(kPrimary).topology().self().is_replica(); }));
  EXPECT_TRUE(net.node(kReplica).topology().self().is_voter());
}

TEST_F(Caution, WaitsForALoadingReplicaUntilItStops) {
  net.crash(kPrimary);
  net.crash(kReplica);
  net.host(kReplica).keys.counts[0] = 5000;
  net.host(kReplica).data =
      DataStatus{.offset = DataStatus::kUnknownOffset, .is_whole = false, .is_loading = true};
  net.restart(kReplica);
  net.restart(kPrimary);
  net.node(kPrimary).recovery.compare_data(data_up_to(50), net.now());
  const auto serves = [&] { return net.node(kPrimary).state() == ClusterState::kOk; };
  net.run_for(60'000ms);
  EXPECT_FALSE(serves());
  net.crash(kReplica);
  EXPECT_TRUE(net.run_finely(20'000ms, serves));
}

TEST_F(Caution, TakeoverEndsTheWaitForASilentReplica) {
  net.crash(kReplica);
  start_empty();
  net.run_for(4000ms);
  EXPECT_EQ(net.node(kPrimary).views.recovery_state(), "waiting-for-node");
  ASSERT_TRUE(net.node(kPrimary).commands.failover(std::vector<std::string_view>{"takeover"}, net.now()));
  EXPECT_EQ(net.node(kPrimary).views.recovery_state(), "none");
  EXPECT_TRUE(net.run_finely(6000ms, [&] { return net.node(kPrimary).state() == ClusterState::kOk; }));
}

TEST_F(Caution, TakeoverDoesNotOverwriteAReplicaThatHasTheData) {
  net.host(kReplica).keys.counts[0] = 5;
  start_empty();
  net.run_for(1000ms);
  EXPECT_FALSE(net.node(kPrimary).commands.failover(std::vector<std::string_view>{"takeover"}, net.now()));
  EXPECT_TRUE(net.node(kPrimary).recovery.is_holding_back());
}

TEST_F(Caution, StaysWhereNoReplicaHasNewerData) {
  net.host(kReplica).keys.counts[0] = 5;
  net.host(kReplica).data = DataStatus{.offset = ReplOffset{100}, .primary_silence = 0ms};
  net.run_for(200ms);
  net.crash(kPrimary);
  net.restart(kPrimary);
  net.node(kPrimary).recovery.compare_data(data_up_to(100), net.now());
  EXPECT_TRUE(net.run_finely(6000ms, [&] { return net.node(kPrimary).state() == ClusterState::kOk; }));
  net.run_for(200ms);
  EXPECT_FALSE(net.node(kPrimary).recovery.refuses_replicas());
  EXPECT_TRUE(net.node(kPrimary).topology().self().is_voter());
}

// A primary that was replaced and one that has replaced it, as their files say, each wait to hear the other.
TEST_F(Caution, TwoThatAreSilentDoNotWaitForEachOther) {
  for (const std::size_t i : {kPrimary, kOther, std::size_t{2}}) {
    net.host(i).data = DataStatus{};
    net.host(i).keys.counts[0] = 0;
    net.crash(i);
  }
  net.host(kReplica).data = DataStatus{};
  for (const std::size_t i : {kPrimary, kOther, std::size_t{2}}) {
    net.restart(i);
    net.node(i).recovery.hold_back_without_data(net.now());
  }
  net.run_for(6000ms);
  for (const std::size_t i : {kPrimary, kOther, std::size_t{2}})
    EXPECT_EQ(net.node(i).state(), ClusterState::kOk) << i;
}

TEST_F(Caution, StartsAsEverWithoutReplicasOrSlots) {
  net.crash(kOther);
  net.restart(kOther);
  net.node(kOther).recovery.hold_back_without_data(net.now());
  EXPECT_FALSE(net.node(kOther).recovery.is_holding_back());
  net.node(kReplica).recovery.hold_back_without_data(net.now());
  EXPECT_FALSE(net.node(kReplica).recovery.is_holding_back());
}

}  // namespace
}  // namespace skein
