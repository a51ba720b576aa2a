A primary returns after a long outage with a snapshot from before its promotion
===============================================================================

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is the primary of shard 1
    20 keys are at rest in slot 7
    A saves a snapshot
    an operator fails over to B
    within 6s A is a replica of B
    3s pass
    an operator fails over to A
    within 6s B is a replica of A
    3s pass
    20 keys are at rest in slot 8

No election is possible without C. B cannot tell whether A has served in the meantime, and the snapshot's
replication ID is no longer one of its two. The generations still show that B has the newer data.

    kill A
    kill C
    15s pass
    start A from its last snapshot
    5s pass
    start C
    within 30s A is a replica of B
    within 30s all agree
    within 10s all data is where it belongs
