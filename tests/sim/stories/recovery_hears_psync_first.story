A late replica requests a sync before it connects to the cluster bus
====================================================================

The version in the PSYNC is the only sign that B has newer data.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    20 keys are at rest in slot 8
    kill A
    kill B
    start A from its last snapshot
    3s pass
    then A serves
    A cannot open bus connections to B
    B cannot open bus connections to A
    start B
    within 2s A stops serving
    2s pass
    mend all cuts
    within 10s A is a replica of B
    within 30s all agree
    within 10s all data is where it belongs
    then no acknowledged write is lost
