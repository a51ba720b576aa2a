"""Faults of one node. At most that node loses data, so the guarantee of synchronous replication applies to all of them."""

import contextlib
import errno
import math
import os
import shutil
import time
from collections.abc import Callable, Iterator

from testbed import request_bytes

from ..hosts import execute
from ..topology import Topology
from ..trial import Target, Trial

IDLE_PRIMARY_SHARE = 1 / 3
STALL_LIMIT = 0.4  # With `sync-replication auto`, a replica that stalls for this long leaves the in-sync set.


def removal_delay(topology: Topology) -> float:
    """Returns how long a primary waits for its only replica."""
    return min(topology.timeout / 2, STALL_LIMIT if topology.sync_mode == "auto" else math.inf)


def kill_if_in_sync(trial: Trial, target: Target) -> bool:
    """Kills the node, unless it may have become the only member of the in-sync set.

    A busy machine can delay a replica for so long that the primary removes it. Destroying the
    primary's data would then be outside the guarantee. So the node is frozen first, and is killed only if the status
    is too recent for a removal to have started since.
    """
    topology, started = trial.topology, time.monotonic()
    lag = max(int(node.info("cluster").get("sync_commit_lag_ms", 0)) for node in topology.members(target.shard)) / 1000
    if not topology.healthy_primary(target.shard):
        return False
    with trial.injector.frozen(target.node):
        if topology.is_synchronous(target.shard) and lag + time.monotonic() - started > removal_delay(topology) / 2:
            return False
        trial.injector.crash(target.node)
    return True


def retry_kill(trial: Trial, try_kill: Callable[[], bool]) -> None:
    def attempt() -> bool:
        if try_kill():
            return True
        time.sleep(trial.topology.timeout)  # INFO does not show a removal that is still being decided.
        return False

    trial.topology.wait(attempt, "the replica to be in sync before the kill")


def kill(trial: Trial, target: Target) -> None:
    retry_kill(trial, lambda: kill_if_in_sync(trial, target))
    time.sleep(target.seconds)


def kill_losing_data(trial: Trial, target: Target) -> None:
    kill(trial, target)
    trial.injector.erase_data(target.node)


def crash(trial: Trial, target: Target) -> None:
    kill(trial, target._replace(seconds=0))


def crash_losing_data(trial: Trial, target: Target) -> None:
    kill_losing_data(trial, target._replace(seconds=0))


def kill_restoring_old_files(trial: Trial, target: Target) -> None:
    node, backup = target.node, target.node.folder / "backup"
    backup.mkdir()
    with trial.injector.frozen(node):
        execute("cp", "-r", *node.data_files(), backup)
    trial.observer.wait_for_writes()  # The backup lacks these.
    kill_losing_data(trial, target)
    execute("cp", "-r", *backup.iterdir(), node.directory)
    node.disk.flush()
    shutil.rmtree(backup)
    trial.has_placed_files = True


@contextlib.contextmanager
def sometimes_idle(trial: Trial, target: Target) -> Iterator[None]:
    """Scripts and keyless reads wait for any uncommitted write, so a replaced primary can answer them only if it has none.

    In some of the faults that can replace a running primary, that node therefore gets no writes.
    """
    if target.node is target.primary and target.rng.random() < IDLE_PRIMARY_SHARE:
        trial.workload.without_writers = target.node
        time.sleep(0.2)  # The last writes commit.
    yield
    trial.workload.without_writers = None


def freeze(trial: Trial, target: Target) -> None:
    with sometimes_idle(trial, target), trial.injector.frozen(target.node):
        time.sleep(target.seconds)


def run_slow_command(trial: Trial, target: Target) -> None:
    seconds = target.rng.choice((0.6, 1.2, 3.5)) * trial.topology.timeout
    with target.node.connect() as connection, trial.injector.unreachable("slow command", target.node):
        connection.send(request_bytes("DEBUG", "SLEEP", seconds))
        time.sleep(seconds)
    trial.observer.observe("during the command", at_least=0.1)


def fill_disk(trial: Trial, target: Target) -> None:
    node = target.node
    log_length = len(node.log())

    def has_failed_to_write() -> bool:
        node.disk.fill()  # The server may have deleted a file since the last time.
        logged = node.log()[log_length:]
        return os.strerror(errno.ENOSPC) in logged or "Short write" in logged

    with trial.injector.unreachable("full disk", node), trial.injector.tolerating_exits(node):
        trial.topology.wait(has_failed_to_write, f"{node} to notice that its disk is full")
        time.sleep(target.seconds)
        node.disk.filler.unlink()
