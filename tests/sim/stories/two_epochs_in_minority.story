Two primaries in a minority raise their epochs in turn
======================================================

A and B are partitioned together, and their leases last for another node timeout. B takes the next
epoch. If A took the one after that, its claim would be newer than the election of its replica H.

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
    mend the cut between A and B
    an operator bumps the epoch of B
    800ms pass
    an operator tries to bump the epoch of A
    within 8s H is a primary
    1s passes

    mend all cuts except between B and H
    within 10s A is a replica of H

    start G
    mend all cuts
    within 30s all agree
    clients fall silent
    within 10s all data is where it belongs
