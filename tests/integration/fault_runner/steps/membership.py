"""Adding, moving, replacing and removing nodes. Each action ends with the original number of nodes on each host."""

import contextlib

from testbed import run_redis_cli
from testbed.migration import rebalance_status

from ..hosts import Host
from ..nodes import Node, remove
from ..topology import Violation, log
from ..trial import Target, Trial
from .migrations import start_atomic, wait_for_jobs
from .restarts import disturb
from .restores import run_tool
from .sickness import configured

FULL_SYNC_DELAY_US = 500_000


def join(trial: Trial, node: Node, shard: int) -> None:
    log(f"Adding {node} to shard {shard}")
    trial.topology.join(node, shard)
    trial.add_probe(shard, node)


def retire(trial: Trial, *nodes: Node) -> None:
    trial.injector.shut_down(*nodes)
    for node in nodes:
        trial.topology.nodes.remove(node)
    trial.observer.wait_for_writes(without=nodes)
    trial.topology.forget_former_nodes()


def add_then_remove(trial: Trial, target: Target) -> None:
    """Replaces a node by a new one on its host. Both are members for a while."""
    node = trial.topology.add_node(target.node.machine, target.shard)
    trial.injector.start(node)
    join(trial, node, target.shard)
    trial.repair("with the new node")
    if not trial.topology.is_cluster:  # A cluster could move the surplus replica to another shard.
        disturb(trial, target)
    retire(trial, target.node)


def add_used_node(trial: Trial, target: Target) -> None:
    """Replaces a replica by a node that had shared a user in another cluster with the same secret."""
    topology = trial.topology
    node = topology.add_node(target.replica.machine, None)
    trial.injector.start(node)
    topology.insist(node, "CLUSTER", "ADDSLOTSRANGE", 0, 16383)
    topology.insist(node, "CLUSTER", "APPLY", "ACL", "SETUSER", "foreign", "on", ">password")
    topology.insist(node, "CLUSTER", "RESET", target.rng.choice(("SOFT", "HARD")))
    trial.dataset.users["foreign"] = False
    trial.injector.shut_down(node)
    trial.injector.start(node)
    join(trial, node, target.shard)
    trial.repair("with the new node")
    retire(trial, target.replica)


def rejoin_empty(trial: Trial, node: Node, shard: int) -> None:
    trial.injector.crash(node)
    trial.observer.wait_for_writes(without=[node])
    trial.injector.erase_disk(node)
    trial.injector.start(node)
    trial.topology.join(node, shard)
    trial.topology.forget_former_nodes()


def replace(trial: Trial, target: Target) -> None:
    rejoin_empty(trial, target.node, target.shard)


def restart_without_identity(trial: Trial, target: Target) -> None:
    trial.injector.crash_or_shut_down(target.node, target.rng)
    trial.observer.wait_for_writes(without=[target.node])
    log(f"Deleting nodes.conf of {target.node}")
    remove(target.node.directory / "nodes.conf")
    if trial.topology.is_cluster:
        target.node.shard = None
    trial.injector.start(target.node)


def lose_identity(trial: Trial, target: Target) -> None:
    restart_without_identity(trial, target)
    trial.observer.observe("without nodes.conf")
    replace(trial, target)


def move_to_another_host(trial: Trial, target: Target) -> None:
    """Restarts a node with its disk at another IP address, and later moves it back."""
    topology, node, home = trial.topology, target.node, target.node.machine

    def move(host: Host) -> None:
        trial.injector.crash_or_shut_down(node, target.rng)
        log(f"Moving {node} to {host.address}")
        topology.move(node, host)
        trial.injector.start(node)
        trial.observer.wait_for_writes()
        topology.forget_former_nodes()

    move(target.rng.choice([host for host in topology.hosts if host is not home]))
    disturb(trial, target)
    move(home)


def swap_replicas(trial: Trial, target: Target) -> None:
    """Exchanges the replicas of two shards, and later moves the nodes back."""
    topology = trial.topology
    shards = [target.shard, target.rng.choice([shard for shard in topology.shards if shard != target.shard])]
    moved = [topology.members(shard)[1] for shard in shards]

    def move(destinations: list[int]) -> None:
        for shard in shards:
            topology.promote(next(node for node in topology.members(shard) if node not in moved))
            topology.wait_healthy()
        with trial.without_clients(), contextlib.ExitStack() as stack:
            # A replica keeps a copy if its sync ends before its former primary has answered, which only a tiny dataset allows.
            for primary in (topology.primaries[shard] for shard in shards):
                stack.enter_context(configured(trial, primary, "rdb-key-save-delay", FULL_SYNC_DELAY_US // max(primary.ask("DBSIZE"), 1)))
            for node, shard in zip(moved, destinations):
                topology.join(node, shard)
            topology.wait_healthy()

    move(shards[::-1])
    disturb(trial, target)
    move(shards)


def add_then_remove_shard(trial: Trial, target: Target) -> None:
    topology, source = trial.topology, trial.dataset.primary_of(trial.dataset.moving.tags[0])
    staying = ",".join(node.address for node in topology.nodes)
    primary, replica = added = [topology.add_node(host, len(topology.shards)) for host in target.rng.sample(topology.hosts, 2)]
    trial.injector.start(*added)
    topology.wait(lambda: not run_redis_cli("--cluster", "add-node", primary.address, source.address).returncode, "add-node")
    topology.join(replica, len(topology.shards))
    topology.wait_healthy()
    trial.add_moving_clients([*topology.primaries, primary], checks_order=True)
    start_atomic(trial, source, primary)
    wait_for_jobs(topology)
    topology.wait_healthy()
    if topology.options["save"]:
        topology.insist(primary, "SAVE")
    if target.rng.random() < 0.5:
        log(f"Draining {primary}")
        topology.insist(primary, "CLUSTER", "DRAIN")
        topology.wait(lambda: rebalance_status(primary)["state"] == "done", "the drain to finish")
    else:
        run_tool("--resize", staying, len(topology.shards), "--remove", f"{primary.address},{replica.address}", "--stall-timeout", 60)
        primary.shard = replica.shard = None
        trial.injector.crash(*added)
        trial.injector.start(*added)
        for node in added:
            if keys := topology.insist(node, "DBSIZE"):
                raise Violation(f"{node} was removed, but has {keys} keys after a restart")
    retire(trial, *added)
