A primary that restarts without data waits for its failed predecessor
=====================================================================

B replaces A and restarts. C has kept running and answers first, but only A has any keys.

    a cluster of 3 primaries with 2 replicas each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    replication between A and C is cut
    replication between B and C is cut
    20 keys are at rest in slot 8
    3s pass
    kill A
    within 10s slot 7 belongs to B
    500ms pass
    kill B
    start B without its data
    5s pass
    within 1s B stops serving
    start A
    within 10s B is a replica of A
    mend all cuts
    within 30s all agree
    within 10s all data is where it belongs
    then no acknowledged write is lost
