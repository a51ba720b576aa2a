A primary with a slow disk is confirmed in its role
===================================================

The first offers of A fail, so it needs votes before it can make another. Each of its saves takes longer
than a vote lasts.

    a cluster of 3 primaries with 2 replicas each, node timeout 15s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    20 keys are at rest in slot 7
    1s passes
    kill C
    20 keys are at rest in slot 8
    kill A
    start C
    1s passes
    an operator turns on sync-replication
    the disk of A needs 700ms for each step
    the disk of C needs 1500ms for each step
    start A without its data
    within 40s A is a replica of B
    within 60s all agree
    within 30s all data is where it belongs
