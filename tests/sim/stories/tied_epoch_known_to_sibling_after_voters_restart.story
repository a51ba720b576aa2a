The voters restart before a second replica asks for votes with the tied epoch
=============================================================================

A and its replica R are partitioned together. A takes a new epoch without votes, and its other
replica H is elected in the same epoch.

    a cluster of 3 primaries with 2 replicas each, node timeout 2s
    A is the primary of shard 0
    H is replica 1 of shard 0
    R is replica 2 of shard 0
    B is the primary of shard 1
    C is the primary of shard 2
    clients write to all shards
    1s passes

    cut off A
    cut off R
    mend the cut between A and R
    an operator bumps the epoch of A
    within 8s H acknowledges writes to shard 0
    1s passes
    kill B
    kill C
    start B
    start C
    5s pass

R hears the claim of H while A still answers, and rejects it. Only the voters can tell R who won.

    mend the cut between R and H
    3s pass
    cut R and H apart
    A loses power
    mend all cuts except between R and H
    within 20s R is a replica of H

    mend all cuts
    start A
    within 30s all agree
    then H owns shard 0
    clients fall silent
    within 10s all data is where it belongs
