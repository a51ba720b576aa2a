FORCE promotes the only replica even if it is empty
===================================================

As with Redis, the shard loses the writes that the replica has not received.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    kill B
    replication between A and B is cut
    start B without its data
    1s passes
    an operator forces a failover to B
    within 5s A is a replica of B
    mend all cuts
    8s pass
    then A has 0 keys in slot 7
