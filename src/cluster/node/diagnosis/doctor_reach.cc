// Whether the nodes reach each other: addresses, bus ports, ids that two processes use.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include <skein/base/host_text.h>
#include <skein/cluster/bus/packet.h>
#include <skein/cluster/gossip/health.h>
#include <skein/cluster/gossip/judgement.h>

#include "doctor_parts.h"

namespace skein::doctor {

namespace {

// How long what was seen once is worth telling.
constexpr seconds kMemory{300};
constexpr milliseconds kLastWords{500};

Findings duplicate_ids(const Patient& p) {
  Findings found;
  for (const TwinSighting& twin : p.twins) {
    if (p.now - twin.at > kMemory) continue;
    found.push_back(
        {FindingId::kDuplicateId,
         fmt::format(
             "node ID {} answers at both {} and {} (last seen {} ago): either nodes.conf was copied, or one "
             "node has two addresses",
             twin.id.view(), twin.one, twin.other, span_text(p.now - twin.at)),
         std::string(
             "compare run_id in INFO server at both addresses. If it is the same, set cluster-announce-ip on that "
             "node. If it differs, stop the copy and keep its files, which may hold writes; start it with a new, empty dir") +
             (p.settings.is_group() ? "" : " and add it with redis-cli --cluster add-node")});
  }
  return found;
}

std::string firewall_cure(const Node& node) {
  const std::string named =
      is_ip_address(node.address.ip)
          ? ""
          : fmt::format("check that every node resolves the name (getent hosts {}), ", node.address.ip);
  return fmt::format(
      "{}open TCP port {} (cluster-port, by default the client port + {}) on {} in every firewall, and "
      "check the node's cluster-announce-ip and cluster-announce-bus-port",
      named, node.address.bus_port, kBusPortAbove, node.address.ip);
}

// Returns how many other acceptors, or else primaries, report the node as failing.
std::size_t count_reports(const Patient& p, NodeIndex index) {
  const NodeHealth& health = p.health.at(index);
  if (p.quorum == nullptr) return count_fail_reports(health, p.topology, p.now, p.settings.node_timeout);
  return static_cast<std::size_t>(std::ranges::count_if(p.quorum->acceptors, [&](const NodeId& id) {
    return has_fail_report(health, p.topology.find(id), p.now, p.settings.node_timeout);
  }));
}

std::size_t reports_needed(const Patient& p) {
  return p.quorum == nullptr ? fail_quorum(p.topology) : (p.quorum->acceptors.size() / 2) + 1;
}

bool is_reporter(const Patient& p, const Node& node) {
  return p.quorum == nullptr ? node.is_voter() : p.quorum->has_acceptor(node.id);
}

// The other voters are enough to have called the silent node failed by now, and have not.
bool others_hear(const Patient& p, NodeIndex silent) {
  const Nodes voters = nodes_that(p, [&](NodeIndex index, const Node& node) {
    return index != silent && is_reporter(p, node) && !node.is_flagged();
  });
  const std::size_t reports = count_reports(p, silent);
  const std::size_t own = is_reporter(p, p.topology.self()) ? 1 : 0;
  const std::size_t needed = reports_needed(p);
  return voters.size() >= needed && reports + own < needed;
}

// A node that really has moved answers at its new address within moments.
std::optional<Diagnosis> source_nat(const Patient& p, NodeIndex index) {
  constexpr seconds kTimeToAnswer{2};
  const NodeHealth& health = p.health.at(index);
  const auto& source = health.unverified_source;
  if (!source || health.answered_at.empty() || !is_heard(p, index) ||
      health.data_received - source->since < kTimeToAnswer)
    return std::nullopt;
  return Diagnosis{
      FindingId::kSourceNat,
      fmt::format(
          "node {} has answered at {}, but its connections come from {}, where it does not answer, as "
          "happens behind source NAT or a proxy. It announces no address, so nodes and clients are sent there",
          p.topology.node(index).id.view().substr(0, 8), health.answered_at, source->ip),
      fmt::format(
          "on that node: CONFIG SET cluster-announce-ip {}, then CONFIG REWRITE. If it has moved to {}, "
          "open its bus port there instead",
          health.answered_at, source->ip),
      about(p, index)};
}

Findings closed_bus_ports(const Patient& p) {
  Findings found;
  p.topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (auto nat = source_nat(p, index)) return found.push_back(std::move(*nat));
    if (index == kSelf || !is_settled(node) || node.has_failed() || p.links(index).out_is_up) return;
    const auto failing_since = p.links(index).out_failing_since;
    const nanoseconds silent = failing_since ? p.now - *failing_since : silence(p, index);
    if (silent < p.settings.node_timeout / 2) return;
    const NodeHealth& health = p.health.at(index);
    // A process that ends takes our link with it, and what it had sent until then is read afterwards.
    const MonoTime alone_since = std::max(p.links(index).out_lost, health.added) + kLastWords;
    const bool speaks =
        health.data_received > alone_since && p.now - health.data_received < p.settings.node_timeout;
    if (speaks) {
      found.push_back(
          {FindingId::kBusPortClosed,
           fmt::format("{} sends packets, but connecting to its bus port {}:{} has failed for {}",
                       name_node(node), node.address.ip, node.address.bus_port, span_text(silent)),
           firewall_cure(node), about(p, index)});
    } else if (silent > 2 * p.settings.node_timeout && others_hear(p, index) && !health.hearsay) {
      // Names that somebody has made up are no members.
      found.push_back(
          {FindingId::kBusPortClosed,
           fmt::format("connecting to the bus port {}:{} of {} has failed for {}, but the other {} do not "
                       "report the node as failing",
                       node.address.ip, node.address.bus_port, name_node(node), span_text(silent),
                       p.quorum != nullptr ? "acceptors" : "primaries"),
           firewall_cure(node), about(p, index)});
    }
  });
  return found;
}

