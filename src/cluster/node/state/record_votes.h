// This node's side of Paxos as an acceptor of shard records. The votes are stored with the records, and are
// reported only when nodes.conf has them (rule 11 in src/cluster/node/sync/README.md).
#pragma once

#include <map>

#include "state/member_part.h"
#include "state/peer_reports.h"
#include "state/shard_records.h"

namespace skein::member {

class RecordVotes final : public Part {
 public:
  struct Uses {
    ShardRecords& records;
    const PeerReports& reports;
  };
  RecordVotes(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Votes on the successor of the record `base`, unless the proposer would take slots back from another
  // primary. Returns that primary, or kNoNode.
  NodeIndex on_request(const NodeId& proposer, const insync::RecordId& base, const insync::Request& request);
  void vote_on_own_request();
  // Returns whether this node's vote for the given node's shard is in nodes.conf, and so may be reported.
  [[nodiscard]] bool is_vote_saved(const NodeId& node) const;
  // Returns the proposers that can now be answered, because this node's vote has been saved. Each is returned
  // once.
  [[nodiscard]] std::vector<NodeId> take_answerable();
  // Returns whether this node has that record, and has neither accepted nor learned a later one of its shard.
  [[nodiscard]] bool knows_no_successor(const insync::RecordId& id) const;

 private:
  [[nodiscard]] bool misses_primary(const insync::Record& record) const;
  void vote(const insync::RecordId& base, const insync::Request& request);
  [[nodiscard]] NodeIndex find_conflicting_owner(const insync::RecordId& base,
                                                 const insync::Request& request) const;

  const Uses uses_;
  std::map<insync::ShardId, SaveTicket> unsaved_votes_;
  std::vector<NodeId> unanswered_;
};

}  // namespace skein::member
