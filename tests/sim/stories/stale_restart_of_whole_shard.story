A whole shard restarts from files with different replication IDs
================================================================

B saves its last snapshot before its promotion, so the file has the replication ID of A. The newer file of A
has the ID of B. That ID has the higher generation, so A takes over.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    B saves a snapshot
    an operator fails over to B
    clients write to slot 0
    1s passes
    clients fall silent
    kill A
    kill B
    start A
    start B from its last snapshot
    within 30s all agree
    within 10s all data is where it belongs
    then A owns shard 0
    then no acknowledged write is lost
