A new primary without data waits for its predecessor's replicas
===============================================================

B replaces A while C is down, so the nodes.conf of B still lists C as a replica of A.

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

A and B both lose their data. B must not conclude from the answer of A that the shard has none.

    start A without its data
    start B without its data
    5s pass
    start C
    within 20s slot 7 belongs to C
    within 30s all agree
    within 10s all data is where it belongs
