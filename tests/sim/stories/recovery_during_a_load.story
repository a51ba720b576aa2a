A primary hands over while it loads an older RDB file
=====================================================

A answers pings while it loads, so no election replaces it.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    20 keys are at rest in slot 8
    kill A
    A needs 8s to load its file
    start A from its last snapshot
    within 3s slot 7 belongs to B
    8s pass
    within 30s all agree
    within 10s all data is where it belongs
    then no acknowledged write is lost
