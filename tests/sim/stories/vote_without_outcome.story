A voter that never hears who won
================================

A is cut off and its replica H is elected. V has voted for it, and is cut off before it hears
the outcome. On the other side H and C go on to replace V by W.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    H is replica 1 of shard 0
    V is the primary of shard 1
    W is replica 1 of shard 1
    clients write to all shards
    1s passes

    V hears nobody after its next vote
    cut off A
    within 6s H acknowledges writes to shard 0
    cut off V
    within 15s W acknowledges writes to shard 1

Now A and V find each other. They are two of the three voters that they know, and neither has
heard of an heir. But V knows that it has voted A out: A's word does not count, at V or at A.

    mend the cut between A and V
    30s pass
    then A has acknowledged nothing for 30s
    then V has acknowledged nothing for 30s

V's disk knows it, too.

    V loses power
    A loses power
    start V
    start A
    30s pass
    then A has acknowledged nothing for 60s
    then V has acknowledged nothing for 60s

Nor does it help A to come back without its data, and to speak again after its silence.

    kill A
    start A without its data
    30s pass
    then A has acknowledged nothing for 90s
    then V has acknowledged nothing for 90s

    mend all cuts
    within 20s A is a replica of H
    within 20s V is a replica of W
    within 30s all agree
    clients fall silent
    within 10s all data is where it belongs
