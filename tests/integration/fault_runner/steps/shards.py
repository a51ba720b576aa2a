"""Faults that stop all data nodes of a shard, and slow restarts."""

import contextlib
import itertools
import time
from collections.abc import Iterator

from ..nodes import Node
from ..trial import Target, Trial
from ..verdicts import Persistence
from .nodes import kill_if_in_sync

SLOW_LOAD_TIMEOUTS = 4.8
BALLAST_KEYS = 200


@contextlib.contextmanager
def restarted(trial: Trial, target: Target) -> Iterator[list[Node]]:
    """The block must stop the nodes that it is given. One restarts after the fault's duration, and the others at once.

    An AOF uses appendfsync always meanwhile, so that a synchronous shard must lose nothing.
    """
    topology = trial.topology
    members, changes_policy = topology.members(target.shard), topology.persistence is Persistence.EVERYSEC
    if changes_policy:
        topology.set_persistence(Persistence.ALWAYS)
        trial.observer.wait_for_writes()
    yield sorted(members, key=lambda node: node is not target.node)
    trial.injector.start(*target.rng.sample(members, len(members) - 1))
    time.sleep(target.seconds)
    if changes_policy:
        trial.repair("with appendfsync always")
        topology.set_persistence(Persistence.EVERYSEC)


def kill(trial: Trial, target: Target) -> None:
    with restarted(trial, target) as members, trial.injector.frozen(target.node):
        time.sleep(target.rng.uniform(0, 0.1))  # A primary gets uncommitted writes while its replica is frozen.
        trial.injector.crash(*members)


def kill_losing_one_copy(trial: Trial, target: Target) -> None:
    with restarted(trial, target) as members:
        is_in_sync = kill_if_in_sync(trial, target)
        trial.injector.crash(*(node for node in members if node.must_run))
        if is_in_sync:
            trial.injector.erase_data(target.node)


def shut_down(trial: Trial, target: Target) -> None:
    with restarted(trial, target) as members:
        trial.injector.shut_down(*members)


def lose_node_then_restart_partner(trial: Trial, target: Target) -> None:
    trial.injector.crash(target.node)
    trial.observer.observe("without the node")
    trial.injector.crash_or_shut_down(target.partner, target.rng)
    trial.injector.start(target.partner)
    trial.observer.observe("after its partner has restarted")


@contextlib.contextmanager
def loaded_slowly(trial: Trial, target: Target, node: Node) -> Iterator[None]:
    """Restarts the nodes that the block has stopped, and observes them until shortly before `node` has loaded its data."""
    topology, tag = trial.topology, trial.topology.home_tag(target.shard)
    ballast = list(itertools.chain(*((f"{tag}ballast{number}", "x" * 1024) for number in range(BALLAST_KEYS))))
    topology.at_primaries(lambda: trial.dataset.primary_of(tag).ask("MSET", *ballast))
    trial.observer.wait_for_writes()
    trial.save_snapshots(target.rng)
    if topology.options["appendonly"] == "yes":
        topology.insist(node, "BGREWRITEAOF")  # A slow load needs the keys in the base file.
        topology.wait_healthy()
    seconds, keys = SLOW_LOAD_TIMEOUTS * topology.timeout, topology.insist(node, "DBSIZE")
    yield
    node.options["key-load-delay"] = round(seconds / keys * 1e6)
    loaded = time.monotonic() + seconds
    trial.injector.start(*trial.injector.stopped)
    observed = max(0.1, loaded - time.monotonic() - seconds / 6)
    trial.observer.observe("during the load", observed, at_most=observed)
    time.sleep(max(0, loaded - time.monotonic()))
    del node.options["key-load-delay"]
    topology.set_options({"key-load-delay": 0})


def load_slowly(trial: Trial, target: Target) -> None:
    with loaded_slowly(trial, target, target.node):
        trial.injector.crash_or_shut_down(target.node, target.rng)


def crash_then_load_slowly(trial: Trial, target: Target) -> None:
    with loaded_slowly(trial, target, target.replica):
        trial.injector.crash(*trial.topology.members(target.shard))
