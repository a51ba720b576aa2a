TAKEOVER on a restarted replica takes a new epoch
=================================================

A replica saves its primary's config epoch as its own. After the failover, that epoch is the highest in the cluster.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is replica 1 of shard 0
    an operator lets B take over
    5s pass
    within 20s all agree
    kill A
    start A
    an operator lets A take over
    then A and B have different config epochs
    5s pass
    within 20s all agree
    then A owns shard 0
