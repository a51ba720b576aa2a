A replica reports to its restarted primary only when the old stream has ended
=============================================================================

The link of B to the dead process stays open, because no packet gets through. B closes it, and then takes over.

    a cluster of 3 primaries with 1 replica each, node timeout 15s
    A is the primary of shard 0
    B is replica 1 of shard 0
    5 keys are at rest in slot 7
    A saves a snapshot
    5 keys are at rest in slot 8
    replication between A and B is cut
    kill A
    start A from its last snapshot
    within 3s slot 8 belongs to B
    mend all cuts
    within 30s all agree
    within 30s all data is where it belongs
