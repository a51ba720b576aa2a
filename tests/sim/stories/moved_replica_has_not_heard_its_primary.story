A replica moves to another shard just after its primary has lost power
======================================================================

B sees no connection close, and does not suspect A yet. It has not heard from A since the move, so it must keep a
copy before its full sync.

    a cluster of 3 primaries with 1 replica each, node timeout 15s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is the primary of shard 1
    20 keys are at rest in slot 7
    clients write to slot 0
    50ms pass
    A saves a snapshot
    50ms pass
    A loses power
    cut A and B apart
    start A from its last snapshot
    an operator makes B a replica of C
    10s pass
    mend all cuts
    clients fall silent
    within 60s all agree
    within 60s all data is where it belongs
