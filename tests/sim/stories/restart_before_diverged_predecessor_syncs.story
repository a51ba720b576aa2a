A new primary restarts before its predecessor has resynced
==========================================================

A accepts writes that never reach B, so its replication offset is greater than B's.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    replication between A and B is cut
    clients write to slot 8
    4s pass
    clients fall silent
    an operator forces a failover to B
    within 6s A is a replica of B
    5 keys are at rest in slot 9

B restarts with all its data. The two histories have diverged, so A's greater offset does not mean that A
has B's writes.

    kill B
    start B
    5s pass
    then B owns shard 0
    mend all cuts
    within 30s all agree
    within 10s all data is where it belongs
