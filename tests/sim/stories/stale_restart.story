A primary restarts from an old snapshot
=======================================

A crashes, and systemd restarts it before any node marks it FAIL. Its replicas have newer data, so
they must not resync from it. C has fallen behind, so B must be the one that takes over.

    a cluster of 3 primaries with 2 replicas each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    clients write to slot 0
    500ms pass
    A saves a snapshot
    500ms pass
    replication between A and C is cut
    500ms pass
    clients fall silent
    kill A
    100ms pass
    start A from its last snapshot
    3s pass
    mend all cuts
    within 30s all agree
    within 10s all data is where it belongs
    then B owns shard 0
    then no acknowledged write is lost

A primary whose snapshot is up to date keeps its role.

    B saves a snapshot
    kill B
    100ms pass
    start B from its last snapshot
    within 5s all agree
    within 10s all data is where it belongs
    then B owns shard 0
    then no acknowledged write is lost
