A restarted primary gives no slot away before it has compared its data
======================================================================

Slot 0 is empty in the snapshot of A, so a resharding tool would find no key to migrate. B delays its
report, because the power cut has left its replication link open.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    T is the primary of shard 1
    20 keys are at rest in slot 7
    A saves a snapshot
    clients write to slot 0
    500ms pass
    clients fall silent
    A loses power
    start A from its last snapshot
    150ms pass
    an operator begins to move slot 0 from A to T
    1s passes
    within 10s slot 0 belongs to B

The operator's second attempt succeeds.

    3s pass
    an operator begins to move slot 0 from B to T
    within 10s slot 0 belongs to T
    within 30s all agree
    within 10s all data is where it belongs
    then no acknowledged write is lost
