"""Planned restarts, manual failovers and upgrades."""

import time

from ..deployments import Program
from ..nodes import Node
from ..topology import Violation
from ..trial import Target, Trial
from . import nodes


def restart(trial: Trial, target: Target) -> None:
    trial.injector.shut_down(target.node)


def fail_over(trial: Trial, target: Target) -> None:
    trial.topology.promote(target.replica)


def any_order(trial: Trial, target: Target) -> list[Node]:
    shuffled = target.rng.sample(trial.topology.nodes, len(trial.topology.nodes))
    replicas_first = sorted(shuffled, key=lambda node: node in trial.topology.primaries)
    return target.rng.choice((shuffled, replicas_first, replicas_first[::-1]))


def start_all(trial: Trial, target: Target) -> None:
    for node in any_order(trial, target):
        trial.injector.start(node)
        time.sleep(target.rng.uniform(0, target.seconds / 3))


def stop_and_start_all(trial: Trial, target: Target) -> None:
    arguments = target.rng.choice(((), (), ("NOW",)))
    for node in any_order(trial, target):
        trial.injector.shut_down(node, arguments=arguments)
    start_all(trial, target)


def kill_and_start_all(trial: Trial, target: Target) -> None:
    trial.injector.crash(*trial.topology.nodes)
    start_all(trial, target)


def restart_each(trial: Trial, target: Target) -> None:
    for node in any_order(trial, target):
        trial.injector.shut_down(node)
        trial.repair(f"after the restart of {node}")


def install(trial: Trial, binary: str, node: Node) -> None:
    if node.binary != binary:
        trial.injector.shut_down(node)
        node.binary = binary
        trial.repair(f"with {binary} on {node}")


def install_on_all(trial: Trial, target: Target, program: Program) -> None:
    for node in any_order(trial, target):
        install(trial, program.path, node)


def upgrade_all(trial: Trial, target: Target) -> None:
    install_on_all(trial, target, Program.SKEIN)
    trial.topology.programs = (Program.SKEIN,)


def downgrade_all(trial: Trial, target: Target) -> None:
    """Takes all nodes from this release to the previous one, one at a time. After a failover, each returns to its original release."""
    original = {node: node.binary for node in trial.topology.nodes}
    install_on_all(trial, target, Program.SKEIN)
    install_on_all(trial, target, Program.PREVIOUS)
    if trial.soak and (changes := list(trial.soak.verify())):
        raise Violation(f"after the downgrade, {changes[0]}")
    trial.topology.promote(trial.topology.members(target.shard)[1])
    trial.repair("after a failover in the previous release")
    for node in any_order(trial, target):
        install(trial, original[node], node)


def upgrade(trial: Trial, target: Target) -> None:
    """Upgrades the nodes of the previous release one at a time, and later rolls some nodes back."""
    install_on_all(trial, target, Program.SKEIN)
    disturb(trial, target)
    for node in any_order(trial, target)[::2]:
        install(trial, Program.PREVIOUS.path, node)


def disturb(trial: Trial, target: Target) -> None:
    """Runs a random short step between the two halves of an action."""
    trial.repair("after the change")
    primary, *replicas = trial.topology.members(target.shard)
    step = target.rng.choice([restart, fail_over, nodes.kill] + [stop_and_start_all] * (not trial.soak))
    step(trial, trial.spare_long_lived(target._replace(primary=primary, node=primary, replica=replicas[-1])))
    trial.repair(f"after {step.__name__}")
