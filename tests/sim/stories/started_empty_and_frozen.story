An empty primary is frozen while it waits for its replica
=========================================================

B has restarted too, so it cannot be elected and needs a handover. The time in which A is frozen must
not count as time in which B did not answer.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    kill A
    kill B
    start B
    start A without its data
    500ms pass
    pause A
    20s pass
    resume A
    within 20s A is a replica of B
    within 30s all agree
    within 10s all data is where it belongs

The same holds if the replica starts only after the freeze.

    kill A
    kill B
    start B without its data
    4s pass
    pause B
    12s pass
    resume B
    4s pass
    within 1ms B stops serving
    start A
    within 20s B is a replica of A
