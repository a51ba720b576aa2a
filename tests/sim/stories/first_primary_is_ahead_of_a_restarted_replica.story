A former primary does not qualify a replica with older data
===========================================================

A has handed over, so it counts as synced although it has never replicated. That would qualify C only
if C had all the writes of A.

    a cluster of 3 primaries with 2 replicas each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    20 keys are at rest in slot 7
    C saves a snapshot
    clients write to slot 0
    500ms pass
    clients fall silent
    replication between A and B is cut
    an operator fails over to B
    within 2s slot 7 belongs to B
    300ms pass
    kill A
    kill B
    kill C
    start C from its last snapshot
    10s pass
    then shard 0 still belongs to B
