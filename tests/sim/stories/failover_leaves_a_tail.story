A replaced primary has the last copy of its unreplicated writes
==============================================================

A and B have equally many keys, and no node has restarted. Only the histories show that A's full
sync erases writes, which A must report.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    clients write to slot 0
    2s pass
    replication between A and B is cut
    1s passes
    pause A
    within 10s B acknowledges writes to shard 0
    mend all cuts
    resume A
    within 30s all agree
    clients fall silent
    within 10s all data is where it belongs
    then the exemption 'lost: not replicated before a failover' has applied
