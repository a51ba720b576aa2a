A replica restarts and resyncs from a primary that has been replaced
====================================================================

A and R are partitioned together, so R gets writes that H lacks. After its restart, R no longer knows
the offset at which H was promoted.

    a cluster of 3 primaries with 2 replicas each, node timeout 5s
    A is the primary of shard 0
    H is replica 1 of shard 0
    R is replica 2 of shard 0
    clients write to slot 0
    1s passes
    replication between A and H is cut
    5s pass
    cut A and H apart
    cut R and H apart
    kill R
    start R
    2s pass
    kill A
    an operator forces a failover to H
    within 5s H acknowledges writes to shard 0
    within 6s R is a replica of H

H restarts with all its data. The higher offset of R counts other writes, so R must not take over.

    kill H
    mend all cuts
    start H
    5s pass
    then H owns shard 0
