A replica does not wait for a better one that cannot run its election
=====================================================================

    a cluster of 3 primaries with 2 replicas each, node timeout 15s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    5 keys are at rest in slot 7
    replication between A and C is cut
    5 keys are at rest in slot 8
    the disk of B is full
    kill A
    within 20s C holds A for failed
    within 3s slot 7 belongs to C
