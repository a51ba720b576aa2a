// The table of all DOCTOR findings. The includer defines FINDING, whose arguments are:
//
//   name, usual severity, title, definition [, its symptoms, the symptoms that it can cause, scope, trait]
//
// catalog.h explains the optional ones. A finding can explain only those in later rows, so there are no cycles.
// docs/reference/doctor.md is generated from the definitions, by tests/unit/doctor/manual_test.cc.

// Faults of one node.
FINDING(kDiskFull, kWarning, "A disk is full",
        "A write has failed because [the disk is full](../guide/troubleshooting.md#recover-from-a-full-disk) "
        "or a quota is reached. The finding lasts until that operation has succeeded.",
        kNone, kStorage | kUnsynced, kNode, kAnnounced)
FINDING(kDirectoryUnwritable, kWarning, "A data directory is not writable",
        "The server cannot write to a directory that it needs for snapshots, full syncs, the AOF or "
        "nodes.conf.",
        kNone, kStorage | kUnsynced, kNode, kAnnounced)
FINDING(kAppendOnlyFails, kCritical, "The AOF cannot be written",
        "The server cannot write to the AOF, usually because [the disk is "
        "full](../guide/troubleshooting.md#recover-from-a-full-disk), and rejects writes.",
        kStorage, kStorage | kUnsynced, kNode, kAnnounced)
FINDING(kSnapshotsFail, kCritical, "Failed snapshots block writes",
        "The last RDB snapshot failed, so `stop-writes-on-bgsave-error` makes the server reject writes.",
        kStorage, kStorage, kNode, kAnnounced)
FINDING(kClusterStateUnsaved, kCritical, "The cluster configuration cannot be saved",
        "The node cannot write its `cluster-config-file`.",
        kStorage, kNone, kNode, kAnnounced)
FINDING(kCertificateInvalid, kCritical, "A certificate has expired or is not valid yet",
        "One of this node's certificates, or its longest-lived CA certificate, has expired or is not valid "
        "yet.",
        kNone, kRejected | kUnsynced, kNode, kAnnounced)
FINDING(kCertificateCannotCall, kCritical, "A certificate is not valid for TLS clients",
        "Peers reject this node's certificate because it does not allow [client "
        "authentication](../guide/security.md#tls).",
        kNone, kRejected | kUnsynced, kNode, kAnnounced)
FINDING(kLoginRejected, kWarning, "A replica cannot log in to its primary",
        "This replica's primary rejects its `masteruser` and `masterauth`, or the TLS handshake with it "
        "fails.",
        kNone, kUnsynced | kOutage, kNode, kAnnounced)
FINDING(kMemoryFull, kCritical, "Memory is full",
        "The server has reached `maxmemory`, or nearly its container's memory limit, and cannot evict any key.",
        kNone, kNone, kNode, kAnnounced)
FINDING(kWouldNotStart, kWarning, "The configuration would not start the server",
        "The configuration files have changed since the start, and would not start the server now.",
        kStorage, kNone, kNode, kAnnounced)
FINDING(kReloadFailed, kWarning, "The last reload failed",
        "The last `CONFIG RELOAD` or SIGUSR2 failed, for example because a new port is in use. The finding "
        "lasts until a reload succeeds.",
        kStorage, kNone, kNode, kAnnounced)
FINDING(kDirectoryNotSaved, kWarning, "A restart would use another directory",
        "A restart would load its data from another directory, for example after `CONFIG SET dir` without "
        "`CONFIG REWRITE`.",
        kNone, kNone, kNode, kAnnounced)
FINDING(kBoundToLoopback, kWarning, "The other nodes cannot reach this one",
        "`bind` lists only loopback addresses, but `cluster-seeds` has other IP addresses.",
        kNone, kUnsynced | kOutage, kNode)
FINDING(kOtherNodeFault, kWarning, "Another node has a problem",
        "Another node reports a full or failing disk, full memory, a rejected login, an unusable "
        "certificate, or that it would not restart. The finding quotes up to six nodes. Redis and Valkey "
        "do not report their faults.")
FINDING(kFullOfClients, kCritical, "The client limit is reached",
        "The server has reached `maxclients`, which also counts cluster bus connections.")
FINDING(kSlowScript, kCritical, "A script is blocking clients",
        "A [script](commands.md#long-running-scripts) has been running for at least 100 ms.")
FINDING(kDuplicateId, kCritical, "Two addresses have the same node ID",
        "The same node ID answers at two addresses.")
FINDING(kAddressUnknown, kWarning, "A node's address is unknown",
        "A node's address is unknown, because a different node now answers at its old one.")
