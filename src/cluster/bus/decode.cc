// Bytes from a link to a checked packet.
#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include <skein/base/assert.h>
#include <skein/base/checksums.h>
#include <skein/base/host_text.h>
#include <skein/base/text.h>
#include <skein/cluster/bus/message_batch.h>
#include <skein/cluster/bus/packet.h>

#include "wire_format.h"

namespace skein {

namespace {

DatasetReport decode_dataset(const wire::Dataset& value) {
  const auto id = [](const auto& field) {
    return ReplicationId::parse(wire::text(field)).value_or(ReplicationId{});
  };
  const auto offset = [](const auto& field) {
    return ReplOffset{static_cast<std::int64_t>(wire::number(field))};
  };
  const std::uint64_t flags = wire::number(value.flags);
  return {.stamp = {id(value.id), offset(value.offset), offset(value.last_write)},
          .former_id = id(value.former_id),
          .is_from_primary = (flags & wire::kIsFromPrimary) != 0,
          .is_candidate = (flags & wire::kIsCandidate) != 0,
          .qualifies_newer = (flags & wire::kQualifiesNewer) != 0};
}

// A channel and a message are each at most what a client can send (proto-max-bulk-len), and
// a heartbeat at most its 65,535 entries with generous extensions.
constexpr std::uint64_t kMaxPublish = kHeaderBytes + (std::uint64_t{1} << 30);
constexpr std::uint64_t kMaxExtensions = 1u << 20;
constexpr std::uint64_t kMaxHeartbeat = kHeaderBytes + 65535 * kGossipBytes + kMaxExtensions;
constexpr std::size_t kFrameHead = 16;  // up to where the type is known

bool is_zeros(std::string_view bytes) {
  return std::all_of(bytes.begin(), bytes.end(), [](char c) { return c == '\0'; });
}

// The text before the first NUL; nothing when there is none.
std::optional<std::string_view> terminated(std::string_view field) {
  const auto end = field.find('\0');
  if (end == std::string_view::npos) return std::nullopt;
  return field.substr(0, end);
}

// The text of such a field, empty where none is announced; nothing when no host is called so.
std::optional<std::string_view> parse_host(std::string_view field) {
  const auto host = terminated(field);
  if (!host || (!host->empty() && !is_host(*host))) return std::nullopt;
  return host;
}

// Other programs leave zeros in the mark's place. Taken for one of theirs, a packet would be believed with
// whatever else is damaged in it.
bool has_damaged_mark(const wire::Header& header) {
  constexpr int kMostBits = 4;
  int differing = 0;
  for (std::size_t i = 0; i < wire::kSkeinMark.size(); ++i)
    differing += std::popcount(static_cast<std::uint8_t>(header.mark[i] ^ wire::kSkeinMark[i]));
  return differing <= kMostBits;
}

bool is_checksum_right(std::string_view bytes, const wire::Header& header) {
  constexpr std::size_t kAt = offsetof(wire::Header, checksum);
  constexpr std::string_view kBlank{"\0\0\0\0", 4};
  std::uint32_t sum = crc32c(0, bytes.substr(0, kAt));
  sum = crc32c(sum, kBlank);
  sum = crc32c(sum, bytes.substr(kAt + kBlank.size()));
  return sum == wire::number(header.checksum);
}

std::optional<PacketFault> check_header(const wire::Header& wire_header, Packet& packet) {
  const auto sender = NodeId::parse(wire::text(wire_header.sender));
  if (!sender || sender->is_none()) return PacketFault::kSender;
  packet.sender = *sender;

  packet.current_epoch = {wire::number(wire_header.current_epoch)};
  packet.config_epoch = {wire::number(wire_header.config_epoch)};
  if (packet.current_epoch.value > kMaxEpoch || packet.config_epoch.value > kMaxEpoch)
    return PacketFault::kEpoch;
  const std::uint64_t offset = wire::number(wire_header.offset);
  if (offset >> 63 != 0) return PacketFault::kEpoch;
  packet.offset = {static_cast<std::int64_t>(offset)};

  packet.flags = NodeFlags::from_wire(static_cast<std::uint16_t>(wire::number(wire_header.flags)));
  packet.is_of_valkey = (wire::number(wire_header.flags) & wire::kReadsLightHeaders) != 0;
  if (packet.flags.has(NodeFlag::kPrimary) == packet.flags.has(NodeFlag::kReplica)) return PacketFault::kRole;
  const auto replica_of = wire::text(wire_header.replica_of);
  if (!is_zeros(replica_of)) {
    const auto primary = NodeId::parse(replica_of);
    if (!primary || !packet.flags.has(NodeFlag::kReplica) || *primary == packet.sender)
      return PacketFault::kRole;
    packet.replica_of = *primary;
  }

  const auto host = parse_host(wire::text(wire_header.ip));
  packet.port = static_cast<std::uint16_t>(wire::number(wire_header.port));
  packet.other_port = static_cast<std::uint16_t>(wire::number(wire_header.other_port));
  packet.bus_port = static_cast<std::uint16_t>(wire::number(wire_header.bus_port));
  if (!host || packet.bus_port == 0) return PacketFault::kAddress;
  packet.ip = *host;

  const std::uint64_t state = wire::number(wire_header.state);
  if (state > 1) return PacketFault::kState;
  packet.state_ok = state == 0;
  const auto flags = static_cast<std::uint8_t>(wire_header.message_flags[0]);
  packet.paused = (flags & wire::kPaused) != 0;
  const auto quorum_flags = static_cast<std::uint8_t>(wire_header.message_flags[2]);
  packet.quorum = packet.marked && (quorum_flags & wire::kWantsNodeQuorum) != 0 ? ClusterQuorum::kNodes
                                                                                : ClusterQuorum::kPrimaries;
  packet.is_witness = packet.marked && (quorum_flags & wire::kIsWitness) != 0;
  packet.rewrites_aof = packet.marked && (quorum_flags & wire::kRewritesAof) != 0;
  // This is the newest capability bit, so it implies the others.
  packet.has_capabilities = packet.marked && (quorum_flags & wire::kReadsBatches) != 0;
  packet.forced = (flags & wire::kForceAck) != 0;
  packet.understands_extensions = (flags & wire::kExtensionData) != 0;
  packet.slots = wire::text(wire_header.slots);
  return std::nullopt;
}

bool are_open_slots_sound(std::string_view value) {
  if (value.size() < sizeof(wire::OpenSlots)) return false;
  const auto& head = wire::view<wire::OpenSlots>(value);
  const std::uint64_t bytes = wire::number(head.count) * sizeof(wire::Bytes<2>);
  value.remove_prefix(sizeof(head));
  if (bytes > value.size() || value.size() - bytes >= 8) return false;
  if (!NodeId::parse(wire::text(head.other)) || wire::number(head.arrives) > 1) return false;
  for (value = value.substr(0, bytes); !value.empty(); value.remove_prefix(2)) {
    if (wire::number(wire::view<wire::Bytes<2>>(value)) >= kSlotCount) return false;
  }
  return true;
}

std::optional<Placement> decode_placement(std::string_view value) {
  if (value.size() < sizeof(wire::Placement)) return std::nullopt;
  const auto& head = wire::view<wire::Placement>(value);
  const std::string_view zone = value.substr(sizeof(head), wire::number(head.zone_length));
  if (zone.size() != wire::number(head.zone_length)) return std::nullopt;
  const auto mode = static_cast<FailbackMode>(wire::number(head.failback));
  // A mode of a later version counts as none.
  Placement placement{mode <= FailbackMode::kYes ? mode : FailbackMode::kNo, zone};
  // Skein 0.1.0 sends no tail. Its padding reads as a tail with default values.
  value.remove_prefix(sizeof(head) + zone.size());
  if (value.size() < sizeof(wire::PlacementTail)) return placement;
  const auto& tail = wire::view<wire::PlacementTail>(value);
  value.remove_prefix(sizeof(tail));
  const std::size_t host_length = wire::number(tail.host_length);
  const std::size_t released_length = wire::number(tail.released_length);
  if (value.size() < host_length + released_length) return std::nullopt;
  placement.host = value.substr(0, host_length);
  placement.released_replica = NodeId::parse(value.substr(host_length, released_length)).value_or(NodeId{});
  using State = ExchangeStatus::State;
  const auto state = static_cast<State>(wire::number(tail.exchange_state));
  placement.exchange = {state <= State::kReady ? state : State::kBusy,
                        static_cast<std::uint8_t>(wire::number(tail.min_replicas)),
                        wire::number(tail.has_lent) != 0};
  return placement;
}

std::optional<Doubts> decode_doubts(std::string_view value) {
  if (value.size() < sizeof(wire::Doubts)) return std::nullopt;
  const auto& head = wire::view<wire::Doubts>(value);
  const std::uint64_t bytes = wire::number(head.count) * NodeId::kSize;
  value.remove_prefix(sizeof(head));
  if (bytes > value.size()) return std::nullopt;
  Doubts doubts{.is_unsure = (wire::number(head.flags) & wire::kIsUnsure) != 0};
  for (value = value.substr(0, bytes); !value.empty(); value.remove_prefix(NodeId::kSize)) {
    const auto id = NodeId::parse(value.substr(0, NodeId::kSize));
    if (!id) return std::nullopt;
    doubts.voted_out.push_back(*id);
  }
  return doubts;
}

// A malformed value is ignored, because nothing in the protocol depends on it.
void decode_identity(wire::Extension type, std::string_view value, Packet& packet) {
  PublicIdentity& identity = packet.identity;
  const std::string_view text = terminated(value).value_or("");
  if (type == wire::Extension::kNodeName) identity.name = text.substr(0, PublicIdentity::kMaxName);
  if ((!packet.marked && !packet.is_of_valkey) || value.size() < 2) return;
  const auto port = static_cast<std::uint16_t>(wire::number(wire::view<wire::Bytes<2>>(value)));
  if (type == wire::Extension::kClientIpv4 && is_ip_address(text)) identity.ipv4 = text;
  if (type == wire::Extension::kClientIpv6 && is_ip_address(text)) identity.ipv6 = text;
  if (type == wire::Extension::kClientPort) identity.port = port;
  if (type == wire::Extension::kClientTlsPort) identity.tls_port = port;
  if (type == wire::Extension::kValkeyZone && packet.is_of_valkey)
    packet.placement = Placement{.zone = text.substr(0, Placement::kMaxZone)};
}

// `open_slots` counts those of all extensions of the packet.
bool check_extension(std::uint64_t type, std::string_view value, Packet& packet, std::uint64_t& open_slots) {
  if (type == static_cast<std::uint16_t>(wire::Extension::kHostname)) {
    const auto name = terminated(value);
    if (!name || !is_hostname(*name)) return false;
    packet.hostname = *name;
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kForgotten)) {
    if (value.size() != sizeof(wire::Forgotten)) return false;
    return NodeId::parse(wire::text(wire::view<wire::Forgotten>(value).id)).has_value();
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kShardId)) {
    packet.shard = NodeId::parse(value).value_or(NodeId{});
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kOpenSlots)) {
    if (!are_open_slots_sound(value)) return false;
    open_slots += wire::number(wire::view<wire::OpenSlots>(value).count);
    return open_slots <= kSlotCount;  // each is on its way once
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kHeldData)) {
    if (value.size() < sizeof(wire::HeldData)) return false;
    const auto& held = wire::view<wire::HeldData>(value);
    const std::uint64_t flags = wire::number(held.flags);
    packet.held_data = HeldData{.is_lost = (flags & wire::kDataIsLost) != 0,
                                .is_whole = (flags & wire::kDataIsWhole) != 0,
                                .is_current = (flags & wire::kDataIsCurrent) != 0,
                                .is_ahead = (flags & wire::kDataIsAhead) != 0,
                                .is_loading = (flags & wire::kDataIsLoading) != 0,
                                .keys = wire::number(held.keys),
                                .is_placed = (flags & wire::kDataIsPlaced) != 0,
                                .is_overdue = (flags & wire::kDataIsOverdue) != 0};
    if ((flags & wire::kDataHasLastWrite) != 0)
      packet.held_data->last_write = ReplOffset{static_cast<std::int64_t>(wire::number(held.last_write))};
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kDataPosition)) {
    if (value.size() < sizeof(wire::DataPosition)) return false;
    const auto& place = wire::view<wire::DataPosition>(value);
    const auto history = ReplicationId::parse(wire::text(place.history));
    if (!history) return false;
    const std::uint64_t offset = wire::number(place.offset);
    const std::uint64_t running = wire::number(place.running_ms);
    constexpr std::uint64_t kMaxPosition = std::uint64_t{1} << 62;
    if (offset > kMaxPosition || running > kMaxPosition) return false;
    packet.data_position = {*history, ReplOffset{static_cast<std::int64_t>(offset)},
                            milliseconds{static_cast<std::int64_t>(running)}};
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kDataset)) {
    if (value.size() < sizeof(wire::Dataset)) return false;
    packet.dataset = decode_dataset(wire::view<wire::Dataset>(value));
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kHeirQuestion)) {
    if (value.size() < sizeof(wire::HeirQuestion)) return false;
    const auto& question = wire::view<wire::HeirQuestion>(value);
    packet.heir_question = {wire::number(question.number), wire::number(question.electorate)};
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kHeirAnswer)) {
    if (value.size() < sizeof(wire::HeirAnswer)) return false;
    const auto& answer = wire::view<wire::HeirAnswer>(value);
    const auto flags = static_cast<std::uint8_t>(answer.flags[0]);
    packet.heir_answer = {wire::number(answer.number), (flags & wire::kKnowsHeir) != 0,
                          (flags & wire::kStands) != 0};
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kDoubts)) {
    auto doubts = decode_doubts(value);
    if (!doubts) return false;
    packet.doubts = std::move(*doubts);
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kPlacement)) {
    packet.placement = decode_placement(value);
    return packet.placement.has_value();
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kSettings)) {
    packet.settings = value;
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kFingerprint)) {
    packet.fingerprint = value;
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kDiscovery)) {
    if (value.size() < sizeof(wire::Discovery)) return false;
    const auto& discovery = wire::view<wire::Discovery>(value);
    packet.identity.discovery_port = static_cast<std::uint16_t>(wire::number(discovery.port));
    packet.identity.is_unlisted = wire::number(discovery.is_unlisted) != 0;
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kFitness)) {
    if (value.size() < sizeof(wire::Fitness)) return false;
    const auto& fitness = wire::view<wire::Fitness>(value);
    packet.fitness = {{decode_obstacle(wire::number(fitness.obstacle)),
                       wire::number(fitness.would_not_restart) != 0},
                      decode_obstacle(wire::number(fitness.obstacle_of_receiver))};
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kOutage)) {
    packet.outage = value.substr(0, std::min(value.find('\0'), kMaxOutageBytes));
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kFault)) {
    packet.fault = value.substr(0, std::min(value.find('\0'), kMaxOutageBytes));
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kGroup)) {
    std::string_view words = value.substr(0, value.find('\0'));
    packet.group = take_until(' ', words);
    packet.dissolved_by = NodeId::parse(take_until(' ', words)).value_or(NodeId{});
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kForming)) {
    packet.forming = value.substr(0, value.find('\0'));
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kSync) ||
             type == static_cast<std::uint16_t>(wire::Extension::kSyncWithClaims)) {
    packet.sync = value.substr(0, value.find('\0'));
  } else if (type == static_cast<std::uint16_t>(wire::Extension::kMigration)) {
    packet.migration = value.substr(0, value.find('\0'));
  } else if (type <= static_cast<std::uint16_t>(wire::Extension::kValkeyZone)) {
    decode_identity(static_cast<wire::Extension>(type), value, packet);
  }
  return true;  // an extension of a later version
}

