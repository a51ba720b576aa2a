// Decides whether a shard may be down while faults remain. It may be down if a Redis shard would be down too,
// or for one of the reasons that the guide lists. tests/sim/README.md gives the exact conditions.
//
// The decision rests on what the simulator did to processes, links and files, and on the slot claims and
// shard records that the safety checks verify. It ignores whom the nodes suspect, and what they say that they
// are waiting for.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "rules/exemptions.h"
#include "sim.h"

namespace skein::sim {

// Requires that nodes stay in their shards, and that a partition isolates at most one zone.
class AvailabilityRule {
 public:
  AvailabilityRule(Sim& sim, const Cluster& cluster);

  // The running node's files will have every write that it has acknowledged when it stops.
  void on_complete_files(const Host& host);
  // The node's data files were deleted or replaced.
  void on_files_lost(const Host& host) { complete_files_.erase(&host); }

  // A node is present if its process is up and is not in the minority of a partition.
  [[nodiscard]] bool is_present(const Host& host) const;
  // Returns the shard's nodes, including one whose disk was replaced.
  [[nodiscard]] const std::vector<Host*>& nodes(Shard shard) const { return shards_[shard.value]; }
  // Returns the node that has the newest claim to the shard's slots, in memory or in its nodes.conf.
  [[nodiscard]] Host& owner(Shard shard) const;
  // Returns why the shard may be down now. The result is empty if it must serve.
  [[nodiscard]] Exemption explain_outage(Shard shard) const;
  // Returns the shard's newest record among the present nodes, if its primary is absent or has restarted.
  [[nodiscard]] std::optional<insync::RecordId> vacant_record(Shard shard) const;
  // Returns how long the documented timeouts allow service to take after the last event.
  [[nodiscard]] nanoseconds longest_wait() const;

 private:
  [[nodiscard]] bool uses_node_quorum() const { return cluster_.shape().quorum == ClusterQuorum::kNodes; }
  [[nodiscard]] bool is_automatic() const { return cluster_.shape().sync_replication == SyncMode::kAuto; }
  [[nodiscard]] bool is_synchronous(Shard shard) const;
  void observe_disturbances();
  [[nodiscard]] bool must_have_quorum() const;
  // The last period in which a replica kept up with its running primary.
  struct Replicating {
    insync::Member primary;
    insync::Member replica;
    ReplOffset primary_offset;
    nanoseconds duration{0};
  };

  void observe();
  [[nodiscard]] const insync::Record* newest_record(Shard shard) const;
  [[nodiscard]] bool has_majority() const;
  [[nodiscard]] bool redis_has_primary(Shard shard) const;
  [[nodiscard]] Exemption explain_own_outage(Shard shard) const;
  [[nodiscard]] Exemption explain_by_record(Shard shard) const;
  [[nodiscard]] bool may_wait_for_member(Shard shard) const;
  [[nodiscard]] Exemption explain_by_load(Shard shard) const;
  [[nodiscard]] bool may_wait_for_absent_node(Shard shard) const;
  [[nodiscard]] bool had_time_to_join(const Host& replica, const insync::Record& record) const;

  Sim& sim_;
  const Cluster& cluster_;
  // The nodes that have been absent, paused or loading since all nodes last ran long enough to respread the
  // acceptors.
  std::set<const Host*> disturbed_;
  WorldTime disturbed_at_{};
  std::vector<std::vector<Host*>> shards_;
  std::map<const Host*, std::set<insync::Incarnation>> complete_files_;
  std::map<const Host*, Replicating> replicating_;
  std::map<const Host*, WorldTime> last_present_;
};

}  // namespace skein::sim
