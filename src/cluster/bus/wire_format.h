// Where each field lies in a packet: Redis 7.0's layout, pinned.
//
// All members are bytes, so the structs have no padding and may be laid over any address;
// numbers are big-endian.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include <skein/base/checksums.h>

namespace skein::wire {

template <std::size_t N>
using Bytes = std::array<char, N>;

// Zeros but on the way between two nodes that have a secret (link_guard.h).
struct Seal {
  Bytes<1> flags;
  std::array<Bytes<2>, 2> secrets;  // the numbers of the sender's, the one that has signed first; 0: none
  Bytes<16> tag;
};

struct Header {
  Bytes<4> signature;
  Bytes<4> total_length;
  Bytes<2> version;
  Bytes<2> port;
  Bytes<2> type;
  Bytes<2> count;
  Bytes<8> current_epoch;
  Bytes<8> config_epoch;
  Bytes<8> offset;
  Bytes<40> sender;
  Bytes<2048> slots;
  Bytes<40> replica_of;
  Bytes<46> ip;
  Bytes<2> extensions;
  Bytes<4> mark;  // from here on thirty bytes that Redis has reserved
  Bytes<4> checksum;
  Bytes<1> own_flags;
  Seal seal;
  Bytes<2> other_port;
  Bytes<2> bus_port;
  Bytes<2> flags;
  Bytes<1> state;
  Bytes<3> message_flags;
};
static_assert(sizeof(Header) == 2256);
static_assert(offsetof(Header, signature) == 0);
static_assert(offsetof(Header, total_length) == 4);
static_assert(offsetof(Header, version) == 8);
static_assert(offsetof(Header, port) == 10);
static_assert(offsetof(Header, type) == 12);
static_assert(offsetof(Header, count) == 14);
static_assert(offsetof(Header, current_epoch) == 16);
static_assert(offsetof(Header, config_epoch) == 24);
static_assert(offsetof(Header, offset) == 32);
static_assert(offsetof(Header, sender) == 40);
static_assert(offsetof(Header, slots) == 80);
static_assert(offsetof(Header, replica_of) == 2128);
static_assert(offsetof(Header, ip) == 2168);
static_assert(offsetof(Header, extensions) == 2214);
static_assert(offsetof(Header, mark) == 2216);
static_assert(offsetof(Header, checksum) == 2220);
static_assert(offsetof(Header, own_flags) == 2224);
static_assert(offsetof(Header, seal) == 2225);
static_assert(offsetof(Header, other_port) == 2246);
static_assert(offsetof(Header, bus_port) == 2248);
static_assert(offsetof(Header, flags) == 2250);
static_assert(offsetof(Header, state) == 2252);
static_assert(offsetof(Header, message_flags) == 2253);

// Bits of the last byte of `message_flags`, which Redis and Valkey leave zero. Only marked packets have them.
inline constexpr std::uint8_t kSupportsNodeQuorum = 0x80;
inline constexpr std::uint8_t kWantsNodeQuorum = 0x40;
inline constexpr std::uint8_t kIsWitness = 0x20;
inline constexpr std::uint8_t kRewritesAof = 0x10;
inline constexpr std::uint8_t kReadsBatches = 0x08;

struct Discovery {
  Bytes<2> port;
  Bytes<1> is_unlisted;
};

struct Gossip {
  Bytes<40> id;
  Bytes<4> ping_sent;
  Bytes<4> pong_received;
  Bytes<46> ip;
  Bytes<2> port;
  Bytes<2> bus_port;
  Bytes<2> flags;
  Bytes<2> other_port;
  Bytes<2> reserved;
};
static_assert(sizeof(Gossip) == 104);
static_assert(offsetof(Gossip, ping_sent) == 40);
static_assert(offsetof(Gossip, pong_received) == 44);
static_assert(offsetof(Gossip, ip) == 48);
static_assert(offsetof(Gossip, port) == 94);
static_assert(offsetof(Gossip, bus_port) == 96);
static_assert(offsetof(Gossip, flags) == 98);
static_assert(offsetof(Gossip, other_port) == 100);

// No packet: it asks the other end of a link to sign.
struct Challenge {
  Bytes<4> signature;
  Bytes<4> taken;  // unsigned packets before the first that was dropped; kTakesAll where none is
  Bytes<16> nonce;
};
static_assert(sizeof(Challenge) == 24);

struct ExtensionHead {
  Bytes<4> length;  // of head and value, a multiple of eight
  Bytes<2> type;
  Bytes<2> unused;
};
static_assert(sizeof(ExtensionHead) == 8);

struct Forgotten {
  Bytes<40> id;
  Bytes<8> ban_seconds;
};
static_assert(sizeof(Forgotten) == 48);

// Behind it `count` slots of two bytes each.
struct OpenSlots {
  Bytes<40> other;
  Bytes<1> arrives;
  Bytes<3> unused;
  Bytes<4> count;
};
static_assert(sizeof(OpenSlots) == 48);

struct HeldData {
  Bytes<1> flags;
  Bytes<7> last_write;
  Bytes<8> keys;
};
static_assert(sizeof(HeldData) == 16);

struct Fitness {
  Bytes<1> obstacle;
  Bytes<1> would_not_restart;
  Bytes<1> obstacle_of_receiver;
};

struct DataPosition {
  Bytes<40> history;
  Bytes<8> offset;
  Bytes<8> running_ms;
};
static_assert(sizeof(DataPosition) == 56);

struct Dataset {
  Bytes<40> id;
  Bytes<40> former_id;
  Bytes<1> flags;
  Bytes<7> offset;
  Bytes<1> unused;
  Bytes<7> last_write;
};
static_assert(sizeof(Dataset) == 96);

struct HeirQuestion {
  Bytes<8> number;
  Bytes<8> electorate;
};
static_assert(sizeof(HeirQuestion) == 16);

struct HeirAnswer {
  Bytes<8> number;
  Bytes<1> flags;
  Bytes<7> unused;
};
static_assert(sizeof(HeirAnswer) == 16);

// Followed by `count` ids.
struct Doubts {
  Bytes<1> flags;
  Bytes<3> unused;
  Bytes<4> count;
};
static_assert(sizeof(Doubts) == 8);

// Followed by the zone.
struct Placement {
  Bytes<1> failback;
  Bytes<1> zone_length;
};
static_assert(sizeof(Placement) == 2);

// Follows the zone unless all fields are zero. It is followed by the host name and the ID of a released
// replica.
struct PlacementTail {
  Bytes<1> exchange_state;
  Bytes<1> min_replicas;
  Bytes<1> has_lent;
  Bytes<1> host_length;
  Bytes<1> released_length;
};
static_assert(sizeof(PlacementTail) == 5);

struct Update {
  Bytes<8> config_epoch;
  Bytes<40> node;
  Bytes<2048> slots;
};
static_assert(sizeof(Update) == 2096);

struct PublishHead {
  Bytes<4> channel_length;
  Bytes<4> message_length;
};
static_assert(sizeof(PublishHead) == 8);

// It is followed by each message's channel and text, each after its length in LEB128 (message_batch.h).
struct BatchHead {
  Bytes<1> kind;
  Bytes<4> total_length;
  // A signed batch has its tag here while it is on the link. Otherwise this is batch_checksum().
  Bytes<16> proof;
};
static_assert(sizeof(BatchHead) == 21);

// No other packet, challenge or TLS record starts with a byte that has these bits.
inline constexpr std::uint8_t kBatchMark = 0xb0;
inline constexpr std::uint8_t kBatchIsSigned = 1;
inline constexpr std::uint8_t kBatchIsSharded = 2;

inline std::uint32_t batch_checksum(std::string_view packet) {
  return crc32c(crc32c(0, packet.substr(0, offsetof(BatchHead, proof))), packet.substr(sizeof(BatchHead)));
}

struct ModuleHead {
  Bytes<8> module;
  Bytes<4> length;
  Bytes<1> type;
};
static_assert(sizeof(ModuleHead) == 13);

inline constexpr std::string_view kSignature = "RCmb";
inline constexpr std::string_view kSkeinMark = "SkCR";
inline constexpr std::string_view kChallengeSignature = "SkA1";
inline constexpr std::uint32_t kTakesAll = 0xffffffff;
inline constexpr std::uint16_t kVersion = 1;

// Skein's own have numbers far above those that Redis and Valkey give out in turn.
enum class Extension : std::uint16_t {
  kHostname = 0,
  kNodeName = 1,
  kForgotten = 2,
  kShardId = 3,
  // These five are Valkey's. Redis 8 gives number 4 another meaning.
  kClientIpv4 = 4,
  kClientIpv6 = 5,
  kClientPort = 6,
  kClientTlsPort = 7,
  kValkeyZone = 8,
  kOpenSlots = 0x5301,
  kHeldData = 0x5304,
  kDataPosition = 0x5305,
  kHeirQuestion = 0x5302,
  kHeirAnswer = 0x5303,
  kDoubts = 0x5306,
  kForming = 0x5307,
  kPlacement = 0x5308,
  kSync = 0x5309,
  kMigration = 0x530a,
  kSyncWithClaims = 0x530b,
  kGroup = 0x5312,
  kSettings = 0x530c,
  kFingerprint = 0x5313,
  kDataset = 0x5314,
  kOutage = 0x5310,
  kFault = 0x5320,
  kFitness = 0x5321,
  kDiscovery = 0x5311
};

// Bits of the first message flag byte.
inline constexpr std::uint8_t kPaused = 1;
inline constexpr std::uint8_t kForceAck = 2;
inline constexpr std::uint8_t kExtensionData = 4;

// Among the node flags of a header: Valkey, since 8.0, says that it reads messages with a short header.
// Nobody sends such to a node that does not say so.
inline constexpr std::uint16_t kReadsLightHeaders = 1u << 11;

// Bits of Skein's own flags.
inline constexpr std::uint8_t kHearsKeyEvents = 1;
inline constexpr std::uint8_t kDiskFails = 2;
inline constexpr std::uint8_t kPortIsTls = 4;
inline constexpr std::uint8_t kOffersToSign = 8;  // link_guard.h
inline constexpr std::uint8_t kAnswersPing = 16;
inline constexpr std::uint8_t kHasFunctions = 32;
inline constexpr std::uint8_t kMigratesSlots = 64;
inline constexpr std::uint8_t kReportsTie = 128;

// Bits of Seal's flags.
inline constexpr std::uint8_t kIsSigned = 1;
inline constexpr std::uint8_t kRequiresSecret = 2;

// Bits of HeldData's flags.
inline constexpr std::uint8_t kDataIsLost = 1;
inline constexpr std::uint8_t kDataIsWhole = 2;
inline constexpr std::uint8_t kDataIsCurrent = 4;
inline constexpr std::uint8_t kDataIsAhead = 8;
inline constexpr std::uint8_t kDataIsLoading = 16;
inline constexpr std::uint8_t kDataHasLastWrite = 32;
inline constexpr std::uint8_t kDataIsPlaced = 64;
inline constexpr std::uint8_t kDataIsOverdue = 128;
// Bits of Dataset's flags.
inline constexpr std::uint8_t kIsFromPrimary = 1;
inline constexpr std::uint8_t kIsCandidate = 2;
inline constexpr std::uint8_t kQualifiesNewer = 4;
// Bits of an answer about heirs.
inline constexpr std::uint8_t kKnowsHeir = 1;
inline constexpr std::uint8_t kStands = 2;
// Bits of Doubts' flags.
inline constexpr std::uint8_t kIsUnsure = 1;

template <std::size_t N>
std::uint64_t number(const Bytes<N>& bytes) {
  std::uint64_t value = 0;
  for (const char c : bytes) value = value << 8 | static_cast<std::uint8_t>(c);
  return value;
}

template <std::size_t N>
void set_number(Bytes<N>& bytes, std::uint64_t value) {
  for (std::size_t i = N; i-- > 0; value >>= 8) bytes[i] = static_cast<char>(value & 0xff);
}

template <std::size_t N>
std::string_view text(const Bytes<N>& bytes) {
  return {bytes.data(), N};
}

// `value` must fit.
template <std::size_t N>
void set_text(Bytes<N>& bytes, std::string_view value) {
  std::copy(value.begin(), value.end(), bytes.begin());
}

// The struct at the start of `bytes`, which must be long enough.
template <typename T>
const T& view(std::string_view bytes) {
  static_assert(alignof(T) == 1);
  return *reinterpret_cast<const T*>(bytes.data());
}

}  // namespace skein::wire
