A dead primary is forgotten before its replica is elected
=========================================================

An operator sends CLUSTER FORGET as soon as a primary's host has gone, while the connections
to it still look alive. The voters must keep the node until they have elected its replica.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is the primary of shard 1
    D is the primary of shard 2
    clients write to all shards
    2s pass
    cut off A
    an operator tells C to forget A
    an operator tells D to forget A
    within 8s B acknowledges writes to shard 0

The command then takes effect, and is passed on to the new primary.

    within 1s C has forgotten A
    within 1s D has forgotten A
    within 5s B has forgotten A
    within 1s C acknowledges writes to shard 1
