A restarted primary waits for a replica that is loading its AOF
===============================================================

The load takes longer than any timeout, and the version of an AOF is known only at its end.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    20 keys are at rest in slot 8
    kill A
    kill B
    B needs 30s to load its file
    start B
    start A from its last snapshot
    25s pass
    within 1ms A stops serving
    within 10s A is a replica of B
    within 30s all agree
    within 10s all data is where it belongs
    then no acknowledged write is lost
