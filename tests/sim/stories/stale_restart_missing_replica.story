A whole shard restarts, and the replica with the newest file starts last
========================================================================

    a cluster of 3 primaries with 2 replicas each, node timeout 15s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    clients write to slot 0
    1s passes
    kill B
    1s passes
    kill A
    kill C
    start B
    start A from its last snapshot
    6s pass
    start C
    within 10s A is a replica of C
    within 30s all agree

Service resumes if the missing replica stays down.

    C saves a snapshot
    2s pass
    kill C
    kill A
    kill B
    start A
    start C from its last snapshot
    within 25s A acknowledges writes to shard 0