FINDING(kLoading, kWarning, "The dataset is loading",
        "The server is loading its dataset.",
        kNone, kUnsynced | kOutage)
FINDING(kReplicaTooOld, kWarning, "A replica's version is too old",
        "The primary refuses to sync a replica whose [version is too old for the "
        "dataset](migration.md#compatibility-with-older-replicas).",
        kNone, kUnsynced)
FINDING(kSnapshotLacksMemory, kWarning, "A snapshot does not fit into the container",
        "The container had no room for a [snapshot's queue of old values](configuration.md#snapshots). The "
        "snapshot was cancelled, or its retry slows down writes.",
        kNone, kStorage | kUnsynced)
FINDING(kLastSnapshotFailed, kWarning, "The last snapshot failed",
        "The last RDB snapshot failed, but the server still accepts writes.",
        kStorage, kStorage)
FINDING(kKeptCopyUnwritten, kWarning, "A copy of keys cannot be written",
        "This node has keys whose slots now belong to another shard, and cannot write their [kept "
        "copy](files.md#retention-and-disk-space).",
        kStorage)
FINDING(kEndRefused, kWarning, "A shutdown was refused",
        "Within the last hour, the server refused to shut down because it could not save its data, or because "
        "a `SAFE` shutdown found that it owns slots.",
        kStorage)
FINDING(kSyncSeal, kWarning, "The seal file has a problem",
        "The node's [seal file](glossary.md) cannot be written (`sync_seal_state:failed`), or could not be "
        "read at startup (`unreadable`). No write is at risk. `stalled` means that acknowledgements have "
        "waited over 2 seconds for an fsync of the AOF or the seal, which is critical on a primary.",
        kStorage)
FINDING(kSickNode, kWarning, "A node answers, but is sick",
        "A node of a synchronous cluster or a group answers on the bus, but [cannot do its "
        "job](../guide/guarantees.md#failures-by-mode). For a slow replica, the finding is only a notice.\n\n"
        "| `sync_health` on that node | Cause |\n"
        "|---|---|\n"
        "| `disk-error`, `cannot-save` | It cannot write its AOF or snapshots, or its nodes.conf. In the "
        "second case it cannot vote |\n"
        "| `port-blocked` | Other nodes cannot connect to its client port, because of a firewall, `bind` or "
        "the announced port |\n"
        "| `no-descriptors` | It has reached the limit on open files, and cannot accept connections |\n"
        "| `busy`, `script-timeout` | A script has run for longer than `busy-reply-threshold`, or "
        "`sync-script-timeout` |\n"
        "| `packet-loss` | Its replica has stopped acknowledging, and a third host reaches that replica "
        "reliably, but not this node |\n"
        "| `slow` | It acknowledges writes much later than another replica |",
        kStorage, kSilent | kUnsynced | kOutage)

// Nodes that do not answer. A known reason comes before the plain fact.
FINDING(kShutOut, kCritical, "Most nodes reject this node's connections",
        "Most peers close this node's bus connections because of a TLS, password or cluster secret "
        "mismatch. A proxy that accepts connections for a stopped node can also trigger it.",
        kRejected, kSilent | kNoQuorum | kAbsence)
FINDING(kCallRefused, kWarning, "Some nodes reject bus connections",
        "This is like [`kShutOut`](#kshutout), for a minority of the peers.",
        kRejected, kSilent)
FINDING(kSourceNat, kWarning, "A node is behind NAT and announces no address",
        "A node without `cluster-announce-ip` connects from an address at which it cannot be reached, as "
        "behind source NAT or a sidecar proxy.",
        kNone, kSilent)
FINDING(kOwnBusPortClosed, kWarning, "This node's bus port is unreachable",
        "This node can connect to its peers, but none of them has connected to its cluster bus port.",
        kSilent)
FINDING(kBusPortClosed, kWarning, "A node's bus port is unreachable",
        "This node cannot connect to a peer's cluster bus port, although the peer is running.",
        kSilent, kSilent)
FINDING(kIsolated, kWarning, "Most nodes are unreachable",
        "This replaces `kNodesUnreachable` if most nodes, including most voters, do not answer. Before you "
        "promote anything, ask a node on the other side of the partition, which may still be serving.",
        kSilent, kMissingNode, kNode, kUnreachable)
FINDING(kNodesUnreachable, kWarning, "A host or node is unreachable",
        "The named nodes, host or zone do not answer. The finding is only a notice if it has no worse "
        "consequence and includes none of this shard's acceptors.",
        kSilent, kMissingNode, kNode, kUnreachable)