std::optional<PacketFault> check_heartbeat(std::string_view body, std::size_t extensions, Packet& packet) {
  const std::size_t gossip_bytes = packet.gossip_count * kGossipBytes;
  if (body.size() < gossip_bytes) return PacketFault::kLength;
  packet.gossip_bytes = body.substr(0, gossip_bytes);
  packet.extension_bytes = body.substr(gossip_bytes);

  std::string_view rest = packet.extension_bytes;
  std::uint64_t open_slots = 0;
  for (std::size_t i = 0; i < extensions; ++i) {
    if (rest.size() < sizeof(wire::ExtensionHead)) return PacketFault::kLength;
    const auto& head = wire::view<wire::ExtensionHead>(rest);
    const std::uint64_t length = wire::number(head.length);
    if (length < sizeof(head) || length % 8 != 0 || length > rest.size()) return PacketFault::kLength;
    const auto value = rest.substr(sizeof(head), length - sizeof(head));
    if (!check_extension(wire::number(head.type), value, packet, open_slots)) return PacketFault::kExtension;
    rest.remove_prefix(length);
  }
  if (!rest.empty()) return PacketFault::kLength;
  return std::nullopt;
}

std::optional<PacketFault> check_publish(std::string_view body, Packet& packet) {
  if (body.size() < sizeof(wire::PublishHead)) return PacketFault::kLength;
  const auto& head = wire::view<wire::PublishHead>(body);
  const std::uint64_t channel = wire::number(head.channel_length);
  const std::uint64_t message = wire::number(head.message_length);
  body.remove_prefix(sizeof(head));
  if (channel + message != body.size()) return PacketFault::kLength;
  packet.body = PublishBody{body.substr(0, channel), body.substr(channel)};
  return std::nullopt;
}

