A frozen replica finds an expired offer of a stopping primary
=============================================================

A has restarted since then and accepted writes, which B must not overwrite.

    a cluster of 3 primaries with 1 replica each, node timeout 15s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    10s pass
    pause B
    stop A
    1s passes
    cut A and B apart
    within 11s A is down
    start A
    5s pass
    20 keys are at rest in slot 8
    resume B
    2s pass
    mend all cuts
    then A owns shard 0
    within 30s all agree
    within 10s all data is where it belongs
