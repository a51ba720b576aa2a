The write lease holds after a forced failover in another shard
==============================================================

All nodes learn of the forced failover in shard 1, so it does not weaken the election in shard 0.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    T is replica 1 of shard 1
    clients write to slot 0
    an operator forces a failover to T
    1s passes

A is paused too, so that it has not noticed the partition when it reads the waiting requests.

    pause A
    cut off A
    within 6s slot 0 belongs to B
    500ms pass
    resume A
    1s passes
    mend all cuts
    clients fall silent
    within 30s all agree
    within 10s all data is where it belongs
