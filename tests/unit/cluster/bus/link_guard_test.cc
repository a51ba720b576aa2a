#include <skein/cluster/bus/admission.h>
#include <skein/cluster/bus/link_guard.h>

#include <gtest/gtest.h>

#include <skein/cluster/bus/packet.h>
#include <skein/cluster/bus/signers.h>

namespace skein::guard_test {
namespace {

using namespace std::chrono_literals;
using Words = std::vector<std::string>;

const NodeId kSender = *NodeId::parse(std::string(40, 'a'));

LinkGuard::Bytes ping(std::int64_t offset = 0, bool mark = true) {
  const PacketHeader header{.sender = kSender,
                            .offset = {offset},
                            .bus_port = 17000,
                            .flags = NodeFlag::kPrimary};
  return std::make_shared<const std::string>(encode_heartbeat(header, {}, {}, mark));
}

struct End {
  End(bool has_called, const Words& words, bool is_required, char nonce)
      : secrets(words, is_required), guard(has_called, {nonce}) {}

  std::string send(const LinkGuard::Bytes& packet) {
    const std::string front = guard.seal(packet, true, secrets);
    return front + packet->substr(front.size());
  }
  GuardVerdict hear(std::string bytes, bool must_be_signed = false) {
    const GuardVerdict verdict = guard.on_packet(bytes, must_be_signed, secrets);
    heard = std::move(bytes);
    return verdict;
  }
  // What the other end is to send again.
  std::vector<LinkGuard::Bytes> challenge(End& other) {
    return other.guard.on_challenge(guard.take_challenge(secrets).value(), other.secrets).value().urgent;
  }

