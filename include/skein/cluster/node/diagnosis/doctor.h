// A cluster's faults, as far as one member can tell, and their cures.
//
// A pure examination of what the member knows; it asks nobody and changes nothing. Which
// findings make a node log or act is not decided here: they are for the reader of CLUSTER
// DOCTOR. A healthy cluster has none.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/time.h>
#include <skein/cluster/bus/packet.h>
#include <skein/cluster/node/rules/dataset_rank.h>
#include <skein/cluster/node/rules/recovery.h>
#include <skein/cluster/node/shard_record/record.h>
#include <skein/cluster/node/types/inputs.h>
#include <skein/cluster/node/types/names.h>
#include <skein/cluster/node/types/settings.h>
#include <skein/cluster/node/types/sightings.h>
#include <skein/cluster/topology/topology.h>
#include <skein/doctor/finding.h>

namespace skein {

class HealthTable;
namespace forming {
struct SurveyFinding;
}

// Why a restarted shard is waiting, and how to end the wait.
struct WaitText {
  std::string cause;
  std::string fix;
};
// `awaited_name` is the name of the node or nodes that the recovery waits for.
[[nodiscard]] WaitText describe_wait(const RecoveryDecision& decision, std::string_view awaited_name);

// A member's bus connections: opened by this node, and by the member.
struct LinkFacts {
  bool out_is_up = false;
  bool in_exists = false;
  MonoTime out_created{};
  MonoTime out_lost{};  // when this node's, having been up, last broke
  // The slots that the member shows as on their way, as far as everybody is told, and since when that is so.
  std::span<const ShownSlot> open_slots = {};
  MonoTime open_since{};
  std::optional<MonoTime> out_failing_since{};  // set while the member answers only on its own link
};

struct Patient {
  const Topology& topology;
  const HealthTable& health;
  const NodeSettings& settings;
  ClusterState state = ClusterState::kFail;
  DataStatus data;
  MonoTime write_lease_end = MonoTime::max();
  std::span<const NodeIndex> voted_out = {};  // rules/lease.h
  bool holding_back = false;
  bool has_old_data = false;  // and not none at all
  WaitText recovery_wait{};   // Why a restarted primary cannot choose the newest data yet.
  std::function<LinkFacts(NodeIndex)> links;
  std::span<const LostHandshake> lost_handshakes;
  std::span<const TwinSighting> twins;
  const forming::SurveyFinding* not_formed = nullptr;  // why the node waits for its seeds
  MonoTime started;
  MonoTime now;
  // With `cluster-quorum nodes`, the record that lists this node's acceptors.
  const insync::Record* quorum = nullptr;
  bool is_cut_off = false;
  std::string exchange_advice{};  // The fix for a shard on one host, if `cluster-replica-exchange` is on.
  NodeId shard_id{};
  // Returns whether a replica refuses CLUSTER FAILOVER FORCE, because it is outside its shard's in-sync set.
  std::function<bool(NodeIndex)> refuses_force = [](NodeIndex) { return false; };
  DatasetRank own_rank = DatasetRank::of(data.offset);
  bool is_switching = false;  // See SyncInfo.
};

[[nodiscard]] std::vector<Diagnosis> examine(const Patient& patient);
// Of these the bus ports that nobody reaches, this node's or others': kSourceNat, kBusPortClosed and
// kOwnBusPortClosed.
[[nodiscard]] std::vector<Diagnosis> examine_bus_ports(const Patient& patient);

// Returns kNodesUnreachable or kIsolated if any node does not answer.
[[nodiscard]] std::optional<Diagnosis> examine_unreachable(const Patient& patient);

// Returns the other primaries that own slots and report having function libraries, reachable ones first.
[[nodiscard]] std::vector<NodeIndex> find_primaries_with_functions(const Topology& topology,
                                                                   const HealthTable& health);

[[nodiscard]] std::vector<NodeId> ids_of(const Topology& topology, std::span<const NodeIndex> nodes);

}  // namespace skein
