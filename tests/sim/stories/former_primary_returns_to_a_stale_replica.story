A replica does not count as synced because its former primary has the role again
================================================================================

C last synced from A, before B and D had the keys in slot 8.

    a cluster of 3 primaries with 3 replicas each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    D is replica 3 of shard 0
    5 keys are at rest in slot 7
    replication between A and C is cut
    replication between B and C is cut
    an operator fails over to B
    5s pass
    5 keys are at rest in slot 8
    replication between A and D is cut
    an operator fails over to A
    within 5s B is a replica of A
    3s pass
    kill B
    kill A
    within 15s slot 8 belongs to D
