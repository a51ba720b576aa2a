An empty primary waits for a replica that starts late
=====================================================

A would otherwise accept a write, and then erase the data of B.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    kill A
    kill B
    start A without its data
    15s pass
    within 1ms A stops serving
    start B
    within 10s A is a replica of B
    within 30s all agree
    within 10s all data is where it belongs
