A primary restarts before it has saved its first shard record
=============================================================

A forgets the series that it has started, and starts another with the same counter. Only a random number orders the two,
so A's data must not have a generation from the forgotten one.

    a cluster of 3 primaries with 1 replica each, node timeout 4s
    A is the primary of shard 0
    7s pass
    clients write to slot 0
    the disk of A needs 2s for each step
    an operator turns on sync-replication
    1s passes
    kill A
    the disk of A needs 1ms for each step
    A needs 500ms to load its file
    start A
    within 30s A acknowledges writes to shard 0
    3s pass
    clients fall silent
    within 30s all agree
    within 10s all data is where it belongs
