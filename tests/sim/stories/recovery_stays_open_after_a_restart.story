A late replica takes over after further restarts of its primary
===============================================================

The file of A and the memory of C have the generations of two open recoveries, which must not outrank B.

    a cluster of 3 primaries with 2 replicas each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    kill C
    20 keys are at rest in slot 8
    kill A
    kill B
    start C
    start A from its last snapshot
    6s pass
    then A serves
    kill A
    start A
    6s pass
    then A serves
    kill A
    start B
    start A
    within 10s A is a replica of B
    within 30s all agree
    within 10s all data is where it belongs
    then no acknowledged write is lost
