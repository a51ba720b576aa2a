An election prefers the newest history to the highest offset
============================================================

A has a higher offset than C, but lacks the keys that B has written.

    a cluster of 3 primaries with 2 replicas each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    an operator sets the validity factor to 0
    replication between A and B is cut
    replication between A and C is cut
    100 keys are at rest in slot 7
    an operator forces a failover to B
    within 5s A is a replica of B
    3s pass
    5 keys are at rest in slot 8
    3s pass
    kill B
    within 10s slot 8 belongs to C
