// The packets of the cluster bus, as Redis 7.0 writes them: bytes to a checked view, and
// back to bytes.
//
// A packet is checked whole before anything in it is shown: lengths, counts, extension
// sums, ids, names, addresses, flags. An entry of gossip that makes no sense is the exception: it is shown
// without its id or host, and costs nobody the rest. What a packet means, and whether its sender is believed,
// is decided in cluster/node.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <skein/base/cluster_quorum.h>
#include <skein/base/failback_mode.h>
#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/bus/message_type.h>
#include <skein/cluster/topology/dataset_report.h>
#include <skein/cluster/topology/node_flags.h>
#include <skein/cluster/topology/placement.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

// The decoder truncates a longer description of an outage.
inline constexpr std::size_t kMaxOutageBytes = 1600;

inline constexpr std::size_t kHeaderBytes = 2256;
inline constexpr std::size_t kGossipBytes = 104;
inline constexpr std::size_t kMaxHostname = 255;
// An epoch grows by one with each election: a cluster that held one every microsecond since
// Redis exists would not be near. What shows a greater one is no packet.
inline constexpr std::uint64_t kMaxEpoch = std::uint64_t{1} << 56;

// A link's sender is a stranger until a member has spoken by that link.
enum class FrameSender : std::uint8_t { kMember, kStranger };

// A stranger sends heartbeats, of at most what one about a cluster of kMaxNodes takes.
inline constexpr std::size_t kMaxStrangersPacket = 2 * 1024 * 1024;

// How far the bytes received so far reach. Judged by the first few of them, so that nothing is
// kept of a packet that would be dropped when it is there.
struct Frame {
  enum class Kind : std::uint8_t {
    kNeedMore,  // ask again when `bytes` are there
    kComplete,  // the first `bytes` are one packet
    kSkip,      // a packet nobody wants: its `bytes` are to be passed over, whether they are there or not
    kTooLarge,  // more than this sender may send: close the link
    kBroken     // not this protocol, or a length no packet has: close the link
  };
  Kind kind = Kind::kNeedMore;
  std::size_t bytes = 0;
};
[[nodiscard]] Frame judge_frame(std::string_view received, FrameSender sender = FrameSender::kMember);

// Why a packet is dropped.
enum class PacketFault : std::uint8_t {
  kShort,  // less than a header, or another length than the header says
  kSignature,
  kVersion,
  kType,
  kChecksum,  // marked, and changed on the way
  kLength,    // does not fit the type, the counts or the extensions
  kSender,    // an id that is none
  kRole,      // primary and replica at once, or neither
  kAddress,
  kEpoch,  // a number no cluster reaches
  kState,
  kExtension,
  kBody
};
[[nodiscard]] std::string_view packet_fault_name(PacketFault fault);

struct GossipEntry {
  NodeId id;  // none when what stood there is no id
  std::uint32_t ping_sent_seconds = 0;
  std::uint32_t pong_received_seconds = 0;
  std::string_view ip;  // or the name it announces; empty when unknown or no host at all
  std::uint16_t port = 0;
  std::uint16_t bus_port = 0;
  std::uint16_t other_port = 0;
  NodeFlags flags;
};

struct ForgottenNode {
  NodeId id;
  std::uint64_t ban_seconds = 0;
};

// A slot of the sender that is on its way, as a primary shows its replicas.
struct ShownSlot {
  Slot slot;
  bool arrives = false;  // from `other`; else it leaves for it
  NodeId other;
  friend bool operator==(const ShownSlot&, const ShownSlot&) = default;
};

// The sender's part of its shard's data, as a primary that has started without any and its replicas tell each
// other.
struct HeldData {
  bool is_lost = false;     // of a primary: its replicas keep what they have, and one may take its place
  bool is_whole = false;    // of a replica: nothing of it is still being loaded, or was cut off
  bool is_current = false;  // of a replica: it has come from the shard's primary since this node was started
  bool is_ahead =
      false;  // of a replica: it goes on where the data of the primary end that asked (DataPosition)
  bool is_loading = false;                 // The replica cannot compare its data until it has loaded it.
  std::uint64_t keys = 0;                  // in the shard's slots
  std::optional<ReplOffset> last_write{};  // As in DataStamp. Only a replica's answer has it.
  bool is_placed = false;                  // The data is from a file that an operator has put in place.
  bool is_overdue = false;                 // The replica's primary has not served for the node timeout.
  friend bool operator==(const HeldData&, const HeldData&) = default;
};

// Up to where a primary that has just started has its data from its disk. It asks its replicas by it whether
// they have more.
struct DataPosition {
  ReplicationId history;
  ReplOffset offset;
  milliseconds running{0};  // since the primary's start
  friend bool operator==(const DataPosition&, const DataPosition&) = default;
};

