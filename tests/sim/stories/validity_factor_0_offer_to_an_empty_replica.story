Validity factor 0 does not let an empty replica accept an offer
===============================================================

A dataset that writes have emptied can win a recovery. B is empty only because it has restarted.

    a cluster of 3 primaries with 1 replica each, node timeout 15s
    A is the primary of shard 0
    B is replica 1 of shard 0
    an operator sets the validity factor to 0
    20 keys are at rest in slot 7
    A saves a snapshot
    clients write to slot 0
    300ms pass
    clients fall silent
    kill A
    the disk of B needs 2s for each step
    start A from its last snapshot
    1s passes
    kill B
    the disk of B needs 1ms for each step
    start B without its data
    8s pass
    then A owns shard 0
    within 60s all agree
    within 30s all data is where it belongs
