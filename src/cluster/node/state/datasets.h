// Describes this node's dataset in heartbeats, and ranks it against the reports of the shard's other nodes.
#pragma once

#include <optional>

#include <skein/cluster/node/rules/dataset_rank.h>
#include <skein/cluster/node/rules/election.h>

#include "member_part.h"

namespace skein::member {

class GuardState;
class ManualFailoverState;
class MarkStore;
class RecoveryLog;
class Versions;

class Datasets final : public Part {
 public:
  struct Uses {
    const GuardState& guard_state;
    const ManualFailoverState& mf_state;
    const MarkStore& marks;
    const RecoveryLog& recovery_log;
    const Versions& versions;
  };
  Datasets(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  [[nodiscard]] std::optional<DatasetReport> report_for(NodeIndex to, MonoTime now) const;
  // Returns the offset for packet headers. It is 0 while this replica has only another shard's data.
  [[nodiscard]] ReplOffset shown_offset() const;

  [[nodiscard]] DatasetRank rank_of(NodeIndex index) const;
  // Returns the rank of a replica that has acknowledged this primary's stream up to `offset`.
  [[nodiscard]] DatasetRank rank_in_own_stream(ReplOffset offset) const;
  // Returns whether this replica's data is a prefix of its primary's, so that their offsets are comparable.
  [[nodiscard]] bool is_prefix_of_primary() const;
  // Returns whether this node has all writes up to `required`.
  [[nodiscard]] bool includes(const DataStamp& required) const;
  // Returns what decides whether this replica's data allows an automatic failover.
  [[nodiscard]] StandingFacts eligibility(MonoTime now) const;
  // Returns a reachable replica of the same primary that has data, or kNoNode.
  [[nodiscard]] NodeIndex sibling_with_data() const;

 private:
  [[nodiscard]] DatasetReport describe_data() const;

  const Uses uses_;
};

}  // namespace skein::member
