// CLUSTER FAILOVER, with FORCE and TAKEOVER.
#pragma once

#include "elections/elections.h"
#include "failover/manual_failover.h"
#include "failover/promotion.h"
#include "failover/sync_exits.h"
#include "restart_guard/restart_guard.h"
#include "state/datasets.h"
#include "state/decisions.h"
#include "state/epochs.h"
#include "state/guard_state.h"
#include "state/manual_failover_state.h"
#include "state/member_part.h"
#include "state/own_claim.h"
#include "state/shard_records.h"
#include "sync/in_sync_set.h"

namespace skein::member {

class FailoverCommand final : public Part {
 public:
  struct Uses {
    const Datasets& datasets;
    Decisions& decisions;
    Elections& elections;
    Epochs& epochs;
    RestartGuard& guard;
    const GuardState& guard_state;
    const InSyncSet& in_sync;
    ManualFailover& manual_failover;
    ManualFailoverState& mf_state;
    const OwnClaim& own_claim;
    Promotion& promotion;
    ShardRecords& records;
    SyncExits& exits;
  };
  FailoverCommand(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  Result<void> failover(Args options, Now now);
  // Makes this node its shard's primary without a vote. A replica must know its primary.
  void take_over(Now now);

 private:
  [[nodiscard]] bool is_primary_down() const;
  void override_record(Now now);

  const Uses uses_;
};

}  // namespace skein::member
