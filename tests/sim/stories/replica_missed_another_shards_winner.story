A promoted replica knows the winners that its primary knew
==========================================================

D never hears from B, which has replaced A. After its own promotion, D must not confirm A.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    D is replica 1 of shard 1
    cut off A
    cut B and D apart
    within 10s slot 0 belongs to B
    20 keys are at rest in slot 0
    3s pass
    an operator fails over to D
    2s pass
    mend the cut between A and D
    15s pass
    then shard 0 still belongs to B
    mend all cuts
    within 60s all agree
    within 30s all data is where it belongs
