A late replica takes over although another one has synced
=========================================================

Only B has the keys in slot 8. The sync gives A and C a higher generation, but no client writes in it.

    a cluster of 3 primaries with 2 replicas each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    kill C
    20 keys are at rest in slot 8
    kill A
    kill B
    start C
    start A from its last snapshot
    6s pass
    then A serves
    start B
    within 10s A is a replica of B
    within 30s all agree
    within 10s all data is where it belongs
    then no acknowledged write is lost
