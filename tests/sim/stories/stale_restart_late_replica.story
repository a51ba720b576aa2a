The replica with the newest file appears just before the handover
=================================================================

The whole shard restarts. A learns that B has newer data, but cannot hand over without its lease.

    a cluster of 3 primaries with 2 replicas each, node timeout 15s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    P is the primary of shard 1
    Q is the primary of shard 2
    20 keys are at rest in slot 7
    A saves a snapshot
    clients write to slot 0
    1s passes
    kill B
    1s passes
    clients fall silent
    kill A
    kill C
    pause P
    pause Q
    start B
    start A from its last snapshot
    3000ms pass

A hears from C before it gets its lease, and must ask C before it chooses.

    start C
    200ms pass
    resume P
    resume Q
    within 10s A is a replica of C
    within 30s all agree
    then no acknowledged write is lost
