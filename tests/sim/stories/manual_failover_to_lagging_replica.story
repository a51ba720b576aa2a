A manual failover waits for a replica that lags
===============================================

B takes over only when it has every write that A has acknowledged.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    replication between A and B is cut
    clients write to slot 0
    300ms pass
    clients fall silent
    an operator fails over to B
    500ms pass
    mend all cuts
    within 5s A is a replica of B
    within 30s all agree
    within 10s all data is where it belongs
