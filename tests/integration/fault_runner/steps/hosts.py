"""Reboots, power cuts and lost hosts. A node stays away until its stage ends, so to the others it is lost for good."""

import time
from collections.abc import Sequence

from ..nodes import Kind, Node
from ..trial import Target, Trial
from ..verdicts import NODE_TIMEOUT

FAILBACK_SECONDS = 75  # Failback needs 60 s of stability.


def reboot(trial: Trial, target: Target) -> None:
    trial.injector.halt(target.node.machine)
    trial.observer.observe("while the host is off")


def lose(trial: Trial, target: Target) -> None:
    trial.injector.cut_power(target.node.machine)
    trial.observer.observe("without the host")


def crash(trial: Trial, target: Target) -> None:
    """Kills all processes of a host whose kernel keeps running."""
    trial.injector.crash(*trial.topology.nodes_on(target.node.machine))
    time.sleep(target.seconds)


def freeze(trial: Trial, target: Target) -> None:
    with trial.injector.frozen(*trial.topology.nodes_on(target.node.machine)):
        time.sleep(target.seconds)


def cut_power(trial: Trial, target: Target) -> None:
    trial.injector.cut_power(target.node.machine)
    time.sleep(target.seconds)


def crash_then_lose(trial: Trial, target: Target) -> None:
    """Loses the host that has two primaries if the crash has caused a failover."""
    trial.injector.crash(target.primary)
    trial.injector.start(target.primary)
    if target.rng.random() < 0.5 and trial.topology.timeout == NODE_TIMEOUT:  # Only the comparison with Redis checks the failback.
        trial.observer.observe("after the crash", FAILBACK_SECONDS)
        trial.observer.failback_is_due = True
    trial.observer.wait_in_sync("before the host is lost")
    lose(trial, target._replace(node=target.replica))


def flap_then_lose(trial: Trial, target: Target) -> None:
    """Each partition is long enough to remove a replica from the in-sync set, and too short for a failover."""
    for number in range(target.rng.randint(3, 4)):
        with trial.injector.partitioned(target.node.machine):
            time.sleep(target.rng.uniform(0.44, 0.56) * trial.topology.timeout)
        trial.observer.observe(f"after partition {number + 1}", target.rng.uniform(0.4, 0.7) * trial.topology.timeout)
    lose(trial, target)


def cut_power_briefly(trial: Trial, target: Target) -> None:
    trial.injector.cut_power(*target.rng.sample(trial.topology.hosts, target.rng.choice((1, 1, 2))))
    time.sleep(target.rng.uniform(0, 1.5 * trial.topology.timeout))


def blackout(trial: Trial, target: Target) -> None:
    trial.injector.cut_power(*trial.topology.hosts)


def start_all_but(trial: Trial, lost: Sequence[Node]) -> None:
    trial.injector.start(*(node for node in trial.topology.nodes if node not in lost))
    trial.observer.observe(f"without {lost}")


def blackout_losing_nodes(trial: Trial, target: Target) -> None:
    blackout(trial, target)
    start_all_but(trial, target.rng.choice(([target.replica], trial.topology.nodes_on(target.node.machine))))


def reboot_all_losing_replica(trial: Trial, target: Target) -> None:
    trial.injector.halt(*trial.topology.hosts)
    start_all_but(trial, [target.replica])


def replace_disks(trial: Trial, target: Target) -> None:
    topology = trial.topology
    lose(trial, target)
    nodes = {node: node.shard for node in trial.injector.stopped}
    for node in nodes:
        trial.injector.erase_disk(node)
    trial.injector.start(*nodes)
    trial.observer.observe("with new nodes at the old addresses", topology.timeout / 2)
    for node, shard in nodes.items():
        if node.kind is Kind.DATA and shard is not None:
            topology.join(node, shard)
    topology.forget_former_nodes()
