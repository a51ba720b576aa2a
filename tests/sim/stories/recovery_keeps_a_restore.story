An old file does not undo a restore
===================================

A is restored from a snapshot. Its recovery is open while C syncs, and finishes when B starts without data.
C stops before that, so that no pings advance the offset of A.

    a cluster of 3 primaries with 2 replicas each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    kill C
    20 keys are at rest in slot 8
    an operator backs up B
    kill A
    kill B
    start C
    start A from its last snapshot
    6s pass
    then A serves
    kill C
    replication between A and B is cut
    start B without its data
    3s pass
    kill A
    kill B
    mend all cuts
    start B from its backup
    start A
    start C
    5s pass
    then A owns shard 0
    within 30s all agree
