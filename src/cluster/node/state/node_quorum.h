// A node's view of `cluster-quorum nodes` (src/cluster/node/sync/README.md#quorums-of-all-nodes): which
// quorum its shard should use, who its acceptors are, and whether it is cut off from them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "state/member_part.h"
#include "state/peer_reports.h"
#include "state/shard_records.h"

namespace skein::member {

class NodeQuorum final : public Part {
 public:
  struct Uses {
    const ShardRecords& records;
    const PeerReports& reports;
  };
  NodeQuorum(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_answer(const Arrival& arrival);
  // Called after each input, once the input's change to the records is known.
  void update();

  // Returns the record that lists this node's acceptors, or null if the node relies on a majority of the
  // primaries. A node outside all shards, such as a witness, uses the record of a shard that owns slots.
  [[nodiscard]] const insync::Record* record() const;
  // Returns whether this node has acceptors, and no quorum of them has answered within the node timeout.
  [[nodiscard]] bool is_cut_off() const { return is_cut_off_; }
  // Returns whether this node reaches its acceptors or, if it has none, a majority of the primaries.
  [[nodiscard]] bool reaches_quorum() const;
  // Returns whether the node has recently answered this one as an acceptor, and has not failed since.
  [[nodiscard]] bool is_answering(const NodeId& node) const;
  // Returns the acceptors that this node must ping now in order not to be cut off.
  [[nodiscard]] std::vector<NodeIndex> choose_pings() const;
  // Returns whether a quorum of the record's acceptors, including this node if it is one, suspects the node.
  [[nodiscard]] bool agrees_on_failure(const insync::Record& listed, NodeIndex suspect, MonoTime now) const;
  // Returns the nodes that count this node's failure reports.
  [[nodiscard]] std::vector<NodeId> find_observers() const;
  // Returns whether this node's shard has a quorum that it would lose if the node were forgotten.
  [[nodiscard]] bool depends_on(NodeIndex index) const;

  // Returns whether this node's shard should have a claim in its record.
  [[nodiscard]] bool is_wanted() const { return is_wanted_; }
  // Returns whether a shard with slots has a claim in its record, or in a proposal that this node has
  // accepted.
  [[nodiscard]] bool is_used_by_a_shard() const { return is_used_by_a_shard_; }
  // Returns whether every node has `primaries`, and every shard with slots uses it.
  [[nodiscard]] bool is_retired() const { return is_retired_; }
  // Returns the known nodes that have not reported this value of cluster-quorum.
  [[nodiscard]] std::vector<NodeId> find_nodes_without(ClusterQuorum value) const;
  // Returns the acceptors for a record with this node as primary, or nullopt if no quorum of them is
  // reachable.
  [[nodiscard]] std::optional<std::vector<NodeId>> choose_acceptors() const;

  // Returns true if the packet must be dropped, because it comes from a Redis or Valkey node that is
  // trying to join.
  [[nodiscard]] bool refuse(const Arrival& arrival);
  // Returns the address of a node that was refused within the last minute, or an empty string.
  [[nodiscard]] std::string_view refused_peer(MonoTime now) const;

 private:
  [[nodiscard]] const insync::Record* find_record_with_claim() const;
  [[nodiscard]] std::uint64_t timeout_ticks() const;
  [[nodiscard]] std::uint64_t counts_until(const NodeId& node) const;
  [[nodiscard]] bool can_vote(NodeIndex index) const;
  [[nodiscard]] bool knows_claim_with_slots() const;
  void update_cut_off();
  void update_wanted();

  const Uses uses_;
  // The tick until which each node's last answer counts, and the same for a quorum. Ticks leave out this
  // node's own stalls, so a slow command does not cut it off.
  std::map<NodeId, std::uint64_t> answers_;
  std::uint64_t quorum_until_ = 0;
  bool has_new_answer_ = false;
  std::uint64_t seen_stamp_ = 0;
  std::uint64_t seen_timeout_ = 0;
  bool holds_claims_ = false;
  bool is_cut_off_ = false;
  bool is_wanted_ = false;
  bool is_used_by_a_shard_ = false;
  bool is_retired_ = false;
  std::string refused_peer_;
  MonoTime refused_at_{};
};

}  // namespace skein::member