std::optional<PacketFault> check_update(std::string_view body, Packet& packet) {
  if (body.size() != sizeof(wire::Update)) return PacketFault::kLength;
  const auto& update = wire::view<wire::Update>(body);
  const auto node = NodeId::parse(wire::text(update.node));
  const std::uint64_t epoch = wire::number(update.config_epoch);
  if (!node) return PacketFault::kBody;
  if (epoch > kMaxEpoch) return PacketFault::kEpoch;
  packet.body = UpdateBody{*node, {epoch}, wire::text(update.slots)};
  return std::nullopt;
}

std::optional<PacketFault> check_module(std::string_view body, Packet& packet) {
  if (body.size() < sizeof(wire::ModuleHead)) return PacketFault::kLength;
  const auto& head = wire::view<wire::ModuleHead>(body);
  const auto payload = body.substr(sizeof(head));
  if (wire::number(head.length) != payload.size()) return PacketFault::kLength;
  packet.body = ModuleBody{wire::number(head.module), static_cast<std::uint8_t>(head.type[0]), payload};
  return std::nullopt;
}

std::optional<PacketFault> check_body(std::string_view body, std::size_t extensions, Packet& packet) {
  switch (packet.type) {
    case MessageType::kPing:
    case MessageType::kPong:
    case MessageType::kMeet: return check_heartbeat(body, extensions, packet);
    case MessageType::kFail: {
      if (body.size() != NodeId::kSize) return PacketFault::kLength;
      const auto failed = NodeId::parse(body);
      if (!failed) return PacketFault::kBody;
      packet.body = FailBody{*failed};
      return std::nullopt;
    }
    case MessageType::kPublish:
    case MessageType::kPublishShard: return check_publish(body, packet);
    case MessageType::kUpdate: return check_update(body, packet);
    case MessageType::kModule: return check_module(body, packet);
    case MessageType::kAuthRequest:
    case MessageType::kAuthAck:
    case MessageType::kMfStart:
      if (!body.empty()) return PacketFault::kLength;
      return std::nullopt;
  }
  return PacketFault::kType;
}

