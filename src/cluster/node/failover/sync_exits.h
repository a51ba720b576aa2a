// Ends the waits of an automatic shard that has lost members or acceptors. It replaces the record with one
// that turns synchronous replication off (rules A3 and A4), or with a new series (rule A5). The rules
// are in src/cluster/node/sync/README.md#the-default-mode.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "elections/confirmations.h"
#include "failover/write_lease.h"
#include "restart_guard/restart_guard.h"
#include "state/datasets.h"
#include "state/decisions.h"
#include "state/manual_failover_state.h"
#include "state/member_part.h"
#include "state/peer_reports.h"
#include "state/shard_records.h"
#include "state/sync_policy.h"
#include "sync/proposals.h"
#include "sync/succession.h"

namespace skein::member {

class SyncExits final : public Part {
 public:
  struct Uses {
    Confirmations& confirmations;
    const Datasets& datasets;
    Decisions& decisions;
    RestartGuard& guard;
    const ManualFailoverState& mf_state;
    const SyncPolicy& policy;
    Proposals& proposals;
    ShardRecords& records;
    const PeerReports& reports;
    const Succession& succession;
    WriteLease& write_lease;
  };
  SyncExits(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_tick(Now now);

  // Returns whether CLUSTER FAILOVER FORCE may promote this replica, although it is not in sync.
  [[nodiscard]] bool allows_force() const;
  // Turns synchronous replication off, so that an ordinary election can follow. `cause` begins the log line.
  void end_series(std::string_view cause, Now now);
  // Returns how often this process has done that.
  [[nodiscard]] std::uint64_t ended_series() const { return ended_series_; }

 private:
  [[nodiscard]] bool runs_redis(const NodeId& node) const;
  [[nodiscard]] bool was_reset(const NodeId& node, MonoTime now) const;
  [[nodiscard]] bool is_cluster_dissolving(MonoTime now) const;
  [[nodiscard]] bool has_stopped_serving(const insync::Member& member, MonoTime now) const;
  [[nodiscard]] bool is_sole_member_loading() const;
  [[nodiscard]] std::string_view find_dead_end(MonoTime now) const;
  [[nodiscard]] bool has_lost_acceptors() const;
  [[nodiscard]] bool has_majority_reported(MonoTime since) const;
  void ping_voters(Now now);
  void end_blocked_series(Now now);
  void replace_lost_acceptors(Now now);

  const Uses uses_;
  insync::RecordId seen_record_;
  // Since when the conditions of each rule have held for that record.
  std::optional<MonoTime> blocked_since_;
  std::optional<MonoTime> lost_since_;
  std::uint64_t ended_series_ = 0;
};

}  // namespace skein::member
