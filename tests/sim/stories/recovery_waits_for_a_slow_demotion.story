A recovery waits for a replaced primary that answers
====================================================

B restarts from an old file. A has the newer data, but cannot report it before it has saved its demotion.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    an operator backs up B
    20 keys are at rest in slot 8
    2s pass
    kill A
    within 15s slot 0 belongs to B
    2s pass
    kill B
    the disk of A needs 330ms for each step
    start B from its backup
    start A
    clients write to slot 0
    3s pass
    the disk of A needs 1ms for each step
    within 20s slot 0 belongs to A
    clients fall silent
    within 60s all agree
    within 30s all data is where it belongs