bool is_message_type(std::uint64_t type) {
  return type == static_cast<std::uint16_t>(MessageType::kPublish) ||
         type == static_cast<std::uint16_t>(MessageType::kPublishShard) ||
         type == static_cast<std::uint16_t>(MessageType::kModule);
}

// Whether a packet of this type and number of gossip entries can be as long as it says. One of a type
// nobody knows is no use however long it is.
bool has_length_of_type(std::uint64_t type, std::uint64_t length, std::uint64_t gossip_count) {
  if (type >= kMessageTypes) return false;
  const std::uint64_t body = length - kHeaderBytes;
  switch (static_cast<MessageType>(type)) {
    case MessageType::kPing:
    case MessageType::kPong:
    case MessageType::kMeet:
      return body >= gossip_count * kGossipBytes && body <= gossip_count * kGossipBytes + kMaxExtensions;
    case MessageType::kFail: return body == NodeId::kSize;
    case MessageType::kUpdate: return body == sizeof(wire::Update);
    case MessageType::kAuthRequest:
    case MessageType::kAuthAck:
    case MessageType::kMfStart: return body == 0;
    case MessageType::kPublish:
    case MessageType::kPublishShard: return body >= sizeof(wire::PublishHead);
    case MessageType::kModule: return body >= sizeof(wire::ModuleHead);
  }
  return false;
}

