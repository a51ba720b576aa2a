The chosen replica restarts from an older file during the handover
==================================================================

A repeats its offer for 5 seconds. B must ignore it, because A chose B for data that B no longer has.

    a cluster of 3 primaries with 1 replica each, node timeout 15s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    B saves a snapshot
    20 keys are at rest in slot 8
    A saves a snapshot
    clients write to slot 0
    300ms pass
    clients fall silent
    kill A
    the disk of B needs 2s for each step
    start A from its last snapshot
    1s passes
    kill B
    the disk of B needs 1ms for each step
    start B from its last snapshot
    8s pass
    then A owns shard 0
    within 30s all agree
    within 10s all data is where it belongs