// Their consequences. The first one that is found gives the advice for nodes that are gone for good.
FINDING(kCutOff, kCritical, "A node is cut off from its acceptors",
        "This replaces `kMinority` with [`cluster-quorum nodes`](cluster.md#which-nodes-vote). Most of this "
        "node's acceptors have not answered for `cluster-node-timeout`, or have forgotten it.",
        kNoQuorum, kOutage, kVoters)
FINDING(kMinority, kCritical, "Too few primaries are reachable",
        "At least half of the primaries that own slots are unreachable, so [the cluster is "
        "down](../guide/troubleshooting.md#when-a-shard-stays-down).",
        kNoQuorum, kOutage, kVoters)
FINDING(kSyncNoQuorum, kCritical, "A shard has lost its quorum",
        "Too few of a shard's acceptors answer, or can write their `cluster-config-file`. The shard may "
        "still serve, but it can neither fail over nor continue without a failed replica. With "
        "`sync-replication auto`, a primary that reaches most primaries replaces the lost acceptors by "
        "itself.",
        kNoQuorum, kOutage, kVoters)
FINDING(kFailedPrimary, kCritical, "A failed primary has not been replaced",
        "A primary is marked FAIL and [still owns "
        "slots](../guide/troubleshooting.md#when-a-shard-stays-down).",
        kAbsence, kOutage, kVoters)
FINDING(kSyncNoPrimary, kCritical, "A synchronous shard has no primary",
        "A synchronous shard [has no primary](../guide/troubleshooting.md#when-a-shard-stays-down). The "
        "members with the newest writes are unreachable, are [recovering from a "
        "restart](../guide/guarantees.md#where-skein-is-down-longer-than-redis), or cannot reach most "
        "acceptors. With `sync-replication auto`, the fix says whether the shard continues by itself, "
        "which can lose acknowledged writes.",
        kAbsence, kOutage, kShard)
FINDING(kHoldingBack, kCritical, "A restarted primary is waiting for newer data",
        "This primary restarted empty, or with older data than one of its replicas. It "
        "[waits](../guide/guarantees.md#where-skein-is-down-longer-than-redis) for a replica to take over. "
        "To continue without that replica, stop it. `CLUSTER RESET` on a replica discards its newer data "
        "for good.",
        kAbsence, kOutage, kShard)
FINDING(kNoWriteLease, kCritical, "A primary has no write lease",
        "This primary [blocks writes](../guide/troubleshooting.md#writes-hang-without-an-error) because one "
        "of its replicas may have been elected to replace it. If the finding says that a replica received "
        "votes, the wait has no timeout.",
        kNoQuorum, kOutage, kVoters)
FINDING(kSyncNoLease, kCritical, "A primary has no read lease",
        "A command has waited for over a second, because this primary cannot [confirm that it has not been "
        "replaced](../guide/troubleshooting.md#writes-hang-without-an-error).",
        kNoQuorum, kOutage, kVoters)
FINDING(kNotFormed, kCritical, "The cluster or group is not formed yet",
        "This node is waiting for [the cluster or group to form](cluster.md#forming-a-cluster), or for an "
        "[adoption](cluster.md#an-interrupted-conversion) to be decided. If a node that was chosen as "
        "a primary was lost before it took its slots, run `redis-cli --cluster fix <any node>`.\n\n"
        "A seed that starts from a standalone server's dump can have keys in every slot. It then serves "
        "clients alone, because no slots remain for the other shards. Start with `cluster-shards 1` and "
        "rebalance afterward, or use a [live copy](tools.md#live-copy).",
        kAbsence, kOutage)
FINDING(kSlotsWithoutOwner, kCritical, "Some keys have no primary",
        "This node knows no owner for the listed slots.\n\n"
        "A node that starts with keys but without its nodes.conf claims the slots of those keys under a new "
        "ID. **Do not give it the other slots if it belongs to a cluster**, because every shard could resync "
        "from it after a `CLUSTER MEET`.",
        kAbsence, kOutage)
FINDING(kPrimaryLinkDown, kWarning, "A replica is disconnected from its primary",
        "This replica is disconnected from its primary. A pending or running full sync counts only if a "
        "recent one failed.\n\n"
        "In a cluster, the replica stays eligible for automatic failover for "
        "`cluster-node-timeout` × (1 + `cluster-replica-validity-factor`) + `repl-ping-replica-period`. "
        "With a validity factor of 0, a failover can lose any amount of data. If the replica has not "
        "synced since a failover, the time is counted from that failover.",
        kUnsynced, kUnsynced)
