#include "state/peer_reports.h"

#include <algorithm>

#include <skein/cluster/gossip/hosts.h>

namespace skein::member {

const PeerReports::Peer& PeerReports::peer(const NodeId& node) const {
  static const Peer kUnheard;
  const auto found = peers_.find(node);
  return found == peers_.end() ? kUnheard : found->second;
}

bool PeerReports::is_leaving(const insync::Member& member) const {
  const auto& status = peer(member.node).status;
  return status && status->incarnation == member.incarnation && status->is_leaving;
}

bool PeerReports::has_record(const NodeId& node, const insync::RecordId& record) const {
  const auto covers = [&](const insync::RecordId& known) {
    return known.shard == record.shard && known >= record;
  };
  const auto& status = peer(node).status;
  return status && (covers(status->own) || covers(status->yours));
}

insync::Sickness PeerReports::sickness_of(const NodeId& node) const {
  return node == self().id ? own_.sickness : peer(node).health.sickness;
}

bool PeerReports::is_healthy(const NodeId& node) const {
  if (sickness_of(node) != insync::Sickness::kNone) return false;
  const NodeIndex index = topology_.find(node);
  const auto is_lossy_neighbor = [&](const NodeId& other, insync::Sickness sickness) {
    if (sickness != insync::Sickness::kPacketLoss || index.is_none() || conditions_.is_down(other))
      return false;
    const HostNames hosts(topology_, health_);
    return hosts.of(topology_.find(other)) == hosts.of(index);
  };
  return !is_lossy_neighbor(self().id, own_.sickness) && std::ranges::none_of(peers_, [&](const auto& entry) {
    return is_lossy_neighbor(entry.first, entry.second.health.sickness);
  });
}

bool PeerReports::is_stopping(const NodeId& node) const {
  return node == self().id ? data_.is_stopping : peer(node).health.is_stopping;
}

insync::HealthReport PeerReports::health_for(const Peer& receiver) const {
  insync::HealthReport report = receiver.health_to_send;
  report.sickness = own_.sickness;
  report.is_stopping = data_.is_stopping;
  report.links = receiver.links_to_send;
  return report;
}

void PeerReports::store(const NodeId& node, const insync::Message& message, MonoTime now) {
  Peer& sender = peer(node);
  const auto as_acceptor = [](const insync::PeerStatus& one) {
    return std::tie(one.incarnation, one.yours.shard, one.is_leaving);
  };
  if (!sender.status || as_acceptor(*sender.status) != as_acceptor(message.status)) ++revision_;
  if (message.health.is_stopping != is_stopping(node)) ++revision_;
  // The sender may share this node's disk. This node must find that out before the sender's failover needs a
  // save, during which it can report nothing.
  if (message.health.sickness >= insync::Sickness::kCannotSave &&
      sickness_of(node) == insync::Sickness::kNone)
    save_lazily();
  sender.status = message.status;
  sender.reported_at = now;
  sender.health = message.health;
  sender.automatic = message.automatic;
  sender.lease = message.lease;
  sender.vote = message.vote;
  sender.seal = message.seal;
  sender.version = message.version.value_or(insync::VersionReport{});
  sender.asked_at.reset();
}

void PeerReports::drop_unknown_nodes() {
  std::erase_if(peers_, [&](const auto& entry) { return topology_.find(entry.first).is_none(); });
}

}  // namespace skein::member
