"""Faults that last until a primary has been replaced. The step fails if that does not happen."""

import time

from ..trial import Target, Trial


def kill(trial: Trial, target: Target) -> None:
    trial.injector.crash(target.primary)
    trial.observer.wait_for_writes(without=[target.primary])


def kill_with_another_replica(trial: Trial, target: Target) -> None:
    other = target.rng.choice([shard for shard in trial.topology.shards if shard != target.shard])
    trial.injector.crash(target.primary, trial.topology.members(other)[1])
    trial.observer.wait_for_writes(without=[target.primary])


def freeze(trial: Trial, target: Target) -> None:
    with trial.injector.frozen(target.primary):
        trial.observer.wait_for_writes(without=[target.primary])


def partition(trial: Trial, target: Target) -> None:
    writes = trial.dataset.home[target.shard].writes
    with trial.injector.partitioned(target.primary.machine):
        # Under Sentinel, the old primary keeps accepting writes too.
        trial.topology.wait(lambda: any(write.node != target.primary.number for write in writes), "a write at a new primary")
        time.sleep(trial.topology.timeout)
