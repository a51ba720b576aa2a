"""The nodes of a running deployment. shapes.py has what differs between clusters, groups and Sentinel."""

import abc
import contextlib
import datetime
import itertools
import pathlib
import re
import subprocess
import time
from collections.abc import Callable, Sequence
from typing import Any, TypeVar

from testbed.clusters import own_id
from testbed.resp import Closed
from testbed.shards import healthy_roles
from testbed.slots import tag_of_slot
from testbed.waiting import patience

from .deployments import PERSISTENCE_OPTIONS, Deployment, Program, Shape
from .hosts import DISK_SIZE, LARGE_DISK_SIZE, Disk, Host, create_hosts, mount_tmpfs
from .nodes import Kind, Node, Options
from .verdicts import Persistence

FIRST_PORT = 7000
DISCOVERY_PORT = 26379
STANDALONE_DATABASE = 3
REPAIR_SECONDS = 60
REQUEST_ERRORS = (OSError, Closed, AssertionError)
DEBUG_OPTIONS: Options = {"enable-debug-command": "yes"}
# The checks search RDB files for tokens, so the files are not compressed.
TEST_OPTIONS: Options = {"rdbcompression": "no", "loading-process-events-interval-bytes": 1024}
T = TypeVar("T")


class Violation(Exception):
    """The deployment has failed a check."""


def timestamp() -> str:
    """Returns the time of day as the servers log it."""
    return datetime.datetime.now().time().isoformat("milliseconds")


def log(text: str) -> None:
    print(timestamp(), text, flush=True)


