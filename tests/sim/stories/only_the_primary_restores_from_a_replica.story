A replica offers its data only to its restarted primary
=======================================================

A has stale data and would let the empty B restore from it. C has missed the failover and still asks A
for a sync, which would erase the newest data.

    a cluster of 3 primaries with 2 replicas each, node timeout 4s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    20 keys are at rest in slot 8
    2s pass
    kill C
    replication between A and B is cut
    kill A
    within 20s slot 7 belongs to B
    start A from its last snapshot
    within 10s A is a replica of B
    1s passes
    kill B
    start B without its data
    5s pass
    the disk of C needs 300ms for each step
    start C
    3s pass
    mend all cuts
    within 60s all agree
    within 30s all data is where it belongs
    then no acknowledged write is lost
