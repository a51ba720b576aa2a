"""One deployment under clients, as the steps and the checks see it."""

import collections
import contextlib
import random
import time
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from testbed import request_bytes

from .dataset import Dataset
from .deployments import Deployment
from .injector import Injector
from .nodes import Node
from .observer import Observer
from .order_clients import ShardHistory
from .shapes import discard_imports
from .soak import Soak
from .topology import Topology, log
from .verdicts import Persistence
from .workload import Client, Workload

UNAFFECTED_SLOWDOWN = 6  # The clients of the other shards pause this many times longer.
KEYS_PER_MOVING_SLOT = 4
CHURN_INTERVAL = 0.3
# Ranges of durations, in node timeouts: too short to be detected, ending around the detection, and outlasting a failover.
DURATIONS = ((0.0, 0.2), (0.4, 1.6), (2.5, 3.0))

Requirement = Callable[[Deployment, Persistence], bool]


class Target(NamedTuple):
    """The choices that follow from a step's seed. A step makes all others with `rng`."""

    shard: int
    primary: Node
    replica: Node
    node: Node  # The primary two times in three, and otherwise the replica.
    seconds: float
    rng: random.Random

    @property
    def partner(self) -> Node:
        return self.replica if self.node is self.primary else self.primary


class Step(NamedTuple):
    """A fault or an operator's action. It begins on a healthy deployment, and may leave nodes stopped."""

    run: Callable[["Trial", Target], None]
    needs: Sequence[Requirement] = ()
    cuts_power: bool = False
    impairs_disks: bool = False
    moves_slots: bool = False
    adds_keys: bool = False
    verifies_bulk_data: bool = False  # A soak reads all its data after this step, and not only periodically.
    spreads_primaries: bool = False  # It must begin with at most one primary on each host.


