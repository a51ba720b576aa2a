An UPDATE replaces all that is known about a node's slots
=========================================================

While M is down, A loses shard 0 and becomes the primary of shard 1.

    a cluster of 3 primaries with 2 replicas each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    C is the primary of shard 1
    M is replica 1 of shard 1
    O is the primary of shard 2
    20 keys are at rest in slot 0
    kill M
    an operator fails over to B
    within 5s A is a replica of B
    an operator makes A a replica of C
    5s pass
    an operator fails over to A
    within 5s C is a replica of A
    1s passes

M learns the new epoch of A from an UPDATE. If it applied that epoch to the old slots of A too, it
would reject the claim of their real owner B.

    cut off M
    mend the cut between M and O
    start M
    within 5s M is a replica of A
    mend the cut between M and B
    5s pass
    then M takes B for the owner of slot 0
    mend all cuts
    within 30s all agree
    within 10s all data is where it belongs
