A primary serves stale data and restarts again before its replica has resynced
==============================================================================

B has the higher offset, but lacks the writes that A acknowledged after it gave up waiting for B.

    a cluster of 3 primaries with 1 replica each, node timeout 15s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    clients write to slot 0
    10s pass
    cut off B
    kill A
    start A from its last snapshot
    3s pass
    A saves a snapshot
    kill A

A serves once more without B, under a replication ID that reaches no data file.

    start A
    3s pass
    kill A
    mend all cuts
    start A from its last snapshot
    within 10s A acknowledges writes to shard 0
    10s pass
    then A owns shard 0

B has resynced, so it takes over when A loses data again.

    kill A
    start A from its last snapshot
    within 10s A is a replica of B
    clients fall silent
    within 30s all agree
    within 10s all data is where it belongs
