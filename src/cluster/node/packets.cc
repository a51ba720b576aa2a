#include <fmt/format.h>

#include <algorithm>

#include <skein/cluster/gossip/judgement.h>
#include <skein/cluster/node/diagnosis/doctor.h>
#include <skein/cluster/node/rules/epochs.h>

#include "links/links.h"
#include "links/unverified_nodes.h"
#include "members/failure_detector.h"
#include "packets.h"
#include "state/decisions.h"
#include "state/epochs.h"
#include "state/views.h"

namespace skein::member {

namespace {

// Epoch jumps larger than this are rate-limited, so that forged packets cannot exhaust the epoch range. An
// election adds only one, so real jumps are rare: a node was down for long, or an operator set the epoch.
constexpr std::uint64_t kLargeEpochJump = std::uint64_t{1} << 16;
constexpr seconds kEpochJumpInterval{1};
// Once a link has carried Skein's checksum, packets without a checksum are dropped as corrupt. If this many
// arrive in a row, the sender is assumed to have stopped sending checksums.
constexpr std::uint8_t kUnmarkedLimit = 3;

}  // namespace

void Packets::on_packet(const PacketOrigin& origin, std::string_view bytes, Now now) {
  const auto decoded = decode_packet(bytes);
  const auto* packet = std::get_if<Packet>(&decoded);
  if (packet == nullptr) {
    note_drop(origin, sender_of(bytes), packet_fault_name(std::get<PacketFault>(decoded)), now);
    return;
  }
  const NodeIndex link_node = uses_.bus_links.node_of_out_link(origin.link);
  Arrival arrival{origin, *packet, topology_.find(packet->sender), link_node, false, now};
  // An outbound link without a node belongs to a hostname search or a seed query, or has already been closed.
  if (!origin.link.is_inbound() && link_node.is_none()) {
    run(kUnownedLink, arrival);
    return;
  }
  // An unknown sender ID may be corrupt, so validate the packet as one from the node that the link was opened
  // to.
  const std::string_view fault =
      find_fault(*packet, origin.link, arrival.sender.is_none() ? link_node : arrival.sender, now.mono);
  if (!fault.empty()) {
    note_drop(origin, packet->sender, fault, now);
    return;
  }
  if (uses_.quorum.refuse(arrival))
    return note_drop(origin, packet->sender, "its sender does not support cluster-quorum nodes", now);
  outbox_.count_received(packet->type);
  const bool known = !arrival.sender.is_none() && arrival.sender != kSelf;
  // A reply on the outbound link verifies a node that was known only from gossip.
  if (known && link_node == arrival.sender) uses_.unverified.mark_verified(arrival.sender);
  arrival.sender_is_settled =
      known && !topology_.node(arrival.sender).in_handshake() && !health(arrival.sender).hearsay;

  if (arrival.sender == kSelf) uses_.decisions.note_own_name(arrival);
  uses_.bus_links.note_inbound_link(arrival);
  if (known) health(arrival.sender).data_received = now.mono;
  if (!link_node.is_none()) links(link_node).out_has_answered = true;
  if (arrival.sender_is_settled) learn_header(arrival);

  if (!is_heartbeat(packet->type)) {
    if (arrival.sender_is_settled) run(packet->type, arrival);
  } else if (run(kHeartbeat, arrival)) {
    if (uses_.detector.is_answer(arrival)) run(kAnswer, arrival);
    if (arrival.sender_is_settled) {
      learn_heartbeat(arrival);
      run(kVerifiedHeartbeat, arrival);
    }
  }
  run(kAfterPacket, arrival);
}

bool Packets::run(Trigger trigger, Arrival& arrival) {
  return std::ranges::all_of(handlers_[trigger], [&](const auto& handler) { return handler(arrival); });
}

// Returns why a well-formed packet must be dropped, or an empty string if it is acceptable. Also
// updates the sender's kind.
std::string_view Packets::find_fault(const Packet& packet, LinkId link, NodeIndex sender, MonoTime now) {
  std::uint64_t greatest = std::max(packet.current_epoch.value, packet.config_epoch.value);
  if (const auto* update = std::get_if<UpdateBody>(&packet.body))
    greatest = std::max(greatest, update->config_epoch.value);
  const std::uint64_t lead = greatest - std::min(greatest, voter_.current_epoch.value);
  if (lead > kMaxEpochLead) return "its epoch is far ahead of the cluster's";
  if (sender.is_none() || sender == kSelf) return {};
  NodeHealth& heard = health(sender);
  LinkId& marked_link = link.is_inbound() ? links(sender).marked_in : links(sender).marked_out;
  PeerKind& kind = health_.edit_announcement(sender).kind;
  // On a new link a missing checksum is accepted at once, because the node may have been restarted as Redis.
  if (!packet.marked && kind == PeerKind::kSkein && link == marked_link &&
      ++heard.unmarked_in_a_row < kUnmarkedLimit)
    return "it has no checksum, unlike earlier packets on the same link";
  if (packet.has_capabilities) {
    marked_link = link;
    heard.unmarked_in_a_row = 0;
    kind = PeerKind::kSkein;
  } else if (const Node& node = topology_.node(sender); node.in_handshake() || node.id == packet.sender) {
    kind = packet.is_of_valkey ? PeerKind::kValkey : PeerKind::kRedis;
  } else if (kind == PeerKind::kSkein) {
    kind = PeerKind::kUnheard;  // Another node has answered at the peer's address.
  }
  if (lead > kLargeEpochJump && !topology_.node(sender).in_handshake() && !heard.hearsay) {
    if (last_jump_ != MonoTime{} && now - last_jump_ < kEpochJumpInterval)
      return "it has the second large epoch jump within a second";
    last_jump_ = now;
  }
  return {};
}

// Counts and logs a dropped packet. Skein validates more than Redis does, and without a log line an
// incompatibility would look like a network failure.
void Packets::note_drop(const PacketOrigin& origin, const NodeId& named, std::string_view reason, Now now) {
  ++refused_packets_;
  log(EventLevel::kDebug, fmt::format("Packet from {} dropped: {}", origin.remote_ip, reason));
  NodeIndex peer = uses_.bus_links.node_of_out_link(origin.link);
  if (peer.is_none() && !named.is_none()) peer = topology_.find(named);
  const bool is_member =
      !peer.is_none() && peer != kSelf && !topology_.node(peer).in_handshake() && !health(peer).hearsay;
  const std::string_view whose = is_member ? topology_.node(peer).id.view() : origin.remote_ip;
  if (!drops_.note(whose, is_member, reason, now.mono)) return;
  if (is_member) {
    return uses_.decisions.decide(
        EventLevel::kWarning, "kPacketDropped",
        fmt::format("A cluster bus packet from {} was dropped: {}. This warning is not repeated for an hour",
                    name_node(topology_.node(peer)), reason),
        now);
  }
  if (unknown_drop_pace_.next(now.mono)) {
    log(EventLevel::kNotice, fmt::format("A cluster bus packet from an unknown peer at {} was dropped: {}",
                                         origin.remote_ip, reason));
  }
}

void Packets::learn_header(const Arrival& arrival) {
  const Packet& packet = arrival.packet;
  uses_.epochs.learn_current_epoch(packet.current_epoch);
  health(arrival.sender).offset = packet.offset;
  Announcement& sender = health_.edit_announcement(arrival.sender);
  sender.quorum = packet.quorum;
  sender.has_functions = packet.has_functions;
  sender.disk_fails = packet.disk_fails;
  sender.rewrites_aof = packet.rewrites_aof;
  if (const NodeIndex primary = topology_.node(arrival.sender).primary; !primary.is_none()) {
    note_progress(health(arrival.sender), packet.offset, uses_.views.shown_offset(primary), arrival.now.mono);
  }
  health(arrival.sender).current_epoch = packet.current_epoch;
}

void Packets::learn_heartbeat(const Arrival& arrival) {
  const Packet& packet = arrival.packet;
  Announcement& sender = health_.edit_announcement(arrival.sender);
  sender.hears_key_events = packet.hears_key_events;
  if (packet.describes_identity()) sender.shard = packet.shard;
  if (packet.placement) {
    sender.failback = packet.placement->failback;
    sender.zone = packet.placement->zone;
    sender.host = packet.placement->host;
    sender.exchange = packet.placement->exchange;
  } else if (packet.is_of_valkey) {
    sender.zone.clear();
    sender.exchange = {};
  } else if (packet.type == MessageType::kPing) {
    // The sender is Redis or has just started, so it is not ready for a failback or an exchange of replicas.
    sender.failback = FailbackMode::kNo;
    sender.exchange = {};
  }
  if (!packet.describes_state()) return;
  sender.fitness = packet.fitness.value_or(FitnessReport{}).sender;
  sender.outage = packet.outage;
  sender.fault = packet.fault;
}

void Packets::learn_dataset(const Arrival& arrival) {
  if (!arrival.sender_is_settled || !arrival.packet.describes_state()) return;
  Announcement& sender = health_.edit_announcement(arrival.sender);
  sender.dataset = arrival.packet.dataset;
  sender.dataset_at = arrival.now.mono;
}

void Packets::learn_released_replica(const Arrival& arrival) {
  const auto& placement = arrival.packet.placement;
  if (arrival.responder() == kSelf) return;
  health_.edit_announcement(arrival.responder()).released_replica =
      placement ? placement->released_replica : NodeId{};
}

}  // namespace skein::member
