A primary loads a file from before its last generation
======================================================

The nodes.conf of A has a higher generation than the data of B, but its file is older than that data.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    20 keys are at rest in slot 8
    kill B
    kill A
    start A from its last snapshot
    4s pass
    kill A
    start B
    start A from its last snapshot
    within 10s A is a replica of B
    within 30s all agree
    within 10s all data is where it belongs
