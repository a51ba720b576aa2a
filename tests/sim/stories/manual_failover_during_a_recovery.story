A restarted primary ignores a manual failover until it has compared the data
============================================================================

B has as much as the file of A. Only C has the keys in slot 8.

    a cluster of 3 primaries with 2 replicas each, node timeout 15s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    5 keys are at rest in slot 7
    300ms pass
    A saves a snapshot
    100ms pass
    replication between A and B is cut
    5 keys are at rest in slot 8
    pause C
    kill A
    start A from its last snapshot
    10ms pass
    an operator fails over to B
    1s passes
    resume C
    within 10s slot 8 belongs to C
