Validity factor 0 does not let a restarted winner empty its replicas
====================================================================

B is elected with the shard's data and then loses it. It must wait for C, which has the only copy.

    a cluster of 3 primaries with 2 replicas each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    an operator sets the validity factor to 0
    20 keys are at rest in slot 7
    3s pass
    kill C
    kill A
    within 10s slot 7 belongs to B
    500ms pass
    kill B
    start A without its data
    start B without its data
    5s pass
    start C
    within 20s slot 7 belongs to C
    within 30s all agree
    within 10s all data is where it belongs
