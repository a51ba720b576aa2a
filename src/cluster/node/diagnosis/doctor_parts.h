// What the sources of the examination share: how findings name things, and their parts.
#pragma once

#include <fmt/format.h>

#include <iterator>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/cluster/node/diagnosis/doctor.h>

namespace skein::doctor {

using Findings = std::vector<Diagnosis>;
using Nodes = std::vector<NodeIndex>;

// doctor_service.cc: what stops the service, or will. doctor_data.cc: replicas, and slots on their way.
// doctor_reach.cc: ids, addresses, links.
[[nodiscard]] Findings examine_service(const Patient& patient);
[[nodiscard]] Findings examine_data(const Patient& patient);
[[nodiscard]] Findings examine_reach(const Patient& patient);
[[nodiscard]] Findings examine_ports(const Patient& patient);
// doctor_hosts.cc: hosts and zones.
[[nodiscard]] Findings shared_hosts(const Patient& p);
// doctor_group.cc: rewords, removes and adds findings for a replica group.
void adapt_to_group(const Patient& p, Findings& findings);

// Returns the ID of `node`, or nothing if it is none.
[[nodiscard]] inline std::vector<NodeId> about(const Patient& p, NodeIndex node) {
  return node.is_none() ? std::vector<NodeId>{} : std::vector{p.topology.node(node).id};
}

using Examination = Findings (*)(const Patient&);
[[nodiscard]] Findings collect(std::span<const Examination> examinations, const Patient& patient);

// Below this many voters the loss of one leaves no majority.
inline constexpr std::size_t kFewestPrimaries = 3;

// Where this node is reached, for commands.
[[nodiscard]] std::string own_address(const Patient& p);
[[nodiscard]] std::string cli_at(const Node& node);
[[nodiscard]] std::string forget_everywhere(const Patient& p, const Node& node);
// One command for each of them.
[[nodiscard]] std::string forget_all(const Patient& p, const Nodes& nodes);
[[nodiscard]] std::string list_nodes(const Patient& p, const Nodes& nodes);
[[nodiscard]] std::string span_text(nanoseconds span);
// Past its handshake, and where it listens is known.
[[nodiscard]] bool is_settled(const Node& node);
// What of the primaries with slots cannot be reached, and whether the rest is too few to decide anything.
struct VotersAway {
  std::size_t voters = 0;
  Nodes away;
  [[nodiscard]] std::size_t needed() const { return voters / 2 + 1; }
  [[nodiscard]] bool is_majority() const { return voters > 0 && voters - away.size() < needed(); }
};
[[nodiscard]] VotersAway voters_away(const Patient& p);
// Whether a packet from the node has arrived within the node timeout, which proves that it was running.
[[nodiscard]] bool is_heard(const Patient& p, NodeIndex index);
// Returns the nodes that have stopped answering, including those that are not marked PFAIL or FAIL yet.
[[nodiscard]] Nodes silent_nodes(const Patient& p);
// Returns those of `silent` that were in the shard of `primary`. A failed primary that has been replaced is
// no replica of its successor, so only its shard ID connects the two.
[[nodiscard]] Nodes lost_from_shard(const Patient& p, NodeIndex primary, Nodes silent);
[[nodiscard]] ReplOffset offset_of(const Patient& p, NodeIndex index);
// Returns the reachable replicas of `primary`, the one with the most data first.
[[nodiscard]] Nodes replicas_by_data(const Patient& p, NodeIndex primary);
// Returns the advice for an unreachable primary. It includes a command that can lose data only
// if there is no sign that the primary runs, and says what to check first and what is lost.
[[nodiscard]] std::string failover_advice(const Patient& p, NodeIndex primary);
// For how long an answer has been due.
[[nodiscard]] milliseconds silence(const Patient& p, NodeIndex index);

template <typename Wanted>
Nodes nodes_that(const Patient& p, Wanted&& wanted) {
  Nodes found;
  p.topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (wanted(index, node)) found.push_back(index);
  });
  return found;
}

}  // namespace skein::doctor