class Topology(abc.ABC):
    def __init__(self, deployment: Deployment, persistence: Persistence, timeout: float, folder: pathlib.Path,
                 can_lose_power: bool, disks_can_fail: bool) -> None:
        self.deployment = deployment
        self.persistence = persistence
        self.timeout = timeout  # The node timeout, in seconds.
        self.folder = folder
        self.shards = range(deployment.shards)
        self.programs = (deployment.upgrades_from,) if deployment.upgrades_from else deployment.programs  # For new nodes.
        self.options = {**DEBUG_OPTIONS, **({} if deployment.production_file else TEST_OPTIONS), **PERSISTENCE_OPTIONS[persistence], **deployment.options}
        self.nodes: list[Node] = []
        self.primaries: list[Node] = []  # By shard, as of the last time that the deployment was healthy.
        self._numbers = itertools.count()
        self._disks = folder / "disks"
        self._can_lose_power = can_lose_power
        self._disks_can_fail = disks_can_fail
        self._last_error = ""
        mount_tmpfs(self._disks)
        self.hosts = create_hosts(deployment.hosts, self._disks)
        if can_lose_power:
            Disk(self._disks / "probe", True).verify_power_cut()

    @abc.abstractmethod
    def create(self) -> None:
        """Adds and starts the nodes. The primary of shard n belongs on host n."""

    @abc.abstractmethod
    def join(self, node: Node, shard: int) -> None:
        """Makes a running, empty node a member of the shard."""

    @abc.abstractmethod
    def _options_for(self, node: Node) -> Options:
        """Returns the directives that this shape needs."""

    @abc.abstractmethod
    def _have_agreed(self) -> bool:
        """Returns whether all nodes have the same, complete view of the deployment."""

    def _seeds(self, node: Node) -> Options:
        return {}

    def _update_seeds(self) -> None:
        for node in self.nodes:
            if seeds := self._seeds(node):
                node.configure(seeds)

    def directs_clients_to(self, node: Node) -> bool:
        return True

    def shard_of(self, tag: str) -> int:
        """Returns the shard that had this hash tag when the deployment was last healthy."""
        return next(shard for shard in self.shards if self.home_tag(shard) == tag)

    def home_tag(self, shard: int) -> str:
        """Returns a hash tag, with its braces, whose slot never leaves the shard."""
        return "{%s}" % tag_of_slot(16384 * (2 * shard + 1) // (2 * len(self.shards)))

    @property
    def is_cluster(self) -> bool:
        return self.deployment.shape is Shape.CLUSTER

    @property
    def sync_mode(self) -> str:
        """Returns the value of sync-replication that applies to the nodes of this release."""
        default = {Shape.CLUSTER: "auto", Shape.GROUP: "yes", Shape.SENTINEL: "no"}[self.deployment.shape]
        return str(self.options.get("sync-replication", default))

    def is_synchronous(self, shard: int | None) -> bool:
        """With `auto`, a shard is synchronous once all its nodes run this release."""
        return self.sync_mode == "yes" or self.sync_mode == "auto" and all(node.binary == Program.SKEIN.path for node in self.members(shard))

    @property
    def all_nodes_vote(self) -> bool:
        return self.deployment.shape is Shape.GROUP or self.options.get("cluster-quorum") == "nodes"

    @property
    def data_nodes(self) -> list[Node]:
        return [node for node in self.nodes if node.kind is Kind.DATA]

    def members(self, shard: int | None) -> list[Node]:
        """Returns the shard's data nodes, with the primary first."""
        return sorted((node for node in self.data_nodes if node.shard == shard), key=lambda node: node not in self.primaries)

    def nodes_on(self, *hosts: Host) -> list[Node]:
        return [node for node in self.nodes if node.machine in hosts]

    def node_at(self, address: str) -> Node:
        return next(node for node in self.nodes if node.address == address)

    def add_node(self, host: Host, shard: int | None, kind: Kind = Kind.DATA) -> Node:
        """Does not start the node."""
        number, programs = next(self._numbers), self.programs
        port = DISCOVERY_PORT if kind is Kind.SENTINEL else FIRST_PORT + number
        disk = Disk(self._disks / f"node{number}", self._can_lose_power, self._disks_can_fail,
                    LARGE_DISK_SIZE if self.deployment.keys_per_slot else DISK_SIZE)
        node = Node(programs[number % len(programs)].path, number, kind, host, port, disk, self.folder / f"node{number}")
        node.shard = shard
        node.database = STANDALONE_DATABASE if kind is Kind.DATA and not self.is_cluster else 0
        self.nodes.append(node)
        if self.deployment.production_file:
            node.use_production_file(self.deployment.production_file, str(self.options["requirepass"]))
        node.configure({**self._options_for(node), **({} if kind is Kind.SENTINEL else self.options)})
        return node

    def move(self, node: Node, host: Host) -> None:
        """Requires that the node is stopped."""
        node.machine, node.host, node.prefix = host, host.address, host.prefix + node.disk.prefix
        node.configure({"bind": node.host})
        self._update_seeds()

    def launch(self, nodes: Sequence[Node]) -> None:
        """Returns when the nodes answer. They may still be loading."""
        for node in nodes:
            node.launch().must_run = True
        for node in nodes:
            self.wait(lambda: node.request("PING"), f"{node} to start")

    def set_options(self, options: Options, saves: bool = True) -> None:
        """Changes all running nodes, and with `saves` also their configuration files."""
        log(f"Setting {options}")
        self.options.update(options)
        for node in (node for node in self.nodes if node.kind is not Kind.SENTINEL):
            self.insist(node, "CONFIG", "SET", *itertools.chain(*options.items()))
            if saves:
                node.configure(options)

    def set_persistence(self, persistence: Persistence, saves: bool = True) -> None:
        self.set_options({name: self.deployment.options.get(name, value) for name, value in PERSISTENCE_OPTIONS[persistence].items()}, saves)
        self.persistence = persistence
        self.wait_healthy()

    def promote(self, node: Node) -> None:
        """Runs a manual failover, unless the node is a primary."""
        def has_taken_over() -> bool:
            if not node.is_primary():
                log(f"Failing over to {node}")
                node.ask("CLUSTER", "FAILOVER")
            return bool(self.poll(node.is_primary, 6))  # A manual failover times out after 5 s.

        self.wait(has_taken_over, f"{node} to become a primary")

    def spread_primaries(self) -> None:
        """Gives each shard a primary on its original host."""
        for shard in self.shards:
            for node in self.members(shard)[1:]:
                if node.machine.index == shard:
                    self.promote(node)
                    self.wait_healthy()

    def forget_former_nodes(self) -> None:
        current = {self.wait(lambda: str(own_id(node)), f"the ID of {node}") for node in self.nodes}

        def has_forgotten(node: Node) -> bool:
            former = set(re.findall(r"(?m)^[0-9a-f]{40}", (node.directory / "nodes.conf").read_text())) - current
            for each in former:
                node.request("CLUSTER", "FORGET", each)  # Another node may have propagated it already.
            return not former

        self.wait(lambda: all([has_forgotten(node) for node in self.nodes]), "the former nodes to be forgotten")
        self._update_seeds()

    def healthy_primary(self, shard: int) -> Node | None:
        members = self.members(shard)
        roles = len(members) > 1 and healthy_roles(members, self.is_synchronous(shard))
        return self.node_at(roles.primary.address) if roles else None

    def wait_healthy(self) -> None:
        def find_primaries() -> list[Node]:
            for node in self.data_nodes:
                info = node.info("persistence", "replication")
                assert info.get("master_link_status") != "down", f"{node} is not connected to its primary"
                assert info["loading"] == info["aof_rewrite_in_progress"] == info["aof_rewrite_scheduled"] == "0", f"{node} is loading or rewriting"
            assert self._have_agreed(), "the nodes disagree"
            primaries = [primary for shard in self.shards if (primary := self.healthy_primary(shard))]
            assert len(primaries) == len(self.shards), f"only the replicas of {primaries} are in sync"
            return primaries

        self.primaries = self.wait(find_primaries, "a healthy deployment")

    def at_primaries(self, request: Callable[[], T]) -> T:
        """Repeats a request that relies on `primaries` until it succeeds, because a failback can change them at any time."""
        def attempt() -> list[T]:
            try:
                return [request()]
            except REQUEST_ERRORS:
                self.wait_healthy()
                raise

        return self.wait(attempt, "a primary to answer")[0]

    def insist(self, node: Node, *words: object) -> Any:
        """Repeats a command until it succeeds, and returns the reply."""
        return self.wait(lambda: [node.ask(*words)], f"{node} to accept {words[:2]}")[0]

    def wait(self, condition: Callable[[], T | None], what: str, seconds: float = REPAIR_SECONDS) -> T:
        if result := self.poll(condition, patience(seconds)):
            return result
        raise Violation(f"timed out waiting for {what}{self._last_error}")

    def poll(self, condition: Callable[[], T | None], seconds: float) -> T | None:
        """Retries after errors, and less often than wait_until, because many deployments share the machine."""
        deadline, pause = time.monotonic() + seconds, 0.05
        while True:
            for node in self.nodes:
                if node.must_run and not node.running():
                    raise Violation(f"{node} exited with status {node.wait()}: {node.log()[-600:]}")
            self._last_error = ""
            try:
                if result := condition():
                    return result
            except REQUEST_ERRORS as error:
                self._last_error = f": {str(error)[-600:]}"
            if time.monotonic() > deadline:
                return None
            time.sleep(pause)
            pause = min(2 * pause, 0.6)

    def save_state(self, name: str) -> None:
        """Saves each node's files and status next to its log."""
        for node in self.nodes:
            subprocess.run(["cp", "-a", node.directory, node.folder / name], check=False)
            with open(node.folder / f"{name}.txt", "wb") as status, contextlib.suppress(*REQUEST_ERRORS), node.connect(1) as connection:
                for command in ("CLUSTER NODES", "CLUSTER DOCTOR", "SENTINEL DOCTOR", "INFO"):
                    status.write(connection.request(*command.split()))
