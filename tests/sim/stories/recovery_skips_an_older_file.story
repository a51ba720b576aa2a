A restarted primary does not wait for an older RDB file
=======================================================

B reports the version in the header of its file while it loads.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    B saves a snapshot
    20 keys are at rest in slot 8
    kill A
    kill B
    B needs 8s to load its file
    start B from its last snapshot
    start A
    3s pass
    then A serves
    within 30s all agree
    within 10s all data is where it belongs
    then no acknowledged write is lost
