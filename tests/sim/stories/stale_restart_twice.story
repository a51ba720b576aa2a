A primary with stale data restarts again before it has handed over
==================================================================

A tells B that it has lost data, but cannot hand over because it reaches no voter.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    A saves a snapshot
    20 keys are at rest in slot 8
    kill A
    cut off A
    mend the cut between A and B
    start A from its last snapshot
    1500ms pass

After the second restart, A must not mistake a heartbeat of B for the answer that B has
nothing newer. A connects first, so its first PING does not
ask yet: it does not know that B is a Skein node.

    kill A
    100ms pass
    B cannot open bus connections to A
    start A
    3s pass
    mend all cuts
    within 30s all agree
    within 10s all data is where it belongs
    then B owns shard 0