FINDING(kStreamPaused, kWarning, "A replica is waiting for its new primary",
        "This synchronous replica has been connected to a replaced primary for over 2 seconds, and applies "
        "none of its writes, which can no longer commit.",
        kUnsynced | kOutage, kUnsynced)
FINDING(kReplicasNotInSync, kWarning, "Replicas are not in sync",
        "Some of this primary's replicas are not in sync. The finding ignores those with a pending or running "
        "full sync, and those added in the last 3 seconds.",
        kUnsynced, kNone, kShard)
FINDING(kSyncTooFewReplicas, kCritical, "Too few replicas are in sync for writes",
        "Writes fail because fewer than `min-sync-replicas` replicas are in sync.",
        kUnsynced, kOutage, kShard)
FINDING(kTooFewReplicas, kCritical, "Too few replicas are connected for writes",
        "Writes fail because fewer than `min-replicas-to-write` replicas are synced and answering.",
        kUnsynced, kNone, kShard)
FINDING(kStaleReadsRefused, kCritical, "A disconnected replica refuses clients",
        "This replica is disconnected from its primary and has `replica-serve-stale-data no`.",
        kUnsynced, kNone, kShard)
FINDING(kShardDown, kCritical, "A shard is down",
        "A shard has accepted no writes for about five seconds, not counting the time to detect a failed "
        "primary. Every node reports up to six such shards, and quotes their own findings. In a quotation, "
        "\"this node\" means the quoted node.\n\n"
        "A shard is not listed if it refuses clients only because of `cluster-require-full-coverage`, or "
        "if its primary is reachable and runs Redis or Valkey.",
        kOutage)
FINDING(kStateFail, kCritical, "Clients are refused",
        "`cluster_state` is `fail`. If no other finding gives the cause, the node has just started or "
        "rejoined, and recovers by itself.",
        kOutage, kNone, kVoters)
FINDING(kNoReplica, kWarning, "A primary has no usable replica",
        "A primary has no replica, or all of its replicas are down or have `cluster-replica-no-failover yes`.",
        kAbsence)
FINDING(kCannotTakeOver, kWarning, "A node is not fit to take over",
        "A replica could not serve as a primary, because of its client port, TLS settings, password, files "
        "or `maxmemory`. It gets no shutdown handover and does not fail back, but a failure or a manual "
        "failover can still promote it. The primary runs this check, so it misses a firewall that blocks "
        "only clients. The finding also names a primary that may not be promoted again, if its shard has "
        "only one other candidate.",
        kStorage)
FINDING(kAwaitingReplica, kWarning, "A shutdown is waiting for a replica",
        "This primary is shutting down with the only running copy of its data, and [waits for a "
        "replica](cluster.md#waiting-for-a-replacement-replica).",
        kAbsence, kNone, kShard)
FINDING(kSyncReplicaOut, kWarning, "A replica is not in the in-sync set",
        "A replica is [not in the in-sync set](cluster.md#synchronous-replicas). If another replica is in "
        "sync, the finding is only a notice. With `sync-replication auto`, replicas that [may not "
        "join](#ksyncnotactive) are left out.",
        kUnsynced)
FINDING(kReplicaWithoutData, kWarning, "A replica has no data",
        "A replica has none of its primary's data, so it cannot take over.",
        kUnsynced)
FINDING(kReplicaLags, kWarning, "A replica is lagging",
        "A replica's lag exceeds both 10 seconds and `cluster-node-timeout`.",
        kUnsynced)
FINDING(kSuspected, kWarning, "A node is suspected to have failed",
        "A node is marked PFAIL, but too few primaries agree to mark it FAIL.",
        kSilent)
FINDING(kUnansweredMeet, kWarning, "A handshake got no answer",
        "The target of a `CLUSTER MEET` did not accept the connection, or does not speak the cluster bus "
        "protocol.",
        kSilent)
FINDING(kSettingsNoQuorum, kWarning, "The shared settings cannot be changed",
        "Too few of the nodes that vote on the shared settings are reachable, so `CLUSTER APPLY` fails. The "
        "current values stay in force.",
        kNoQuorum)
FINDING(kSettingsBehind, kWarning, "Nodes have outdated shared settings",
        "The named nodes have an older version of the [shared settings](access.md#shared-settings), so revoked "
        "passwords may work there.",
        kAbsence)
