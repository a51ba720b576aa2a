// Decides for how long a stopping node stays, so that the shards that list it as an acceptor can choose a
// record without it. They could otherwise lose their quorum.
#pragma once

#include "state/member_part.h"
#include "state/peer_reports.h"
#include "state/shard_records.h"

namespace skein::member {

class VoteRelease final : public Part {
 public:
  struct Uses {
    const ShardRecords& records;
    const PeerReports& reports;
  };
  VoteRelease(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_tick();
  // Returns the reachable members of the shards that still list this node, and can be expected to change
  // that.
  [[nodiscard]] std::vector<NodeId> find_dependents() const;

 private:
  [[nodiscard]] bool are_most_primaries_up() const;
  [[nodiscard]] bool may_retire_from(const insync::Record& record) const;

  const Uses uses_;
  milliseconds waited_{0};
};

}  // namespace skein::member
