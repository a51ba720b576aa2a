The voters restart before a primary returns with the epoch of its successor
===========================================================================

H is elected in an epoch that A took without votes and never announced.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    H is replica 1 of shard 0
    B is the primary of shard 1
    C is the primary of shard 2
    clients write to all shards
    1s passes

    cut off A
    an operator bumps the epoch of A
    100ms pass
    A loses power
    within 6s H acknowledges writes to shard 0
    1s passes
    an operator bumps the epoch of B
    1s passes

The whole cluster restarts, and H is the last to return.
A restarts twice, so its nodes.conf has a later epoch than its own.

    kill H
    kill B
    kill C
    mend all cuts
    start B
    start C
    start A
    1s passes
    kill A
    start A
    10s pass
    then A has acknowledged nothing for 10s

    start H
    within 20s A is a replica of H
    within 30s all agree
    then H owns shard 0
    clients fall silent
    within 10s all data is where it belongs
