// Finds out for each shard whether a single fault can lose an acknowledged write now, and what prevents the
// guarantee. A primary decides that for its own shard, and reports it in its heartbeats.
#pragma once

#include <skein/cluster/node/shard_record/guarantee.h>

#include "state/member_part.h"
#include "state/peer_reports.h"
#include "state/shard_records.h"
#include "state/sync_policy.h"
#include "sync/in_sync_set.h"

namespace skein::member {

class GuaranteeWatch final : public Part {
 public:
  struct Uses {
    const InSyncSet& in_sync;
    const SyncPolicy& policy;
    const ShardRecords& records;
    PeerReports& reports;
  };
  GuaranteeWatch(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Updates what this node's heartbeats report.
  void on_tick(MonoTime now);

  // Returns the status of the shard of `node`, which may be this node, a primary or a replica. The state is
  // never kUnknown.
  [[nodiscard]] insync::GuaranteeStatus of_shard(NodeIndex node, MonoTime now) const;

 private:
  [[nodiscard]] insync::GuaranteeStatus of_own_shard(MonoTime now) const;
  [[nodiscard]] insync::GuaranteeStatus of_other_primary(NodeIndex primary) const;
  [[nodiscard]] insync::Guarantee of_members(const insync::Record& record) const;

  const Uses uses_;
};

}  // namespace skein::member
