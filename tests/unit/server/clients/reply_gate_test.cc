// Tests for what happens to clients when their replies are held and released.
#include <skein/server/clients/gates/reply_gate.h>

#include "clients_fixture.h"

namespace skein {
namespace {

class ReplyGateTest : public ClientsTest {
 protected:
  struct FakeLease final : Turn {
    void begin() override {}
    void begin_batch() override {}
    void end() override {}
    [[nodiscard]] bool may_acknowledge() const override { return is_valid; }
    [[nodiscard]] bool is_held() const override { return false; }
    void postpone(std::function<void()> /*again*/) override {}
    bool is_valid = false;
  };
  void end_turn(Client& client) { gate_.end_turn(std::vector{&client.connection}); }

  FakeLease lease_;
  NodeFacts facts_;
  CallListeners calls_;
  ReplyGate gate_{clients_, keyspace_, calls_, facts_, lease_};
};

TEST_F(ReplyGateTest, ARenewedLeaseWakesTheWriter) {
  Client& client = connect();
  client.holds.require_lease();
  end_turn(client);
  EXPECT_TRUE(client.holds.is_unconfirmed());
  lease_.is_valid = true;
  gate_.release(Commit::kLease);
  EXPECT_EQ(woken(), std::vector<Client*>{&client});
  end_turn(client);
  EXPECT_FALSE(client.holds.is_held());
}

TEST_F(ReplyGateTest, LosingTheSlotsDisconnectsWritersWithoutAReply) {
  Client& before = connect();
  Client& in_turn = connect();
  before.holds.require_lease();
  end_turn(before);
  in_turn.holds.require_lease();
  in_turn.session.writer().ok();
  gate_.on_slots_lost(true);
  EXPECT_TRUE(before.session.closing);
  EXPECT_FALSE(in_turn.session.closing) << "it wrote while the node still owned the slots";
  gate_.on_slots_lost(false);
  EXPECT_TRUE(in_turn.session.closing);
  EXPECT_TRUE(in_turn.session.output().empty());
}

TEST_F(ReplyGateTest, WithoutAReplicaInSyncOnlyAnExistingHoldIsExtended) {
  Client& client = connect();
  EXPECT_FALSE(gate_.hold_for_replica(client, false));
  EXPECT_FALSE(client.holds.is_held());
  EXPECT_TRUE(gate_.hold_for_replica(client, true));
  EXPECT_TRUE(gate_.hold_for_replica(client, false));
}

TEST_F(ReplyGateTest, ADurableWriteStaysHeldIfTheLeaseHasExpired) {
  Client& client = connect();
  gate_.held().hold(Commit::kDurable, &client, {10}, {});
  EXPECT_EQ(gate_.release_now(Commit::kDurable, {10}).size(), 1U);
  EXPECT_TRUE(client.holds.is_unconfirmed());
}

}  // namespace
}  // namespace skein
