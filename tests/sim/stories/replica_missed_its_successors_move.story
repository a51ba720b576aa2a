A replica hears of a successor that it knows as a replica of another shard
==========================================================================

B still takes M for a replica of P when A reports that it follows M. B must not follow P.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    P is the primary of shard 1
    Q is the primary of shard 2
    M is replica 1 of shard 1
    20 keys are at rest in slot 7
    kill B
    an operator makes M a replica of A
    3s pass
    an operator fails over to M
    within 5s A is a replica of M
    1s passes
    cut off B
    mend the cut between A and B
    A cannot open bus connections to B
    start B
    1s passes
    mend the cut between B and P
    mend the cut between B and Q
    3s pass
    mend all cuts
    within 5s B is a replica of M
    within 60s all agree
    within 30s all data is where it belongs
