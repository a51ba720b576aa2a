A primary that restarts from a file of its former shard counts as empty
=======================================================================

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 1 of shard 1
    5 keys are at rest in slot 7
    100 keys are at rest in slot 6000
    an operator backs up C
    kill B
    an operator makes C a replica of A
    3s pass
    an operator fails over to C
    within 5s A is a replica of C
    2s pass
    kill C
    start C from its backup
    within 25s slot 7 belongs to A
