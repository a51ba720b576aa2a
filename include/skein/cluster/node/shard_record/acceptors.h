// Chooses Paxos acceptors among nodes of any role.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>

namespace skein::insync {

struct AcceptorCandidate {
  NodeId id;
  std::string_view host;
  bool is_reachable = false;
  bool is_primary = false;  // The node owns slots.
  bool is_current = false;  // The node is an acceptor now.
  std::string_view zone{};
  bool is_stopping = false;
  bool is_only_suspected = false;  // It does not answer, but other nodes have not confirmed a failure.
};

// Returns `count` of the candidates, sorted, which always include the first. The choice prefers reachable
// nodes, then the least used zones and hosts, primaries and current acceptors. Ties go to the IDs that follow
// the first candidate's, so that the shards of a large cluster do not all load the same nodes.
[[nodiscard]] std::vector<NodeId> spread_acceptors(std::span<const AcceptorCandidate> candidates,
                                                   std::size_t count);

// Returns the acceptors for `cluster-quorum nodes`. Forgotten nodes must not be passed. The list is as long
// as the number of reachable candidates, or of current acceptors if that is larger, rounded down to an odd
// number and at most kMaxAcceptors. Two nodes are both listed. Stopping nodes do not count if three acceptors
// remain that are spread no worse than the current ones (rule H7). An acceptor that is stopping or only
// suspected stays if one host or zone would otherwise get a majority.
[[nodiscard]] std::vector<NodeId> choose_node_acceptors(std::span<const AcceptorCandidate> candidates);

}  // namespace skein::insync