  BusSecrets secrets;
  LinkGuard guard;
  std::string heard;
};

struct SignedLink {
  explicit SignedLink(char nonce = 'b', const Words& called_has = {"one"})
      : caller(true, {"one"}, true, 'a'), called(false, called_has, true, nonce) {
    caller.challenge(called);
    called.challenge(caller);
  }
  End caller;
  End called;
};

TEST(LinkGuard, SignedPacketsArriveAsTheyWere) {
  SignedLink link;
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(link.called.hear(link.caller.send(ping(i))), GuardVerdict::kSigned);
    EXPECT_EQ(link.called.heard, *ping(i));
    EXPECT_EQ(link.caller.hear(link.called.send(ping(i))), GuardVerdict::kSigned);
  }
}

// Nodes of different releases must derive the same secret.
TEST(BusAdmission, TheDerivedSecretIsStable) {
  EXPECT_TRUE(derive_bus_secret("password").starts_with("\x57\x67\x9c\x5d\x99\x6d\x04\x41"));
}

TEST(BusAdmission, AnUnknownNodeMustSignWhereAnAnonymousClientIsRefused) {
  using enum BusAdmission;
  EXPECT_EQ(decide_admission({.has_secret = true}), kOpenPort);
  EXPECT_EQ(decide_admission({.needs_login = true, .has_secret = true}), kNeedsPassword);
  EXPECT_EQ(decide_admission({.is_protected = true}), kProtectedMode);
  EXPECT_EQ(decide_admission({.needs_login = true}), kNoSecret);
  EXPECT_EQ(decide_admission({.needs_login = true, .is_accept_mode = true, .has_secret = true}), kAcceptMode);
  EXPECT_EQ(decide_admission({.needs_login = true, .has_secret = true, .is_new_node = true}), kNewNode);
  EXPECT_EQ(decide_admission({.is_protected = true, .is_new_node = true}), kNewNode);
}

TEST(LinkGuard, AnUnknownPeerGetsADerivedSignatureOnlyAfterItsOwn) {
  for (const bool has_password : {true, false}) {
    End caller(true, {}, false, 'a');
    End called(false, {}, false, 'b');
    caller.secrets = BusSecrets::from_password(has_password ? "right" : "wrong");
    called.secrets = BusSecrets::from_password("right");
    called.guard.set_peer_unknown(true);
    EXPECT_EQ(called.hear(caller.send(ping())), GuardVerdict::kUnverified);
    // The caller insists on a signed reply, and is asked to sign its ping first.
    EXPECT_EQ(caller.hear(called.send(ping(1)), true), GuardVerdict::kDropped);
    caller.challenge(called);
    const auto resent = called.challenge(caller);
    ASSERT_EQ(resent.size(), 1U);
    EXPECT_EQ(called.send(ping(1)), *ping(1));
    EXPECT_EQ(called.hear(caller.send(resent[0])),
              has_password ? GuardVerdict::kSigned : GuardVerdict::kUnverified);
    EXPECT_EQ(called.guard.may_share_secret(), has_password);
    EXPECT_EQ(caller.hear(called.send(ping(2)), true),
              has_password ? GuardVerdict::kSigned : GuardVerdict::kDropped);
  }
}

TEST(LinkGuard, NoByteCanBeChanged) {
  const std::string sealed = SignedLink().caller.send(ping());
  for (std::size_t at = 0; at < sealed.size(); ++at) {
    std::string changed = sealed;
    changed[at] ^= 1;
    const GuardVerdict verdict = SignedLink().called.hear(changed);
    EXPECT_TRUE(verdict == GuardVerdict::kWrongSecret || verdict == GuardVerdict::kDropped) << at;
  }
}

TEST(LinkGuard, APacketFitsOnePlaceOfOneLink) {
  SignedLink link;
  const std::string first = link.caller.send(ping(1));
  const std::string second = link.caller.send(ping(2));
  EXPECT_EQ(SignedLink('c').called.hear(first), GuardVerdict::kWrongSecret) << "another link";
  EXPECT_EQ(SignedLink().called.hear(second), GuardVerdict::kWrongSecret) << "one left out";
  EXPECT_EQ(link.called.hear(first), GuardVerdict::kSigned);
  EXPECT_EQ(link.called.hear(first), GuardVerdict::kWrongSecret) << "again";
  SignedLink mirror('a');
  EXPECT_EQ(mirror.caller.hear(mirror.caller.send(ping())), GuardVerdict::kWrongSecret) << "sent back";
}

TEST(LinkGuard, TwoWhoWereCalledDoNotSignForEachOther) {
  End one(false, {"one"}, true, 'a');
  End other(false, {"one"}, true, 'b');
  one.challenge(other);
  other.challenge(one);
  EXPECT_EQ(other.hear(one.send(ping())), GuardVerdict::kWrongSecret);
}

TEST(LinkGuard, TheFirstSecretSignsAndBothAreTaken) {
  SignedLink link('b', {"two", "one"});
  EXPECT_EQ(link.called.hear(link.caller.send(ping())), GuardVerdict::kSigned);
  EXPECT_EQ(link.called.guard.peer_secrets(), link.caller.secrets.info());
  EXPECT_EQ(link.caller.hear(link.called.send(ping())), GuardVerdict::kWrongSecret);
}

TEST(LinkGuard, WhereItIsRequiredNothingLeavesBeforeTheChallenge) {
  End caller(true, {"one"}, true, 'a');
  EXPECT_EQ(caller.guard.take_challenge(caller.secrets)->size(), kChallengeBytes);
  EXPECT_FALSE(caller.guard.may_send(true, caller.secrets));
  EXPECT_EQ(caller.hear(*ping()), GuardVerdict::kDropped);
  EXPECT_FALSE(caller.guard.take_challenge(caller.secrets));
}

TEST(LinkGuard, WhatGoesToRedisIsUnchanged) {
  End caller(true, {"one"}, false, 'a');
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(caller.send(ping(i)), *ping(i));
    EXPECT_EQ(caller.hear(*ping(i, false)), GuardVerdict::kUnverified);
    EXPECT_FALSE(caller.guard.take_challenge(caller.secrets));
  }
}

