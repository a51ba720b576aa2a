A new primary without data waits for the replica of its replica
===============================================================

B replaces A while C is down.

    a cluster of 3 primaries with 2 replicas each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    20 keys are at rest in slot 7
    3s pass
    kill C
    kill A
    within 10s slot 7 belongs to B
    500ms pass
    kill B

A and B both lose their data. B hears that A follows B, and that C still follows A. That does not
mean that C has left the shard: it is about to follow B, and it has the only copy.

    start A without its data
    1s passes
    cut off C
    mend the cut between B and C
    start C
    start B without its data
    3s pass
    mend all cuts
    within 20s slot 7 belongs to C
    within 30s all agree
    within 10s all data is where it belongs
