A replica that has moved here ranks as empty until it has synced
================================================================

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 1 of shard 1
    an operator sets the validity factor to 0
    5 keys are at rest in slot 7
    100 keys are at rest in slot 6000
    replication between A and C is cut
    an operator makes C a replica of A
    3s pass
    kill A
    within 10s slot 7 belongs to B
    mend all cuts
    start A
    within 30s all agree
    within 30s all data is where it belongs
