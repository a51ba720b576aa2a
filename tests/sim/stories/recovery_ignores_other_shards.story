An empty primary does not wait for another shard's former primary
=================================================================

D is dead and has been replaced. Only its shard ID in nodes.conf shows that it was not the predecessor of A.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 2
    B is replica 1 of shard 2
    D is the primary of shard 1
    3s pass
    kill D
    within 15s shard 1 has another owner than D
    2s pass
    kill A
    kill B
    start B without its data
    start A without its data
    5s pass
    then A serves
