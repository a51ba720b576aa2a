An empty primary waits for a replica that has received a full sync
==================================================================

B is still empty when A restarts, but it has received all data and is about to load it.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    kill B
    after its next start, B needs 3s to fsync a full sync
    start B without its data
    1500ms pass
    kill A
    start A without its data
    clients write to slot 0
    within 20s slot 7 belongs to B
    clients fall silent
    within 30s all agree
    within 30s all data is where it belongs