TEST(LinkGuard, AnOfferIsAPacketToASkeinWithoutASecret) {
  End caller(true, {"one"}, false, 'a');
  End called(false, {}, true, 'b');
  EXPECT_EQ(caller.hear(called.send(ping())), GuardVerdict::kUnverified);
  EXPECT_EQ(called.hear(caller.send(ping())), GuardVerdict::kUnverified);
  EXPECT_NE(called.heard, *ping());
  EXPECT_TRUE(std::holds_alternative<Packet>(decode_packet(called.heard)));
  EXPECT_FALSE(called.guard.take_challenge(called.secrets));
  EXPECT_EQ(caller.send(ping()), *ping()) << "only one";
}

TEST(LinkGuard, TwoThatAcceptComeToSignAndThenInsist) {
  End caller(true, {"one"}, false, 'a');
  End called(false, {"one"}, false, 'b');
  EXPECT_EQ(called.hear(caller.send(ping())), GuardVerdict::kUnverified);
  EXPECT_EQ(caller.hear(called.send(ping())), GuardVerdict::kUnverified);
  const std::string under_way = called.send(ping(7));
  EXPECT_TRUE(caller.challenge(called).empty());
  EXPECT_EQ(caller.hear(under_way), GuardVerdict::kUnverified);
  EXPECT_TRUE(called.challenge(caller).empty());
  EXPECT_EQ(caller.hear(called.send(ping())), GuardVerdict::kSigned);
  EXPECT_EQ(caller.hear(*ping()), GuardVerdict::kUnsigned);
}

TEST(LinkGuard, ExactlyWhatWasDroppedIsSentAgain) {
  End caller(true, {"one"}, false, 'a');
  End called(false, {"one"}, false, 'b');
  EXPECT_EQ(called.hear(caller.send(ping(1))), GuardVerdict::kUnverified);
  EXPECT_EQ(called.hear(caller.send(ping(2)), true), GuardVerdict::kDropped);
  EXPECT_EQ(called.hear(caller.send(ping(3))), GuardVerdict::kDropped);
  const auto again = called.challenge(caller);
  ASSERT_EQ(again.size(), 2U);
  EXPECT_EQ(*again[0], *ping(2));
  EXPECT_EQ(*again[1], *ping(3));
}

TEST(LinkGuard, MessagesThatWereDroppedAreSentAgain) {
  End caller(true, {"one"}, false, 'a');
  End called(false, {"one"}, true, 'b');
  for (int i = 0; i < 100; ++i) EXPECT_EQ(caller.guard.seal(ping(i), false, caller.secrets), "");
  const auto dropped =
      caller.guard.on_challenge(*called.guard.take_challenge(called.secrets), caller.secrets);
  EXPECT_EQ(dropped.value().messages.size(), 100U);
}

TEST(LinkGuard, MessagesGoOnlyToWhoHasProvedTheSecret) {
  SignedLink link;
  EXPECT_TRUE(link.caller.guard.may_send(true, link.caller.secrets));
  EXPECT_FALSE(link.caller.guard.may_send(false, link.caller.secrets));
  EXPECT_EQ(link.caller.hear(link.called.send(ping())), GuardVerdict::kSigned);
  EXPECT_TRUE(link.caller.guard.may_send(false, link.caller.secrets));
}

TEST(Signers, ANameIsProtectedWhileItsNodeSigns) {
  const MonoTime start{1h};
  Signers signers;
  NodeId in;
  NodeId out;
  signers.on_signed(in, kSender, {}, start);
  signers.on_signed(out, kSender, {}, start);
  EXPECT_FALSE(signers.must_sign(kSender, start + 10ms, 15s)) << "its other link may be behind";
  EXPECT_TRUE(signers.must_sign(kSender, start + 2s, 15s));
  EXPECT_FALSE(signers.must_sign(kSender, start + 16s, 15s));
  signers.on_link_closed(in);
  EXPECT_TRUE(signers.must_sign(kSender, start + 2s, 15s));
  signers.on_link_closed(out);
  EXPECT_FALSE(signers.must_sign(kSender, start + 2s, 15s));
  EXPECT_EQ(signers.size(), 0U);
}

}  // namespace
}  // namespace skein::guard_test
