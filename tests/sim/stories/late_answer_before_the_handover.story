A replica answers after the short wait, but before the handover
===============================================================

A cannot hand over while P and Q are paused. It has not chosen yet, so the writes of C must survive.

    a cluster of 3 primaries with 2 replicas each, node timeout 15s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    P is the primary of shard 1
    Q is the primary of shard 2
    20 keys are at rest in slot 7
    A saves a snapshot
    clients write to slot 0
    1s passes
    kill B
    1s passes
    clients fall silent
    kill A
    kill C
    pause P
    pause Q
    start B
    start A from its last snapshot
    3s pass
    start C
    1s passes
    resume P
    resume Q
    5s pass
    within 60s all agree
    within 30s all data is where it belongs
