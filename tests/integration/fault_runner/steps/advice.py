"""Does what DOCTOR advises at random nodes. The advice of all nodes together must lose nothing."""

import contextlib
import subprocess
import time

from testbed import run_redis_cli
from testbed.clusters import own_id
from testbed.migration import own_slots

from ..cures import find_instructions
from ..dataset import MOVING_SLOTS
from ..nodes import Kind, Node
from ..topology import REQUEST_ERRORS, Violation, log
from ..trial import Target, Trial
from .membership import rejoin_empty, replace, restart_without_identity
from .migrations import choose_shards

# The conditions in DOCTOR's fixes that hold in all these steps.
FACTS = ("no resharding is running", "that cluster still serves this shard")


def carry_out(trial: Trial, target: Target, node: Node, instruction: str) -> None:
    if instruction.startswith("redis-cli"):
        with contextlib.suppress(subprocess.TimeoutExpired):
            log(run_redis_cli(*instruction.split()[1:], given="yes\n" * 8, timeout=10).stdout[-300:])
    elif instruction.startswith("CLUSTER"):
        command, _, address = instruction.partition(" on ")
        with contextlib.suppress(*REQUEST_ERRORS):
            log(repr((trial.topology.node_at(address) if address else node).request(*command.split())))
    elif "empty" in instruction:
        rejoin_empty(trial, node, target.shard)
    else:
        trial.injector.start(*trial.injector.stopped)


def follow_advice(trial: Trial, target: Target) -> None:
    """Asks each running node once, in random order, and follows the fix of its first finding. A Sentinel's first refers to the others."""
    topology = trial.topology
    time.sleep(1.6 * topology.timeout)  # The operator arrives after failures have been detected.
    for node in target.rng.sample(topology.nodes, len(topology.nodes)):
        for finding in topology.wait(lambda: [node.findings()], "DOCTOR's report")[0] if node.must_run else ():
            instructions = find_instructions(finding.cure, FACTS)
            log(f"{node} reports {finding.name}: {finding.cure}\n  Following {instructions}")
            for instruction in instructions:
                carry_out(trial, target, node, instruction)
            if node.kind is not Kind.SENTINEL:
                break


def after_crashes(trial: Trial, target: Target) -> None:
    topology = trial.topology
    adviser = next((node for node in topology.nodes if node.kind is Kind.SENTINEL), None)  # Servers do not report stopped Sentinels.
    trial.injector.crash(*target.rng.sample([node for node in topology.nodes if node is not adviser], len(topology.nodes) // 2 + target.rng.randrange(2)))

    def are_running() -> bool:
        follow_advice(trial, target)
        return not trial.injector.stopped

    topology.wait(are_running, "the advice to start the stopped nodes")


def after_lost_identity(trial: Trial, target: Target) -> None:
    node, topology = target.node, trial.topology
    restart_without_identity(trial, target)
    claimed = set(own_slots(node)) if topology.is_cluster else set()
    follow_advice(trial, target)
    if topology.is_cluster and set(own_slots(node)) - claimed:
        raise Violation(f"the advice has made {node} a second owner of other shards' slots")
    if node.shard is None or not topology.poll(lambda: topology.healthy_primary(target.shard), 4 * topology.timeout):
        replace(trial, target)  # The advice for an empty node needs arguments that only the operator knows.
    topology.forget_former_nodes()


def after_abandoned_reshard(trial: Trial, target: Target) -> None:
    (source, *_), (destination, *_), _ = choose_shards(trial, target)
    slot = MOVING_SLOTS[0]
    trial.add_moving_clients([source, destination], checks_order=False)
    trial.topology.insist(destination, "CLUSTER", "SETSLOT", slot, "IMPORTING", own_id(source))
    trial.topology.insist(source, "CLUSTER", "SETSLOT", slot, "MIGRATING", own_id(destination))
    trial.dataset.expiry_may_shift = True
    keys = [key for _, key in source.ask("CLUSTER", "GETKEYSINSLOT", slot, target.rng.randint(1, 40))]
    trial.topology.insist(source, "MIGRATE", destination.host, destination.port, "", 0, 10_000, "KEYS", *keys)
    follow_advice(trial, target)
