The successor of an empty primary does not wait again
=====================================================

A has waited for C. B has only just started, but may empty C because it continues the dataset of A.

    a cluster of 3 primaries with 2 replicas each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is replica 2 of shard 0
    20 keys are at rest in slot 7
    2s pass
    kill C
    kill B
    kill A
    start A without its data
    15s pass
    within 1s A stops serving
    within 15s A serves
    start B without its data
    3s pass
    an operator fails over to B
    within 5s A is a replica of B
    start C
    5s pass
    then C has 0 keys in slot 7
