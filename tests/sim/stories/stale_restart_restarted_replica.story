A primary with stale data hands over to the replica with the newest file
========================================================================

C has more writes than B, although only B has kept running.

    a cluster of 3 primaries with 2 replicas each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    clients write to slot 0
    1s passes
    replication between A and B is cut
    100ms pass
    kill A
    kill C
    start C
    start A from its last snapshot
    within 10s A is a replica of C
    mend all cuts
    clients fall silent
    within 30s all agree
    within 10s all data is where it belongs
    then C owns shard 0
