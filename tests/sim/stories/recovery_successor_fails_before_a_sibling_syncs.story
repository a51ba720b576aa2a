A replica with the data of an open recovery does not replace the late replica that took over
============================================================================================

C has synced the old data of A. B takes over, and fails before A or C has the keys in slot 8.

    a cluster of 3 primaries with 2 replicas each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    kill C
    20 keys are at rest in slot 8
    kill A
    kill B
    replication between A and B is cut
    replication between C and B is cut
    start C
    start A from its last snapshot
    6s pass
    then A serves
    start B
    within 10s A is a replica of B
    within 10s C is a replica of B
    kill B
    15s pass
    then shard 0 still belongs to B
    mend all cuts
    start B
    within 30s all agree
    within 10s all data is where it belongs
    then no acknowledged write is lost
