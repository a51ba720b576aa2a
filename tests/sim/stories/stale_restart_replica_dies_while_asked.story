A replica dies after its restarted primary has heard from it
============================================================

A waits longer than 2 seconds for the answer of B, but serves once B has been silent for the node timeout.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is the primary of shard 1
    20 keys are at rest in slot 7
    kill A
    an operator bumps the epoch of C
    the disk of A needs 300ms for each step
    start A
    500ms pass
    kill B
    the disk of A needs 1ms for each step
    3s pass
    within 1ms A stops serving
    2500ms pass
    then A serves
