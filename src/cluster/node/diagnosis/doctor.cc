// The examination as a whole, what findings are called, and how they name things. What is looked for is in
// doctor_service.cc, doctor_data.cc and doctor_reach.cc.
#include <skein/cluster/gossip/health.h>
#include <skein/cluster/node/diagnosis/doctor.h>

#include <algorithm>

#include "doctor_parts.h"

namespace skein {
namespace doctor {

std::string own_address(const Patient& p) {
  const auto& address = p.topology.self().address;
  return fmt::format("{}:{}", address.ip.empty() ? "127.0.0.1" : address.ip, address.port);
}

std::string cli_at(const Node& node) {
  if (!node.address.is_known()) return fmt::format("on node {} (address unknown):", node.id.view());
  return fmt::format("redis-cli -h {} -p {}", node.address.ip, node.address.port);
}

std::string forget_everywhere(const Patient& p, const Node& node) {
  if (p.settings.is_group()) return fmt::format("CLUSTER FORGET {} on every node", node.id.view());
  return fmt::format("redis-cli --cluster call {} CLUSTER FORGET {}", own_address(p), node.id.view());
}

std::string forget_all(const Patient& p, const Nodes& nodes) {
  return list(nodes, [&](NodeIndex index) { return forget_everywhere(p, p.topology.node(index)); }, "; ");
}

std::string list_nodes(const Patient& p, const Nodes& nodes) {
  return list(nodes, [&](NodeIndex index) { return name_node(p.topology.node(index)); });
}

std::string span_text(nanoseconds span) {
  const auto whole = std::chrono::duration_cast<seconds>(span).count();
  if (whole < 1) return fmt::format("{} ms", std::chrono::duration_cast<milliseconds>(span).count());
  if (whole < 300) return fmt::format("{} s", whole);
  return whole < 7200 ? fmt::format("{} min", whole / 60) : fmt::format("{} h", whole / 3600);
}

bool is_settled(const Node& node) { return !node.flags.has_any(NodeFlag::kHandshake | NodeFlag::kNoAddress); }

VotersAway voters_away(const Patient& p) {
  VotersAway found;
  found.away = nodes_that(p, [&](NodeIndex, const Node& node) {
    if (node.is_voter()) ++found.voters;
    return node.is_voter() && node.is_flagged();
  });
  return found;
}

bool is_heard(const Patient& p, NodeIndex index) {
  return p.health.at(index).was_heard_within(p.settings.node_timeout, p.now);
}

ReplOffset offset_of(const Patient& p, NodeIndex index) {
  return index == kSelf ? p.data.offset : p.health.at(index).offset;
}

Nodes replicas_by_data(const Patient& p, NodeIndex primary) {
  Nodes replicas = p.topology.replicas_of(primary);
  std::erase_if(replicas, [&](NodeIndex replica) { return p.topology.node(replica).is_flagged(); });
  const auto rank = [&](NodeIndex index) {
    return index == kSelf ? p.own_rank
                          : DatasetRank::of(p.health.at(index).offset, p.health.announced(index).dataset);
  };
  // Ties go by ID, so that all nodes advise the same replica. This is a selection sort, because the order is
  // not transitive if only some replicas report their versions.
  const auto is_better = [&](NodeIndex a, NodeIndex b) {
    const auto order = compare_candidates(rank(a), rank(b));
    return std::is_eq(order) ? p.topology.node(a).id < p.topology.node(b).id : std::is_gt(order);
  };
  for (auto next = replicas.begin(); next != replicas.end(); ++next)
    std::iter_swap(next, std::min_element(next, replicas.end(), is_better));
  return replicas;
}

std::string failover_advice(const Patient& p, NodeIndex primary) {
  const Node& node = p.topology.node(primary);
  if (is_heard(p, primary))
    return "the primary is running: wait for the other nodes to reach it, or fix the network between them";
  const Nodes replicas = replicas_by_data(p, primary);
  if (replicas.empty() && p.settings.is_group())
    return "start it again, or one of its replicas. If the files of all of them are lost, form a new group from empty nodes and restore a backup";
  if (replicas.empty()) {
    return fmt::format(
        "start it again, or one of its replicas. Only if the files of all of them are lost: redis-cli --cluster "
        "fix {} --cluster-fix-with-unreachable-masters, which serves the slots EMPTY and makes a node that "
        "returns delete its keys",
        own_address(p));
  }
  const auto member = std::ranges::find_if_not(replicas, p.refuses_force);
  const NodeIndex best = member != replicas.end() ? *member : replicas.front();
  const std::string command = cli_at(p.topology.node(best)) + " CLUSTER FAILOVER";
  const std::string_view loss = offset_of(p, best) == ReplOffset{}
                                    ? "That replica reports no data, so the shard may be EMPTY afterwards"
                                    : "Writes that this replica lacks are lost";
  if (member == replicas.end() || (p.quorum != nullptr ? p.is_cut_off : voters_away(p).is_majority())) {
    return fmt::format(
        "start the primary or fix the network. Only after checking on its host that it is stopped for good, and "
        "that no other replica has replaced it: {} TAKEOVER. {}",
        command, loss);
  }
  if (node.has_failed())
    return fmt::format("start the primary; if it is gone for good: {} FORCE. {}", command, loss);
  return fmt::format(
      "the {} have not marked it FAIL and may still reach it: check the network. Only if it is "
      "stopped for good and their {} no longer lists it, so that they cannot vote: {} TAKEOVER. {}",
      p.quorum != nullptr ? "acceptors" : "other primaries",
      p.settings.is_group() ? "INFO cluster" : "CLUSTER NODES", command, loss);
}

milliseconds silence(const Patient& p, NodeIndex index) {
  const NodeHealth& heard = p.health.at(index);
  if (!heard.ping_pending()) return milliseconds{0};
  return std::chrono::duration_cast<milliseconds>(p.now - heard.ping_sent);
}

Findings collect(std::span<const Examination> examinations, const Patient& patient) {
  Findings all;
  for (const Examination examination : examinations) {
    for (Diagnosis& finding : examination(patient)) all.push_back(std::move(finding));
  }
  return all;
}

}  // namespace doctor

std::vector<NodeIndex> find_primaries_with_functions(const Topology& topology, const HealthTable& health) {
  std::vector<NodeIndex> found;
  topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (index != kSelf && node.is_voter() && node.address.is_known() && health.announced(index).has_functions)
      found.push_back(index);
  });
  std::stable_partition(found.begin(), found.end(),
                        [&](NodeIndex index) { return !topology.node(index).is_flagged(); });
  return found;
}

