A new primary restarts from a snapshot that is several failovers old
====================================================================

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    B saves a snapshot
    an operator fails over to B
    within 6s A is a replica of B
    3s pass
    an operator fails over to A
    within 6s B is a replica of A
    3s pass
    20 keys are at rest in slot 8
    3s pass

A no longer knows the snapshot's replication ID, and has not resynced from B. It must still notice that B has
less data than it had as a replica.

    replication between A and B is cut
    an operator forces a failover to B
    within 6s A is a replica of B
    200ms pass
    kill B
    start B from its last snapshot
    3s pass
    mend all cuts
    within 30s all agree
    within 10s all data is where it belongs
