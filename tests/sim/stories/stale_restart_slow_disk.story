A primary restarts with stale data and a slow disk
==================================================

A must save a new epoch before it sends anything, so its question reaches B after more than 2 seconds.
A has heard from B, so it must wait for the answer.

    a cluster of 3 primaries with 1 replica each, node timeout 15s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is the primary of shard 1
    20 keys are at rest in slot 7
    A saves a snapshot
    20 keys are at rest in slot 8
    kill A
    an operator bumps the epoch of C
    the disk of A needs 1s for each step
    start A from its last snapshot
    3s pass
    the disk of A needs 1ms for each step
    within 20s A is a replica of B
    within 30s all agree
    within 10s all data is where it belongs
