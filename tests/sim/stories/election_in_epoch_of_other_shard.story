A replica is elected in an epoch that another primary has taken
===============================================================

A and B are partitioned together. B takes the next epoch, and H is elected in the same one.

    a cluster of 5 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    H is replica 1 of shard 0
    B is the primary of shard 1
    G is replica 1 of shard 1
    C is the primary of shard 2
    D is the primary of shard 3
    E is the primary of shard 4
    clients write to all shards
    1s passes

    kill G
    cut off A
    cut off B
    mend the cut between A and B
    an operator bumps the epoch of B
    within 8s H is a primary

A knows an owner for every new epoch, so the voters' replies would renew its lease. It must hear of H
first, even if the voters have no connections of their own to it.

    mend all cuts except between A and H
    cut B and H apart
    C cannot open bus connections to A
    D cannot open bus connections to A
    E cannot open bus connections to A
    within 10s A is a replica of H
