// Makes this node's role on the cluster bus follow the shard record: starts the election of a chosen
// successor, and demotes a replaced primary that no slot claim would demote.
#pragma once

#include "elections/elections.h"
#include "elections/roles.h"
#include "slots/owners.h"
#include "state/decisions.h"
#include "state/manual_failover_state.h"
#include "state/member_part.h"
#include "state/shard_records.h"
#include "sync/candidates.h"

namespace skein::member {

class RoleAlignment final : public Part {
 public:
  struct Uses {
    const Candidates& candidates;
    Decisions& decisions;
    Elections& elections;
    const ManualFailoverState& mf_state;
    Owners& owners;
    ShardRecords& records;
    Roles& roles;
  };
  RoleAlignment(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Called after each input.
  void update(Now now);

 private:
  [[nodiscard]] NodeIndex find_recorded_primary() const;
  const Uses uses_;
  std::optional<MonoTime> misaligned_since_;
  bool was_claiming_ = false;
};

}  // namespace skein::member
