A node of another shard knows only the losing claim of a tie
============================================================

Only G hears that A has taken a new epoch. A dies, and its replica H is elected in the same epoch.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    H is replica 1 of shard 0
    G is replica 1 of shard 1

    cut off A
    cut off G
    mend the cut between A and G
    an operator bumps the epoch of A
    1500ms pass
    A loses power
    8s pass

G must accept the claim of H. Otherwise it would report that the cluster is down until A returns.

    mend all cuts
    10s pass
    then G takes H for the owner of slot 0
    then G serves
