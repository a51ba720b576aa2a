A replica is elected in an epoch that its primary has already taken
===================================================================

A takes a new config epoch without votes, as the target of a slot migration does, and is partitioned
before any node hears of it. Its replica H is then elected in the same epoch.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    H is replica 1 of shard 0
    clients write to all shards
    1s passes

    cut off A
    an operator bumps the epoch of A
    100ms pass
    A loses power
    within 6s H acknowledges writes to shard 0
    1s passes

A returns and reaches the voters, but not H. Its claim is not older than that of H. The voters must
still refuse to confirm it, because H would lose its slots and all writes since the election.

    mend all cuts except between A and H
    start A
    within 10s A is a replica of H
    10s pass
    then H owns shard 0

    mend all cuts
    within 30s all agree
    clients fall silent
    within 10s all data is where it belongs
