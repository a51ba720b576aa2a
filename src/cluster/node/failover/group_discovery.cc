#include "group_discovery.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/wire_words.h>
#include <skein/cluster/node/types/names.h>

#include "links/heartbeats.h"
#include "manual_failover.h"
#include "state/decisions.h"
#include "state/manual_failover_state.h"
#include "state/shard_records.h"

namespace skein::member {

GroupView::Node GroupDiscovery::describe(NodeIndex index, ClientLink client, MonoTime now) const {
  const Node& node = topology_.node(index);
  const NodeHealth& heard = health_.at(index);
  const NodeAddress address = node.address_for(client);
  const bool uses_hostname = settings_.endpoint_type == EndpointType::kHostname && !node.hostname.empty();
  const insync::Record* const record = uses_.records.record_of(topology_.node(group_primary()).id);
  return {.id = node.id,
          .host = uses_hostname ? node.hostname : address.ip,
          .port = address.port_for(port_kind(client.uses_tls)),
          .discovery_port = node.identity.discovery_port,
          .role = index == group_primary() ? ServingRole::kPrimary
                  : node.is_replica()      ? ServingRole::kReplica
                  : node.is_witness        ? ServingRole::kWitness
                                           : ServingRole::kWaiting,
          .is_connected = index == kSelf || links(index).can_send(),
          .is_down = node.is_flagged(),
          .has_failed = node.has_failed(),
          .is_in_sync = record != nullptr && record->find(node.id) != nullptr,
          .may_be_promoted = !node.flags.has(NodeFlag::kNoFailover),
          .is_announced = !node.identity.is_unlisted,
          .offset = index == kSelf ? data_.offset : heard.offset,
          .heard_at = index == kSelf ? now : std::max(heard.data_received, heard.added)};
}

GroupView GroupDiscovery::view(ClientLink client, MonoTime now) const {
  const NodeIndex primary = group_primary();
  GroupView group{.own_id = self().id,
                  .nodes = {describe(primary, client, now)},
                  .config_epoch = topology_.node(primary).config_epoch,
                  .node_timeout = settings_.node_timeout,
                  .failover_timeout = kTakeoverLimit};
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (index != primary && node.address.is_known() && !node.in_handshake() && !health_.at(index).hearsay)
      group.nodes.push_back(describe(index, client, now));
  });
  if (const insync::Record* const record = uses_.records.record_of(topology_.node(primary).id)) {
    group.voters = record->acceptors.size();
    group.reachable_voters =
        static_cast<std::size_t>(std::ranges::count_if(record->acceptors, [&](const NodeId& id) {
          return !conditions_.is_unreachable(id);
        }));
  }
  return group;
}

// Takes the first eligible member of the in-sync set, so that simultaneous requests choose the same replica.
NodeIndex GroupDiscovery::choose_replica() const {
  const insync::Record* const record = uses_.records.record_of(topology_.node(group_primary()).id);
  if (record == nullptr) return kNoNode;
  for (const insync::Member& candidate : record->members) {
    if (conditions_.is_unreachable(candidate.node) || !uses_.reports.is_healthy(candidate.node)) continue;
    const NodeIndex index = topology_.find(candidate.node);
    const Node& node = topology_.node(index);
    const bool is_usable =
        index == kSelf ? !data_.disk_fails : links(index).can_send() && !announced(index).disk_fails;
    if (is_usable && node.primary == group_primary() && !node.flags.has(NodeFlag::kNoFailover)) return index;
  }
  return kNoNode;
}

Result<void> GroupDiscovery::request_failover(Now now) {
  const NodeIndex replica = group_primary().is_none() ? kNoNode : choose_replica();
  if (replica.is_none()) return Error(std::string(wire_words::kNoGoodReplica));
  const Node& primary = topology_.node(group_primary());
  // An unreachable primary is being replaced automatically.
  if (conditions_.is_unreachable(primary.id) || uses_.mf_state.has_bid() ||
      uses_.mf_state.yield().is_under_way() ||
      (now.mono < requested_until_ && primary.config_epoch == requested_in_))
    return Error(std::string(wire_words::kFailoverInProgress));
  requested_until_ = now.mono + kTakeoverLimit;
  requested_in_ = primary.config_epoch;
  if (replica == kSelf) {
    start_failover(kSelf, now);
    return {};
  }
  log(EventLevel::kNotice,
      fmt::format("SENTINEL FAILOVER: asking replica {} to take over", name_node(topology_.node(replica))));
  PacketHeader header = uses_.heartbeats.own_header(MessageType::kMfStart);
  header.forced = true;
  uses_.heartbeats.send_bare(header, replica, requested_until_);
  return {};
}

void GroupDiscovery::on_request(const Arrival& arrival) {
  if (!settings_.is_group() || self().primary.is_none() || settings_.replica_no_failover ||
      uses_.mf_state.has_bid())
    return;
  // A delayed request must not replace a primary that its sender did not know.
  if (arrival.packet.current_epoch < topology_.node(self().primary).config_epoch) return;
  start_failover(arrival.sender, arrival.now);
}

void GroupDiscovery::start_failover(NodeIndex requester, Now now) {
  uses_.decisions.decide(EventLevel::kWarning, "kRequested",
                         fmt::format("Starting a manual failover, because {} received SENTINEL FAILOVER",
                                     name_node(topology_.node(requester))),
                         now);
  uses_.manual_failover.request_failover(now);
}

}  // namespace skein::member
