A restart does not undo a TAKEOVER
==================================

No client writes to B, and A has the higher offset. B's new generation still wins.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    kill B
    clients write to slot 0
    300ms pass
    clients fall silent
    kill A
    start B
    1s passes
    an operator lets B take over
    2s pass
    kill B
    start A
    1s passes
    start B
    5s pass
    then B owns shard 0
    within 30s all agree
    within 10s all data is where it belongs
