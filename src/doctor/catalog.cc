#include "catalog.h"

#include <algorithm>
#include <iterator>

namespace skein::doctor {

// This namespace keeps the short names away from the sources that are compiled with this one.
namespace catalog_rows {

using namespace symptom;
using enum Scope;
using enum Trait;
constexpr unsigned kMissingNode = kSilent | kUnsynced | kNoQuorum | kAbsence | kOutage;
// A finding can explain only those in later rows, so there are no cycles.
constexpr FindingKind kKinds[] = {
    // Faults of one node.
    {"kDiskFull", "A disk is full", kNone, kStorage | kUnsynced, kNode, kAnnounced},
    {"kDirectoryUnwritable", "A data directory is not writable", kNone, kStorage | kUnsynced, kNode,
     kAnnounced},
    {"kAppendOnlyFails", "The AOF cannot be written", kStorage, kStorage | kUnsynced, kNode, kAnnounced},
    {"kSnapshotsFail", "Failed snapshots block writes", kStorage, kStorage, kNode, kAnnounced},
    {"kClusterStateUnsaved", "The cluster configuration cannot be saved", kStorage, kNone, kNode, kAnnounced},
    {"kCertificateInvalid", "A certificate has expired or is not valid yet", kNone, kRejected | kUnsynced,
     kNode, kAnnounced},
    {"kCertificateCannotCall", "A certificate is not valid for TLS clients", kNone, kRejected | kUnsynced,
     kNode, kAnnounced},
    {"kLoginRejected", "A replica cannot log in to its primary", kNone, kUnsynced | kOutage, kNode,
     kAnnounced},
    {"kMemoryFull", "Memory is full", kNone, kNone, kNode, kAnnounced},
    {"kWouldNotStart", "The configuration would not start the server", kStorage, kNone, kNode, kAnnounced},
    {"kReloadFailed", "The last reload failed", kStorage, kNone, kNode, kAnnounced},
    {"kDirectoryNotSaved", "A restart would use another directory", kNone, kNone, kNode, kAnnounced},
    {"kBoundToLoopback", "The other nodes cannot reach this one", kNone, kUnsynced | kOutage, kNode},
    {"kOtherNodeFault", "Another node has a problem"},
    {"kFullOfClients", "The client limit is reached"},
    {"kSlowScript", "A script is blocking clients"},
    {"kDuplicateId", "Two addresses have the same node ID"},
    {"kAddressUnknown", "A node's address is unknown"},
    {"kLoading", "The dataset is loading", kNone, kUnsynced | kOutage},
    {"kReplicaTooOld", "A replica's version is too old", kNone, kUnsynced},
    {"kLastSnapshotFailed", "The last snapshot failed", kStorage, kStorage},
    {"kKeptCopyUnwritten", "A copy of keys cannot be written", kStorage},
    {"kEndRefused", "A shutdown was refused", kStorage},
    {"kSyncSeal", "The seal file has a problem", kStorage},
    {"kSickNode", "A node answers, but is sick", kStorage, kSilent | kUnsynced | kOutage},

    // Nodes that do not answer. A known reason comes before the plain fact.
    {"kShutOut", "Most nodes reject this node's connections", kRejected, kSilent | kNoQuorum | kAbsence},
    {"kCallRefused", "Some nodes reject bus connections", kRejected, kSilent},
    {"kSourceNat", "A node is behind NAT and announces no address", kNone, kSilent},
    {"kOwnBusPortClosed", "This node's bus port is unreachable", kSilent},
    {"kBusPortClosed", "A node's bus port is unreachable", kSilent, kSilent},
    {"kIsolated", "Most nodes are unreachable", kSilent, kMissingNode, kNode, kUnreachable},
    {"kNodesUnreachable", "A host or node is unreachable", kSilent, kMissingNode, kNode, kUnreachable},

    // Their consequences. The first one that is found gives the advice for nodes that are gone for good.
    {"kCutOff", "A node is cut off from its acceptors", kNoQuorum, kOutage, kVoters},
    {"kMinority", "Too few primaries are reachable", kNoQuorum, kOutage, kVoters},
    {"kSyncNoQuorum", "A shard has lost its quorum", kNoQuorum, kOutage, kVoters},
    {"kFailedPrimary", "A failed primary has not been replaced", kAbsence, kOutage, kVoters},
    {"kSyncNoPrimary", "A synchronous shard has no primary", kAbsence, kOutage, kShard},
    {"kHoldingBack", "A restarted primary is waiting for newer data", kAbsence, kOutage, kShard},
    {"kNoWriteLease", "A primary has no write lease", kNoQuorum, kOutage, kVoters},
    {"kSyncNoLease", "A primary has no read lease", kNoQuorum, kOutage, kVoters},
    {"kNotFormed", "The cluster or group is not formed yet", kAbsence, kOutage},
    {"kSlotsWithoutOwner", "Some keys have no primary", kAbsence, kOutage},
    {"kPrimaryLinkDown", "A replica is disconnected from its primary", kUnsynced, kUnsynced},
    {"kStreamPaused", "A replica is waiting for its new primary", kUnsynced | kOutage, kUnsynced},
    {"kReplicasNotInSync", "Replicas are not in sync", kUnsynced, kNone, kShard},
    {"kSyncTooFewReplicas", "Too few replicas are in sync for writes", kUnsynced, kOutage, kShard},
    {"kTooFewReplicas", "Too few replicas are connected for writes", kUnsynced, kNone, kShard},
    {"kStaleReadsRefused", "A disconnected replica refuses clients", kUnsynced, kNone, kShard},
    {"kShardDown", "A shard is down", kOutage},
    {"kStateFail", "Clients are refused", kOutage, kNone, kVoters},
    {"kNoReplica", "A primary has no usable replica", kAbsence},
    {"kCannotTakeOver", "A node is not fit to take over", kStorage},
    {"kAwaitingReplica", "A shutdown is waiting for a replica", kAbsence, kNone, kShard},
    {"kSyncReplicaOut", "A replica is not in the in-sync set", kUnsynced},
    {"kReplicaWithoutData", "A replica has no data", kUnsynced},
    {"kReplicaLags", "A replica is lagging", kUnsynced},
    {"kSuspected", "A node is suspected to have failed", kSilent},
    {"kUnansweredMeet", "A handshake got no answer", kSilent},
    {"kSettingsNoQuorum", "The shared settings cannot be changed", kNoQuorum},
    {"kSettingsBehind", "Nodes have outdated shared settings", kAbsence},
    {"kSecretNotShared", "Nodes have not proved the cluster secret", kSilent},
    {"kMajorityOnOneHost", "One host has most of the votes", kAbsence},
    {"kTooFewAcceptors", "Too few acceptors for a failover", kAbsence},
    {"kFailedNodeKnown", "Failed nodes are still listed", kAbsence},
    {"kGroupNeedsEveryReplica", "Writes need every replica", kAbsence},

    // Other findings of servers.
    {"kShardOnOneHost", "A shard has all its copies on one host", kAbsence, kCrowded},
    {"kSameHost", "Replicas share their primary's host", kCrowded},
    {"kShardInOneZone", "A shard has all its copies in one zone", kAbsence},
    {"kHandoverStalled", "A slot handover has stalled"},
    {"kSettingsNotApplied", "Nodes do not apply the shared settings"},
    {"kRestoreUnfinished", "A restore has not finished"},
    {"kNewerDataDiscarded", "Data was discarded that no other node may have"},
    {"kRestoreOverridden", "A restored file is not being served"},
    {"kContainerMemory", "maxmemory does not fit in the container"},
    {"kOtherHostsRefused", "Protected mode refuses remote clients"},
    {"kNodeWithoutPassword", "Some nodes need no password"},
    {"kRequirepassIdle", "requirepass has no effect"},
    {"kPaused", "Clients are paused"},
    {"kFailingOver", "A manual failover is blocking writes"},
    {"kEnding", "The server is shutting down"},
    {"kRemovedFromCluster", "A removed node is still running"},
    {"kLoopbackAnnounced", "A node announces a loopback address"},
    {"kAnnouncedNameIsNoAddress", "The announced address is invalid"},
    {"kResigned", "A primary is waiting to be demoted"},
    {"kWritesLacking", "A replica has skipped writes"},
    {"kSyncNotActive", "Synchronous replication is not active"},
    {"kReplicaLacksModule", "A replica lacks a module"},
    {"kQuorumPending", "cluster-quorum is not in effect yet"},
    {"kQuorumUnsupported", "A node does not support cluster-quorum nodes"},
    {"kOpenSlots", "A slot migration is unfinished"},
    {"kOpenSlotsElsewhere", "A slot migration has stalled"},
    {"kEqualEpochs", "Primaries have the same config epoch"},
    {"kForgetDeferred", "CLUSTER FORGET is waiting for a failover"},
    {"kCertificateEnds", "A certificate expires soon"},
    {"kCertificatesNotTaken", "New TLS files could not be loaded"},
    {"kPlainBusAccepted", "The cluster bus accepts connections without TLS"},
    {"kSecretNotRequired", "The cluster secret is not required"},
    {"kMigrationWaiting", "A slot migration is waiting"},
    {"kSecretInRotation", "The cluster secret is being rotated"},
    {"kOldestPeerLowered", "An older replica restricts commands"},
    {"kMemoryFragmented", "Memory is fragmented"},
    {"kTailDiscarded", "A failover has lost unreplicated writes"},
    {"kKeptCopies", "Copies of replaced data were kept"},
    {"kIoThreadsCapped", "io-threads exceeds the available cores"},
    {"kTooFewPrimaries", "Too few primaries for a failover"},
    {"kSpareWaiting", "A new node has not chosen a primary"},
    {"kUsersDiffer", "Users or passwords differ between nodes"},
    {"kFunctionsDiffer", "Function libraries differ between nodes"},
    {"kSettingsDiffer", "Safety settings differ between nodes"},
    {"kSettingsIgnored", "Nodes ignore some shared settings"},
    {"kNoFunctions", "A shard has no function libraries"},
    {"kNodeTimeoutLow", "The node timeout is very low"},
    {"kSyncLeaseUnsupported", "Older nodes do not support read leases"},
    {"kSyncStillAcceptor", "A stopping node's vote is still needed"},
    {"kReplacementWaiting", "A cache is waiting for nodes before it heals"},
    {"kNoAof", "Synchronous replication runs without an AOF"},
    {"kPlaintextAccepted", "Only some nodes accept plaintext clients"},
    {"kOpenBus", "The cluster bus has no authentication"},

    // Findings of Sentinels.
    {"kPrimaryDown", "The primary is down"},
    {"kPromotedByHand", "A replica was promoted manually"},
    {"kTwoPrimaries", "Two primaries have accepted writes"},
    {"kIsReplica", "The monitored primary is a replica"},
    {"kNoAddress", "The primary's name does not resolve"},
    {"kRefused", "The Sentinel's password is rejected"},
    {"kCommandRefused", "A server rejects a Sentinel's command"},
    {"kQuorumTooLarge", "The quorum exceeds the number of Sentinels"},
    {"kTooFewUsable", "Too few Sentinels are reachable"},
    {"kSentinelDown", "A Sentinel is down"},
    {"kSentinelUnreachable", "A Sentinel announces an unreachable address"},
    {"kSameId", "Two Sentinels have the same ID"},
    {"kTooFewSentinels", "There are fewer than three Sentinels"},
    {"kNoHeir", "No replica can be promoted"},
    {"kDataAwaited", "No replica has the primary's data"},
    {"kReplicaDown", "A replica is down"},
    {"kReplicaCutOff", "A replica is disconnected from its primary"},
    {"kUnrelatedServer", "An unrelated server has a monitored address"},
    {"kTilt", "The Sentinel is in TILT mode"},
    {"kConfigurationNotWritten", "The configuration file is not writable"},
    {"kNothingSaved", "The Sentinel cannot save its state"},
    {},
};

}  // namespace catalog_rows

const FindingKind& kind_of(std::string_view name) {
  using catalog_rows::kKinds;
  return *std::ranges::find(std::begin(kKinds), std::end(kKinds) - 1, name, &FindingKind::name);
}

}  // namespace skein::doctor
