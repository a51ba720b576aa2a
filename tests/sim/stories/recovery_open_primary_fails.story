A replica with the data of an open recovery replaces the primary that it has synced from
========================================================================================

B stays down, so the recovery is still open when A fails.

    a cluster of 3 primaries with 2 replicas each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    20 keys are at rest in slot 7
    kill A
    kill B
    start A
    6s pass
    then A serves
    kill A
    within 10s slot 7 belongs to C
