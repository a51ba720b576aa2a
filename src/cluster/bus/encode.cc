// Packets to bytes for a link.
#include <algorithm>

#include <skein/base/assert.h>
#include <skein/base/checksums.h>
#include <skein/cluster/bus/packet.h>
#include <skein/cluster/topology/slot_bitmap.h>

#include "wire_format.h"

namespace skein {

namespace {

wire::Dataset encode_dataset(const DatasetReport& report) {
  wire::Dataset value{};
  wire::set_text(value.id, report.stamp.id.view());
  wire::set_text(value.former_id, report.former_id.view());
  wire::set_number(value.flags, (report.is_from_primary ? wire::kIsFromPrimary : 0U) |
                                    (report.is_candidate ? wire::kIsCandidate : 0U) |
                                    (report.qualifies_newer ? wire::kQualifiesNewer : 0U));
  wire::set_number(value.offset, static_cast<std::uint64_t>(report.stamp.offset.value));
  wire::set_number(value.last_write, static_cast<std::uint64_t>(report.stamp.last_write.value));
  return value;
}

template <typename T>
T& writable(std::string& bytes, std::size_t at = 0) {
  return *reinterpret_cast<T*>(bytes.data() + at);
}

template <typename T>
void append_struct(std::string& bytes, const T& part) {
  bytes.append(reinterpret_cast<const char*>(&part), sizeof(part));
}

std::string begin_packet(const PacketHeader& from, std::size_t body_bytes) {
  std::string bytes;
  bytes.reserve(kHeaderBytes + body_bytes);
  bytes.resize(kHeaderBytes);
  auto& header = writable<wire::Header>(bytes);
  wire::set_text(header.signature, wire::kSignature);
  wire::set_number(header.version, wire::kVersion);
  wire::set_number(header.type, static_cast<std::uint16_t>(from.type));
  wire::set_number(header.port, from.port);
  wire::set_number(header.other_port, from.other_port);
  wire::set_number(header.bus_port, from.bus_port);
  wire::set_number(header.current_epoch, from.current_epoch.value);
  wire::set_number(header.config_epoch, from.config_epoch.value);
  wire::set_number(header.offset, static_cast<std::uint64_t>(from.offset.value));
  wire::set_text(header.sender, from.sender.view());
  SKEIN_ASSERT(from.slots.size() == SlotBitmap::kBytes || from.slots.empty());
  wire::set_text(header.slots, from.slots);
  if (!from.replica_of.is_none()) wire::set_text(header.replica_of, from.replica_of.view());
  SKEIN_ASSERT(from.ip.size() < header.ip.size());
  wire::set_text(header.ip, from.ip);
  wire::set_number(header.flags, from.flags.wire());
  wire::set_number(header.state, from.state_ok ? 0 : 1);
  unsigned flags = 0;
  if (from.paused) flags |= wire::kPaused;
  if (from.forced) flags |= wire::kForceAck;
  if (from.understands_extensions) flags |= wire::kExtensionData;
  header.message_flags[0] = static_cast<char>(flags);
  header.message_flags[2] = static_cast<char>(
      (from.has_capabilities ? wire::kSupportsNodeQuorum : 0) | (from.is_witness ? wire::kIsWitness : 0) |
      (from.rewrites_aof ? wire::kRewritesAof : 0) | (from.has_capabilities ? wire::kReadsBatches : 0) |
      (from.quorum == ClusterQuorum::kNodes ? wire::kWantsNodeQuorum : 0));
  header.own_flags[0] = static_cast<char>(
      (from.hears_key_events ? wire::kHearsKeyEvents : 0) | (from.disk_fails ? wire::kDiskFails : 0) |
      (from.port_is_tls ? wire::kPortIsTls : 0) | (from.answers_ping ? wire::kAnswersPing : 0) |
      (from.has_functions ? wire::kHasFunctions : 0) | (from.has_capabilities ? wire::kMigratesSlots : 0) |
      (from.reports_tie ? wire::kReportsTie : 0));
  return bytes;
}

std::string finish_packet(std::string bytes, bool mark) {
  auto& header = writable<wire::Header>(bytes);
  wire::set_number(header.total_length, bytes.size());
  if (mark) {
    wire::set_text(header.mark, wire::kSkeinMark);
    wire::set_number(header.checksum, crc32c(0, bytes));  // over zeros in its own place
  } else {
    header.message_flags[2] = 0;
  }
  return bytes;
}

void append_gossip(std::string& bytes, const GossipEntry& from) {
  wire::Gossip entry{};
  wire::set_text(entry.id, from.id.view());
  wire::set_number(entry.ping_sent, from.ping_sent_seconds);
  wire::set_number(entry.pong_received, from.pong_received_seconds);
  SKEIN_ASSERT(from.ip.size() < entry.ip.size());
  wire::set_text(entry.ip, from.ip);
  wire::set_number(entry.port, from.port);
  wire::set_number(entry.bus_port, from.bus_port);
  wire::set_number(entry.flags, from.flags.wire());
  wire::set_number(entry.other_port, from.other_port);
  append_struct(bytes, entry);
}

// Room for the value is filled up with zeros to a multiple of eight.
void append_extension(std::string& bytes, wire::Extension type, std::string_view value) {
  const std::size_t padded = (value.size() + 7) / 8 * 8;
  wire::ExtensionHead head{};
  wire::set_number(head.length, sizeof(head) + padded);
  wire::set_number(head.type, static_cast<std::uint16_t>(type));
  append_struct(bytes, head);
  bytes.append(value);
  bytes.append(padded - value.size(), '\0');
}

// One extension for each run of slots with the same other end.
std::size_t append_open_slots(std::string& bytes, std::span<const ShownSlot> open) {
  std::size_t count = 0;
  while (!open.empty()) {
    const ShownSlot& first = open.front();
    const auto end = std::find_if(open.begin(), open.end(), [&](const ShownSlot& slot) {
      return slot.arrives != first.arrives || slot.other != first.other;
    });
    const auto run = static_cast<std::size_t>(end - open.begin());
    wire::OpenSlots head{};
    wire::set_text(head.other, first.other.view());
    wire::set_number(head.arrives, first.arrives ? 1 : 0);
    wire::set_number(head.count, run);
    std::string value(reinterpret_cast<const char*>(&head), sizeof(head));
    for (const ShownSlot& shown : open.first(run)) {
      wire::Bytes<2> slot{};
      wire::set_number(slot, shown.slot.value);
      value.append(slot.data(), slot.size());
    }
    append_extension(bytes, wire::Extension::kOpenSlots, value);
    open = open.subspan(run);
    ++count;
  }
  return count;
}

template <typename T>
void append_extension_of(std::string& bytes, wire::Extension type, const T& value) {
  append_extension(bytes, type, {reinterpret_cast<const char*>(&value), sizeof(value)});
}

void append_question(std::string& bytes, const HeirQuestion& question) {
  wire::HeirQuestion value{};
  wire::set_number(value.number, question.number);
  wire::set_number(value.electorate, question.electorate);
  append_extension_of(bytes, wire::Extension::kHeirQuestion, value);
}

void append_answer(std::string& bytes, const HeirAnswer& answer) {
  wire::HeirAnswer value{};
  wire::set_number(value.number, answer.number);
  const unsigned flags = (answer.knows_heir ? wire::kKnowsHeir : 0u) | (answer.stands ? wire::kStands : 0u);
  value.flags[0] = static_cast<char>(flags);
  append_extension_of(bytes, wire::Extension::kHeirAnswer, value);
}

void append_doubts(std::string& bytes, const Doubts& doubts) {
  wire::Doubts head{};
  wire::set_number(head.flags, doubts.is_unsure ? wire::kIsUnsure : 0u);
  wire::set_number(head.count, doubts.voted_out.size());
  std::string value;
  append_struct(value, head);
  for (const NodeId& id : doubts.voted_out) value += id.view();
  append_extension(bytes, wire::Extension::kDoubts, value);
}

void append_placement(std::string& bytes, const Placement& placement) {
  SKEIN_ASSERT(placement.zone.size() <= Placement::kMaxZone && placement.host.size() <= Placement::kMaxHost);
  wire::Placement head{};
  wire::set_number(head.failback, static_cast<std::uint8_t>(placement.failback));
  wire::set_number(head.zone_length, placement.zone.size());
  std::string value;
  append_struct(value, head);
  value.append(placement.zone);
  if (!placement.host.empty() || placement.exchange != ExchangeStatus{}) {
    const std::string_view released =
        placement.released_replica.is_none() ? "" : placement.released_replica.view();
    wire::PlacementTail tail{};
    wire::set_number(tail.exchange_state, static_cast<std::uint8_t>(placement.exchange.state));
    wire::set_number(tail.min_replicas, placement.exchange.min_replicas);
    wire::set_number(tail.has_lent, placement.exchange.has_lent ? 1U : 0U);
    wire::set_number(tail.host_length, placement.host.size());
    wire::set_number(tail.released_length, released.size());
    append_struct(value, tail);
    value.append(placement.host).append(released);
  }
  append_extension(bytes, wire::Extension::kPlacement, value);
}

std::size_t append_identity(std::string& bytes, const PublicIdentity& identity) {
  using enum wire::Extension;
  std::size_t count = 0;
  for (const auto& [type, text] :
       {std::pair{kNodeName, &identity.name}, {kClientIpv4, &identity.ipv4}, {kClientIpv6, &identity.ipv6}}) {
    if (text->empty()) continue;
    append_extension(bytes, type, *text + '\0');
    ++count;
  }
  for (const auto& [type, port] :
       {std::pair{kClientPort, identity.port}, {kClientTlsPort, identity.tls_port}}) {
    if (port == 0) continue;
    wire::Bytes<2> value{};
    wire::set_number(value, port);
    append_extension_of(bytes, type, value);
    ++count;
  }
  if (identity.discovery_port != 0 || identity.is_unlisted) {
    wire::Discovery value{};
    wire::set_number(value.port, identity.discovery_port);
    wire::set_number(value.is_unlisted, identity.is_unlisted ? 1 : 0);
    append_extension_of(bytes, kDiscovery, value);
    ++count;
  }
  return count;
}

std::size_t append_extensions(std::string& bytes, const Extensions& extensions) {
  std::size_t count = append_identity(bytes, extensions.identity);
  if (!extensions.hostname.empty()) {
    std::string terminated(extensions.hostname);
    terminated += '\0';
    append_extension(bytes, wire::Extension::kHostname, terminated);
    ++count;
  }
  for (const auto& node : extensions.forgotten) {
    wire::Forgotten value{};
    wire::set_text(value.id, node.id.view());
    wire::set_number(value.ban_seconds, node.ban_seconds);
    append_extension_of(bytes, wire::Extension::kForgotten, value);
    ++count;
  }
  if (!extensions.shard.is_none()) {
    append_extension(bytes, wire::Extension::kShardId, extensions.shard.view());
    ++count;
  }
  if (!extensions.forming.empty()) {
    append_extension(bytes, wire::Extension::kForming, extensions.forming);
    ++count;
  }
  if (!extensions.sync.empty()) {
    append_extension(bytes,
                     extensions.sync_has_claims ? wire::Extension::kSyncWithClaims : wire::Extension::kSync,
                     extensions.sync);
    ++count;
  }
  if (!extensions.migration.empty()) {
    append_extension(bytes, wire::Extension::kMigration, extensions.migration);
    ++count;
  }
  if (!extensions.group.empty()) {
    const NodeId& last = extensions.dissolved_by;
    append_extension(bytes, wire::Extension::kGroup,
                     std::string(extensions.group) + (last.is_none() ? "" : " " + last.str()));
    ++count;
  }
  for (const auto& [type, value] : {std::pair{wire::Extension::kSettings, extensions.settings},
                                    {wire::Extension::kFingerprint, extensions.fingerprint}}) {
    if (value.empty()) continue;
    append_extension(bytes, type, value);
    ++count;
  }
  if (!extensions.outage.empty()) {
    append_extension(bytes, wire::Extension::kOutage, extensions.outage);
    ++count;
  }
  if (!extensions.fault.empty()) {
    append_extension(bytes, wire::Extension::kFault, extensions.fault);
    ++count;
  }
  if (extensions.placement) {
    append_placement(bytes, *extensions.placement);
    ++count;
  }
  if (extensions.fitness) {
    wire::Fitness value{};
    wire::set_number(value.obstacle, static_cast<std::uint8_t>(extensions.fitness->sender.obstacle));
    wire::set_number(value.would_not_restart, extensions.fitness->sender.would_not_restart ? 1U : 0U);
    wire::set_number(value.obstacle_of_receiver, static_cast<std::uint8_t>(extensions.fitness->receiver));
    append_extension_of(bytes, wire::Extension::kFitness, value);
    ++count;
  }
  if (!extensions.valkey_zone.empty()) {
    append_extension(bytes, wire::Extension::kValkeyZone, std::string(extensions.valkey_zone) + '\0');
    ++count;
  }
  if (extensions.heir_question) {
    append_question(bytes, *extensions.heir_question);
    ++count;
  }
  if (extensions.heir_answer) {
    append_answer(bytes, *extensions.heir_answer);
    ++count;
  }
  if (extensions.doubts != Doubts{}) {
    append_doubts(bytes, extensions.doubts);
    ++count;
  }
  if (extensions.held_data) {
    const HeldData& held = *extensions.held_data;
    wire::HeldData value{};
    const unsigned flags =
        (held.is_lost ? wire::kDataIsLost : 0u) | (held.is_whole ? wire::kDataIsWhole : 0u) |
        (held.is_current ? wire::kDataIsCurrent : 0u) | (held.is_ahead ? wire::kDataIsAhead : 0u) |
        (held.is_loading ? wire::kDataIsLoading : 0U) | (held.last_write ? wire::kDataHasLastWrite : 0U) |
        (held.is_placed ? wire::kDataIsPlaced : 0U) | (held.is_overdue ? wire::kDataIsOverdue : 0U);
    wire::set_number(value.last_write,
                     static_cast<std::uint64_t>(held.last_write.value_or(ReplOffset{}).value));
    wire::set_number(value.flags, flags);
    wire::set_number(value.keys, held.keys);
    append_extension(bytes, wire::Extension::kHeldData,
                     {reinterpret_cast<const char*>(&value), sizeof(value)});
    ++count;
  }
  if (extensions.data_position) {
    wire::DataPosition value{};
    wire::set_text(value.history, extensions.data_position->history.view());
    wire::set_number(value.offset, static_cast<std::uint64_t>(extensions.data_position->offset.value));
    wire::set_number(value.running_ms, static_cast<std::uint64_t>(extensions.data_position->running.count()));
    append_extension_of(bytes, wire::Extension::kDataPosition, value);
    ++count;
  }
  if (extensions.dataset) {
    append_extension_of(bytes, wire::Extension::kDataset, encode_dataset(*extensions.dataset));
    ++count;
  }
  return count + append_open_slots(bytes, extensions.open_slots);
}

}  // namespace

std::string encode_heartbeat(const PacketHeader& header, std::span<const GossipEntry> gossip,
                             const Extensions& extensions, bool mark) {
  SKEIN_ASSERT(gossip.size() <= 0xffff);
  auto bytes = begin_packet(header, gossip.size() * kGossipBytes + 64);
  for (const auto& entry : gossip) append_gossip(bytes, entry);
  const std::size_t count = append_extensions(bytes, extensions);
  auto& wire_header = writable<wire::Header>(bytes);
  wire::set_number(wire_header.count, gossip.size());
  wire::set_number(wire_header.extensions, count);
  return finish_packet(std::move(bytes), mark);
}

std::string encode_bare(const PacketHeader& header, bool mark) {
  return finish_packet(begin_packet(header, 0), mark);
}

std::string encode_fail(const PacketHeader& header, const NodeId& failed, bool mark) {
  auto bytes = begin_packet(header, NodeId::kSize);
  bytes += failed.view();
  return finish_packet(std::move(bytes), mark);
}

std::string encode_update(const PacketHeader& header, const UpdateBody& update, bool mark) {
  auto bytes = begin_packet(header, sizeof(wire::Update));
  wire::Update body{};
  wire::set_number(body.config_epoch, update.config_epoch.value);
  wire::set_text(body.node, update.node.view());
  SKEIN_ASSERT(update.slots.size() == SlotBitmap::kBytes);
  wire::set_text(body.slots, update.slots);
  append_struct(bytes, body);
  return finish_packet(std::move(bytes), mark);
}

std::string encode_module(const PacketHeader& header, const ModuleBody& body, bool mark) {
  wire::ModuleHead head{};
  wire::set_number(head.module, body.module);
  wire::set_number(head.length, body.payload.size());
  wire::set_number(head.type, body.type);
  auto bytes = begin_packet(header, sizeof(head) + body.payload.size());
  append_struct(bytes, head);
  bytes += body.payload;
  return finish_packet(std::move(bytes), mark);
}

std::string encode_publish(const PacketHeader& header, const PublishBody& publish, bool mark) {
  wire::PublishHead head{};
  wire::set_number(head.channel_length, publish.channel.size());
  wire::set_number(head.message_length, publish.message.size());
  auto bytes = begin_packet(header, sizeof(head) + publish.channel.size() + publish.message.size());
  append_struct(bytes, head);
  bytes += publish.channel;
  bytes += publish.message;
  return finish_packet(std::move(bytes), mark);
}

}  // namespace skein
