TAKEOVER ends the wait for a loading replica
============================================

A cannot know the version of an AOF until B has loaded it.

    a cluster of 3 primaries with 1 replica each, node timeout 5s
    A is the primary of shard 0
    B is replica 1 of shard 0
    20 keys are at rest in slot 7
    kill A
    kill B
    B needs 6s to load its file
    start B
    start A
    3s pass
    within 1ms A stops serving
    an operator lets A take over
    2500ms pass
    then A serves
    within 30s all agree
    within 10s all data is where it belongs
