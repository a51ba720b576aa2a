An empty replica continues the dataset of a primary that was elected without data
=================================================================================

With validity factor 0, the election of B gives up the keys of C. A follows B and receives only pings,
which it counts as writes after its restart. Its generation is the highest, so it wins the recovery.

    a cluster of 3 primaries with 2 replicas each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    an operator sets the validity factor to 0
    2s pass
    A saves a snapshot
    an operator backs up B
    clients write to slot 0
    300ms pass
    clients fall silent
    cut off C
    kill A
    kill B
    start B from its backup
    within 15s slot 0 belongs to B
    start A from its last snapshot
    within 10s A is a replica of B
    12s pass
    kill A
    kill B
    start B from its backup
    6s pass
    start A
    1s passes
    mend all cuts
    within 15s slot 0 belongs to A
    within 60s all agree
    within 30s all data is where it belongs
    then C has 0 keys in slot 0
