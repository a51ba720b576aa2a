#include <skein/server/clients/gates/gate_mask.h>

namespace skein {

namespace {

std::uint32_t gate_of(GateCause cause) {
  switch (cause) {
    case GateCause::kDebugGuarded: return gate::kDebug;
    case GateCause::kInCluster: return gate::kCluster;
    case GateCause::kNotServingGroup: return gate::kGroup;
    case GateCause::kAllPaused: return gate::kPauseAll;
    case GateCause::kWritesPaused:
    case GateCause::kFailover:
    case GateCause::kManualFailover:
    case GateCause::kShutdown:
    case GateCause::kSlotHandover:
    case GateCause::kSnapshotMemory:
    case GateCause::kBeingPromoted: return gate::kPauseWrite;
    case GateCause::kLoading:
    case GateCause::kHoldingBack: return gate::kLoading;
    case GateCause::kSnapshotsFail:
    case GateCause::kFileFails: return gate::kDisk;
    case GateCause::kFileLacksChanges: return gate::kUnwritten;
    case GateCause::kMemoryShort: return gate::kMemory;
    case GateCause::kReadOnlyReplica:
    case GateCause::kResigned: return gate::kReadOnly;
    case GateCause::kPrimaryLost: return gate::kStale;
    case GateCause::kAwaitsFirstSync: return gate::kNoData;
    case GateCause::kFewReplicas: return gate::kFewReplicas;
    case GateCause::kFewSyncReplicas: return gate::kFewReplicas | gate::kUnwritten;
    case GateCause::kLeaseLapsed: return gate::kLease;
    case GateCause::kReadLeaseUnchecked: return gate::kReadLease;
    case GateCause::kKeysInFlight: return gate::kFlight;
    case GateCause::kLongCall: return gate::kBusy;
  }
  return 0;
}

}  // namespace

void GateMask::flip(GateCause cause) {
  causes_.flip(static_cast<std::size_t>(cause));
  gates_ = 0;
  for (std::size_t i = 0; i < causes_.size(); ++i) {
    if (causes_[i]) gates_ |= gate_of(static_cast<GateCause>(i));
  }
}

}  // namespace skein
