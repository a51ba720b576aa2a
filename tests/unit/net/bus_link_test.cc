// Buses on loopback: packets between them, their order, and ends that misbehave.
#include <skein/net/bus_probe.h>

#include <gmock/gmock.h>

#include <atomic>
#include <thread>

#include "bus_bed.h"

namespace skein {
namespace {

using testing::ElementsAre;

TEST_F(BusTest, CarriesWholePacketsBothWays) {
  there.open(2, "127.0.0.1", port);
  there.send(2, ping(), true);  // waits for the link
  ASSERT_TRUE(until([&] { return at_here.packets.size() == 1; }));
  EXPECT_EQ(at_here.packets[0], *ping());
  EXPECT_EQ(at_here.remote_ip, "127.0.0.1");
  here.send(at_here.inbound[0], long_ping(300'000), false);
  ASSERT_TRUE(until([&] { return at_there.packets.size() == 1; }));
  EXPECT_EQ(at_there.packets[0], *long_ping(300'000));
  EXPECT_THAT(at_there.happened, ElementsAre("up 2"));
  EXPECT_EQ(here.link_count(), 1U);
  EXPECT_TRUE(here.figures(at_here.inbound[0]).readable);
  EXPECT_FALSE(here.figures(77).exists);
}

TEST_F(BusTest, TellsOnceThatNobodyIsThere) {
  there.open(2, "127.0.0.1", free_port());
  there.open(4, "not an address", 1);
  ASSERT_TRUE(until([&] { return at_there.happened.size() == 2; }));
  EXPECT_THAT(at_there.happened, testing::UnorderedElementsAre("down 2", "down 4"));
  EXPECT_EQ(there.link_count(), 0U);
  there.send(2, ping(), true);  // dropped
}

TEST_F(BusTest, ANameIsLookedUp) {
  there.open(2, "localhost", port);
  there.send(2, ping(), true);
  ASSERT_TRUE(until([&] { return at_here.packets.size() == 1; })) << "each of its addresses is tried";
  EXPECT_THAT(at_there.happened, ElementsAre("up 2"));
}

TEST_F(BusTest, ANameThatIsNotFoundIsToldOnce) {
  there.open(2, "no-such-host.invalid", port);
  there.open(4, "no-such-host.invalid", port);
  ASSERT_TRUE(until([&] { return at_there.happened.size() == 3; }));
  EXPECT_THAT(at_there.happened,
              testing::UnorderedElementsAre("unknown no-such-host.invalid", "down 2", "down 4"));
  EXPECT_EQ(there.link_count(), 0U);
}

TEST_F(BusTest, ALinkMayBeClosedDuringItsLookup) {
  there.open(2, "localhost", port);
  there.close(2);
  there.open(4, "localhost", port);
  ASSERT_TRUE(until([&] { return at_there.happened.size() == 1; }));
  EXPECT_THAT(at_there.happened, ElementsAre("up 4"));
}

TEST_F(BusTest, TheOtherEndHearsOfAClose) {
  there.open(2, "127.0.0.1", port);
  there.send(2, ping(), true);
  ASSERT_TRUE(until([&] { return at_here.packets.size() == 1; }));
  there.close(2);
  ASSERT_TRUE(until([&] { return !at_here.happened.empty(); }));
  EXPECT_THAT(at_here.happened, ElementsAre("down " + std::to_string(at_here.inbound[0])));
  EXPECT_THAT(at_there.happened, ElementsAre("up 2")) << "who closes knows";
}

TEST_F(BusTest, UrgentPacketsLeaveBeforeMessages) {
  at_here.on_packet = [&](BusKey link) { here.vouch(link); };
  there.open(2, "127.0.0.1", port);
  for (int i = 0; i < 100; ++i) there.send(2, message(60'000), false);
  there.send(2, ping(), true);
  ASSERT_TRUE(until([&] { return at_here.packets.size() == 101; }));
  EXPECT_EQ(at_here.packets[0], *ping());
}

TEST_F(BusTest, TheLinkMayBeClosedFromInsideItsPacket) {
  at_here.on_packet = [&](BusKey link) { here.close(link); };
  there.open(2, "127.0.0.1", port);
  there.send(2, ping(), true);
  there.send(2, ping(), true);
  ASSERT_TRUE(until([&] { return at_there.happened.size() == 2; }));
  EXPECT_EQ(at_here.packets.size(), 1U);
  EXPECT_THAT(at_there.happened, ElementsAre("up 2", "down 2"));
}

TEST_F(BusTest, WhatIsNoPacketEndsTheLink) {
  tcp::socket stranger(loop);
  stranger.connect({asio::ip::make_address_v4("127.0.0.1"), port});
  asio::write(stranger, asio::buffer(std::string_view("GET / HTTP/1.1\r\n\r\n")));
  ASSERT_TRUE(until([&] { return at_here.happened.size() == 2; }));
  const auto key = std::to_string(at_here.inbound[0]);
  EXPECT_THAT(at_here.happened, ElementsAre("trouble " + key, "down " + key));
}

TEST_F(BusTest, PacketsMayComeInPieces) {
  at_here.on_packet = [&](BusKey link) { here.vouch(link); };
  tcp::socket slow(loop);
  slow.connect({asio::ip::make_address_v4("127.0.0.1"), port});
  const std::string bytes = *ping() + *ping() + *message(100'000) + *ping();
  for (std::size_t at = 0; at < bytes.size();) {
    const std::size_t size = std::min<std::size_t>(bytes.size() - at, at < 3000 ? 7 : 9001);
    asio::write(slow, asio::buffer(bytes.data() + at, size));
    loop.poll();
    loop.restart();
    at += size;
  }
  ASSERT_TRUE(until([&] { return at_here.packets.size() == 4; }));
  EXPECT_EQ(at_here.packets[2], *message(100'000));
  EXPECT_EQ(at_here.packets[3], *ping());
}
TEST_F(BusTest, NothingHappensAfterStop) {
  there.open(2, "127.0.0.1", port);
  ASSERT_TRUE(until([&] { return here.link_count() == 1 && !at_there.happened.empty(); }));
  here.stop();
  EXPECT_EQ(here.link_count(), 0U);
  ASSERT_TRUE(until([&] { return at_there.happened.size() == 2; }));
  EXPECT_TRUE(at_here.happened.empty());
}

TEST_F(BusTest, AProbeGetsOneAnswer) {
  at_here.on_packet = [&](BusKey link) { here.send(link, ping(), true); };
  std::optional<std::string> answer;
  std::atomic<bool> done = false;
  std::thread asker([&] {
    answer = ask_bus(loop.get_executor(), {},
                     {.host = "127.0.0.1", .port = port, .packet = *ping(), .timeout = 5000ms});
    done = true;
  });
  EXPECT_TRUE(until([&] { return done.load(); }));
  asker.join();
  ASSERT_TRUE(answer.has_value());
  EXPECT_EQ(*answer, *ping());
}

TEST(BusProbe, SilenceIsNoAnswer) {
  asio::io_context loop;
  tcp::acceptor deaf(loop, {asio::ip::make_address_v4("127.0.0.1"), 0});
  EXPECT_FALSE(ask_bus(
      loop.get_executor(), {},
      {.host = "127.0.0.1", .port = deaf.local_endpoint().port(), .packet = *ping(), .timeout = 50ms}));
  EXPECT_FALSE(ask_bus(loop.get_executor(), {},
                       {.host = "127.0.0.1", .port = free_port(), .packet = *ping(), .timeout = 5000ms}));
}

TEST(BusProbe, AddressesOfABind) {
  EXPECT_THAT(listening_ips({"127.0.0.5", "-::1"}), ElementsAre("127.0.0.5", "::1"));
  EXPECT_THAT(listening_ips({"*"}), testing::Contains("127.0.0.1"));
}

}  // namespace
}  // namespace skein
