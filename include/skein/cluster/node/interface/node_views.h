// Describes a node's state for CLUSTER NODES, INFO, DOCTOR and similar commands. Nothing here changes that
// state.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/cluster/node/diagnosis/doctor_report.h>
#include <skein/cluster/node/rules/lease.h>
#include <skein/cluster/node/sync/commit.h>
#include <skein/cluster/node/types/views.h>
#include <skein/doctor/survival.h>

namespace skein {

namespace member {
class Member;
}

class NodeViews {
 public:
  explicit NodeViews(const member::Member& member) : member_(&member) {}

  // The views for CLUSTER NODES, SLOTS, SHARDS, INFO, LINKS.
  [[nodiscard]] std::string nodes_text(Now now, ClientLink client = {}) const;
  [[nodiscard]] Result<std::vector<std::string>> replicas(
      std::string_view id, Now now, ClientLink client = {}) const;  // lines of CLUSTER NODES
  [[nodiscard]] std::vector<SlotsEntry> slots_view(ClientLink client = {}) const;
  // Returns a string that changes whenever the result of `slots_view` does, and is much cheaper to compute.
  [[nodiscard]] std::string slots_view_version() const;
  [[nodiscard]] std::vector<Shard> shards_view(ClientLink client = {}) const;
  [[nodiscard]] std::vector<LinkView> links_view(Now now) const;
  [[nodiscard]] ClusterInfo info() const;
  // CLUSTER DOCTOR: findings, each with its cure, and the last decisions; as data and for people.
  [[nodiscard]] DoctorReport doctor_report(Now now) const;
  [[nodiscard]] std::string doctor_text(Now now) const;
  [[nodiscard]] ShardOutages shard_outages(MonoTime now) const;
  // Returns the worst result of losing one host or zone.
  [[nodiscard]] LossPrediction predict_loss(bool of_zone = false) const;
  // Returns one entry for each primary that owns slots.
  [[nodiscard]] std::vector<ShardGuarantee> guarantees() const;
  // For `cluster-replace-by-hostname`: how often this node has taken slots without a vote, and what a repair
  // is waiting for.
  [[nodiscard]] std::uint64_t replacement_takeovers() const;
  [[nodiscard]] std::string_view replacement_wait() const;
  [[nodiscard]] LeaseFigures lease_figures() const;
  [[nodiscard]] std::string_view failback_state() const;
  [[nodiscard]] std::string_view replica_exchange_state() const;
  // Returns whether the exchange of replicas may need one of this primary's replicas for a shard that has
  // none.
  [[nodiscard]] bool may_owe_replica() const;
  // Returns why this node cannot form a cluster or take a role in one yet, or an empty string.
  [[nodiscard]] std::string forming_wait() const;
  // Returns how many members answer only on the link that they have opened.
  [[nodiscard]] std::size_t count_inbound_only_peers() const;
  [[nodiscard]] std::string_view restart_guard_state() const;
  [[nodiscard]] std::string_view recovery_state() const;
  // Returns whether a new config epoch has to wait until other nodes acknowledge the current epoch.
  [[nodiscard]] bool awaits_epoch() const;
  [[nodiscard]] SyncInfo sync_info() const;
  [[nodiscard]] QuorumInfo quorum_info() const;
  // Returns each node's host and zone, by NodeIndex.
  [[nodiscard]] std::vector<Location> locations() const;
  // Others have named it, and it has not answered yet.
  [[nodiscard]] bool is_hearsay(NodeIndex index) const;
  // Returns the other primaries that own slots and report having function libraries.
  [[nodiscard]] std::vector<NodeIndex> primaries_with_functions() const;
  // Packets refused because they broke a rule of the format.
  [[nodiscard]] std::uint64_t refused_packets() const;

 private:
  const member::Member* member_;
};

}  // namespace skein
