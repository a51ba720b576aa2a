A primary loses its files after a failover
==========================================

B has no file from after the failover, so it must wait for A, although A has only unreplicated writes.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    replication between A and B is cut
    clients write to slot 0
    200ms pass
    clients fall silent
    kill A
    within 15s slot 0 belongs to B
    1s passes
    clients write to slot 0
    500ms pass
    clients fall silent
    kill B
    mend all cuts
    start B without its data
    8s pass
    start A
    within 15s slot 0 belongs to A
    within 60s all agree
    within 30s all data is where it belongs
