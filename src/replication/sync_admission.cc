#include <skein/replication/sync_admission.h>

#include <fmt/format.h>

#include <skein/resp/reply_errors.h>

namespace skein {

SyncAdmission decide_sync_admission(const NodeId& wanted, const SyncSourceStatus& source,
                                    const NodeId& replica) {
  if (!wanted.is_none() && wanted != source.id) return SyncAdmission::kWrongNode;
  if (source.rejects_token) return SyncAdmission::kWrongToken;
  // Another node that asks has missed this one's demotion, and may have newer data.
  const bool is_restoring =
      !source.restoring_primary.is_none() && (replica.is_none() || replica == source.restoring_primary);
  if (source.is_replica && !source.is_link_up && !is_restoring) return SyncAdmission::kNoPrimaryLink;
  if (source.is_loading || source.has_no_data_role || source.may_be_outdated) return SyncAdmission::kNotReady;
  return SyncAdmission::kAdmit;
}

std::string describe_sync_refusal(SyncAdmission verdict, const NodeId& wanted) {
  switch (verdict) {
    case SyncAdmission::kAdmit: break;
    case SyncAdmission::kWrongNode:
      return fmt::format("NOMASTERLINK This server is not node {}, which used to have this address",
                         wanted.view());
    case SyncAdmission::kWrongToken:
      return "NOMASTERLINK This node is not the primary that the replica's shard record names";
    case SyncAdmission::kNoPrimaryLink: return "NOMASTERLINK Can't SYNC while not connected with my master";
    case SyncAdmission::kNotReady: return std::string(errors::kLoading);
  }
  return {};
}

}  // namespace skein
