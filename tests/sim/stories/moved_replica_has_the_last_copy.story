A replica moves to another shard while its primary restarts from older data
===========================================================================

B cannot see its replication link break, and the last heartbeat of A is older than the snapshot. Only
the new bus connection shows that A lacks writes, so B must keep a copy before its next full sync.

    a cluster of 3 primaries with 1 replica each, node timeout 15s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is the primary of shard 1
    20 keys are at rest in slot 7
    clients write to slot 0
    50ms pass
    A saves a snapshot
    50ms pass
    A loses power
    replication between B and C is cut
    an operator makes B a replica of C
    start A from its last snapshot
    10s pass
    mend all cuts
    clients fall silent
    within 60s all agree
    within 60s all data is where it belongs
