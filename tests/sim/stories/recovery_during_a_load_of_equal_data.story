A primary hands over if it is slow to load data that its replica has
====================================================================

A keeps its role for the node timeout. Redis would replace it after that time too.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    kill A
    A needs 8s to load its file
    start A from its last snapshot
    1800ms pass
    then A owns shard 0
    within 2s slot 7 belongs to B
    within 30s all agree
    within 10s all data is where it belongs
