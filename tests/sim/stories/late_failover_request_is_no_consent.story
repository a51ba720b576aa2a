A primary that reads a failover request after it was replaced is not elected again
==================================================================================

The request of B waits in the socket of A. Meanwhile B wins an ordinary election and accepts writes.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    5 keys are at rest in slot 7
    pause A
    an operator fails over to B
    within 10s B is a primary
    1s passes
    5 keys are at rest in slot 8
    kill B
    resume A
    10s pass
    then shard 0 still belongs to B
    start B
    within 30s all agree
    within 30s all data is where it belongs
