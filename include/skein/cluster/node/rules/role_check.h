// In a role check, a primary asks the other nodes whether a failover has replaced it, instead of waiting for
// a timeout. It does no I/O: the caller sends the questions and delivers the answers.
//
// The check has two phases. First, a majority of the voters must answer that they know of no successor. Then
// every replica must answer that it still replicates from this node and is not running an election. Any other
// answer restarts the check after a short delay.
//
// The order matters. A voter that was asked has heard from this node, so it will not vote to replace it for
// one node timeout (rules/voting.h). A replica that can still win must therefore have requested votes
// earlier, and its answer shows that it is a candidate or has won.
//
// The question carries a checksum of the replicas and voters that this node knows. If a replica unknown to
// this node was elected, its voters compute a different checksum. The checksum also ensures that both sides
// count a majority of the same voters. If the number of voters has dropped, the earlier number still sets the
// quorum, because the missing ones may have successors that can vote and were not asked.
//
// A node that does not answer (it is down, or runs Redis or Valkey) confirms nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/bus/packet.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

// Returns a checksum of the IDs of all voters and of the replicas of `primary`. Two nodes compare checksums
// to see whether they agree on both sets.
[[nodiscard]] std::uint64_t hash_electorate(const Topology& topology, NodeIndex primary);

// Returns whether, in this node's view, a failover may have replaced the primary `asker`, which has sent this
// node a role check. `slots` and `config_epoch` are what that primary claims.
[[nodiscard]] bool knows_successor(NodeIndex asker, std::string_view slots, Epoch config_epoch,
                                   const HeirQuestion& question, const Topology& topology);

class RoleCheck {
 public:
  // Records this node's replicas and the number of voters. Called at startup and while this node is sure that
  // it is the primary. A recorded replica that then leaves blocks the check, because it may have been
  // elected. A replica that joins later is asked like the others.
  void remember_electorate(const Topology& topology);
  // Stops waiting for the answer of a replica that was removed with CLUSTER FORGET.
  void give_up_on(const NodeId& replica) { std::erase(replicas_, replica); }

  void stop() { phase_ = Phase::kIdle; }
  [[nodiscard]] bool is_under_way() const { return phase_ != Phase::kIdle; }

  // Advances the role check. Called after each input and tick while this primary may have been replaced. Once
  // it is certain that no replica was elected, ends the check and returns true. No replica can then be
  // elected until one node timeout after `begun_at()`, which is at least half a node timeout from now.
  [[nodiscard]] bool update(const Topology& topology, MonoTime now, milliseconds node_timeout);
  // Returns when the current attempt began asking the voters.
  [[nodiscard]] MonoTime begun_at() const { return begun_; }

  // Returns the nodes that this primary should now ask whether it has been replaced. The caller must call
  // `on_asked` for each node that it asks.
  [[nodiscard]] std::vector<NodeIndex> nodes_to_ask(const Topology& topology, MonoTime now) const;
  [[nodiscard]] HeirQuestion question(const Topology& topology) const {
    return {number_, hash_electorate(topology, kSelf)};
  }
  void on_asked(NodeIndex node, MonoTime now);
  // Records a node's answer to this primary's role check. `follows` is true if the same packet shows its
  // sender as a replica of this node.
  void on_answer(NodeIndex node, const HeirAnswer& answer, bool follows);
  // Drops the state of a removed node, because its index may be reused.
  void forget(NodeIndex node);

 private:
  enum class Phase : std::uint8_t { kIdle, kVoters, kReplicas };
  struct Asked {
    NodeIndex node;
    MonoTime at;
    bool has_answered = false;
  };
  void ask(Phase phase);
  [[nodiscard]] bool has_answered(NodeIndex node) const;

  Phase phase_ = Phase::kIdle;
  std::uint64_t number_ = 0;
  std::vector<NodeId> replicas_;
  std::size_t voters_ = 0;
  MonoTime begun_{};
  bool is_refuted_ = false;  // An answer in this attempt showed that this primary may have been replaced.
  std::vector<Asked> asked_;
};

}  // namespace skein
