Only a second replica hears of the epoch in which the first is elected
======================================================================

A and its replica R are partitioned together. A takes a new epoch without votes, and its other
replica H is elected in the same epoch.

    a cluster of 3 primaries with 2 replicas each, node timeout 2s
    A is the primary of shard 0
    H is replica 1 of shard 0
    R is replica 2 of shard 0
    clients write to all shards
    1s passes

    cut off A
    cut off R
    mend the cut between A and R
    an operator bumps the epoch of A
    within 8s H acknowledges writes to shard 0
    5s pass

A dies as the partition heals. R must follow H, instead of being elected to replace A.

    A loses power
    mend all cuts
    within 10s R is a replica of H
    then R takes H for the owner of slot 0

    start A
    within 30s all agree
    then H owns shard 0
    clients fall silent
    within 10s all data is where it belongs
