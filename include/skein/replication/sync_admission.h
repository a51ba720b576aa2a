// Decides whether this node may serve a replica's PSYNC or SYNC now. A sync overwrites the replica's data, so
// only a node whose data is the shard's may serve one. sync_verdict.h then chooses a partial or a full sync.
#pragma once

#include <cstdint>
#include <string>

#include <skein/base/ids.h>

namespace skein {

// The state of the node that is asked. The defaults describe a standalone primary.
struct SyncSourceStatus {
  NodeId id{};  // The cluster node ID, or none outside a cluster.
  // The replica has sent a token for synchronous replication, and the shard record does not match it.
  bool rejects_token = false;
  bool is_loading = false;
  bool is_replica = false;
  bool is_link_up = false;
  NodeId
      restoring_primary{};  // This replica's primary, if it has lost its data and may restore it from here.
  bool has_no_data_role = false;  // The node is a witness, or waits for a role in its replica group.
  bool may_be_outdated = false;   // See RecoveryControl::refuses_replicas().
};

enum class SyncAdmission : std::uint8_t { kAdmit, kWrongNode, kWrongToken, kNoPrimaryLink, kNotReady };

// `wanted` is the node that the replica expects at this address, and `replica` its own ID. Each is none if
// the replica did not say.
[[nodiscard]] SyncAdmission decide_sync_admission(const NodeId& wanted, const SyncSourceStatus& source,
                                                  const NodeId& replica = {});

// Returns the error reply without its "-", or an empty string for kAdmit. Replicas retry after each of them.
[[nodiscard]] std::string describe_sync_refusal(SyncAdmission verdict, const NodeId& wanted);

}  // namespace skein
