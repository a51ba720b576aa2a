A frozen replica finds an expired offer of a restarted primary
==============================================================

A has given up on B and accepted writes, which B must not overwrite. P and Q delay the offer until B is frozen.
The partition keeps B from seeing the later pings, which would cancel the offer.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    P is the primary of shard 1
    Q is the primary of shard 2
    A saves a snapshot
    clients write to slot 0
    300ms pass
    clients fall silent
    kill A
    pause P
    pause Q
    start A from its last snapshot
    1s passes
    pause B
    resume P
    resume Q
    1s passes
    cut A and B apart
    30s pass
    20 keys are at rest in slot 8
    resume B
    2s pass
    mend all cuts
    then A owns shard 0
    within 30s all agree
    within 10s all data is where it belongs
