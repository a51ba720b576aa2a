#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include <skein/cluster/gossip/judgement.h>
#include <skein/cluster/node/doctor.h>

#include "failure/confirmations.h"
#include "failure/elections.h"
#include "failure/inquiries.h"
#include "failure/lost_data/caution.h"
#include "failure/lost_data/caution_state.h"
#include "failure/open_votes.h"
#include "failure/promotion.h"
#include "failure/takeover_state.h"
#include "failure/takeovers.h"
#include "failure/votes.h"
#include "failure/watch.h"
#include "failure/write_lease.h"
#include "heartbeats.h"
#include "members/addresses.h"
#include "members/forgetting.h"
#include "members/forming.h"
#include "members/hearsay.h"
#include "members/links.h"
#include "members/name_search.h"
#include "members/newcomers.h"
#include "members/own_address.h"
#include "members/removal.h"
#include "members/rows.h"
#include "members/seeds.h"
#include "members/spare_search.h"
#include "messages.h"
#include "packets.h"
#include "shown/decisions.h"
#include "shown/views.h"
#include "slots/claims.h"
#include "slots/epochs.h"
#include "slots/open_slots.h"
#include "slots/roles.h"
#include "slots/slot_moves.h"

namespace skein::member {

namespace {

// A packet whose epoch is this far ahead of the current epoch is dropped as corrupt. If accepted, the epoch
// would spread through the cluster and could never be lowered.
constexpr std::uint64_t kMaxEpochLead = std::uint64_t{1} << 32;
// Epoch jumps larger than this are rate-limited, so that forged packets cannot exhaust the epoch range. An
// election adds only one, so real jumps are rare: a node was down for long, or an operator set the epoch.
constexpr std::uint64_t kGreatLeap = std::uint64_t{1} << 16;
constexpr seconds kBetweenLeaps{1};
// If a link has carried packets with Skein's checksum, a packet without it is dropped as corrupt, until this
// many arrive in a row.
constexpr std::uint8_t kUnmarkedUntilBelieved = 3;

// A PONG may be a broadcast, which carries no placement. A PING without one is from a program that does not
// fail back, or from a Skein node that has just started.
void learn_placement(NodeHealth& sender, const Packet& heartbeat) {
  if (heartbeat.placement) {
    sender.failback = heartbeat.placement->failback;
    sender.zone = heartbeat.placement->zone;
  } else if (heartbeat.type == MessageType::kPing) {
    sender.failback = FailbackMode::kNo;
  }
}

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
    uses_.name_search.on_packet(arrival);
    if (uses_.seeds.on_packet(arrival)) uses_.forming.advance(now);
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
  outbox_.count_received(packet->type);
  const bool known = !arrival.sender.is_none() && arrival.sender != kSelf;
  // A reply on the outbound link verifies a node that was known only from gossip.
  if (known && link_node == arrival.sender) uses_.hearsay.end_hearsay(arrival.sender);
  arrival.sender_is_settled =
      known && !topology_.node(arrival.sender).in_handshake() && !health(arrival.sender).hearsay;

  if (arrival.sender == kSelf) uses_.decisions.note_own_name(arrival);
  uses_.bus_links.note_inbound_link(arrival);
  if (known) health(arrival.sender).data_received = now.mono;
  learn_epochs(arrival);