Findings own_bus_port_closed(const Patient& p) {
  std::size_t connected = 0;
  std::size_t inbound = 0;
  p.topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == kSelf || !is_settled(node) || node.is_flagged()) return;
    const LinkFacts link = p.links(index);
    if (link.in_exists) ++inbound;
    if (link.out_is_up && p.now - link.out_created > p.settings.node_timeout) ++connected;
  });
  if (connected == 0 || inbound > 0) return {};
  const Node& self = p.topology.self();
  return {{FindingId::kOwnBusPortClosed,
           fmt::format("{} members answer, but none has a connection to this node's bus port {}:{}",
                       connected, self.address.ip, self.address.bus_port),
           firewall_cure(self), about(p, kSelf)}};
}

Findings unanswered_meets(const Patient& p) {
  Findings found;
  for (const LostHandshake& lost : p.lost_handshakes) {
    const auto& at = lost.address;
    const Nodes there = nodes_that(p, [&](NodeIndex, const Node& node) {
      return is_settled(node) && node.address.ip == at.ip && node.address.bus_port == at.bus_port;
    });
    if (p.now - lost.at > kMemory || !there.empty()) continue;
    found.push_back(
        {FindingId::kUnansweredMeet,
         fmt::format("a handshake with {}:{} ended {} ago without an answer: {} bus port {}", at.ip, at.port,
                     span_text(p.now - lost.at),
                     lost.connected ? "the connection was accepted, but no cluster bus reply came from"
                                    : "could not connect to",
                     at.bus_port),
         fmt::format(
             "check that the node runs with cluster-enabled yes, open TCP port {} on {} in every firewall, "
             "then CLUSTER MEET {} {} {}",
             at.bus_port, at.ip, at.ip, at.port, at.bus_port)});
    if (lost.by_stranger) {
      found.back().cure += fmt::format(
          ". If {} is the address of a NAT gateway or proxy, set cluster-announce-ip on every node instead",
          at.ip);
    }
  }
  return found;
}

