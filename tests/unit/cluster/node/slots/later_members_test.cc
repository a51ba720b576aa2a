// Members that are Redis 7.2 or later, or Valkey: what their packets, their nodes.conf and their SETSLOT add.
#include <gtest/gtest.h>

#include <fmt/format.h>

#include "open_slots.h"

namespace skein {
namespace {

class LaterMembers : public OpenSlots {
 protected:
  enum class Kind { kRedis70, kRedis8, kValkey };

  // A ping of that member, as such a server sends it. Extension 4 is Redis's secret and Valkey's address for
  // clients.
  std::string ping_of(std::size_t member, Kind kind, std::span<const ForgottenNode> forgotten = {}) {
    constexpr std::size_t kLength = 4;
    constexpr std::size_t kExtensions = 2214;
    constexpr std::size_t kFlags = 2250;
    PacketHeader header = net_.header_of(member, MessageType::kPing);
    const Topology& topology = net_.node(member).topology();
    if (topology.self().is_replica()) header.replica_of = topology.node(topology.self().primary).id;
    header.understands_extensions = true;
    std::string bytes =
        encode_heartbeat(header, {}, {.hostname = {}, .forgotten = forgotten, .open_slots = {}}, false);
    const auto extend = [&](char type, const std::string& value) {
      bytes += std::string{0, 0, 0, static_cast<char>(8 + value.size()), 0, type, 0, 0} + value;
      ++bytes[kExtensions + 1];
    };
    if (kind != Kind::kRedis70) extend(3, std::string(40, 'a'));
    if (kind == Kind::kRedis8) extend(4, std::string(40, '\xfe'));
    if (kind == Kind::kValkey) {
      extend(4, std::string("10.1.2.3\0\0\0\0\0\0\0\0", 16));
      bytes[kFlags] = static_cast<char>(bytes[kFlags] | 0x7c);  // what it can do
    }
    bytes[kLength + 2] = static_cast<char>(bytes.size() >> 8);
    bytes[kLength + 3] = static_cast<char>(bytes.size() & 0xff);
    return bytes;
  }
  // Packets without the mark are taken for damaged ones at first.
  void speak_as(std::size_t member, std::size_t to, Kind kind,
                std::span<const ForgottenNode> forgotten = {}) {
    for (int i = 0; i < 3; ++i) net_.tell(member, to, ping_of(member, kind, forgotten));
  }
  // In its answer to member 2, which is of that kind.
  std::string shard_named_by(std::size_t member, Kind kind) {
    speak_as(2, member, kind);
    const auto& inbound = net_.host(member).inbound;
    const auto link = std::ranges::find_if(inbound, [](const auto& each) { return each.second.first == 2; });
    net_.node(member).on_packet({link->first, "127.0.0.1", "127.0.0.1"}, ping_of(2, kind), net_.now());
    for (const Effect& effect : net_.node(member).take_effects()) {
      const auto* sent = std::get_if<SendPacket>(&effect);
      if (sent == nullptr || sent->type != MessageType::kPong) continue;
      const NodeId shard = std::get<Packet>(decode_packet(*sent->bytes)).shard;
      return shard.is_none() ? "" : shard.str();
    }
    return "no answer";
  }
  void become_valkey_to_replica(std::size_t primary) {
    net_.host(primary).settings.mark_packets = false;
    net_.node(primary).on_settings(net_.host(primary).settings, net_.now());
    net_.run_for(5s);
  }
  void tell_by_stream(std::size_t replica, std::initializer_list<std::string_view> words) {
    net_.node(replica).commands.follow_set_slot({words.begin(), words.size()});
  }
  // Member 4 hears of a step of a move of slot 5, from member 0 to its primary, and holds keys of that slot.
  void tell_move(AtomicMove::Step step) {
    AtomicMove move{step, "job", {}};
    if (step == AtomicMove::Step::kCopying) move.slots.set(Slot{5});
    net_.host(4).keys.counts[5] = 3;
    net_.node(4).commands.follow_move(move);
  }
  std::vector<Slot> dropped_by_heir() {
    EXPECT_TRUE(net_.kill_and_wait(1, 4));
    const auto lost = net_.seen<SlotsLost>(4);
    return lost.empty() ? std::vector<Slot>{} : lost.front().slots;
  }
  std::string answer_to(std::initializer_list<std::string_view> words) {
    const auto done = net_.node(1).commands.set_slot({words.begin(), words.size()}, net_.now());
    return done ? "OK" : done.error().message();
  }
};

TEST_F(LaterMembers, TheirPacketsAreReadWhateverExtensionFourHolds) {
  for (const Kind kind : {Kind::kRedis70, Kind::kRedis8, Kind::kValkey}) {
    const std::string bytes = ping_of(1, kind);
    const auto decoded = decode_packet(bytes);
    const auto* packet = std::get_if<Packet>(&decoded);
    ASSERT_NE(packet, nullptr);
    EXPECT_EQ(packet->shard.is_none(), kind == Kind::kRedis70);
    EXPECT_EQ(packet->is_of_valkey, kind == Kind::kValkey);
    EXPECT_EQ(packet->flags.wire() >> 10, 0) << "told on, they would ask for light headers";
  }
}

TEST_F(LaterMembers, WhatTheyForgetIsForgotten) {
  const ForgottenNode gone{net_.node(5).id(), 60};
  net_.run_for(2s);
  speak_as(1, 0, Kind::kRedis70, {&gone, 1});
  EXPECT_FALSE(net_.node(0).topology().find(gone.id).is_none()) << "7.0 does not say this";
  speak_as(1, 0, Kind::kRedis8, {&gone, 1});
  EXPECT_TRUE(net_.node(0).topology().find(gone.id).is_none());
}

TEST_F(LaterMembers, APrimaryNamesItsShardToThoseWhoNameTheirs) {
  EXPECT_EQ(shard_named_by(0, Kind::kRedis70), "");
  EXPECT_EQ(shard_named_by(0, Kind::kRedis8), net_.id(0));
  EXPECT_EQ(shard_named_by(4, Kind::kValkey), "") << "a replica";
}

TEST_F(LaterMembers, AnHeirKeepsTheIdOfItsShard) {
  speak_as(1, 4, Kind::kValkey);
  const std::string_view at_once[] = {"TAKEOVER"};
  ASSERT_TRUE(net_.node(4).commands.failover(at_once, net_.now()));
  net_.run_for(1s);
  EXPECT_EQ(shard_named_by(4, Kind::kValkey), std::string(40, 'a'));
}

TEST_F(LaterMembers, SetSlotGoesToReplicasIfOneIsValkeyAndNoneIsRedis) {
  EXPECT_FALSE(net_.node(0).commands.replicas_want_set_slot());
  speak_as(3, 0, Kind::kValkey);
  EXPECT_TRUE(net_.node(0).commands.replicas_want_set_slot());
  speak_as(3, 0, Kind::kRedis8);
  EXPECT_FALSE(net_.node(0).commands.replicas_want_set_slot());

  ASSERT_TRUE(net_.node(4).commands.replicate(net_.id(0), net_.now()));
  net_.run_for(3s);
  speak_as(3, 0, Kind::kValkey);
  EXPECT_TRUE(net_.node(0).commands.replicas_want_set_slot()) << "beside a Skein";
  speak_as(4, 0, Kind::kRedis70);
  EXPECT_FALSE(net_.node(0).commands.replicas_want_set_slot());
}

TEST_F(LaterMembers, TheHeirOfValkeyGoesOnWithTheSlotsThatItsStreamHasOpened) {
  become_valkey_to_replica(1);
  tell_by_stream(4, {"8000", "MIGRATING", net_.id(0), "TIMEOUT", "100"});
  tell_by_stream(4, {"5", "IMPORTING", net_.id(0)});
  tell_by_stream(4, {"8001", "MIGRATING", net_.id(0)});
  tell_by_stream(4, {"8001", "STABLE"});
  tell_by_stream(4, {"16384", "MIGRATING", net_.id(0)});
  net_.run_for(3s);
  EXPECT_EQ(leaves_for(4), "nobody") << "a replica has nothing to give away";
  ASSERT_TRUE(net_.kill_and_wait(1, 4));
  EXPECT_EQ(leaves_for(4), net_.id(0));
  EXPECT_EQ(arrives_from(4, Slot{5}), net_.id(0));
  EXPECT_EQ(leaves_for(4, Slot{8001}), "nobody");
}

TEST_F(LaterMembers, TheHeirOfValkeyTakesASlotThatWasGivenToThatOneUnheard) {
  become_valkey_to_replica(1);
  for (const char* slot : {"5", "6"}) {
    tell_by_stream(4, {slot, "IMPORTING", net_.id(0)});
    tell_by_stream(4, {slot, "NODE", net_.id(1)});
  }
  net_.host(1).is_mute = true;
  ASSERT_TRUE(set_slot(0, "node", 1, Slot{5}));
  ASSERT_TRUE(net_.kill_and_wait(1, 4));
  net_.run_for(2s);
  EXPECT_EQ(owner(0, Slot{5}), net_.id(4));
  EXPECT_EQ(owner(2, Slot{5}), net_.id(4));
  EXPECT_EQ(arrives_from(4, Slot{6}), net_.id(0)) << "its source has not been told";
}

TEST_F(LaterMembers, ASlotThatValkeyGivesAwayIsOpenUntilItsNewOwnerClaimsIt) {
  become_valkey_to_replica(1);
  tell_by_stream(4, {"8000", "MIGRATING", net_.id(0)});
  tell_by_stream(4, {"8000", "NODE", net_.id(0)});
  ASSERT_TRUE(net_.kill_and_wait(1, 4));
  EXPECT_EQ(leaves_for(4), net_.id(0));
}

TEST_F(LaterMembers, AnHeirDropsTheCopiesOfAMoveThatDidNotEnd) {
  become_valkey_to_replica(1);
  tell_move(AtomicMove::Step::kCopying);
  net_.host(4).keys.counts[6] = 1;  // of a move key by key, which Redis does not tell
  EXPECT_EQ(dropped_by_heir(), std::vector{Slot{5}});
}

TEST_F(LaterMembers, AnHeirKeepsTheCopiesOfASlotThatItsSourceHasGivenUp) {
  become_valkey_to_replica(1);
  tell_move(AtomicMove::Step::kCopying);
  net_.host(1).is_mute = true;
  ASSERT_TRUE(set_slot(0, "node", 1, Slot{5}));
  EXPECT_TRUE(dropped_by_heir().empty());
}

TEST_F(LaterMembers, AnHeirTakesASlotThatHasArrivedInOnePiece) {
  become_valkey_to_replica(1);
  tell_move(AtomicMove::Step::kCopying);
  tell_move(AtomicMove::Step::kArrived);
  net_.host(1).is_mute = true;
  ASSERT_TRUE(set_slot(0, "node", 1, Slot{5}));
  EXPECT_TRUE(dropped_by_heir().empty());
  EXPECT_EQ(owner(4, Slot{5}), net_.id(4));
}

TEST_F(LaterMembers, KeysThatComeAfterAMoveIsOverAreNoCopies) {
  become_valkey_to_replica(1);
  tell_move(AtomicMove::Step::kCopying);
  tell_move(AtomicMove::Step::kOver);
  EXPECT_TRUE(dropped_by_heir().empty());
}

TEST_F(LaterMembers, NorAreThoseOfAFullSync) {
  become_valkey_to_replica(1);
  tell_move(AtomicMove::Step::kCopying);
  net_.node(4).commands.forget_followed_moves();
  EXPECT_TRUE(dropped_by_heir().empty());
}

TEST_F(LaterMembers, AnHeirDropsWhatValkeyHasLostAndNotRemovedYet) {
  become_valkey_to_replica(1);
  net_.host(4).keys.counts[kSlot.value] = 3;
  speak_as(1, 4, Kind::kValkey);
  net_.host(1).is_mute = true;
  ASSERT_TRUE(set_slot(0, "importing", 1));
  ASSERT_TRUE(set_slot(0, "node", 0));
  net_.run_for(500ms);
  EXPECT_EQ(dropped_by_heir(), std::vector{kSlot});
}

TEST_F(LaterMembers, TheStreamOfASkeinIsBehindItsHeartbeats) {
  open();
  tell_by_stream(4, {"8000", "STABLE"});
  ASSERT_TRUE(net_.kill_and_wait(1, 4));
  EXPECT_EQ(leaves_for(4), net_.id(0));
}

TEST_F(LaterMembers, SetSlotTakesATimeout) {
  EXPECT_EQ(answer_to({"8000", "MIGRATING", net_.id(0), "timeout", "0"}), "OK");
  EXPECT_EQ(answer_to({"8000", "STABLE", "TIMEOUT"}), "ERR Missing timeout value");
  EXPECT_EQ(answer_to({"8000", "STABLE", "TIMEOUT", "x"}), "ERR timeout is not an integer or out of range");
  EXPECT_EQ(answer_to({"8000", "STABLE", "TIMEOUT", "-1"}), "ERR timeout is negative");
  EXPECT_NE(answer_to({"8000", "STABLE", "TIMEOUT", "1", "x"}), "OK");
  EXPECT_EQ(leaves_for(1), net_.id(0));
  EXPECT_EQ(answer_to({"8000", "STABLE", "TIMEOUT", "100"}), "OK");
  EXPECT_EQ(leaves_for(1), "nobody");
}

TEST(LaterNodesConf, OfAValkeyReplicaLeavesNoSlotOpen) {
  const auto state = parse_nodes_conf(fmt::format(
      "{0} 127.0.0.1:7000@17000,,tls-port=0,shard-id={2} master - 0 0 1 connected 0-16383\n"
      "{1} 127.0.0.1:7001@17001,,tls-port=0,shard-id={2} myself,slave {0} 0 0 1 connected [5-<-{0}]\n"
      "vars currentEpoch 1 lastVoteEpoch 0\n",
      std::string(40, 'a'), std::string(40, 'b'), std::string(40, 'c')));
  ASSERT_TRUE(state) << state.error().message();
  EXPECT_TRUE(state->topology.importing().empty());
}

}  // namespace
}  // namespace skein