FINDING(kSecretNotShared, kWarning, "Nodes have not proved the cluster secret",
        "The listed nodes do not sign their bus packets, or do not have the secret that this node signs with. "
        "With `cluster-secret-mode accept`, nodes that are down are also listed, unless they belong to no "
        "shard and the secret is already required.",
        kSilent)
FINDING(kMajorityOnOneHost, kWarning, "One host has most of the votes",
        "The cluster has three or more hosts or zones, but most primaries are in one. With `cluster-quorum "
        "nodes`, it has several, but most of this shard's acceptors are in one.",
        kAbsence)
FINDING(kTooFewAcceptors, kWarning, "Too few acceptors for a failover",
        "With `cluster-quorum nodes`, this shard has fewer than three acceptors, so it cannot fail over "
        "automatically. This also follows a `TAKEOVER` until the other nodes return.",
        kAbsence)
FINDING(kFailedNodeKnown, kNotice, "Failed nodes are still listed",
        "The cluster still lists failed nodes that own no slots.",
        kAbsence)
FINDING(kGroupNeedsEveryReplica, kNotice, "Writes need every replica",
        "`min-sync-replicas` requires all replicas of this group.",
        kAbsence)

// Other findings of servers.
FINDING(kShardOnOneHost, kWarning, "A shard has all its copies on one host",
        "There are several [hosts](cluster.md#hosts-and-zones), but a primary and all its working replicas "
        "are on one of them.",
        kAbsence, kCrowded)
FINDING(kSameHost, kNotice, "Replicas share their primary's host",
        "A primary and all of its replicas are on the same host. This notice accompanies `kShardOnOneHost`, "
        "and appears alone if all nodes have the same `cluster-host-name`.",
        kCrowded)
FINDING(kShardInOneZone, kNotice, "A shard has all its copies in one zone",
        "The cluster has several zones, but a primary and all its working replicas are in one of them, on "
        "different hosts.",
        kAbsence)
FINDING(kHandoverStalled, kCritical, "A slot handover has stalled",
        "The handover of an [atomic slot migration](cluster.md#move-slots) has waited longer than "
        "`cluster-node-timeout`, usually for the other shard. If the owner of the slots is unknown, their "
        "commands get `CLUSTERDOWN`. Otherwise the finding is only a warning.")
FINDING(kSettingsNotApplied, kCritical, "Nodes do not apply the shared settings",
        "The named nodes lack some or all of the [shared settings](access.md#shared-settings), and will not catch up "
        "by themselves. They have the feature off, could not apply a name, or have the settings of another "
        "cluster.")
FINDING(kRestoreUnfinished, kWarning, "A restore has not finished",
        "[`--restore`](tools.md#restore) or [`--copy`](tools.md#live-copy) is still running or was interrupted.")
FINDING(kNewerDataDiscarded, kWarning, "Data was discarded that no other node may have",
        "A full sync or the loss of slots has removed data that no other node is known to have. The "
        "finding ends when you move the [kept copy](files.md#last-copies) away or restart the node, "
        "or after a day if there is no copy.\n\n"
        "The copy may contain nothing new if Redis or Skein before 0.2.0 wrote the RDB file, or if the "
        "replica stopped within a second of the AOF's last write.")
FINDING(kRestoreOverridden, kWarning, "A restored file is not being served",
        "The data of a [placed file](files.md#placed-files) has been replaced. The finding lasts until "
        "you move the kept file away. If you want that data and slots have moved since the backup, [restore "
        "the files of all shards](../guide/backup.md#restore) into an empty cluster.")
FINDING(kOtherHostsRefused, kWarning, "Protected mode refuses remote clients",
        "The server has rejected remote clients, because `protected-mode` is on and no password is set.")
FINDING(kNodeWithoutPassword, kWarning, "Some nodes need no password",
        "With `cluster-settings yes`, the named nodes [can be administered without a "
        "password](access.md#nodes-without-a-password), although other nodes have one.")
FINDING(kRequirepassIdle, kWarning, "requirepass has no effect",
        "[The ACL definition of the default user](access.md#requirepass-and-the-default-user) overrides "
        "`requirepass`, and does not include that password.")
FINDING(kPaused, kWarning, "Clients are paused",
        "`CLIENT PAUSE` is blocking writes or all commands.")
FINDING(kFailingOver, kWarning, "A manual failover is blocking writes",
        "A `FAILOVER` command is blocking writes until a replica catches up.")
FINDING(kEnding, kWarning, "The server is shutting down",
        "The server is shutting down, and blocks writes while its replicas catch up.")
