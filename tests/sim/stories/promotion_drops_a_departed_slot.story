A promoted replica has the last copy of a slot that has left its shard
======================================================================

A has lost its keys, so an operator finds nothing to migrate and gives the slot to C. B deletes its
own keys of that slot when it is promoted, and must keep a copy.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is the primary of shard 1
    5 keys are at rest in slot 7
    clients write to slot 100
    1s passes
    clients fall silent
    kill A
    start A without its data
    an operator sends C SETSLOT 100 importing A
    an operator sends C SETSLOT 100 node C
    within 20s B is a primary
    within 30s all agree
    then B takes C for the owner of slot 100
