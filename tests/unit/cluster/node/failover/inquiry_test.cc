// Primaries that start anew, and learn from the others whether they were replaced.
#include <gtest/gtest.h>

#include <skein/cluster/bus/packet.h>

#include "shards.h"

namespace skein {
namespace {

using std::chrono_literals::operator""ms;

constexpr milliseconds kLongTimeout{15000};

class Inquiry : public testing::Test {
 protected:
  // Node 4 has asked for votes in a new epoch, and whoever has heard of it knows no more than that.
  void stop_all_amid_an_election() {
    net_.host(4).data->offset = {1000};
    const SlotBitmap none;
    PacketHeader header;
    header.type = MessageType::kPing;
    header.sender = net_.node(4).id();
    header.replica_of = net_.node(1).id();
    header.flags = net_.node(4).topology().self().flags;
    header.current_epoch = {net_.node(1).current_epoch().value + 1};
    header.config_epoch = net_.node(1).topology().self().config_epoch;
    header.slots = none.wire();
    header.port = net_.host(4).settings.port;
    header.bus_port = static_cast<std::uint16_t>(header.port + kBusPortAbove);
    net_.tell(4, 1, encode_heartbeat(header, {}, {}));
    for (std::size_t i = 0; i < 6; ++i) net_.crash(i);
  }

  bool serves_within(std::size_t i, milliseconds limit) {
    return net_.run_finely(limit, [&] { return net_.serves(i, i); });
  }

  Shards net_{3, 1, kLongTimeout};
};

TEST_F(Inquiry, WhenAllHaveRestartedWritesGoOnAtOnce) {
  stop_all_amid_an_election();
  for (std::size_t i = 0; i < 6; ++i) net_.restart(i);
  for (std::size_t i = 0; i < 3; ++i) EXPECT_TRUE(serves_within(i, 1000ms)) << i;
}

TEST_F(Inquiry, AReplicaThatIsMissingKeepsItsPrimaryWaitingAndNoOther) {
  stop_all_amid_an_election();
  for (const std::size_t i : {0u, 1u, 2u, 4u, 5u}) net_.restart(i);
  for (const std::size_t i : {1u, 2u}) EXPECT_TRUE(serves_within(i, 1000ms)) << i;
  EXPECT_FALSE(serves_within(0, 5000ms));
  net_.restart(3);
  EXPECT_TRUE(serves_within(0, 1000ms));
}

// An older Skein, or a redis-server: it says nothing of it.
TEST_F(Inquiry, WhereAReplicaCannotAnswerTimeEndsTheDoubt) {
  stop_all_amid_an_election();
  net_.host(3).settings.mark_packets = false;
  for (std::size_t i = 0; i < 6; ++i) net_.restart(i);
  EXPECT_FALSE(serves_within(0, 5000ms));
  EXPECT_TRUE(serves_within(0, kLongTimeout));
}

TEST_F(Inquiry, APrimaryThatRestartsAloneServesAsSoonAsTheOthersHaveAnswered) {
  net_.kill(0);
  net_.run_finely(500ms);
  net_.restart(0);
  EXPECT_TRUE(serves_within(0, 500ms));
}

}  // namespace
}  // namespace skein
