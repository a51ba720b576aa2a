A restarted replica is elected if an eligible replica has less
==============================================================

    a cluster of 3 primaries with 2 replicas each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    5 keys are at rest in slot 7
    replication between A and C is cut
    5 keys are at rest in slot 8
    kill A
    kill B
    start B
    within 10s slot 8 belongs to B
    mend all cuts
    start A
    within 30s all agree
    within 30s all data is where it belongs
