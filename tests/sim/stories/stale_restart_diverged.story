A primary serves stale data and restarts again before its replica has resynced
==============================================================================

Each node then has writes that the other lacks. The one with the higher offset is kept, which is a
documented loss.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    clients write to slot 0
    5s pass
    cut off B
    kill A
    start A from its last snapshot
    3s pass
    kill A
    mend all cuts
    start A
    within 10s A is a replica of B
    clients fall silent
    within 30s all agree
    within 10s all data is where it belongs
    then the exemption 'lost: the silent replica took over after a second restart' has applied