class Trial:
    def __init__(self, topology: Topology, steps: int, rate: float) -> None:
        self.topology = topology
        self.dataset = Dataset(topology, steps)
        self.injector = Injector(topology, self.dataset.snapshot_time)
        self.soak = Soak(topology, self.dataset) if topology.deployment.keys_per_slot else None
        self.counts: collections.Counter[str] = collections.Counter()  # Of this step, by column of the report.
        self.transactions: dict[str, ShardHistory] = {}  # Of this step, by hash tag.
        self.has_placed_files = False  # In this step.
        self.sickness_violations: list[str] = []  # In this step.
        self._interval = 1 / rate

    def run_step(self, number: int, name: str, step: Step, seed: int) -> None:
        """Returns when the deployment is healthy again and the clients have stopped."""
        topology, rng = self.topology, random.Random(seed)
        if step.spreads_primaries:
            topology.spread_primaries()
        self.dataset.prepare_step()
        self.wait_replicated()
        for node in topology.nodes if topology.deployment.is_reference else ():
            node.disk.flush()  # Redis does not fsync nodes.conf after CLUSTER REPLICATE.
        self.counts, self.has_placed_files, self.sickness_violations = collections.Counter(steps=1), False, []
        self._seed, self._shard = seed, rng.choice(topology.shards)
        self.observer = Observer(topology, self.injector, self.dataset, number, name)
        for appends in self.dataset.home:
            appends.begin_step(number, 1)
        self.dataset.moving.begin_step(number, KEYS_PER_MOVING_SLOT * step.moves_slots)
        self.transactions = {tag: ShardHistory(f"{tag}{number}:", counts_keys=not (step.moves_slots or step.adds_keys or self.soak))
                             for tag in map(topology.home_tag, filter(topology.is_synchronous, topology.shards))}
        self._start_clients()
        self.save_snapshots(rng)
        if self.soak:
            self.soak.wait_for_churn()
            topology.wait_healthy()  # A failback may have changed the roles.
        self.observer.wait_for_writes()

        before = topology.primaries
        primary, *replicas = topology.members(self._shard)
        replica = rng.choice(replicas)
        target = Target(self._shard, primary, replica, rng.choice((primary, primary, replica)),
                        rng.uniform(*rng.choice(DURATIONS)) * topology.timeout, rng)
        target = self.spare_long_lived(target)
        log(f"== Step {number}, {name}:{seed}, on {target.node} of {[topology.members(shard) for shard in topology.shards]}")
        step.run(self, target)
        self.observer.failback_is_due = False
        self.repair("after the repair")
        self.workload.stop()
        self.counts["failovers"] = len(set(topology.primaries) - set(before))
        if self.soak and step.verifies_bulk_data:
            self.soak.verify_at = 0

    def spare_long_lived(self, target: Target) -> Target:
        return target._replace(node=target.partner) if self.soak and target.node in self.soak.long_lived else target

    def repair(self, stage: str) -> None:
        if self.injector.stopped:
            self.injector.start(*self.injector.stopped)
        if self.topology.is_cluster and self.topology.persistence is Persistence.CACHE:
            self.observer.wait_for_writes()
            for node in self.topology.nodes:
                if any(each.node == node.number and each.has_dump for each in self.injector.downtimes):
                    self.topology.wait(lambda: discard_imports(node), f"{node} to discard its outdated keys")
        self.observer.wait_in_sync(stage)

    def save_snapshots(self, rng: random.Random) -> None:
        """If the nodes use snapshots, gives the primaries and the replicas files that differ by a few writes."""
        first = rng.random() < 0.5
        if self.topology.persistence is Persistence.SNAPSHOTS:
            for primaries in (first, not first):
                for node in self.topology.data_nodes:
                    if (node in self.topology.primaries) == primaries:
                        self.topology.insist(node, "SAVE")
                self.observer.wait_for_writes()

    def wait_replicated(self) -> list[bytes]:
        """Returns the digest of each shard, once it is the same on all its nodes. A soak's digest omits the bulk data, for which the nodes need only equal key counts."""
        def common_digest(shard: int) -> bytes | None:
            requests = [("DBSIZE",), ("DEBUG", "DIGEST-VALUE", *self.dataset.keys_of(shard))] if self.soak else [("DEBUG", "DIGEST")]
            with contextlib.ExitStack() as stack:
                connections = [stack.enter_context(node.connect()) for node in self.topology.members(shard)]
                for connection in connections:  # All nodes are asked at once, because job queues keep writing.
                    connection.send(b"".join(request_bytes(*words) for words in requests))
                first, *others = ([connection.read_reply() for _ in requests] for connection in connections)
            is_refused = any(reply.startswith(b"-") for reply in first)
            return first[-1] if not is_refused and all(first == other for other in others) else None

        return [self.topology.wait(lambda: common_digest(shard), f"the nodes of shard {shard} to have the same data")
                for shard in self.topology.shards]

    @contextlib.contextmanager
    def without_clients(self) -> Iterator[None]:
        """The clients that start afterwards also use the nodes that have joined or moved."""
        self.workload.stop()
        started = time.monotonic()
        yield
        self.injector.overheads = [*(each for each in self.injector.overheads if each[0] < started), (started, time.monotonic())]
        self._start_clients()

    def add_moving_clients(self, nodes: Sequence[Node], checks_order: bool) -> None:
        """Adds clients of the slots that a step is about to move among these nodes."""
        moving = self.dataset.moving
        self.workload.add(*(Client(node, moving.write_one, self._interval / 2) for node in nodes))
        if checks_order and all(map(self.topology.is_synchronous, self.topology.shards)):
            history = self.transactions[moving.tags[0]] = ShardHistory(f"{moving.current[0].key}:", counts_keys=False)
            self.workload.add(*history.clients(nodes, self._interval, is_affected=True))

    def add_probe(self, shard: int, node: Node) -> None:
        self.workload.add(Client(node, self.dataset.home[shard].write_one, max(0.1, self._interval), is_probe=True))

    def _start_clients(self) -> None:
        self.workload = Workload(self.topology, self._seed)
        for shard in self.topology.shards:
            for node in self.topology.members(shard):
                self.add_probe(shard, node)
        # Some clients count keys, so they start only after the probes have created theirs.
        self.topology.wait(lambda: all(appends.writes for appends in self.dataset.home), "the first writes")
        for shard, appends in enumerate(self.dataset.home):
            interval = self._interval * (1 if shard == self._shard else UNAFFECTED_SLOWDOWN)
            for node in self.topology.members(shard):
                self.workload.add(Client(node, appends.write_any, interval), Client(node, appends.read, interval, writes=False))
                if self.soak:
                    self.workload.add(Client(node, self.soak.churn[shard], CHURN_INTERVAL))
            if history := self.transactions.get(appends.tags[0]):
                self.workload.add(*history.clients(self.topology.members(shard), interval, shard == self._shard))
