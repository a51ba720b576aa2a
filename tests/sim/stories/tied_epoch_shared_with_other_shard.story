Two partitioned primaries and an election all use one epoch
===========================================================

    a cluster of 5 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    H is replica 1 of shard 0
    B is the primary of shard 1
    G is replica 1 of shard 1
    clients write to all shards
    1s passes

    kill G
    cut off A
    cut off B
    an operator bumps the epoch of A
    an operator bumps the epoch of B
    6s pass
    then H takes H for the owner of slot 0

When A sees that B has the epoch too, it must not conclude that no replica was elected in it.

    mend all cuts except between A and H
    cut B and H apart
    10s pass
    then A has acknowledged nothing for 10s

    start G
    mend all cuts
    within 20s A is a replica of H
    within 30s all agree
    clients fall silent
    within 10s all data is where it belongs
