// What whole nodes say of their cluster: the text of CLUSTER DOCTOR, and their decisions in the log.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "loopback.h"

namespace skein {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;
using testing::HasSubstr;
using testing::Not;

TEST(DoctorText, OfANodeByItself) {
  Loopback net(1);
  const auto text = net.node(0).views.doctor_text(net.now());
  EXPECT_THAT(text, HasSubstr("this node is in no cluster yet"));
  EXPECT_THAT(text, HasSubstr("cure: redis-cli --cluster create"));
}

TEST(DoctorText, HealthyAndThenNot) {
  Loopback net(6);
  net.form(3);
  for (std::size_t i = 3; i < 6; ++i) ASSERT_TRUE(net.node(i).commands.replicate(net.id(i - 3), net.now()));
  net.run_for(5000ms);
  for (std::size_t i = 0; i < 6; ++i) {
    EXPECT_THAT(net.node(i).views.doctor_text(net.now()),
                HasSubstr("Nothing is wrong that this node could see."))
        << i;
  }
  net.crash(4);
  net.run_for(6000ms);
  EXPECT_THAT(net.node(0).views.doctor_text(net.now()), HasSubstr("[kFailedNodeKnown]"));
  EXPECT_THAT(net.node(0).views.doctor_text(net.now()), HasSubstr("[kNoReplica]"));
}

TEST(DoctorText, AMeetIntoTheVoidIsTold) {
  Loopback net(2);
  net.cut(1);
  const std::vector<std::string_view> args{"127.0.0.1", "7001"};
  ASSERT_TRUE(net.node(0).commands.meet(args, net.now()));
  net.run_for(3000ms);
  const auto text = net.node(0).views.doctor_text(net.now());
  EXPECT_THAT(text, HasSubstr("could not connect to bus port 17001"));
  EXPECT_THAT(text, HasSubstr("kNoConnection: Handshake with 127.0.0.1:7001 timed out"));
}

TEST(DoctorText, AnIdCopiedToAnotherPlaceIsTold) {
  Loopback net(4);
  net.form(3);
  // The folder of node 1, copied to where node 3 was, which starts from it.
  net.crash(3);
  net.host(3).saved = net.host(1).saved;
  net.restart(3);
  net.run_for(10000ms);
  std::string all;
  for (std::size_t i = 0; i < 4; ++i) all += net.node(i).views.doctor_text(net.now());
  EXPECT_THAT(all, HasSubstr(net.id(1) + " answers at both"));
}

// redis-cli tells a third primary of the next slot before the packet about the first one is there.
TEST(Decisions, TheOperatorsWordIsNotUndoneByAnOlderPacket) {
  Loopback net(3);
  net.form(3);
  const auto set_slot = [&](std::size_t at, const std::string& slot, const std::string& action,
                            std::size_t node) {
    const std::vector<std::string> texts{slot, action, net.id(node)};
    ASSERT_TRUE(
        net.node(at).commands.set_slot(std::vector<std::string_view>(texts.begin(), texts.end()), net.now()));
    net.pump();
  };
  set_slot(1, "1", "importing", 0);
  set_slot(1, "2", "importing", 0);
  net.host(1).saves = false;
  set_slot(1, "1", "node", 1);
  set_slot(2, "1", "node", 1);
  set_slot(1, "2", "node", 1);
  set_slot(2, "2", "node", 1);
  ASSERT_EQ(net.view(2, 1).config_epoch, Epoch{2});
  net.finish_save(1);
  EXPECT_EQ(net.view(2, 1).config_epoch, Epoch{4}) << "the packet of the first slot is there";
  EXPECT_EQ(net.node(2).topology().assigned_slots(), kSlotCount);
  EXPECT_EQ(net.node(2).state(), ClusterState::kOk);
}

std::size_t lines_with(Loopback& net, std::size_t i, const std::string& text) {
  std::size_t lines = 0;
  for (const auto& event : net.seen<LogEvent>(i)) {
    lines += event.level >= EventLevel::kNotice && event.text.find(text) != std::string::npos ? 1 : 0;
  }
  return lines;
}

void set_slot(Loopback& net, std::size_t at, int slot, const std::string& action,
              std::optional<std::size_t> node = {}) {
  std::vector<std::string> texts{std::to_string(slot), action};
  if (node) texts.push_back(net.id(*node));
  ASSERT_TRUE(
      net.node(at).commands.set_slot(std::vector<std::string_view>(texts.begin(), texts.end()), net.now()));
  net.pump();
}

TEST(Decisions, AReshardIsAFewLinesASecond) {
  Loopback net(3);
  net.form(2);
  for (int slot = 0; slot < 200; ++slot) {
    set_slot(net, 2, slot, "importing", 0);
    set_slot(net, 0, slot, "migrating", 2);
    set_slot(net, 2, slot, "node", 2);
    set_slot(net, 0, slot, "node", 2);
    if (slot % 20 == 0) net.run_for(100ms);
  }
  net.run_for(3s);
  for (const std::size_t i : {0, 2}) {
    EXPECT_LE(lines_with(net, i, "slot"), 12u) << i;
  }
  EXPECT_THAT(net.node(2).views.doctor_text(net.now()), HasSubstr("slots 0-199 now belong to this node"));
}

TEST(Decisions, WhatIsOpenedIsSaidToBeClosed) {
  Loopback net(3);
  net.form(2);
  set_slot(net, 2, 1, "importing", 0);
  set_slot(net, 0, 1, "migrating", 2);
  net.run_for(2s);
  EXPECT_EQ(lines_with(net, 2, "slot 1 is importing from " + net.id(0)), 1u);
  set_slot(net, 2, 1, "stable");
  set_slot(net, 0, 1, "stable");
  EXPECT_EQ(lines_with(net, 2, "slot 1 is no longer importing from " + net.id(0)), 1u);
  EXPECT_EQ(lines_with(net, 0, "slot 1 is no longer migrating to " + net.id(2)), 1u);
  // As redis-cli --cluster fix ends it: the owner is named at the end it was arriving at.
  net.run_for(2s);
  set_slot(net, 2, 1, "importing", 0);
  set_slot(net, 0, 1, "migrating", 2);
  net.run_for(2s);
  set_slot(net, 0, 1, "node", 0);
  set_slot(net, 2, 1, "node", 2);
  EXPECT_EQ(lines_with(net, 0, "slot 1 is no longer migrating to " + net.id(2)), 2u);
  EXPECT_EQ(lines_with(net, 2, "slot 1 now belongs to this node"), 1u) << "that closes it as well";
}

// redis-server logs each packet that has something it does not know.
TEST(DoctorText, AHalfMovedSlotIsNotShownToRedis) {
  Loopback net(4);
  net.host(3).settings.mark_packets = false;  // as one of redis's
  net.node(3).on_settings(net.host(3).settings, net.now());
  net.form(4);
  net.run_for(3s);
  set_slot(net, 1, 1, "importing", 0);
  set_slot(net, 0, 1, "migrating", 1);
  net.run_for(15s);
  EXPECT_THAT(net.node(2).views.doctor_text(net.now()), HasSubstr(": 1 leaving 127.0.0.1:7000"));
  EXPECT_THAT(net.node(3).views.doctor_text(net.now()), Not(HasSubstr("leaving 127.0.0.1:7000")));
}

TEST(DoctorText, AHalfMovedSlotIsSeenByAll) {
  Loopback net(5);
  net.form(3);
  ASSERT_TRUE(net.node(3).commands.replicate(net.id(0), net.now()));
  net.run_for(3s);
  set_slot(net, 1, 1, "importing", 0);
  set_slot(net, 0, 1, "migrating", 1);
  net.run_for(15s);
  for (const std::size_t i : {2, 3, 4}) {
    EXPECT_THAT(net.node(i).views.doctor_text(net.now()), HasSubstr(": 1 leaving 127.0.0.1:7000")) << i;
  }
  for (const std::size_t i : {0, 1}) {
    EXPECT_THAT(net.node(i).views.doctor_text(net.now()), Not(HasSubstr("kOpenSlotsElsewhere")))
        << "an end has another finding " << i;
  }
  set_slot(net, 1, 1, "stable");
  set_slot(net, 0, 1, "stable");
  net.run_for(3s);
  EXPECT_THAT(net.node(2).views.doctor_text(net.now()), Not(HasSubstr("kOpenSlotsElsewhere")));
}

TEST(DoctorText, AReplicaWhoseOffsetStandsStillIsSeenByAll) {
  Loopback net(6);
  net.form(3);
  for (std::size_t i = 3; i < 6; ++i) {
    net.host(i).data = DataStatus{.offset = {1000}, .primary_link_up = true, .primary_silence = 0ms};
    net.host(i - 3).data = DataStatus{.offset = {1000}};
    ASSERT_TRUE(net.node(i).commands.replicate(net.id(i - 3), net.now()));
  }
  net.run_for(5s);
  for (int second = 0; second < 20; ++second) {
    for (const std::size_t i : {0, 1, 3}) net.host(i).data->offset = net.host(i).data->offset + 100;
    net.run_for(1s);
  }
  for (std::size_t i = 0; i < 6; ++i) {
    const auto text = net.node(i).views.doctor_text(net.now());
    EXPECT_THAT(text, HasSubstr("replica 127.0.0.1:7004")) << i;
    EXPECT_THAT(text, Not(HasSubstr("replica 127.0.0.1:7003"))) << "it keeps up: " << i;
  }
}

TEST(Decisions, ABusPortNobodyReachesIsALineOnBothSides) {
  Loopback net(3);
  net.form(3);
  net.run_for(3s);
  net.host(2).is_hidden = true;
  net.drop_links_to(2);
  net.run_for(10s);
  EXPECT_EQ(lines_with(net, 0, "sends packets, but connecting to its bus port 127.0.0.1:17002 has failed"),
            1u);
  EXPECT_EQ(lines_with(net, 1, "[kBusPortClosed]"), 1u);
  EXPECT_EQ(lines_with(net, 2, "[kOwnBusPortClosed]"), 1u);
  net.host(2).is_hidden = false;
  net.run_for(5s);
  EXPECT_EQ(lines_with(net, 0, "The bus port of 127.0.0.1:7002"), 1u);
  EXPECT_EQ(lines_with(net, 2, "Other nodes can connect to this node's bus port again"), 1u);
}

// Who was cut off hears the others a moment before it reaches them again.
TEST(Decisions, ANetworkThatIsMendedHasNoClosedPort) {
  for (milliseconds behind{100}; behind < 1000ms; behind += 100ms) {
    Loopback net(3);
    net.form(3);
    net.run_for(3s);
    net.cut(2);
    for (const std::size_t i : {0, 1}) net.host(i).is_hidden = true;
    net.run_for(12s);
    net.join(2);
    net.run_for(behind);
    for (const std::size_t i : {0, 1}) net.host(i).is_hidden = false;
    net.run_for(5s);
    EXPECT_EQ(lines_with(net, 2, "[kBusPortClosed]"), 0u) << behind.count();
  }
}

TEST(Decisions, SlotsThatChangeHandsAreToldOnce) {
  Loopback net(3);
  net.form(2);
  for (const std::string slot : {"5", "6", "7"}) {
    const std::vector<std::string> texts{slot, "importing", net.id(0)};
    ASSERT_TRUE(
        net.node(2).commands.set_slot(std::vector<std::string_view>(texts.begin(), texts.end()), net.now()));
    const std::vector<std::string> node{slot, "node", net.id(2)};
    ASSERT_TRUE(
        net.node(2).commands.set_slot(std::vector<std::string_view>(node.begin(), node.end()), net.now()));
    net.pump();
  }
  net.run_for(2000ms);
  const auto giver = net.node(0).views.doctor_text(net.now());
  EXPECT_THAT(giver, HasSubstr("kNewerClaim: slots 5-7 now belong to " + net.id(2)));
  EXPECT_THAT(giver, HasSubstr("previously to this node (config epoch"));
  EXPECT_THAT(giver,
              HasSubstr("kAddedByOperator: slots 0-8191 now belong to this node, previously to nobody"));
  const auto taker = net.node(2).views.doctor_text(net.now());
  EXPECT_THAT(taker, HasSubstr("kImporting: slots 5-7 are importing from " + net.id(0)));
  EXPECT_THAT(taker, HasSubstr("kAssignedByOperator: slots 5-7 now belong to this node, previously to " +
                               net.id(0)));

  std::size_t lines = 0;
  for (const auto& event : net.seen<LogEvent>(0))
    lines += event.text.find("[kNewerClaim]") != std::string::npos ? 1 : 0;
  EXPECT_GE(lines, 1u) << "a line of the log names the verdict";
}

}  // namespace
}  // namespace skein
