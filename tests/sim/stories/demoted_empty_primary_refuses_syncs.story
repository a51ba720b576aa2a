An empty primary refuses syncs until its demotion has taken effect
==================================================================

The first shard record of B ends the recovery of A. A and C both save nodes.conf before they follow B, and
until then C keeps asking A for a sync.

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
    the disk of A needs 300ms for each step
    the disk of C needs 1000ms for each step
    start A without its data
    for 15s C keeps 20 keys in slot 7
    within 25s A is a replica of B
    within 60s all agree
    within 30s all data is where it belongs
