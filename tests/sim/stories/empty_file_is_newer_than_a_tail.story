A primary restarts from an empty file that it saved after a failover
====================================================================

The failover has lost the only writes of A. The file of B is newer, although it has no keys.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    3s pass
    kill B
    start B without its data
    3s pass
    replication between A and B is cut
    clients write to slot 0
    200ms pass
    clients fall silent
    kill A
    within 15s slot 0 belongs to B
    1s passes
    B saves a snapshot
    clients write to slot 0
    500ms pass
    clients fall silent
    kill B
    mend all cuts
    start A
    1s passes
    start B from its last snapshot
    within 15s B serves
    3s pass
    then B owns shard 0
    within 60s all agree
    within 30s all data is where it belongs
