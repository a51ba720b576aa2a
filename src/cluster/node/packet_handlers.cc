// Registers the components' packet handlers. They are listed in one place because their order is part of the
// protocol: for example, a sender's epoch and role must be learned before its slot claim.
#include <fmt/format.h>

#include "member.h"

namespace skein::member {

void Member::register_packet_handlers() {
  using enum Packets::Stage;
  packets.on(kUnownedLink, [this](const Arrival& arrival) {
    name_search.on_packet(arrival);
    if (seeds.on_packet(arrival)) forming.advance(arrival.now);
  });

  packets.on(kHeartbeat, sickness_watch, &SicknessWatch::on_heartbeat);
  packets.on(kHeartbeat, membership, &GroupMembership::on_heartbeat);
  packets.on(kHeartbeat, replacement, &NodeReplacement::on_heartbeat);
  packets.on(kHeartbeat, [this](const Arrival& arrival) { return !confirmations.is_overruled(arrival); });
  packets.on(kHeartbeat, sync_messages, &SyncMessages::on_heartbeat);
  packets.on(kHeartbeat, lease_grants, &LeaseGrants::on_heartbeat);
  packets.on(kHeartbeat, read_lease, &ReadLease::on_heartbeat);
  packets.on(kHeartbeat, packets, &Packets::learn_dataset);
  packets.on(kHeartbeat, guard_state, &GuardState::check_primary_link);
  packets.on(kHeartbeat, *this, &Member::answer_ping);
  packets.on(kHeartbeat, *this, &Member::on_outbound_reply);
  packets.on(kHeartbeat, settings_exchange, &SettingsExchange::on_heartbeat);
  packets.on(kHeartbeat, drift, &Drift::on_heartbeat);
  packets.on(kHeartbeat, spare_search, &SpareSearch::on_heartbeat);
  packets.on(kHeartbeat, [this](const Arrival& arrival) {
    if (!arrival.link_node.is_none()) addresses.note_answer(arrival.link_node);
    if (!arrival.link_node.is_none() || arrival.sender_is_settled)
      rows.set_witness(arrival.responder(), arrival.packet.is_witness);
    // A node that is lost right after its handshake can be replaced only if its name is known.
    if (!arrival.link_node.is_none() && settings_.replaces_by_hostname)
      rows.set_hostname(arrival.link_node, arrival.packet.hostname);
    if (!arrival.sender_is_settled) return;
    rows.set_no_failover(arrival.sender, arrival.packet.flags.has(NodeFlag::kNoFailover));
    if (arrival.packet.type == MessageType::kPing) addresses.update_address(arrival);
  });

  packets.on(kAnswer, write_lease, &WriteLease::note_answer);
  packets.on(kAnswer, sync_messages, &SyncMessages::on_answer);
  packets.on(kAnswer, quorum, &NodeQuorum::on_answer);
  packets.on(kAnswer, policy, &SyncPolicy::on_answer);
  packets.on(kAnswer, guard, &RestartGuard::on_answer);
  packets.on(kAnswer, open_votes, &OpenVotes::on_answer);
  packets.on(kAnswer, role_checker, &RoleChecker::on_answer);
  packets.on(kAnswer, removal_check, &RemovalCheck::on_answer);
  packets.on(kAnswer, packets, &Packets::learn_released_replica);
  packets.on(kAnswer, detector, &FailureDetector::on_pong);
  packets.on(kAnswer, path_probes, &PathProbes::on_answer);

  packets.on(kVerifiedHeartbeat, [this](const Arrival& arrival) {
    if (!arrival.packet.describes_identity()) return;
    if (std::exchange(health(arrival.sender).last_shard, arrival.packet.shard) != arrival.packet.shard &&
        (topology_.node(arrival.sender).is_voter() || arrival.packet.shard == shared_.own_shard_id()))
      save_lazily();
    rows.set_identity(arrival.sender, arrival.packet.identity);
  });
  packets.on(kVerifiedHeartbeat, guard_state, &GuardState::learn_loss);
  packets.on(kVerifiedHeartbeat, manual_failover, &ManualFailover::on_heartbeat);
  packets.on(kVerifiedHeartbeat, messages, &PubSubRelay::on_heartbeat);
  packets.on(kVerifiedHeartbeat, port_check, &PortCheck::on_heartbeat);
  packets.on(kVerifiedHeartbeat, path_probes, &PathProbes::on_heartbeat);
  packets.on(kVerifiedHeartbeat, shard_watch, &ShardWatch::on_heartbeat);
  packets.on(kVerifiedHeartbeat, claims, &Claims::on_heartbeat);
  packets.on(kVerifiedHeartbeat, moves, &SlotMoves::learn_open_slots);
  packets.on(kVerifiedHeartbeat, marks, &MarkStore::on_heartbeat);
  packets.on(kVerifiedHeartbeat, open_slots, &OpenSlots::note_open_elsewhere);
  packets.on(kVerifiedHeartbeat, [this](const Arrival& arrival) {
    epochs.resolve_collision(arrival.sender, arrival.packet.config_epoch);
    on_gossip(arrival);
    rows.set_hostname(arrival.sender, arrival.packet.hostname);
  });
  packets.on(kVerifiedHeartbeat, forgetting, &Forgetting::on_forgotten);

  packets.on(MessageType::kFail, detector, &FailureDetector::on_fail);
  packets.on(MessageType::kUpdate, [this](const Arrival& arrival) {
    claims.on_update(arrival, std::get<UpdateBody>(arrival.packet.body));
  });
  packets.on(MessageType::kPublish, messages, &PubSubRelay::on_message);
  packets.on(MessageType::kPublishShard, messages, &PubSubRelay::on_message);
  packets.on(MessageType::kModule, settings_exchange, &SettingsExchange::on_message);
  packets.on(MessageType::kAuthRequest, *this, &Member::on_vote_request);
  packets.on(MessageType::kAuthRequest, elections, &Elections::on_rival);
  packets.on(MessageType::kAuthAck, *this, &Member::on_vote);
  packets.on(MessageType::kMfStart, [this](const Arrival& arrival) {
    arrival.packet.marked&& arrival.packet.forced ? group_discovery.on_request(arrival)
                                                  : primary_handover.on_mfstart(arrival);
  });

  packets.on(kAfterPacket, [this](const Arrival& arrival) {
    if (is_standalone(shared_.group_state)) return;
    if (elections.is_election_due(arrival)) elections.run_election(arrival.now);
    guard.update(arrival.now);
  });
}

void Member::answer_ping(Arrival& arrival) {
  const MessageType type = arrival.packet.type;
  if (type == MessageType::kPong) return;
  if (arrival.origin.link.is_inbound()) own_address.learn_own_ip(arrival);
  if (type == MessageType::kMeet && arrival.sender.is_none()) discovery.start_handshake_with_sender(arrival);
  if (arrival.sender.is_none()) forgetting.rediscover(arrival);
  claims.update_replaced_primary(arrival);
  if (const NodeIndex owner = sync_messages.conflicting_owner(); !owner.is_none())
    heartbeats.send_update(arrival.origin.link, owner, arrival.now.mono);
  heartbeats.send_heartbeat(MessageType::kPong, arrival.origin.link,
                            arrival.sender_is_settled ? arrival.sender : kNoNode, arrival.now,
                            {.answer = role_checker.answer_to(arrival),
                             .held = guard_state.answer_about_data(arrival),
                             .forming = forming.answer_to(arrival),
                             .answers_ping = true,
                             .expects_data = guard_state.expects_data(arrival),
                             .answers_sync = !arrival.packet.sync.empty()});
}

// A vote request comes from a replica that wants to be elected, or a primary that wants its role confirmed.
void Member::on_vote_request(const Arrival& arrival) {
  SKEIN_ASSERT(arrival.sender_is_settled);
  mf_state.on_asked(arrival.sender);
  // Do not use up this epoch's vote if it cannot be sent to the candidate.
  const bool is_chosen = records.record_of(arrival.packet.sender) != nullptr;
  if (!(is_chosen ? links(arrival.sender).can_send() : conditions_.is_reachable_candidate(arrival.sender)) ||
      guard_state.is_silent())
    return;
  const bool is_primary = arrival.packet.replica_of.is_none() && topology_.node(arrival.sender).is_primary();
  is_primary ? confirmations.on_confirmation_request(arrival) : votes.on_vote_request(arrival);
}

void Member::on_vote(const Arrival& arrival) {
  if (!topology_.node(arrival.sender).is_voter() || records.mode() == FailoverMode::kRecord ||
      own_claim.needs_record())
    return;
  self().is_primary() ? confirmations.on_confirmation(arrival) : promotion.on_vote(arrival);
}

// Checks that a packet on an outbound link comes from the expected node. If this returns false, the caller
// stops processing the packet.
bool Member::on_outbound_reply(Arrival& arrival) {
  if (arrival.link_node.is_none()) return true;
  const Node& node = topology_.node(arrival.link_node);
  if (node.in_handshake()) return discovery.finish_handshake(arrival);
  if (node.id == arrival.packet.sender) return true;
  // If the node is known only from gossip and a different node answers at its address, remove the gossiped
  // node.
  if (health(arrival.link_node).hearsay) {
    removal.remove_node(arrival.link_node);
    return false;
  }

  log(EventLevel::kDebug,
      fmt::format("PONG contains mismatching sender ID. About node {} added {} ms ago, having "
                  "flags {}",
                  node.id.view(), (arrival.now.mono - health(arrival.link_node).added) / milliseconds{1},
                  node.flags.wire()));
  bus_links.lose_address(arrival.link_node, arrival.now.mono);
  return false;
}

void Member::on_gossip(const Arrival& arrival) {
  SKEIN_ASSERT(arrival.sender_is_settled);
  bool has_capacity = true;
  for (std::size_t i = 0; i < arrival.packet.gossip_count; ++i) {
    const GossipEntry entry = arrival.packet.gossip(i);
    if (entry.id.is_none()) {
      packets.note_drop(arrival.origin, arrival.packet.sender, "it contains an invalid gossip entry",
                        arrival.now);
      continue;
    }
    const NodeIndex index = topology_.find(entry.id);
    if (index.is_none()) {
      // Once there is no capacity for new nodes, skip the remaining unknown ones: trying thousands would be
      // slow.
      if (has_capacity) has_capacity = discovery.on_gossip_about_unknown(arrival, entry);
    } else {
      detector.on_gossip(arrival, entry, index);
      claims.update_own_replica(arrival, entry, index);
      // If the sender can reach a node that is failing or has no address here, adopt the address that it
      // reports.
      addresses.learn_address_from(entry, index, arrival.now.mono);
    }
  }
}

}  // namespace skein::member
