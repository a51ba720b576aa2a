A primary restarts from an old snapshot while its replica is down
=================================================================

A waits 2 seconds for B and then serves its old data. This is a documented loss, and it is limited
to the writes after the snapshot.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    clients write to slot 0
    1s passes
    kill B
    kill A
    start A from its last snapshot
    1900ms pass
    then A has acknowledged nothing for 1900ms
    2s pass
    then A serves
    start B
    clients fall silent
    within 30s all agree
    within 10s all data is where it belongs
    then the exemption 'lost: the replica did not answer after a restart' has applied