Frame check_batch_frame(std::string_view received, FrameSender sender) {
  using Kind = Frame::Kind;
  if (received.size() < sizeof(wire::BatchHead)) return {Kind::kNeedMore, sizeof(wire::BatchHead)};
  const std::uint64_t length = wire::number(wire::view<wire::BatchHead>(received).total_length);
  if (length <= sizeof(wire::BatchHead) || length > kMaxPublish) return {Kind::kBroken, 0};
  if (sender == FrameSender::kStranger)
    return {length > kMaxStrangersPacket ? Kind::kTooLarge : Kind::kSkip, length};
  return {received.size() < length ? Kind::kNeedMore : Kind::kComplete, length};
}

}  // namespace

Frame judge_frame(std::string_view received, FrameSender sender) {
  using Kind = Frame::Kind;
  if (is_message_batch(received)) return check_batch_frame(received, sender);
  const auto head = received.substr(0, wire::kSignature.size());
  if (head != wire::kSignature.substr(0, head.size())) return {Kind::kBroken, 0};
  if (received.size() < kFrameHead) return {Kind::kNeedMore, kFrameHead};
  wire::Bytes<4> length_bytes;
  wire::Bytes<2> type_bytes;
  wire::Bytes<2> count_bytes;
  std::memcpy(length_bytes.data(), received.data() + offsetof(wire::Header, total_length), 4);
  std::memcpy(type_bytes.data(), received.data() + offsetof(wire::Header, type), 2);
  std::memcpy(count_bytes.data(), received.data() + offsetof(wire::Header, count), 2);
  const std::uint64_t length = wire::number(length_bytes);
  const std::uint64_t type = wire::number(type_bytes);
  const bool is_message = is_message_type(type);
  if (length < kHeaderBytes || length > (is_message ? kMaxPublish : kMaxHeartbeat)) return {Kind::kBroken, 0};
  if (sender == FrameSender::kStranger) {
    if (length > kMaxStrangersPacket) return {Kind::kTooLarge, length};
    // A member that cannot connect to this node sends its MODULE packets on the link that this node opened.
    if (is_message && type != static_cast<std::uint16_t>(MessageType::kModule)) return {Kind::kSkip, length};
  }
  if (!has_length_of_type(type, length, wire::number(count_bytes))) return {Kind::kSkip, length};
  if (received.size() < length) return {Kind::kNeedMore, length};
  return {Kind::kComplete, length};
}