// A primary that may have been replaced unheard asks with its pings, and is told with the pongs
// (rules/role_check.h).
struct HeirQuestion {
  std::uint64_t number = 0;      // the answer repeats it
  std::uint64_t electorate = 0;  // the asker's replicas and all voters, as a sum over their ids
};
struct HeirAnswer {
  std::uint64_t number = 0;
  bool knows_heir = false;  // or may know one: a claim to its slots, or another electorate
  bool stands = false;      // the one who answers may win an election at any moment
};

// The primaries that may have been replaced unheard, as far as the sender of a pong knows (rules/lease.h).
struct Doubts {
  bool is_unsure = false;         // of its own place
  std::vector<NodeId> voted_out;  // it has voted for a replica of each, and does not know who won
  friend bool operator==(const Doubts&, const Doubts&) = default;
};

// The sender's zone and host, and whether it is ready to fail back or to exchange replicas.
struct Placement {
  static constexpr std::size_t kMaxZone = 255;
  static constexpr std::size_t kMaxHost = 255;
  FailbackMode failback = FailbackMode::kNo;
  std::string_view zone;
  std::string_view host{};
  ExchangeStatus exchange{};
  NodeId released_replica{};
};

struct FitnessReport {
  Fitness sender;
  Obstacle receiver = Obstacle::kNone;  // It applies only if the receiver is the sender's replica.
};

struct FailBody {
  NodeId failed;
};
struct UpdateBody {
  NodeId node;
  Epoch config_epoch;
  std::string_view slots;  // a bitmap
};
struct PublishBody {
  std::string_view channel;
  std::string_view message;
};
struct ModuleBody {
  std::uint64_t module = 0;
  std::uint8_t type = 0;
  std::string_view payload;
};

// The header by which every packet describes its sender.
struct PacketHeader {
  MessageType type = MessageType::kPing;
  NodeId sender;
  Epoch current_epoch;
  Epoch config_epoch;  // of its primary when it is a replica
  ReplOffset offset;
  std::string_view slots;  // a bitmap; of its primary when it is a replica
  NodeId replica_of;       // none for a primary
  std::string_view ip;     // or the name it announces; empty: the address the packet came from
  std::uint16_t port = 0;
  std::uint16_t other_port = 0;
  std::uint16_t bus_port = 0;
  NodeFlags flags;
  bool state_ok = false;
  bool paused = false;  // writes are held for a manual failover
  bool forced = false;  // the vote is asked for although the primary is up
  bool understands_extensions = false;
  bool has_functions = false;  // The sender has function libraries. Only in marked packets.
  ClusterQuorum quorum = ClusterQuorum::kPrimaries;  // The sender's cluster-quorum. Only in marked packets.
  // Set in an UPDATE that tells a candidate of another owner with the same config epoch. If `forced` is set
  // too, the sender voted for that owner.
  bool reports_tie = false;
  // Clients of the sender listen to what happens to keys. Of marked packets alone.
  bool hears_key_events = false;
  bool port_is_tls = false;  // and `other_port` is without TLS. Of marked packets alone
  bool disk_fails = false;   // as a primary the sender would refuse writes. Of marked packets alone
  // This PONG on the sender's own link answers a PING that came on it. Only marked packets say so.
  bool answers_ping = false;
  bool is_witness = false;  // Only marked packets say so.
  bool rewrites_aof =
      false;  // The sender has an AOF, and is rewriting or saving. Only marked packets say so.
  // The sender sets all capability bits, as every Skein since 0.4.0 does. Only marked packets say so.
  bool has_capabilities = true;
};

// A view: it lives as long as the bytes it was decoded from.
struct Packet : PacketHeader {
  bool marked = false;        // carried Skein's checksum, and it was right
  bool is_of_valkey = false;  // 8.0 or later
  std::size_t gossip_count = 0;
  std::variant<std::monostate, FailBody, UpdateBody, PublishBody, ModuleBody> body;