FINDING(kRemovedFromCluster, kWarning, "A removed node is still running",
        "This node's shard owns no slots and the primaries no longer know the node, or its replica group "
        "has forgotten it. To use the node again, run `CLUSTER RESET HARD`, which deletes any keys on a "
        "replica. Then run `CLUSTER BOOTSTRAP COMMIT` if its `cluster-seeds` names a current member, or "
        "`redis-cli --cluster add-node` otherwise.")
FINDING(kLoopbackAnnounced, kWarning, "A node announces a loopback address",
        "A node in a multi-host cluster announces a loopback address.")
FINDING(kAnnouncedNameIsNoAddress, kWarning, "The announced address is invalid",
        "The node ignores its `cluster-announce-ip`, which is neither an IP address nor a host name of at "
        "most 45 bytes.")
FINDING(kResigned, kWarning, "A primary is waiting to be demoted",
        "This primary [asked a Sentinel to replace it during a "
        "shutdown](differences.md#sentinel-failover), and then restarted or did not exit. It rejects "
        "writes meanwhile.")
FINDING(kWritesLacking, kWarning, "A replica has skipped writes",
        "This replica has skipped writes that failed because its keys differ from its primary's. It does "
        "so if it is writable, evicts keys, or had such a failure within the last hour. Elections ignore "
        "the skipped writes. A full sync clears the finding; to force one, restart the replica without its "
        "data files.")
FINDING(kSyncNotActive, kWarning, "Synchronous replication is not active",
        "With `sync-replication yes`, this shard is not protected yet, or the listed nodes lack that "
        "value.\n\n"
        "With `auto`, the named nodes [keep shards "
        "asynchronous](../guide/operate.md#when-a-shard-stays-asynchronous). The finding is a "
        "warning for a replica that is writable or far away. It is only a notice for Redis, Valkey and "
        "`sync-replication no`, and if a shard needs over 10 seconds, besides its full syncs, to turn "
        "synchronous. It leaves out replicas with `cluster-replica-no-failover yes`, and shards whose "
        "nodes all have `sync-replication no`.")
FINDING(kReplicaLacksModule, kWarning, "A replica lacks a module",
        "Clients cannot create JSON documents or Bloom filters, because a current or former replica [could "
        "not load them](modules.md#replicas-without-the-modules).")
FINDING(kQuorumPending, kWarning, "cluster-quorum is not in effect yet",
        "This node's `cluster-quorum` is not in effect, because the cluster [has not switched "
        "yet](../guide/operate.md#turn-it-on). On a node with `primaries` this is only a notice: the "
        "node follows the cluster, but cannot be downgraded.")
FINDING(kQuorumUnsupported, kWarning, "A node does not support cluster-quorum nodes",
        "The cluster uses `cluster-quorum nodes`, and a Redis or Valkey node has tried to join within the "
        "last minute, or has taken over a node's ID.")
FINDING(kOpenSlots, kWarning, "A slot migration is unfinished",
        "This node has slots in the migrating or importing state, which is normal only during resharding.")
FINDING(kOpenSlotsElsewhere, kWarning, "A slot migration has stalled",
        "Another node has had the same slots open for at least 10 seconds.")
FINDING(kEqualEpochs, kWarning, "Primaries have the same config epoch",
        "Two primaries have the same config epoch.")
FINDING(kForgetDeferred, kWarning, "CLUSTER FORGET is waiting for a failover",
        "This node has [postponed forgetting a primary](differences.md#membership-and-addresses).")
FINDING(kCertificateEnds, kWarning, "A certificate expires soon",
        "A certificate expires within 30 days and has less than a sixth of its validity period left.")
FINDING(kCertificatesNotTaken, kWarning, "New TLS files could not be loaded",
        "The changed TLS files on disk are invalid.")
FINDING(kPlainBusAccepted, kWarning, "The cluster bus accepts connections without TLS",
        "`tls-cluster-accept-plain yes` lets any peer connect to the cluster bus without TLS.")
FINDING(kSecretNotRequired, kWarning, "The cluster secret is not required",
        "`cluster-secret-mode accept` still lets nodes without the secret join the cluster.")
FINDING(kWritersThrottled, kNotice, "Writers are waiting for slower replicas",
        "Clients that pipeline writes are [slowed to the pace](cluster.md#synchronous-replicas) of the slowest "
        "replica in sync.")
FINDING(kMigrationWaiting, kNotice, "A slot migration is waiting",
        "An [atomic slot migration](cluster.md#move-slots) has waited three seconds for a save, an fsync, a "
        "replica or the other primary. The source still serves the slots.")
FINDING(kSecretInRotation, kNotice, "The cluster secret is being rotated",
        "Two cluster secrets are configured, as during a "
        "[rotation](../guide/security.md#cluster-bus-authentication).")
