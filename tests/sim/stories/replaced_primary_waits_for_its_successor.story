A replaced primary is not elected again before it has synced
============================================================

No process crashes. A lacks every write that B has accepted.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    clients write to slot 7
    pause A
    within 30s B is a primary
    5s pass
    clients fall silent
    pause B
    resume A
    15s pass
    then shard 0 still belongs to B
    resume B
    within 60s all agree
    within 30s all data is where it belongs
