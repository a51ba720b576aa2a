// The decisions of `cluster-replace-by-hostname`: which nodes are present or replaced, and which one repairs
// a shard. NodeReplacement applies them. Rule numbers refer to
// src/cluster/node/placement/README.md#replacing-the-nodes-of-a-cache.
#pragma once

#include "members/seeds.h"
#include "state/datasets.h"
#include "state/member_part.h"
#include "state/peer_reports.h"
#include "state/shard_records.h"

namespace skein::member {

class RollCall final : public Part {
 public:
  struct Uses {
    const Datasets& datasets;
    const ShardRecords& records;
    const PeerReports& reports;
    const Seeds& seeds;
  };
  RollCall(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void set_joined(MonoTime time) { joined_ = time; }

  // Returns whether a newer node with the same name is present.
  [[nodiscard]] bool has_successor(NodeIndex index) const;
  // Returns whether the node has a successor, and has been silent for the node timeout (rule N1).
  [[nodiscard]] bool is_replaced(NodeIndex index) const;
  [[nodiscard]] bool is_name_taken(const forming::SeedReply& seed) const;
  // Returns the shard's primary if this replica still follows a lost node without slots, or else kNoNode.
  [[nodiscard]] NodeIndex find_missed_primary() const;
  // Returns whether this replica follows a replaced slot owner, but still has the record of another shard.
  [[nodiscard]] bool has_moved_to_replaced_owner() const;

  // Returns whether some slots have no reachable owner, or this node's shard has no quorum.
  [[nodiscard]] bool needs_repair() const;
  // Describes a node that is neither present nor replaced, or returns an empty string (rule N2). The
  // functions below require that there is none.
  [[nodiscard]] std::string find_missing() const;
  [[nodiscard]] bool should_take_over() const;  // Rule N3.
  // Returns a replica that is present while its primary is not, or kNoNode.
  [[nodiscard]] NodeIndex find_orphan() const;
  // Describes a node that may have the keys of slots without an owner, or returns an empty string.
  [[nodiscard]] std::string find_possible_holder() const;
  // Returns the slots that this node should take without their keys (rule N4).
  [[nodiscard]] SlotBitmap choose_lost_slots() const;

 private:
  // Returns the primary in this node's shard record if it answers and owns slots, or else kNoNode.
  [[nodiscard]] NodeIndex find_recorded_owner() const;
  // Returns the first node for which `matches(NodeIndex, const Node&)` is true, or kNoNode.
  template <typename Matches>
  [[nodiscard]] NodeIndex find_node(Matches&& matches) const;
  [[nodiscard]] std::size_t expected_nodes() const;
  [[nodiscard]] bool has_better_copy(NodeIndex other) const;

  const Uses uses_;
  MonoTime joined_{};
};

}  // namespace skein::member
