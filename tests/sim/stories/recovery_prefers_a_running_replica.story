A stale primary hands over without waiting for a second replica to load
=======================================================================

B has kept running, so it would win an election too.

    a cluster of 3 primaries with 2 replicas each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    20 keys are at rest in slot 8
    kill A
    kill C
    C needs 6s to load its file
    start C
    start A from its last snapshot
    within 4s slot 7 belongs to B
    within 30s all agree
    within 10s all data is where it belongs
