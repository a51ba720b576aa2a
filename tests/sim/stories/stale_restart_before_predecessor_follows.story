A new primary restarts with stale data before its predecessor follows it
========================================================================

B replaces A and then restarts from an old snapshot. Only A has the keys in slot 8.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    B saves a snapshot
    20 keys are at rest in slot 8
    kill A
    within 6s slot 7 belongs to B
    200ms pass
    kill B
    start B from its last snapshot
    800ms pass

In its first packet A still calls itself a primary. B must wait until A has become its replica and has
described its data.

    the disk of A needs 30ms for each step
    start A
    3s pass
    within 30s all agree
    within 10s all data is where it belongs
    then A owns shard 0
