A replica has missed its primary's last config epoch
====================================================

The voters refuse B, because it claims the slots with an older epoch than they know. A cannot tell
it the new one any more, so they must.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    cut A and B apart
    an operator bumps the epoch of A
    1500ms pass
    A loses power
    within 20s slot 7 belongs to B
    mend all cuts
    start A
    within 30s all agree
    within 10s all data is where it belongs
