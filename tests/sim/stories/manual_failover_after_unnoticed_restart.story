A manual failover waits for a replica that has missed its primary's restart
===========================================================================

B still considers its replication link up. Its offset is higher than that of A, but it lacks the new writes of A.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    clients write to slot 0
    3s pass
    replication between A and B is cut
    pause B
    kill A
    start A from its last snapshot
    2500ms pass
    clients fall silent
    then A serves
    resume B
    500ms pass
    an operator fails over to B
    1s passes
    then A owns shard 0

The failover finishes when B has synced.

    mend all cuts
    within 5s A is a replica of B
    within 30s all agree
    within 10s all data is where it belongs
