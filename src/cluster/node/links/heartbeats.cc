#include <algorithm>

#include <skein/cluster/gossip/judgement.h>
#include <skein/cluster/node/links/twin_probe.h>

#include "heartbeats.h"
#include "own_address.h"
#include "state/bans.h"
#include "state/datasets.h"
#include "state/guard_state.h"
#include "state/manual_failover_state.h"
#include "state/mark_store.h"
#include "state/open_slots.h"
#include "state/open_votes.h"
#include "state/shard_records.h"

namespace skein::member {

namespace {

// A packet may wait at least this long for nodes.conf to be saved on a busy disk. With a shorter node timeout
// as the limit, replies to packets that are sent only once, as in a handshake, would always be dropped.
constexpr milliseconds kLongestSave{500};

}  // namespace

void Heartbeats::ping(NodeIndex index, Now now) {
  send_heartbeat(MessageType::kPing, links(index).sending(), index, now);
}

void Heartbeats::send_heartbeat(MessageType type, LinkId link, NodeIndex to, Now now, const Extras& extras) {
  const auto has_link = [&](NodeIndex index) { return !links(index).out.is_none(); };
  const auto chosen = choose_gossip(topology_, health_, has_link, ++gossip_round_, random_);

  std::vector<GossipEntry> gossip;
  gossip.reserve(chosen.size());
  for (const NodeIndex index : chosen) gossip.push_back(gossip_about(index, now));

  // A node that returns learns from this entry that it was marked FAIL, which rules out its failback.
  if (!to.is_none() && topology_.node(to).has_failed() && std::ranges::find(chosen, to) == chosen.end())
    gossip.push_back(gossip_about(to, now));

  // Redis 7.0 is not sent the forgotten-nodes extension, because it would log a warning for each packet.
  const bool understands = !to.is_none() && (announced(to).is_skein() || !announced(to).shard.is_none());
  send_heartbeat(type, link, to, gossip,
                 understands ? uses_.bans.to_tell(now.mono) : std::vector<ForgottenNode>{}, now, extras);
}

// Builds and sends a heartbeat with the given gossip entries.
void Heartbeats::send_heartbeat(MessageType type, LinkId link, NodeIndex to,
                                std::span<const GossipEntry> gossip, std::span<const ForgottenNode> forgotten,
                                Now now, const Extras& extras) {
  if (uses_.guard_state.is_silent()) return ping_anonymously(type, link, to, now);
  // The ping may leave later than `now`, after a save. The earlier time is safe: it shortens the lease.
  if (type != MessageType::kPong && !to.is_none() && !link.is_none())
    lease_.on_ping(to, link.value(), now.mono, direction_of(link));
  // Keep the time of the oldest unanswered ping, or the node timeout would never be reached.
  if (type == MessageType::kPing && !to.is_none() && !health(to).ping_pending())
    health(to).ping_sent = now.mono;
  auto header = own_header(type);
  header.understands_extensions = true;
  // Only the replica that is taking over gets the PAUSED flag. Any other would take it for an offer to fail
  // over.
  if (extras.expects_data && header.offset == ReplOffset{}) header.offset = DataStatus::kUnknownOffset;
  header.paused = uses_.mf_state.is_paused_towards(to);
  const bool shows_slots = uses_.open_slots.shows_open_slots_to(to);
  const std::vector<ShownSlot> open_slots =
      shows_slots ? uses_.open_slots.open_slots_to_show() : uses_.open_slots.open_slots_for(to);
  const bool at_once =
      shows_slots && uses_.open_slots.shows_saved_claims() && !header.paused && uses_.records.is_saved();
  const std::optional<Placement> placement = placement_for(to);
  const std::string sync = placement || (extras.answers_sync && settings_.mark_packets)
                               ? uses_.sync_messages.message_for(to, now.mono)
                               : std::string{};
  if (sync.empty() && type != MessageType::kPong && !to.is_none())
    uses_.sync_messages.on_ping_without_message(to);
  const std::string migration = placement && !at_once ? uses_.marks.message_for(to, now.mono) : std::string{};
  if (at_once) {
    header.current_epoch = uses_.open_slots.saved_claims().current_epoch;
    header.config_epoch = uses_.open_slots.saved_claims().config_epoch;
    header.slots = uses_.open_slots.saved_claims().slots.wire();
  }
  // The receiver counts any PONG on the link that it opened as an answer, even an unsolicited one.
  const bool is_answer = type == MessageType::kPong && (link.is_inbound() || extras.answers_ping);
  header.answers_ping = is_answer && !link.is_inbound() && settings_.mark_packets;
  // The hostname is sent to every node, as Redis 7.0 does. A Redis 7.0 node without a hostname of its own
  // understands extensions, although it never says so.
  auto bytes = encode_heartbeat(
      header, gossip,
      {.hostname = self().hostname,
       .forgotten = forgotten,
       .open_slots = open_slots,
       .held_data = extras.held ? extras.held : uses_.guard_state.held_data_for(to),
       .data_position = extras.held ? uses_.guard_state.own_position() : uses_.guard_state.position_for(to),
       .heir_question = extras.question,
       .heir_answer = extras.answer,
       .doubts = is_answer ? uses_.open_votes.doubts_for(to, now.mono) : Doubts{},
       .shard = shard_id_for(to),
       .identity = identity_for(to),
       .forming = extras.forming,
       .group = settings_.wish.group,
       .dissolved_by = shared_.group.dissolved_by,
       .placement = placement,
       .valkey_zone = valkey_zone_for(to),
       .outage = placement ? announced(kSelf).outage : std::string_view{},
       .fault = placement ? announced(kSelf).fault : std::string_view{},
       .sync = sync,
       .sync_has_claims = sync.starts_with(insync::kClaimsPrefix),
       .migration = migration,
       .settings = shared_.settings_status,
       .fingerprint = placement || settings_.shares_settings ? shared_.fingerprint : std::string_view{},
       .dataset = placement ? uses_.datasets.report_for(to, now.mono) : std::nullopt,
       .fitness = placement && settings_.checks_replicas
                      ? std::optional(FitnessReport{announced(kSelf).fitness,
                                                    health(to).checked.value_or(Obstacle::kNotInSync)})
                      : std::nullopt},
      settings_.mark_packets);
  auto shared = std::make_shared<const std::string>(std::move(bytes));
  at_once ? send_at_once(link, type, std::move(shared))
          : send(link, type, std::move(shared), send_deadline(now.mono));
}

// Redis logs a warning for this extension. After a reconnect the member may be a Redis that has replaced
// Skein, so a marked packet must have come on one of the current links.
std::optional<Placement> Heartbeats::placement_for(NodeIndex to) const {
  if (to.is_none() || !settings_.mark_packets || !announced(to).is_skein()) return std::nullopt;
  const NodeLinks& link = links(to);
  const bool is_skein =
      (!link.in.is_none() && link.in == link.marked_in) || (link.out_is_up && link.out == link.marked_out);
  if (!is_skein) return std::nullopt;
  const Announcement& own = announced(kSelf);
  return Placement{own.failback, own.zone, own.host, own.exchange, own.released_replica};
}

// Returns the shard ID to send to Skein, a newer Redis or Valkey. If one of the latter started from a
// nodes.conf without shard IDs, it omits a primary from CLUSTER SHARDS until that primary sends one. They
// need none from a replica.
NodeId Heartbeats::shard_id_for(NodeIndex to) const {
  if (placement_for(to)) return own_shard_id();
  if (to.is_none() || announced(to).shard.is_none() || announced(to).is_skein() || !self().is_primary())
    return {};
  return own_shard_id();
}

// Redis 7.2 and later know only the name. Redis 8 uses the extension number of the IPv4 address for a secret.
PublicIdentity Heartbeats::identity_for(NodeIndex to) const {
  if (to.is_none()) return {};
  if (placement_for(to) || announced(to).is_valkey()) return self().identity;
  return {.name = announced(to).shard.is_none() || announced(to).is_skein() ? "" : self().identity.name};
}

// Older versions of Valkey log each unknown extension, so only a node that has sent its own zone gets ours.
std::string_view Heartbeats::valkey_zone_for(NodeIndex to) const {
  if (to.is_none() || !announced(to).is_valkey() || announced(to).zone.empty()) return {};
  return announced(kSelf).zone;
}

// While the restart guard keeps this node silent, pings on outbound links are sent under a random node ID,
// and all other heartbeats are dropped.
void Heartbeats::ping_anonymously(MessageType type, LinkId link, NodeIndex to, Now now) {
  if (type == MessageType::kPong || to.is_none() || links(to).out != link || !links(to).out_is_up) return;
  if (!health(to).ping_pending()) health(to).ping_sent = now.mono;
  auto bytes = std::make_shared<const std::string>(encode_ping_of_nobody(random_, settings_));
  outbox_.push(SendPacket{link, MessageType::kPing, std::move(bytes)});
}

GossipEntry Heartbeats::gossip_about(NodeIndex index, Now now) const {
  const Node& node = topology_.node(index);
  const NodeHealth& heard = health_.at(index);
  return {.id = node.id,
          .ping_sent_seconds = static_cast<std::uint32_t>(wall_time(heard.ping_sent, now).value / 1000),
          .pong_received_seconds =
              static_cast<std::uint32_t>(wall_time(heard.pong_received, now).value / 1000),
          .ip = node.address.ip,
          .port = node.address.port,
          .bus_port = node.address.bus_port,
          .other_port = node.address.other_port,
          .flags = node.flags};
}

// Sends a heartbeat whose gossip section lists only the given nodes.
void Heartbeats::send_gossip(MessageType type, NodeIndex to, std::span<const NodeIndex> about, Now now) {
  std::vector<GossipEntry> gossip;
  gossip.reserve(about.size());
  for (const NodeIndex index : about) gossip.push_back(gossip_about(index, now));
  // The member takes any PONG on its own link for the answer to a ping, so news go there as a PING.
  send_heartbeat(links(to).sends_inbound() ? MessageType::kPing : type, links(to).sending(), to, gossip, {},
                 now);
}

PacketHeader Heartbeats::own_header(MessageType type) {
  const Node& node = self();
  const NodeIndex shown = node.is_replica() && !node.primary.is_none() ? node.primary : kSelf;
  if (header_slots_revision_ != topology_.slots_revision() || header_slots_of_ != shown) {
    header_slots_ = topology_.slots_of(shown);
    header_slots_revision_ = topology_.slots_revision();
    header_slots_of_ = shown;
  }
  PacketHeader header;
  header.type = type;
  header.sender = node.id;
  header.current_epoch = voter_.current_epoch;
  header.config_epoch = topology_.node(shown).config_epoch;
  header.offset = uses_.datasets.shown_offset();
  header.slots = header_slots_.wire();
  if (shown != kSelf) header.replica_of = topology_.node(shown).id;
  header.ip = uses_.own_address.announced_host();
  header.port = node.address.port;
  header.other_port = node.address.other_port;
  header.port_is_tls = node.address.port_is_tls;
  header.bus_port = node.address.bus_port;
  header.flags = node.flags;
  header.state_ok = shared_.state == ClusterState::kOk;
  header.has_functions = data_.has_functions;
  header.is_witness = settings_.is_witness;
  header.quorum = settings_.quorum;
  header.hears_key_events = hears_key_events_;
  header.disk_fails = data_.disk_fails;
  header.rewrites_aof = data_.rewrites_aof;
  return header;
}

// Returns when a packet that is waiting for a save of nodes.conf becomes too old to send.
MonoTime Heartbeats::send_deadline(MonoTime now) const {
  return now + std::max(settings_.node_timeout, kLongestSave);
}

void Heartbeats::send(LinkId link, MessageType type, PacketBytes bytes, MonoTime deadline) {
  if (may_send_on(link)) outbox_.push(SendPacket{link, type, std::move(bytes)}, deadline);
}

void Heartbeats::send_at_once(LinkId link, MessageType type, PacketBytes bytes, std::size_t messages) {
  if (may_send_on(link)) outbox_.push_at_once(SendPacket{link, type, std::move(bytes), messages});
}

bool Heartbeats::may_send_on(LinkId link) const {
  return !link.is_none() && !uses_.guard_state.is_silent() &&
         (uses_.mf_state.successor().is_none() || !uses_.vote_release.find_dependents().empty());
}

void Heartbeats::send_bare(const PacketHeader& header, NodeIndex to, MonoTime deadline) {
  auto bytes = encode_bare(header, settings_.mark_packets);
  send(links(to).sending(), header.type, std::make_shared<const std::string>(std::move(bytes)), deadline);
}

void Heartbeats::send_update(NodeIndex to, NodeIndex about, MonoTime now, Tie tie) {
  if (links(to).can_send()) send_update(links(to).sending(), about, now, tie);
}

void Heartbeats::send_update(LinkId link, NodeIndex about, MonoTime now, Tie tie) {
  const SlotBitmap slots = topology_.slots_of(about);
  const Node& node = topology_.node(about);
  auto header = own_header(MessageType::kUpdate);
  header.reports_tie = tie != Tie::kNone;
  header.forced = tie == Tie::kElected;
  auto bytes = encode_update(header, {node.id, node.config_epoch, slots.wire()}, settings_.mark_packets);
  send(link, MessageType::kUpdate, std::make_shared<const std::string>(std::move(bytes)), send_deadline(now));
}

void Heartbeats::broadcast_fail(NodeIndex failed, MonoTime now) {
  const auto bytes = std::make_shared<const std::string>(
      encode_fail(own_header(MessageType::kFail), topology_.node(failed).id, settings_.mark_packets));
  each_other([&](NodeIndex index) {
    if (links(index).can_send() && !topology_.node(index).in_handshake()) {
      send(links(index).sending(), MessageType::kFail, bytes, send_deadline(now));
    }
  });
}

// Sends this node's role, epoch and slots to every node. Most get the same bytes. Replicas get their own
// packet with all open slots, and Redis nodes get one without, because they would log the unknown extension.
void Heartbeats::broadcast_pong(Now now) {
  auto header = own_header(MessageType::kPong);
  header.understands_extensions = true;
  const std::vector<ShownSlot> open_slots = uses_.open_slots.open_slots_for_all();
  const auto bytes = std::make_shared<const std::string>(
      encode_heartbeat(header, {},
                       {.hostname = self().hostname,
                        .forgotten = {},
                        .open_slots = open_slots,
                        .group = settings_.wish.group,
                        .settings = shared_.settings_status,
                        .fingerprint = settings_.shares_settings ? shared_.fingerprint : std::string_view{}},
                       settings_.mark_packets));
  each_other([&](NodeIndex index) {
    if (!links(index).can_send() || topology_.node(index).in_handshake()) return;
    const bool knows_less = !open_slots.empty() && !announced(index).is_skein();
    // Redis and Valkey forget the name, client address and zone of a node whose heartbeat lacks them.
    const bool needs_identity = !announced(index).is_skein() &&
                                (identity_for(index) != PublicIdentity{} || !valkey_zone_for(index).empty());
    if (knows_less || needs_identity || links(index).sends_inbound() ||
        uses_.open_slots.shows_open_slots_to(index))
      return send_gossip(MessageType::kPong, index, {}, now);
    send(links(index).sending(), MessageType::kPong, bytes, send_deadline(now.mono));
  });
}

void Heartbeats::show_open_slots(Now now) {
  each_other([&](NodeIndex index) {
    if (!uses_.open_slots.shows_open_slots_to(index) || !links(index).can_send()) return;
    send_gossip(MessageType::kPong, index, {}, now);
  });
}

}  // namespace skein::member
