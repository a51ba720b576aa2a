// Whether the cluster survives the loss of one host or zone.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include <skein/cluster/gossip/hosts.h>

#include "doctor_parts.h"

namespace skein::doctor {

namespace {

// The nodes, grouped either by host or by zone.
class FailureDomains {
 public:
  FailureDomains(const Patient& p, const HostNames& names, bool are_zones)
      : names_(names), are_zones_(are_zones) {
    p.topology.for_each_node([&](NodeIndex index, const Node& node) {
      // A node that has not been heard since this one started may have named its host, as this one has.
      const bool is_unknown = index != kSelf && !p.settings.host_name.empty() &&
                              p.health.announced(index).host.empty() &&
                              (node.is_flagged() || p.health.at(index).hearsay);
      if (is_settled(node) && !of(index).empty() && !is_unknown) all_.insert(of(index));
    });
  }

  [[nodiscard]] std::string_view of(NodeIndex index) const {
    return are_zones_ ? names_.zone_of(index) : names_.of(index);
  }
  [[nodiscard]] std::size_t count() const { return all_.size(); }
  [[nodiscard]] std::string_view kind() const { return are_zones_ ? "zone" : "host"; }
  [[nodiscard]] std::string_view preposition() const { return are_zones_ ? "in" : "on"; }
  [[nodiscard]] bool are_with(NodeIndex primary, const Nodes& replicas) const {
    return !replicas.empty() && !of(primary).empty() &&
           std::ranges::all_of(replicas, [&](NodeIndex replica) { return of(replica) == of(primary); });
  }
  // Returns those of `nodes` that share a domain, if they are more than half of `total`.
  [[nodiscard]] Nodes find_majority(const Nodes& nodes, std::size_t total) const {
    std::map<std::string_view, Nodes> by_domain;
    for (const NodeIndex index : nodes) by_domain[of(index)].push_back(index);
    for (const auto& [domain, there] : by_domain) {
      if (all_.contains(domain) && there.size() > total / 2) return there;
    }
    return {};
  }

 private:
  const HostNames& names_;
  bool are_zones_;
  std::set<std::string_view> all_;
};

Nodes working_primaries(const Patient& p) {
  return nodes_that(p, [](NodeIndex, const Node& node) { return node.is_voter() && !node.has_failed(); });
}

std::optional<Diagnosis> acceptors_in_one(const Patient& p, const FailureDomains& domains) {
  const std::size_t total = p.quorum->acceptors.size();
  if (total < 3 || domains.count() < 2) return std::nullopt;
  const Nodes there = domains.find_majority(
      nodes_that(p, [&](NodeIndex, const Node& node) { return p.quorum->has_acceptor(node.id); }), total);
  if (there.empty()) return std::nullopt;
  return Diagnosis{
      FindingId::kMajorityOnOneHost,
      fmt::format("{} of this shard's {} acceptors are {} {}; if that {} fails, the shard stops: {}",
                  there.size(), total, domains.preposition(), domains.of(there.front()), domains.kind(),
                  list_nodes(p, there)),
      fmt::format(
          "spread the nodes evenly over at least three {0}s, or add a node with cluster-witness yes {1} another {0}",
          domains.kind(), domains.preposition())};
}

std::optional<Diagnosis> majority_in_one(const Patient& p, const FailureDomains& domains) {
  if (p.quorum != nullptr) return acceptors_in_one(p, domains);
  const Nodes voters = working_primaries(p);
  // With two domains, one always has half of the primaries or more.
  if (domains.count() < 3 || voters.size() < kFewestPrimaries) return std::nullopt;
  const Nodes there = domains.find_majority(voters, voters.size());
  if (there.empty()) return std::nullopt;
  return Diagnosis{
      FindingId::kMajorityOnOneHost,
      fmt::format("{} of {} primaries with slots are {} {}; if that {} fails, nothing can fail over: {}",
                  there.size(), voters.size(), domains.preposition(), domains.of(there.front()),
                  domains.kind(), list_nodes(p, there)),
      fmt::format(
          "run CLUSTER FAILOVER on one of their replicas {} another {}; CONFIG SET cluster-failback yes on every node automates this",
          domains.preposition(), domains.kind())};
}

std::string spreading_advice(const Patient& p) {
  if (p.topology.voter_count() == 1) return "start a replica on another host";
  if (!p.exchange_advice.empty()) return p.exchange_advice;
  return "CONFIG SET cluster-replica-exchange yes on every node, or use CLUSTER REPLICATE to swap the primaries of replicas on different hosts. "
         "A moved replica discards its copy, so both primaries must be healthy";
}

}  // namespace

Findings shared_hosts(const Patient& p) {
  const HostNames names(p.topology, p.health);
  const FailureDomains hosts(p, names, false);
  const FailureDomains zones(p, names, true);
  Nodes on_one_host;
  Nodes in_one_zone;
  auto replicas_of = p.topology.replicas_of_each();
  for (const NodeIndex primary : working_primaries(p)) {
    Nodes& replicas = replicas_of[primary.value];
    std::erase_if(replicas, [&](NodeIndex index) { return p.topology.node(index).has_failed(); });
    if (hosts.are_with(primary, replicas)) {
      on_one_host.push_back(primary);
    } else if (zones.are_with(primary, replicas)) {
      in_one_zone.push_back(primary);
    }
  }
  const auto describe = [&](const Nodes& primaries, const FailureDomains& domains) {
    return fmt::format("the loss of one {} would take a primary and all its working replicas: {}",
                       domains.kind(), list(primaries, [&](NodeIndex index) {
                         return fmt::format("{} {} {}", name_node(p.topology.node(index)),
                                            domains.preposition(), domains.of(index));
                       }));
  };
  const Nodes silent = silent_nodes(p);
  // Returns the missing nodes of these shards, if each has one. This node is included as a link to kSameHost.
  const auto find_lost = [&](const Nodes& primaries) {
    Nodes all{kSelf};
    for (const NodeIndex primary : primaries) {
      const Nodes lost = lost_from_shard(p, primary, silent);
      if (lost.empty()) return Nodes{};
      all.insert(all.end(), lost.begin(), lost.end());
    }
    return all;
  };
  Findings found;
  if (!on_one_host.empty() && hosts.count() > 1) {
    found.push_back({FindingId::kShardOnOneHost, describe(on_one_host, hosts), spreading_advice(p),
                     ids_of(p.topology, find_lost(on_one_host))});
    found.push_back({FindingId::kSameHost,
                     fmt::format("all replicas are on their primary's host: {}", list_nodes(p, on_one_host)),
                     "use CLUSTER REPLICATE to swap the primaries of replicas on different hosts. "
                     "A moved replica discards its copy, so both primaries must be healthy"});
  } else if (!on_one_host.empty() && !p.settings.host_name.empty()) {
    // Without host names, a cluster on one machine is usually meant for development.
    found.push_back({FindingId::kSameHost, fmt::format("all nodes are on the host {}", hosts.of(kSelf)),
                     "spread the nodes over at least three hosts"});
  }
  if (!in_one_zone.empty())
    found.push_back({FindingId::kShardInOneZone, describe(in_one_zone, zones),
                     "move one of the replicas to another zone, or add a replica there",
                     ids_of(p.topology, find_lost(in_one_zone))});
  auto majority = majority_in_one(p, hosts);
  if (!majority) majority = majority_in_one(p, zones);
  if (majority) {
    majority->nodes = ids_of(p.topology, silent);  // Votes move to the remaining hosts when a node fails.
    found.push_back(std::move(*majority));
  }
  return found;
}

}  // namespace skein::doctor