std::vector<NodeId> ids_of(const Topology& topology, std::span<const NodeIndex> nodes) {
  std::vector<NodeId> ids;
  ids.reserve(nodes.size());
  for (const NodeIndex index : nodes) ids.push_back(topology.node(index).id);
  return ids;
}

namespace {

// A cure names base ports, which speak TLS then. The operator's certificates are not known here.
void ask_for_tls(std::string& cure) {
  constexpr std::string_view kCli = "redis-cli ";
  for (auto at = cure.find(kCli); at != std::string::npos; at = cure.find(kCli, at + 1))
    cure.insert(at + kCli.size(), "--tls <certificates> ");
}

}  // namespace

std::vector<Diagnosis> examine_bus_ports(const Patient& patient) { return doctor::examine_ports(patient); }

std::vector<Diagnosis> examine(const Patient& patient) {
  auto all = doctor::examine_service(patient);
  for (auto* part : {doctor::examine_data, doctor::examine_reach}) {
    for (Diagnosis& finding : part(patient)) all.push_back(std::move(finding));
  }
  if (patient.settings.is_group()) doctor::adapt_to_group(patient, all);
  if (patient.topology.self().address.port_is_tls) {
    for (Diagnosis& finding : all) ask_for_tls(finding.cure);
  }
  return all;
}

}  // namespace skein
