A file without keys counts as empty whichever shard it is from
==============================================================

C must wait as long for A as if it had no file at all.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 1 of shard 1
    3s pass
    an operator backs up C
    5 keys are at rest in slot 7
    kill B
    an operator makes C a replica of A
    3s pass
    an operator fails over to C
    within 5s A is a replica of C
    2s pass
    kill A
    kill C
    start C from its backup
    clients write to slot 0
    6s pass
    start A
    within 25s slot 7 belongs to A