std::variant<Packet, PacketFault> decode_packet(std::string_view bytes) {
  if (bytes.size() < kHeaderBytes) return PacketFault::kShort;
  const auto& header = wire::view<wire::Header>(bytes);
  if (wire::text(header.signature) != wire::kSignature) return PacketFault::kSignature;
  if (wire::number(header.total_length) != bytes.size()) return PacketFault::kShort;
  if (wire::number(header.version) != wire::kVersion) return PacketFault::kVersion;
  const std::uint64_t type = wire::number(header.type);
  if (type >= kMessageTypes) return PacketFault::kType;

  Packet packet;
  packet.type = static_cast<MessageType>(type);
  packet.marked = wire::text(header.mark) == wire::kSkeinMark;
  const auto own_flags = static_cast<std::uint8_t>(packet.marked ? header.own_flags[0] : 0);
  packet.hears_key_events = (own_flags & wire::kHearsKeyEvents) != 0;
  packet.has_functions = (own_flags & wire::kHasFunctions) != 0;
  packet.reports_tie = (own_flags & wire::kReportsTie) != 0;
  packet.port_is_tls = (own_flags & wire::kPortIsTls) != 0;
  packet.answers_ping = (own_flags & wire::kAnswersPing) != 0;
  packet.disk_fails = (own_flags & wire::kDiskFails) != 0;
  if (packet.marked ? !is_checksum_right(bytes, header) : has_damaged_mark(header))
    return PacketFault::kChecksum;
  if (const auto fault = check_header(header, packet)) return *fault;
  if (is_heartbeat(packet.type)) packet.gossip_count = wire::number(header.count);
  // Without the flag there are none, whatever the number says.
  const std::size_t extensions = packet.understands_extensions ? wire::number(header.extensions) : 0;
  if (const auto fault = check_body(bytes.substr(kHeaderBytes), extensions, packet)) return *fault;
  return packet;
}

NodeId sender_of(std::string_view bytes) {
  if (bytes.size() < kHeaderBytes) return {};
  return NodeId::parse(wire::text(wire::view<wire::Header>(bytes).sender)).value_or(NodeId{});
}

