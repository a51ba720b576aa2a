The former primary of a moved replica returns as a replica, with less data
==========================================================================

Only B has the last writes of A. A is healthy again when B syncs, but B must keep a copy.

    a cluster of 3 primaries with 2 replicas each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    P is the primary of shard 1
    20 keys are at rest in slot 7
    A saves a snapshot
    replication between A and C is cut
    clients write to slot 0
    200ms pass
    clients fall silent
    kill A
    replication between B and P is cut
    an operator makes B a replica of P
    within 10s slot 7 belongs to C
    cut A and B apart
    start A from its last snapshot
    within 5s A is a replica of C
    500ms pass
    mend the cut between A and B
    3s pass
    mend all cuts
    within 60s all agree
    within 30s all data is where it belongs