FINDING(kOldestPeerLowered, kNotice, "An older replica restricts commands",
        "An older replica has [lowered `oldest-peer`](migration.md#compatibility-with-older-replicas), "
        "which stays low because that replica may return.")
FINDING(kSnapshotUsedMemory, kNotice, "The last snapshot needed much memory",
        "The last background snapshot needed over a tenth of the used memory, and over 32 MiB.")
FINDING(kMemoryFragmented, kNotice, "Memory is fragmented",
        "At least 40% more memory is resident than allocated, and [the "
        "waste](configuration.md#active-defragmentation) exceeds `active-defrag-ignore-bytes`.")
FINDING(kTailDiscarded, kNotice, "A failover has lost unreplicated writes",
        "A failover has lost the [last writes of the former primary](files.md#tails), and this node had "
        "them. The finding ends with the copy or a restart, or after a day if there is no copy.")
FINDING(kKeptCopies, kNotice, "Copies of replaced data were kept",
        "Skein has [preserved a data file under another name](files.md#kept-copies).")
FINDING(kIoThreadsCapped, kNotice, "io-threads exceeds the available cores",
        "[`io-threads`](configuration.md#io-threads) exceeds the number of cores that the process may use.")
FINDING(kTooFewPrimaries, kNotice, "Too few primaries for a failover",
        "Only one or two primaries own slots.")
FINDING(kSpareWaiting, kNotice, "A new node has not chosen a primary",
        "This new node cannot tell which primary needs a replica until the named replica answers. Wait for at "
        "most `cluster-node-timeout`, or choose a primary yourself with `CLUSTER REPLICATE`.")
FINDING(kUsersDiffer, kNotice, "Users or passwords differ between nodes",
        "The named nodes have other ACL users, rules or passwords than most nodes.\n\n"
        "Without a required `cluster-secret`, passwords are compared over the client ports. `masteruser` then "
        "needs `+cluster|summary` and `+acl|list`; otherwise only the number of passwords is compared. Nodes "
        "that are down, or that run Redis or Valkey, are left out of this finding, "
        "`kFunctionsDiffer` and `kSettingsDiffer`.")
FINDING(kFunctionsDiffer, kNotice, "Function libraries differ between nodes",
        "The named primaries have other function libraries than most primaries.")
FINDING(kSettingsDiffer, kNotice, "Safety settings differ between nodes",
        "The named nodes have another value for a safety setting than most nodes. These directives are "
        "checked:\n\n"
        "| Nodes | Directives |\n"
        "|---|---|\n"
        "| All | `sync-replication` (`auto` and `no` may be mixed), `cluster-quorum`, `cluster-node-timeout` |\n"
        "| All but witnesses | `min-sync-replicas`, `sync-recovery-timeout`, `appendonly`, `appendfsync`, "
        "`save`, `maxmemory-policy`, `min-replicas-to-write`, `min-replicas-max-lag`, "
        "`cluster-require-full-coverage`, `cluster-allow-reads-when-down`, `cluster-replica-validity-factor`, "
        "`builtin-modules` |")
FINDING(kSettingsIgnored, kNotice, "Nodes ignore some shared settings",
        "The named nodes keep their own values for shared names, because of `cluster-settings-ignore`.")
FINDING(kNoFunctions, kNotice, "A shard has no function libraries",
        "This primary has no function libraries although another primary does.")
FINDING(kNodeTimeoutLow, kNotice, "The node timeout is very low",
        "`cluster-node-timeout` is below one second.")
FINDING(kSyncStillAcceptor, kNotice, "A stopping node's vote is still needed",
        "This node delays its shutdown, because some shards still need its vote. `shutdown-timeout` or "
        "`SHUTDOWN NOW` ends the wait, but those shards may then report [`kSyncNoQuorum`](#ksyncnoquorum) "
        "until this node returns.")
FINDING(kReplacementWaiting, kNotice, "A cache is waiting for nodes before it heals",
        "A cache with `cluster-replace-by-hostname yes` needs a "
        "[repair](../guide/kubernetes.md#without-volumes), but a node that may have data has neither "
        "answered nor been replaced. On Kubernetes, look for pods that are pending or stuck in termination.")
FINDING(kNoAof, kNotice, "Synchronous replication runs without an AOF",
        "This node has `sync-replication yes`, but no AOF. Witnesses and caches with "
        "`cluster-replace-by-hostname yes` do not get this notice.")
