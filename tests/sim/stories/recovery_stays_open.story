A late replica takes over from a primary that has only served reads
===================================================================

A stops waiting for B after 2 seconds, but nothing is written before B returns.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    20 keys are at rest in slot 8
    kill A
    kill B
    start A from its last snapshot
    6s pass
    then A serves
    start B
    within 10s A is a replica of B
    within 30s all agree
    within 10s all data is where it belongs
    then no acknowledged write is lost