  [[nodiscard]] GossipEntry gossip(std::size_t index) const;
  // A Skein broadcast omits most extensions, which must not be taken for their withdrawal. These return false
  // if the heartbeat says nothing about `shard` and `identity`, or about `dataset`, `fitness`, `outage` and
  // `fault`.
  [[nodiscard]] bool describes_identity() const { return !marked || !shard.is_none(); }
  [[nodiscard]] bool describes_state() const { return !marked || placement.has_value(); }
  // Of heartbeats. A heartbeat without one says that the sender has none.
  std::string_view hostname;
  NodeId shard;  // Redis before 7.2 sends none.
  PublicIdentity identity;
  std::optional<HeldData> held_data;
  std::optional<DataPosition> data_position;
  std::optional<DatasetReport> dataset;
  std::optional<HeirQuestion> heir_question;
  std::optional<HeirAnswer> heir_answer;
  Doubts doubts;
  std::optional<Placement> placement;
  std::optional<FitnessReport> fitness;
  std::string_view outage;       // Why the sender's shard is down, and on a second line the fix.
  std::string_view fault;        // A problem that only the sender can see, in the same format.
  std::string_view sync;         // Encoded by cluster/node/shard_record/message.h.
  std::string_view migration;    // Encoded by cluster/node/types/migration_marks.h.
  std::string_view forming;      // a question or its answer: cluster/forming/protocol.h
  std::string_view group;        // The sender's group-name.
  NodeId dissolved_by;           // The last primary of a dissolved group that the sender was in.
  std::string_view settings;     // A settings_record::Status.
  std::string_view fingerprint;  // Encoded by cluster/node/types/fingerprint.h.
  // Calls `visit(ForgottenNode)` for each node the sender wants forgotten.
  template <typename Visit>
  void for_each_forgotten(Visit&& visit) const {
    for (std::size_t at = 0; auto forgotten = next_forgotten(at);) visit(*forgotten);
  }

  // Calls `visit(ShownSlot)` for each slot of the sender that is open.
  template <typename Visit>
  void for_each_open_slot(Visit&& visit) const {
    for (OpenSlotsCursor at; auto open = next_open_slot(at);) visit(*open);
  }

  std::string_view gossip_bytes;
  std::string_view extension_bytes;

 private:
  struct OpenSlotsCursor {
    std::size_t extension = 0;  // where the next one begins
    std::string_view slots;     // what is left of the current one
    ShownSlot shown;
  };
  [[nodiscard]] std::optional<ShownSlot> next_open_slot(OpenSlotsCursor& at) const;
  [[nodiscard]] std::optional<ForgottenNode> next_forgotten(std::size_t& at) const;
};

// One whole packet, as judge_frame cut it.
[[nodiscard]] std::variant<Packet, PacketFault> decode_packet(std::string_view bytes);
// The sender that a packet names, whatever else is wrong with the packet; none when it names nobody.
[[nodiscard]] NodeId sender_of(std::string_view bytes);

// Encoding. Every packet is marked with a checksum in header bytes Redis ignores, unless
// `mark` says no.
struct Extensions {
  std::string_view hostname;  // empty: none
  std::span<const ForgottenNode> forgotten;
  std::span<const ShownSlot> open_slots;
  std::optional<HeldData> held_data = std::nullopt;
  std::optional<DataPosition> data_position = std::nullopt;
  std::optional<HeirQuestion> heir_question{};
  std::optional<HeirAnswer> heir_answer{};
  Doubts doubts{};
  NodeId shard{};
  PublicIdentity identity{};
  std::string_view forming{};
  std::string_view group{};
  NodeId dissolved_by{};
  std::optional<Placement> placement{};
  std::string_view valkey_zone{};  // Valkey 9.1 takes the zone in an extension of its own.
  std::string_view outage{};
  std::string_view fault{};
  std::string_view sync{};
  bool sync_has_claims = false;  // `sync` then goes into an extension with a different number.
  std::string_view migration{};
  std::string_view settings{};
  std::string_view fingerprint{};
  std::optional<DatasetReport> dataset{};
  std::optional<FitnessReport> fitness{};
};
// `header.type` is PING, PONG or MEET.
[[nodiscard]] std::string encode_heartbeat(const PacketHeader& header, std::span<const GossipEntry> gossip,
                                           const Extensions& extensions, bool mark = true);
// Types without a body: votes and the start of a manual failover.
[[nodiscard]] std::string encode_bare(const PacketHeader& header, bool mark = true);
[[nodiscard]] std::string encode_fail(const PacketHeader& header, const NodeId& failed, bool mark = true);
[[nodiscard]] std::string encode_update(const PacketHeader& header, const UpdateBody& update,
                                        bool mark = true);
// `header.type` is PUBLISH or PUBLISHSHARD.
[[nodiscard]] std::string encode_publish(const PacketHeader& header, const PublishBody& publish,
                                         bool mark = true);
[[nodiscard]] std::string encode_module(const PacketHeader& header, const ModuleBody& body, bool mark = true);

// A hostname for cluster-announce-hostname: letters, digits, hyphens and dots, at most kMaxHostname.
[[nodiscard]] bool is_hostname(std::string_view text);

}  // namespace skein
