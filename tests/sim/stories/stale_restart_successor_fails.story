A primary that restarted with old data is not elected before it has synced
==========================================================================

A gets its write lease while it waits for the report of B. B takes over, and fails before A has the keys in slot 8.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    20 keys are at rest in slot 8
    kill A
    pause B
    replication between A and B is cut
    start A from its last snapshot
    1500ms pass
    resume B
    within 10s A is a replica of B
    kill B
    15s pass
    then shard 0 still belongs to B

If B is lost for good, an operator can continue with the old data.

    an operator forces a failover to A
    within 10s slot 7 belongs to A
    3s pass
    then A serves