FINDING(kPlaintextAccepted, kWarning, "Only some nodes accept plaintext clients",
        "Some nodes accept only TLS clients, but the named ones also accept plaintext.")
FINDING(kOpenBus, kNotice, "The cluster bus has no authentication",
        "Clients need a password, but the cluster bus listens beyond loopback, and either [admits any "
        "peer](access.md#the-password-on-the-bus) or has members that do not sign with that password.")

// Findings of Sentinels.
FINDING(kPrimaryDown, kCritical, "The primary is down",
        "The primary is down, and no replica has been promoted.",
        kNone, kNone, kSentinel)
FINDING(kPromotedByHand, kCritical, "A replica was promoted manually",
        "A replica was [promoted manually](differences.md#sentinel-failover), but the Sentinel still "
        "directs clients to the old primary.",
        kNone, kNone, kSentinel)
FINDING(kTwoPrimaries, kCritical, "Two primaries have accepted writes",
        "Both a manually promoted replica and the old primary have accepted writes.",
        kNone, kNone, kSentinel)
FINDING(kIsReplica, kCritical, "The monitored primary is a replica",
        "The server that is monitored as the primary is actually a replica.",
        kNone, kNone, kSentinel)
FINDING(kNoAddress, kCritical, "The primary's name does not resolve",
        "The primary's host name does not resolve.",
        kNone, kNone, kSentinel)
FINDING(kRefused, kCritical, "The Sentinel's password is rejected",
        "A server or another Sentinel rejects this Sentinel because its password is missing or wrong.",
        kNone, kNone, kSentinel)
FINDING(kCommandRefused, kCritical, "A server rejects a Sentinel's command",
        "A server rejects [a command that Sentinels need](../guide/sentinels.md#renamed-commands).",
        kNone, kNone, kSentinel)
FINDING(kQuorumTooLarge, kCritical, "The quorum exceeds the number of Sentinels",
        "The quorum exceeds the number of known Sentinels, so no automatic failover can start.",
        kNone, kNone, kSentinel)
FINDING(kTooFewUsable, kCritical, "Too few Sentinels are reachable",
        "Too few Sentinels are reachable to authorize a failover.",
        kNone, kNone, kSentinel)
FINDING(kSentinelDown, kWarning, "A Sentinel is down",
        "Another Sentinel does not answer.",
        kNone, kNone, kSentinel)
FINDING(kSentinelUnreachable, kWarning, "A Sentinel announces an unreachable address",
        "Another Sentinel sends hello messages but cannot be reached at the address that it announces.",
        kNone, kNone, kSentinel)
FINDING(kSameId, kCritical, "Two Sentinels have the same ID",
        "Two Sentinels have the same ID, because they were started from copies of one configuration file.",
        kNone, kNone, kSentinel)
FINDING(kTooFewSentinels, kWarning, "There are fewer than three Sentinels",
        "There are fewer than three Sentinels, so losing one leaves no majority.",
        kNone, kNone, kSentinel)
FINDING(kNoHeir, kCritical, "No replica can be promoted",
        "No replica is eligible for promotion, and the finding gives the reasons.",
        kNone, kNone, kSentinel)
FINDING(kDataAwaited, kCritical, "No replica has the primary's data",
        "No eligible replica has the failed primary's data, so the Sentinel is waiting for the primary to "
        "return.",
        kNone, kNone, kSentinel)
FINDING(kReplicaDown, kWarning, "A replica is down",
        "A replica does not answer.",
        kNone, kNone, kSentinel)
FINDING(kReplicaCutOff, kWarning, "A replica is disconnected from its primary",
        "A replica is running but is disconnected from its primary.",
        kNone, kNone, kSentinel)
FINDING(kUnrelatedServer, kWarning, "An unrelated server has a monitored address",
        "A server with unrelated data reuses the address of a monitored server.",
        kNone, kNone, kSentinel)
FINDING(kTilt, kCritical, "The Sentinel is in TILT mode",
        "The Sentinel was frozen and is in TILT mode, which suspends failure detection for 30 seconds.",
        kNone, kNone, kSentinel)
FINDING(kConfigurationNotWritten, kWarning, "The configuration file is not writable",
        "The configuration file is not writable, so the Sentinel saves its state in [a fallback "
        "file](../guide/sentinels.md#read-only-configuration-files).",
        kNone, kNone, kSentinel)
FINDING(kNothingSaved, kCritical, "The Sentinel cannot save its state",
        "Neither the configuration file nor the fallback file is writable, so a restart would lose the "
        "Sentinel's votes and state.",
        kNone, kNone, kSentinel)
