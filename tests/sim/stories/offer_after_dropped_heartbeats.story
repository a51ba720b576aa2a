A replica accepts an offer although a slow disk has made it drop heartbeats
===========================================================================

The pings of B wait for nodes.conf to be saved, and are dropped after the node timeout, so that
every later answer on that link seems to be old.

    a cluster of 3 primaries with 1 replica each, node timeout 1s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is the primary of shard 1
    5 keys are at rest in slot 7
    kill A
    kill B
    start B
    start A without its data
    3800ms pass
    an operator bumps the epoch of C
    the disk of B needs 400ms for each step
    12s pass
    the disk of B needs 1ms for each step
    within 25s slot 7 belongs to B
