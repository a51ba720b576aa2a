#include "state/peer_conditions.h"

#include <algorithm>

namespace skein::member {

bool PeerConditions::was_heard(NodeIndex node) const {
  return tables_.health.at(node).data_received > shared_.started;
}

bool PeerConditions::refuses_connections(NodeIndex node) const {
  const NodeLinks& link = tables_.links[node.value];
  return link.in.is_none() && link.refused_at > tables_.health.at(node).data_received;
}

bool PeerConditions::is_down(const NodeId& node) const {
  const NodeIndex index = shared_.topology().find(node);
  return index.is_none() || shared_.topology().node(index).has_failed() || refuses_connections(index);
}

bool PeerConditions::is_unreachable(const NodeId& node) const {
  const NodeIndex index = shared_.topology().find(node);
  return index.is_none() || shared_.topology().node(index).is_flagged() || refuses_connections(index);
}

bool PeerConditions::is_running(const NodeId& node, MonoTime now) const {
  const NodeIndex index = shared_.topology().find(node);
  if (index.is_none() || index == kSelf) return index == kSelf;
  return was_heard(index) && tables_.health.at(index).was_heard_within(shared_.settings.node_timeout, now) &&
         !refuses_connections(index);
}

bool PeerConditions::is_absent(NodeIndex node, bool reaches_quorum, MonoTime now) const {
  const Node& row = shared_.topology().node(node);
  return (reaches_quorum ? row.has_failed() : row.is_flagged()) &&
         !tables_.health.at(node).was_heard_within(shared_.settings.node_timeout, now);
}

bool PeerConditions::is_out_of_contact(NodeIndex node) const {
  const Node& row = shared_.topology().node(node);
  const NodeHealth& heard = tables_.health.at(node);
  const bool is_back = heard.data_received > heard.failed_at &&
                       heard.was_heard_within(shared_.settings.node_timeout, shared_.last_tick);
  return row.is_suspected() || (row.has_failed() && !is_back);
}

bool PeerConditions::is_gone(NodeIndex node) const {
  const Node& row = shared_.topology().node(node);
  const NodeHealth& heard = tables_.health.at(node);
  const bool is_long_silent =
      shared_.last_tick - std::max(heard.data_received, heard.added) > 4 * shared_.settings.node_timeout;
  return !row.is_voter() && (row.has_failed() || (row.is_suspected() && is_long_silent));
}

bool PeerConditions::is_prompt(NodeIndex node, nanoseconds limit, MonoTime now) const {
  const NodeHealth& heard = tables_.health.at(node);
  return tables_.links[node.value].out_is_up && (!heard.ping_pending() || now - heard.ping_sent < limit);
}

bool PeerConditions::is_present(NodeIndex node) const {
  if (node.is_none() || node == kSelf) return node == kSelf;
  return !tables_.health.at(node).hearsay &&
         is_running(shared_.topology().node(node).id, shared_.last_tick) &&
         !is_silent(node, kPresentWithin, shared_.last_tick);
}

bool PeerConditions::is_linked(NodeIndex node) const {
  return tables_.links[node.value].can_send() && !is_unreachable(shared_.topology().node(node).id);
}

bool PeerConditions::can_receive(NodeIndex node) const {
  const NodeLinks& link = tables_.links[node.value];
  return link.out_is_up && link.is_known_there && !tables_.health.at(node).hearsay;
}

bool PeerConditions::is_silent(NodeIndex node, nanoseconds limit, MonoTime now) const {
  return now - tables_.health.at(node).data_received > limit;
}

bool PeerConditions::is_reachable_candidate(NodeIndex replica) const {
  const NodeLinks& link = tables_.links[replica.value];
  const Topology& topology = shared_.topology();
  const NodeIndex primary = topology.node(replica).primary;
  if (!link.sends_inbound() || primary.is_none()) return link.can_send();
  return std::ranges::none_of(topology.replicas_of(primary), [&](NodeIndex sibling) {
    const Node& node = topology.node(sibling);
    return tables_.links[sibling.value].accepts_connections() && !node.is_flagged() &&
           !node.flags.has(NodeFlag::kNoFailover);
  });
}

Obstacle PeerConditions::obstacle_of(NodeIndex node) const {
  const Node& row = shared_.topology().node(node);
  const NodeHealth& heard = tables_.health.at(node);
  const Announcement& announced = tables_.health.announced(node);
  if (row.flags.has(NodeFlag::kNoFailover)) return Obstacle::kForbidden;
  if (node == kSelf ? shared_.data.disk_fails : announced.disk_fails) return Obstacle::kStorage;
  if (!row.is_replica()) return Obstacle::kNone;
  if (row.primary != kSelf || !heard.checked) return announced.fitness.obstacle;
  // After a restart of this node, the replica still knows the flaw that was found before.
  return update_obstacle(announced.fitness.obstacle, *heard.checked);
}

}  // namespace skein::member
