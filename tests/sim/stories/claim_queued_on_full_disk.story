A primary gains a slot and is demoted while its disk is full
============================================================

B already has the greatest epoch, so it gains slot 7 without taking a new one. The heartbeats with
that claim wait for nodes.conf to be saved.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is the primary of shard 1
    C is replica 1 of shard 1
    an operator bumps the epoch of B
    3s pass
    the disk of B is full
    an operator opens slot 7 on its way from A to B
    an operator sends B SETSLOT 7 node B
    within 10s B is a replica of C

The next nodes.conf describes a replica, so the claim is sent although no file ever held it. That
is as harmless as a delayed packet, and the check of unsaved claims must accept it.

    the disk of B has space again
    3s pass
    an operator repairs what is left open
    within 30s all agree
