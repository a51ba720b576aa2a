// What CLUSTER DOCTOR tells of a cluster, as data: the text and the JSON of the command are made from it.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/node/shard_record/guarantee.h>
#include <skein/cluster/node/types/effects.h>
#include <skein/doctor/finding.h>

namespace skein {

struct NodeCondition;

// Says whether a single fault can lose a write that one shard has acknowledged.
struct ShardGuarantee {
  NodeId primary;
  std::string primary_name;
  insync::GuaranteeStatus status;
  std::string reason;  // A clause that follows "because".
};

struct DoctorReport {
  struct Decision {
    UnixMillis at;
    std::string verdict;
    std::string text;
  };
  NodeId id;
  std::string ip;
  std::uint16_t port = 0;
  bool is_primary = false;
  std::size_t slots = 0;  // of this node
  ClusterState state = ClusterState::kFail;
  std::size_t nodes = 0;
  std::size_t primaries_with_slots = 0;
  Epoch current_epoch;
  std::vector<Diagnosis> findings;  // They are in no order until diagnose() has sorted them.
  std::vector<Decision> decisions;  // the last ones, oldest first
  std::string group{};              // The name of the replica group. It is empty in a cluster.
  bool is_witness = false;
  Viewpoint viewpoint{};
  std::string survival{};                    // The result of describe_survival(). Only the command sets it.
  std::vector<ShardGuarantee> guarantees{};  // Only the command sets them.

  [[nodiscard]] std::string_view role_name() const;
};

// The shards that need an operator's attention, each identified by the owner of its slots.
struct ShardOutages {
  std::vector<NodeId> down;            // These accept no writes.
  std::vector<NodeId> without_quorum;  // These cannot fail over, but may still serve.
};

// Adds the node's own findings to the cluster's, and orders all of them by cause.
[[nodiscard]] DoctorReport diagnose(const NodeCondition& own, DoctorReport report);

// For people.
[[nodiscard]] std::string format_report(const DoctorReport& report);

}  // namespace skein
