A replica whose keys have all been migrated beats its primary's older snapshot
==============================================================================

The snapshot of A still has the keys of slot 7. B has no keys, but its data is newer.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    T is the primary of shard 1
    20 keys are at rest in slot 7
    A saves a snapshot
    an operator begins to move slot 7 from A to T
    within 10s slot 7 belongs to T
    2s pass
    kill A
    start A from its last snapshot
    within 10s slot 0 belongs to B
    within 30s all agree
    within 10s all data is where it belongs
    then no acknowledged write is lost
