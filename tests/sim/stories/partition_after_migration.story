The write lease protects a slot that was migrated
=================================================

Slot 7 moves to B. When B is partitioned later, it must stop writing to that slot before C is elected.

    a cluster of 3 primaries with 1 replica each, node timeout 2s
    A is the primary of shard 0
    B is the primary of shard 1
    C is replica 1 of shard 1
    clients write to slot 7
    an operator begins to move slot 7 from A to B
    within 5s slot 7 belongs to B
    2s pass

B is paused too, so that it has not noticed the partition when it reads the waiting requests.

    pause B
    cut off B
    within 6s slot 7 belongs to C
    500ms pass
    resume B
    1s passes
    mend all cuts
    clients fall silent
    within 30s all agree
    within 10s all data is where it belongs
