"""Partitions between hosts. Clients keep reaching both sides."""

import time

from ..trial import Target, Trial
from .nodes import STALL_LIMIT, kill_if_in_sync, removal_delay, retry_kill, sometimes_idle


def isolate(inbound: str | None, outbound: str | None, trial: Trial, target: Target) -> None:
    with sometimes_idle(trial, target), trial.injector.partitioned(target.node.machine, (), inbound, outbound):
        time.sleep(target.seconds)


def reject(answer: str, trial: Trial, target: Target) -> None:
    action = f"REJECT --reject-with {answer}"
    isolate(action, target.rng.choice((action, None)), trial, target)


def split_shard(trial: Trial, target: Target) -> None:
    with trial.injector.partitioned(target.node.machine, [target.partner.machine]):
        time.sleep(target.seconds)


def drop_replication(trial: Trial, target: Target) -> None:
    """Drops the packets from the replica's host to the primary's client port. The cluster bus keeps working."""
    with trial.injector.unreachable("replication failure", target.replica):
        with target.primary.machine.blocking([target.primary.port], f"DROP -s {target.replica.host}"):
            time.sleep(target.seconds)


def close_replication(trial: Trial, target: Target) -> None:
    """Closes the replication link again and again."""
    until = time.monotonic() + target.seconds
    with trial.injector.unreachable("replication failure", target.replica):
        while True:
            trial.topology.insist(target.node, "CLIENT", "KILL", "TYPE", "replica" if target.node is target.primary else "master")
            if time.monotonic() > until:
                break
            time.sleep(target.rng.uniform(0, 0.3))


def split_shard_then_freeze(trial: Trial, target: Target) -> None:
    """Lets the primary continue alone first. If it is then frozen, only `sync-replication auto` lets its outdated replica take over."""
    with trial.injector.partitioned(target.node.machine, [target.partner.machine]):
        time.sleep(target.rng.uniform(0.4, 1.0) * trial.topology.timeout)
        with trial.injector.frozen(target.node):
            time.sleep(target.seconds)


def split_shard_then_kill(trial: Trial, target: Target) -> None:
    """Kills the node while writes have not reached the replica, which a plain kill rarely does at this write rate."""
    def try_kill() -> bool:
        # A replica that an earlier attempt has removed waits longer to rejoin after each further partition.
        if not trial.topology.healthy_primary(target.shard):
            return False
        with trial.injector.partitioned(target.node.machine, [target.partner.machine]):
            time.sleep(min(removal_delay(trial.topology), STALL_LIMIT) / 6)
            if not kill_if_in_sync(trial, target):
                return False
            # The kernel would deliver the dead process's writes if the partition ended before the failover.
            time.sleep(target.seconds)
            return True

    retry_kill(trial, try_kill)
    trial.injector.erase_data(target.node)


def force_failover(trial: Trial, target: Target) -> None:
    """Replaces a primary long before it could notice a partition. A primary that is not the target stays connected."""
    action = "DROP" if target.node is target.primary else None
    with sometimes_idle(trial, target), trial.injector.partitioned(target.primary.machine, (), action, action):
        # A replica that has just left the in-sync set refuses.
        trial.topology.wait(lambda: target.replica.request("CLUSTER", "FAILOVER", "FORCE"), "a reply to CLUSTER FAILOVER")
        time.sleep(trial.topology.timeout / 3 + target.seconds)