GossipEntry Packet::gossip(std::size_t index) const {
  SKEIN_ASSERT(index < gossip_count);
  const auto& entry = wire::view<wire::Gossip>(gossip_bytes.substr(index * kGossipBytes));
  const auto u16 = [](const auto& field) { return static_cast<std::uint16_t>(wire::number(field)); };
  GossipEntry result;
  result.id = NodeId::parse(wire::text(entry.id)).value_or(NodeId{});
  result.ping_sent_seconds = static_cast<std::uint32_t>(wire::number(entry.ping_sent));
  result.pong_received_seconds = static_cast<std::uint32_t>(wire::number(entry.pong_received));
  result.ip = parse_host(wire::text(entry.ip)).value_or(std::string_view());
  result.port = u16(entry.port);
  result.bus_port = u16(entry.bus_port);
  result.other_port = u16(entry.other_port);
  result.flags = NodeFlags::from_wire(u16(entry.flags));
  return result;
}

std::optional<ForgottenNode> Packet::next_forgotten(std::size_t& at) const {
  while (at < extension_bytes.size()) {
    const auto rest = extension_bytes.substr(at);
    const auto& head = wire::view<wire::ExtensionHead>(rest);
    at += wire::number(head.length);
    if (wire::number(head.type) != static_cast<std::uint16_t>(wire::Extension::kForgotten)) continue;
    const auto& forgotten = wire::view<wire::Forgotten>(rest.substr(sizeof(head)));
    return ForgottenNode{*NodeId::parse(wire::text(forgotten.id)), wire::number(forgotten.ban_seconds)};
  }
  return std::nullopt;
}

std::optional<ShownSlot> Packet::next_open_slot(OpenSlotsCursor& at) const {
  while (at.slots.empty()) {
    if (at.extension >= extension_bytes.size()) return std::nullopt;
    const auto rest = extension_bytes.substr(at.extension);
    const auto& head = wire::view<wire::ExtensionHead>(rest);
    at.extension += wire::number(head.length);
    if (wire::number(head.type) != static_cast<std::uint16_t>(wire::Extension::kOpenSlots)) continue;
    const auto& open = wire::view<wire::OpenSlots>(rest.substr(sizeof(head)));
    at.shown.other = *NodeId::parse(wire::text(open.other));
    at.shown.arrives = wire::number(open.arrives) != 0;
    at.slots = rest.substr(sizeof(head) + sizeof(open), wire::number(open.count) * sizeof(wire::Bytes<2>));
  }
  at.shown.slot = Slot{static_cast<std::uint16_t>(wire::number(wire::view<wire::Bytes<2>>(at.slots)))};
  at.slots.remove_prefix(sizeof(wire::Bytes<2>));
  return at.shown;
}

std::string_view packet_fault_name(PacketFault fault) {
  switch (fault) {
    case PacketFault::kShort: return "wrong total length";
    case PacketFault::kSignature: return "wrong signature";
    case PacketFault::kVersion: return "unknown protocol version";
    case PacketFault::kType: return "unknown type";
    case PacketFault::kChecksum: return "wrong checksum";
    case PacketFault::kLength: return "length does not fit the contents";
    case PacketFault::kSender: return "malformed sender id";
    case PacketFault::kRole: return "contradictory role";
    case PacketFault::kAddress: return "malformed address";
    case PacketFault::kEpoch: return "impossible epoch or offset";
    case PacketFault::kState: return "unknown cluster state";
    case PacketFault::kExtension: return "malformed extension";
    case PacketFault::kBody: return "malformed body";
  }
  return "unknown";
}

std::string_view message_type_name(MessageType type) {
  switch (type) {
    case MessageType::kPing: return "ping";
    case MessageType::kPong: return "pong";
    case MessageType::kMeet: return "meet";
    case MessageType::kFail: return "fail";
    case MessageType::kPublish: return "publish";
    case MessageType::kAuthRequest: return "auth-req";
    case MessageType::kAuthAck: return "auth-ack";
    case MessageType::kUpdate: return "update";
    case MessageType::kMfStart: return "mfstart";
    case MessageType::kModule: return "module";
    case MessageType::kPublishShard: return "publishshard";
  }
  return "unknown";
}

bool is_hostname(std::string_view text) {
  return text.size() <= kMaxHostname && std::all_of(text.begin(), text.end(), [](char c) {
           return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' ||
                  c == '.';
         });
}

}  // namespace skein
