A shard restarts from equal files
=================================

The owner of the slots wins the tie.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    kill A
    kill B
    start B
    start A
    4s pass
    then A owns shard 0
    within 30s all agree
    within 10s all data is where it belongs
    then no acknowledged write is lost
