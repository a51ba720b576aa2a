// Names the hosts and nodes that do not answer, as the common cause of the findings that their absence
// raises.
#include <algorithm>
#include <set>

#include <skein/cluster/gossip/health.h>
#include <skein/cluster/gossip/hosts.h>

#include "doctor_parts.h"

namespace skein {

namespace doctor {

// A failover can finish long before the node timeout, so its results need an explanation before then.
Nodes silent_nodes(const Patient& p) {
  static constexpr milliseconds kOverdue{500};
  return nodes_that(p, [&](NodeIndex index, const Node& node) {
    const NodeHealth& health = p.health.at(index);
    if (index == kSelf || !is_settled(node) || health.hearsay) return false;
    if (node.is_flagged() && !is_heard(p, index)) return true;
    return health.ping_pending() && health.data_received < health.ping_sent + kOverdue &&
           (silence(p, index) >= kOverdue || !p.links(index).out_is_up);
  });
}

Nodes lost_from_shard(const Patient& p, NodeIndex primary, Nodes silent) {
  const NodeId& shard = primary == kSelf ? p.shard_id : p.health.at(primary).last_shard;
  std::erase_if(silent, [&](NodeIndex index) {
    const Node& node = p.topology.node(index);
    if (node.is_replica()) return node.primary != primary;
    const NodeId& former = p.health.at(index).last_shard;
    // Redis 7.0 announces no shard ID.
    return node.is_voter() || node.is_witness || (former != shard && !former.is_none() && !shard.is_none());
  });
  return silent;
}

}  // namespace doctor

std::optional<Diagnosis> examine_unreachable(const Patient& patient) {
  using namespace doctor;
  const Nodes silent = silent_nodes(patient);
  if (silent.empty()) return std::nullopt;
  const Nodes all = nodes_that(patient, [](NodeIndex, const Node& node) { return is_settled(node); });
  const HostNames names(patient.topology, patient.health);
  Diagnosis found{FindingId::kNodesUnreachable, "", "", ids_of(patient.topology, silent), Severity::kNotice};
  if (patient.quorum != nullptr && std::ranges::any_of(found.nodes, [&](const NodeId& id) {
        return patient.quorum->has_acceptor(id) &&
               patient.topology.node(patient.topology.find(id)).is_flagged();
      }))
    found.severity = Severity::kWarning;
  // The hosts and zones in which no node answers. HostNames shows no zones once only one is left, so they
  // come from the heartbeats.
  std::set<std::string_view> hosts;
  std::set<std::string_view> zones;
  for (const NodeIndex index : silent) {
    hosts.insert(names.of(index));
    if (const std::string& zone = patient.health.announced(index).zone; !zone.empty()) zones.insert(zone);
  }
  for (const NodeIndex index : all) {
    if (std::ranges::find(silent, index) != silent.end()) continue;
    hosts.erase(names.of(index));
    zones.erase(patient.health.announced(index).zone);
  }
  const std::string nodes = list_nodes(patient, silent);
  const std::string_view them = silent.size() == 1 ? "it" : "them";
  found.text = fmt::format("{} {} not answer", nodes, silent.size() == 1 ? "does" : "do");
  const auto prepend = [&](std::string_view kind, const std::set<std::string_view>& lost) {
    if (lost.empty()) return;
    found.text = fmt::format("{}{} {} {} unreachable: {}", kind, lost.size() == 1 ? "" : "s",
                             list(lost, std::identity{}), lost.size() == 1 ? "is" : "are", found.text);
  };
  if (hosts != zones) prepend("host", hosts);
  prepend("zone", zones);
  // Nodes that were replaced long ago can outnumber the others without any partition.
  const bool lacks_majority =
      patient.quorum != nullptr ? patient.is_cut_off : voters_away(patient).is_majority();
  if (lacks_majority && 2 * silent.size() > all.size()) {
    found.id = FindingId::kIsolated;
    found.text = fmt::format("this node reaches only {} of the {} other nodes, as in a network partition; {}",
                             all.size() - silent.size() - 1, all.size() - 1, found.text);
    found.cure = fmt::format(
        "bring back {}: repair the network between this node and them, or start them if they are stopped",
        nodes);
  } else {
    found.cure = fmt::format(
        "bring back {0}: start {1}, or repair the network to {1}. CLUSTER DOCTOR on a running node shows what keeps it out",
        nodes, them);
  }
  return found;
}

}  // namespace skein
