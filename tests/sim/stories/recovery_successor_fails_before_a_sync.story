A primary that has handed over from an open recovery is not elected before it has synced
========================================================================================

A serves its old data until B returns. B takes over, and fails before A has the keys in slot 8.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    20 keys are at rest in slot 8
    kill A
    kill B
    replication between A and B is cut
    start A from its last snapshot
    6s pass
    then A serves
    start B
    within 10s A is a replica of B
    kill B
    15s pass
    then shard 0 still belongs to B
    mend all cuts
    start B
    within 30s all agree
    within 10s all data is where it belongs
    then no acknowledged write is lost