  if (is_heartbeat(packet->type)) {
    on_heartbeat(arrival);
  } else if (arrival.sender_is_settled) {
    if (const auto* fail = std::get_if<FailBody>(&packet->body)) uses_.watch.on_fail(arrival, *fail);
    if (const auto* update = std::get_if<UpdateBody>(&packet->body)) uses_.claims.on_update(arrival, *update);
    if (const auto* message = std::get_if<PublishBody>(&packet->body))
      uses_.messages.on_message(arrival, *message);
    if (packet->type == MessageType::kAuthRequest) {
      on_vote_request(arrival);
      uses_.elections.on_rival(arrival);
    }
    if (packet->type == MessageType::kAuthAck) uses_.promotion.on_vote(arrival);
    if (packet->type == MessageType::kMfStart) uses_.takeovers.on_takeover_wish(arrival);
  }
  if (uses_.elections.is_election_due(arrival)) uses_.elections.run_election(now);
  uses_.caution.watch_caution(now);
}

// Returns why a well-formed packet must be dropped, or an empty string if it is acceptable.
std::string_view Packets::find_fault(const Packet& packet, LinkId link, NodeIndex sender, MonoTime now) {
  std::uint64_t greatest = std::max(packet.current_epoch.value, packet.config_epoch.value);
  if (const auto* update = std::get_if<UpdateBody>(&packet.body))
    greatest = std::max(greatest, update->config_epoch.value);
  const std::uint64_t lead = greatest - std::min(greatest, voter_.current_epoch.value);
  if (lead > kMaxEpochLead) return "its epoch is far ahead of the cluster's";
  if (sender.is_none() || sender == kSelf) return {};
  NodeHealth& heard = health(sender);
  LinkId& marked_link = link.is_inbound() ? links(sender).marked_in : links(sender).marked_out;
  if (packet.marked) {
    marked_link = link;
    heard.marks_packets = true;
    heard.unmarked_in_a_row = 0;
  } else if (heard.marks_packets) {
    // On a new link a missing checksum is accepted at once, because the node may have been restarted as
    // Redis.
    if (link == marked_link && ++heard.unmarked_in_a_row < kUnmarkedUntilBelieved)
      return "it has no checksum, unlike earlier packets on the same link";
    heard.marks_packets = false;
  }
  if (lead > kGreatLeap && !topology_.node(sender).in_handshake() && !heard.hearsay) {
    if (last_leap_ != MonoTime{} && now - last_leap_ < kBetweenLeaps)
      return "it has the second large epoch jump within a second";
    last_leap_ = now;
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
  if (strange_drop_pace_.next(now.mono)) {
    log(EventLevel::kNotice, fmt::format("A cluster bus packet from an unknown peer at {} was dropped: {}",
                                         origin.remote_ip, reason));
  }
}

void Packets::learn_epochs(const Arrival& arrival) {
  if (!arrival.sender_is_settled) return;
  const Packet& packet = arrival.packet;
  uses_.epochs.learn_current_epoch(packet.current_epoch);
  health(arrival.sender).offset = packet.offset;
  if (!packet.replica_of.is_none()) {
    links(arrival.sender).offset_as_replica =
        packet.offset > DataFacts::kPlaceless ? std::optional(packet.offset) : std::nullopt;
  }
  health(arrival.sender).has_functions = packet.has_functions;
  health(arrival.sender).disk_fails = packet.disk_fails;
  if (const NodeIndex primary = topology_.node(arrival.sender).primary; !primary.is_none()) {
    note_progress(health(arrival.sender), packet.offset, uses_.views.shown_offset(primary), arrival.now.mono);
  }
  health(arrival.sender).current_epoch = packet.current_epoch;
}

// A vote request comes from a replica that wants to be elected, or a primary that wants its role confirmed.
void Packets::on_vote_request(const Arrival& arrival) {
  uses_.takeover.on_asked(arrival.sender);
  // Do not use up this epoch's vote if it cannot be sent to the candidate.
  if (!is_reachable_candidate(shared_, arrival.sender) || uses_.caution_state.is_silent()) return;
  const bool is_primary = arrival.packet.replica_of.is_none() && topology_.node(arrival.sender).is_primary();
  is_primary ? uses_.confirmations.on_confirmation_request(arrival) : uses_.votes.on_vote_request(arrival);
}

void Packets::on_heartbeat(Arrival& arrival) {
  const Packet& packet = arrival.packet;
  if (uses_.confirmations.is_overruled(arrival)) return;
  if (packet.type != MessageType::kPong) {
    if (arrival.origin.link.is_inbound()) uses_.own_address.learn_own_ip(arrival);
    if (packet.type == MessageType::kMeet && arrival.sender.is_none())
      uses_.newcomers.start_handshake_with_sender(arrival);
    if (arrival.sender.is_none()) uses_.forgetting.learn_again(arrival);
    uses_.heartbeats.send_heartbeat(MessageType::kPong, arrival.origin.link,
                                    arrival.sender_is_settled ? arrival.sender : kNoNode, arrival.now,
                                    {.answer = uses_.inquiries.answer_to(arrival),
                                     .held = uses_.caution_state.answer_about_data(arrival),
                                     .forming = uses_.forming.answer_to(arrival),
                                     .answers_ping = true});
  }
  if (!arrival.link_node.is_none() && !on_answer_by_own_link(arrival)) return;
  uses_.spare_search.on_heartbeat(arrival);
  if (!arrival.link_node.is_none()) uses_.addresses.note_answer(arrival.link_node);

  if (arrival.sender_is_settled) {
    uses_.rows.set_no_failover(arrival.sender, packet.flags.has(NodeFlag::kNoFailover));
    if (packet.type == MessageType::kPing) uses_.addresses.update_address(arrival);
  }
  if (uses_.watch.is_answer(arrival)) {
    uses_.write_lease.note_answer(arrival);
    uses_.open_votes.on_answer(arrival);
    uses_.inquiries.on_answer(arrival);
    uses_.watch.on_pong(arrival);
  }
  if (!arrival.sender_is_settled) return;
  health(arrival.sender).shard = packet.shard;
  health(arrival.sender).is_valkey = packet.is_of_valkey;
  learn_placement(health(arrival.sender), packet);
  uses_.caution.learn_held_data(arrival);
  packet.paused ? uses_.takeovers.on_paused_primary(arrival) : uses_.takeovers.on_unpaused_primary(arrival);

  uses_.messages.on_heartbeat(arrival);
  if (uses_.claims.predates_promotion(arrival)) return;
  uses_.claims.learn_role_swap(arrival);
  const NodeIndex former = topology_.node(arrival.sender).primary;
  uses_.epochs.learn_config_epoch(arrival);
  uses_.roles.learn_role(arrival);
  uses_.claims.learn_claim(arrival, former);
  uses_.claims.note_heir(former, arrival.sender, arrival.now.mono);
  uses_.moves.learn_open_slots(arrival);
  uses_.open_slots.note_open_elsewhere(arrival);
  uses_.epochs.leave_shared_epoch(arrival.sender, packet.config_epoch);
  on_gossip(arrival);
  uses_.rows.set_hostname(arrival.sender, packet.hostname);
  uses_.forgetting.on_forgotten(arrival);
}

// Checks that a packet on an outbound link comes from the expected node. If this returns false, the caller
// stops processing the packet.
bool Packets::on_answer_by_own_link(Arrival& arrival) {
  const Node& node = topology_.node(arrival.link_node);
  if (node.in_handshake()) return uses_.newcomers.finish_handshake(arrival);
  if (node.id == arrival.packet.sender) return true;
  // If the node is known only from gossip and a different node answers at its address, remove it.
  if (health(arrival.link_node).hearsay) {
    uses_.removal.remove_node(arrival.link_node);
    return false;
  }

  log(EventLevel::kDebug,
      fmt::format("PONG contains mismatching sender ID. About node {} added {} ms ago, having "
                  "flags {}",
                  node.id.view(),
                  std::chrono::duration_cast<milliseconds>(arrival.now.mono - health(arrival.link_node).added)
                      .count(),
                  node.flags.wire()));
  uses_.bus_links.lose_address(arrival.link_node, arrival.now.mono);
  return false;
}

void Packets::on_gossip(const Arrival& arrival) {
  bool has_room = true;
  for (std::size_t i = 0; i < arrival.packet.gossip_count; ++i) {
    const GossipEntry entry = arrival.packet.gossip(i);
    if (entry.id.is_none()) {
      note_drop(arrival.origin, arrival.packet.sender, "it contains an invalid gossip entry", arrival.now);
      continue;
    }
    const NodeIndex index = topology_.find(entry.id);
    if (index.is_none()) {
      // Once there is no capacity for new nodes, skip the remaining unknown ones: trying thousands would be
      // slow.
      if (has_room) has_room = uses_.newcomers.on_gossip_about_unknown(arrival, entry);
    } else {
      uses_.watch.on_gossip(arrival, entry, index);
      // If the sender can reach a node that is failing or has no address here, adopt the address that it
      // reports.
      uses_.addresses.learn_address_from(entry, index, arrival.now.mono);
    }
  }
}

}  // namespace skein::member