Findings unknown_addresses(const Patient& p) {
  Findings found;
  p.topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == kSelf || !node.flags.has(NodeFlag::kNoAddress)) return;
    std::string cure =
        fmt::format("if it runs: {}, and set its cluster-announce-ip to the address at which others reach it",
                    p.settings.is_group() ? "list it in cluster-seeds" : "CLUSTER MEET <its ip> <its port>");
    if (!p.settings.is_group()) {
      cure +=
          ". Check its CLUSTER MYID first. A node with a new ID has lost nodes.conf, and its slot claims could make "
          "other nodes delete keys, so follow its own CLUSTER DOCTOR instead";
    }
    // Forgetting a node leaves its slots without an owner.
    if (node.slot_count == 0 && !is_heard(p, index))
      cure +=
          "; if this ID is gone for good, with any writes that only it had: " + forget_everywhere(p, node);
    found.push_back({FindingId::kAddressUnknown,
                     fmt::format("the address of {} is unknown: another node answered at its last address",
                                 node.id.view()),
                     std::move(cure)});
  });
  return found;
}

bool is_loopback(std::string_view ip) { return ip.starts_with("127.") || ip == "::1" || ip == "localhost"; }

Findings loopback_announced(const Patient& p) {
  const Nodes local =
      nodes_that(p, [](NodeIndex, const Node& n) { return is_settled(n) && is_loopback(n.address.ip); });
  const Nodes remote = nodes_that(p, [](NodeIndex, const Node& n) {
    return is_settled(n) && !n.address.ip.empty() && !is_loopback(n.address.ip);
  });
  if (local.empty() || remote.empty()) return {};
  return {
      {FindingId::kLoopbackAnnounced,
       fmt::format(
           "{} announce a loopback address in a multi-host cluster: remote clients are redirected to their "
           "own machine",
           list_nodes(p, local)),
       "on each of them: CONFIG SET cluster-announce-ip <reachable address>, then CONFIG REWRITE"}};
}

Findings bad_announced_name(const Patient& p) {
  if (p.settings.announce_ip.empty() || is_host(p.settings.announce_ip)) return {};
  return {{FindingId::kAnnouncedNameIsNoAddress,
           fmt::format(
               "cluster-announce-ip is \"{}\", which is neither an IP address nor a host name of at most {} "
               "bytes: it is not announced",
               p.settings.announce_ip, kMaxHostText),
           "CONFIG SET cluster-announce-ip <IP address>; put a longer name in cluster-announce-hostname"}};
}

Findings suspected(const Patient& p) {
  Findings found;
  p.topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (!node.is_suspected() || !is_settled(node) || p.health.at(index).hearsay) return;
    const std::size_t reports = count_reports(p, index);
    found.push_back(
        {FindingId::kSuspected,
         fmt::format("{} has not answered for {}; {} other {} also report this, and {} must agree to "
                     "mark it FAIL",
                     name_node(node), span_text(silence(p, index)), reports,
                     p.quorum != nullptr ? "acceptors" : "primaries", reports_needed(p)),
         fmt::format("check that its process is running and bus port {}:{} is open; if it has moved: {}",
                     node.address.ip, node.address.bus_port,
                     p.settings.is_group() ? "list its new address in cluster-seeds"
                                           : "CLUSTER MEET <new ip> <port>"),
         about(p, index)});
  });
  return found;
}

}  // namespace

Findings examine_ports(const Patient& patient) {
  constexpr Examination kExaminations[] = {closed_bus_ports, own_bus_port_closed};
  return collect(kExaminations, patient);
}

Findings examine_reach(const Patient& patient) {
  constexpr Examination kExaminations[] = {
      duplicate_ids,      closed_bus_ports,   own_bus_port_closed, unanswered_meets, unknown_addresses,
      loopback_announced, bad_announced_name, suspected,           shared_hosts,
  };
  return collect(kExaminations, patient);
}

}  // namespace skein::doctor
