One of two replicas misses a restart of its primary
===================================================

B has the higher offset, but only C has the writes that A acknowledged after its first restart.

    a cluster of 3 primaries with 2 replicas each, node timeout 15s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    kill C
    clients write to slot 0
    10s pass
    cut off B
    kill A
    start A from its last snapshot
    start C
    5s pass
    kill A
    mend all cuts
    start A from its last snapshot
    within 10s A is a replica of C
    clients fall silent
    within 30s all agree
    within 10s all data is where it belongs
