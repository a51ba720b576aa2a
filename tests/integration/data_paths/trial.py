"""The servers, the clock and the expected data of one run of the property test."""

import contextlib
import ctypes
import itertools
import mmap
import os
import pathlib
import re
import reprlib
import tempfile
import time
from random import Random

from diffing.contents import differences, replies_to
from testbed import Server, server_binary, wait_until
from testbed.clusters import info, nodes, own_id
from testbed.migration import own_slots
from testbed.replication import OPTIONS, wait_caught_up
from testbed.tls import usual

from .dataset import read_dataset, remaining_at
from .values import LONGEST_TTL, create_large_values
from .workload import Workload

CLOCK_LIBRARY = pathlib.Path(os.environ.get("SKEIN_BUILD") or pathlib.Path(server_binary()).parents[1],
                             "tests/integration/libmanual_clock.so")
START_TIME = 1_800_000_000_000
FEATURES = ("tls", "users", "timeout", "maxmemory", "threads", "sync", "large", "group")
PASSWORD = "secret"
# Apart from the test's own user, each has only the rights that the manual of d17807b4 lists for its job.
USERS = {
    "test": "~* &* +@all",
    "node": "+psync +replconf +ping +cluster|syncslots",
    "backup": "+cluster|nodes +cluster|getslotmigrations +replconf +sync",
    "restore": "~* +cluster|nodes +cluster|getslotmigrations +dbsize +info +get +set +restore +del +wait +function|list +function|load",
}
# Each node gets a random choice, so that a value can have different encodings at the two ends of a path.
VARIED = {
    "appendonly": ["yes", "no"],
    "aof-use-rdb-preamble": ["yes", "no"],
    "rdbcompression": ["yes", "no"],
    "repl-diskless-sync": ["yes", "no"],
    "repl-diskless-load": ["disabled", "swapdb", "on-empty-db"],
    "redis-compat-version": ["7.0", "7.4"],
    "hash-max-listpack-entries": [6, 128],
    "set-max-intset-entries": [4, 512],
    "zset-max-listpack-entries": [6, 128],
    "list-max-listpack-size": [4, -2],
    "list-compress-depth": [0, 1],
    "stream-node-max-entries": [3, 100],
    "bf-initial-size": [3, 100],
    "bf-expansion-factor": [0, 2, 4],
}

_short = reprlib.Repr()
_short.maxlist = _short.maxdict = 24
_short.maxother = _short.maxstring = 70


def knows(node, other):
    row = nodes(node).get(own_id(other))
    return row and "handshake" not in row["flags"]


def wait_serving(node):
    wait_until(lambda: info(node)["cluster_state"] == "ok", 30, "the node to serve")


class Node(Server):
    login = ()
    is_frozen = False

    def connect(self, timeout=None):
        client = super().connect(timeout)
        if self.login:
            client.ask("AUTH", *self.login)
        return client

    def wait_ready(self, timeout=15.0):
        super().wait_ready(timeout)
        wait_until(lambda: self.info("persistence")["loading"] == "0", timeout, "loading to end")
        return self

    def configure(self, name, value):
        """Changes a setting, also for later restarts."""
        self.ask("CONFIG", "SET", name, value)
        self.options[name] = value


class Trial(contextlib.ExitStack):
    """`primary` is the node that has the data now, and `expected` is the data as it was read after the last write."""

    def __init__(self, seed, in_cluster, expires, features=()):
        super().__init__()
        self.random, self.in_cluster, self.expires, self.features = Random(seed), in_cluster, expires, features
        self.in_group = "group" in features
        self.nodes, self.replicas = [], {}
        self.write_seconds = 0  # How long the last write() took.
        self.primary = self.expected = self.workload = self.scratch = None
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="skein-test-")))
        with open(self.folder / "clock", "w+b") as file:
            file.truncate(16)
            controls = mmap.mmap(file.fileno(), 16)
        self.clock, self.holds_writers = (ctypes.c_int64.from_buffer(controls, offset) for offset in (0, 8))
        self.clock.value = START_TIME
        assert CLOCK_LIBRARY.exists(), "Build the target integration_programs first"
        self.prefix = ["env", f"LD_PRELOAD={CLOCK_LIBRARY}", f"SKEIN_CLOCK_FILE={file.name}"]

    def __exit__(self, kind, error, traceback):
        for node in self.nodes if error else ():
            error.add_note("\n".join([f"The log of {node.address} ends with:", *node.log().splitlines()[-8:]]))
        return super().__exit__(kind, error, traceback)

    def begin(self, **options):
        """Starts the first node, and fills it."""
        self.scratch = self._launch(Node(**OPTIONS, prefix=self.prefix))
        self.workload = Workload(self.random, self.scratch, self.in_cluster, self.tick)
        self.primary = self.start_node(**options)
        self.take_all_slots(self.primary)
        self.write(flush=True)

    def tls_options(self):
        return usual().directives | {"tls-replication": "yes", "tls-cluster": "yes"} if "tls" in self.features else {}

    def _launch(self, node):
        node.options["builtin-modules"] = ["json", "bloom"]
        if "tls" in self.features:
            node.options |= self.tls_options() | {"port": 0, "tls-port": node.port}
            node.tls = usual().context()
        self.callback(node.stop)
        self.callback(node.launch().kill)
        return node.wait_ready()

    def start_node(self, **options):
        varied = {name: self.random.choice(values) for name, values in VARIED.items()}
        node = Node(**OPTIONS | varied | options, prefix=self.prefix, hz=100, shutdown_timeout=0, repl_timeout=600,
                    auto_aof_rewrite_percentage=0, propagation_error_behavior="panic")
        if self.in_cluster:
            node.options |= {"cluster-enabled": "yes", "cluster-node-timeout": 120_000, "cluster-failback": "no",
                             "cluster-allow-replica-migration": "no"}
        if self.in_group:
            node.options = {"group-name": "paths", "cluster-seeds": node.address, "cluster-node-timeout": 120_000} | node.options
        if "users" in self.features:
            users = {name: f"on >{PASSWORD} {rules}" for name, rules in USERS.items()} | {"default": "off -@all"}
            (node.folder / "users.acl").write_text("".join(f"user {name} {rules}\n" for name, rules in users.items()))
            node.options |= {"aclfile": node.folder / "users.acl", "masteruser": "node", "masterauth": PASSWORD}
            node.login = ("test", PASSWORD)
        for feature, settings in (("maxmemory", {"maxmemory": "1gb", "maxmemory-policy": "volatile-lfu"}),
                                  ("threads", {"io-threads": 4}), ("sync", {"sync-replication": "yes"})):
            if feature in self.features:
                node.options |= settings
        self.nodes.append(node)
        return self._launch(node)

    def take_all_slots(self, node):
        if self.in_cluster:
            if missing := set(range(16384)) - set(own_slots(node)):
                node.ask("CLUSTER", "ADDSLOTS", *missing)
            wait_serving(node)
        if self.in_group:
            wait_until(lambda: node.info()["group_role"] == "primary", 30, "the node to serve")

    def join(self, member):
        """Starts an empty node, in the cluster or group of `member` if there is one."""
        node = self.start_node(**{"cluster-seeds": member.address} if self.in_group else {})
        if self.in_cluster:
            members = [each for each in self.nodes if knows(member, each)]
            for each in members:
                each.ask("CLUSTER", "MEET", node.host, node.port)
            wait_until(lambda: all(itertools.starmap(knows, itertools.permutations([node, *members], 2))), 30, "the nodes to know each other")
            wait_until(lambda: info(node)["cluster_slots_assigned"] == "16384", 30, "the node to learn the slots")
        return node

    def add_replica(self, primary, wait=True):
        replica = self.join(primary)
        if not self.in_group:
            replica.ask(*("CLUSTER", "REPLICATE", own_id(primary)) if self.in_cluster else ("REPLICAOF", primary.host, primary.port))
        self.replicas[replica] = primary
        if wait:
            self.wait_replicated(replica)
        return replica

    def wait_replicated(self, replica):
        wait_caught_up(self.replicas[replica], replica)
        wait_until(lambda: replica.info()["ready"] == "1", 60, "the replica to be ready")
        replica.wait_rewritten()

    def continue_with(self, node):
        """Checks the node and its replicas, and removes all other nodes."""
        self.check(node)
        for replica in (each for each, primary in self.replicas.items() if primary is node):
            wait_caught_up(node, replica)
            self.check(replica)
        if "sync" in self.features:
            node.ask("CONFIG", "SET", "sync-replication", "no")
            wait_until(lambda: node.info()["sync_replication_state"] == "off", 60, "synchronous replication to end")
        members = re.findall(r"group_node\d+:id=(\w+).*health=(?!myself)", node.ask_text("INFO", "cluster"))
        for other in self.nodes:
            if other is not node:
                assert other.running(), f"{other.address} has exited"
                other.kill()
        if self.in_cluster:
            members = set(nodes(node)) - {own_id(node)}
        for other in members:
            node.ask("CLUSTER", "FORGET", other)
        self.take_all_slots(node)
        if "sync" in self.features:
            node.configure("sync-replication", "yes")
        self.primary, self.nodes, self.replicas = node, [node], {}

    def write(self, flush=False, only_keys=False):
        """Sends every write command to the primary, and reads the result."""
        started = time.monotonic()
        with self.primary.connect() as client:
            if flush:
                self.workload.flush(client)
            if not only_keys:
                self.workload.write_without_keys(client)
            self.workload.write_keys(client)
            if flush and "large" in self.features:
                replies_to(client, list(create_large_values(self.workload.new_prefix(), self.random)))
        if "maxmemory" in self.features:
            self._evict_some()
        self.expected = read_dataset(self.primary, self.scratch)
        self.write_seconds = time.monotonic() - started

    def _evict_some(self):
        evicted = self.primary.info()["evicted_keys"]
        for margin in itertools.count(0, 10_000):
            state = self.primary.info()
            if state["evicted_keys"] != evicted:
                break
            self.primary.ask("CONFIG", "SET", "maxmemory", int(state["used_memory"]) - int(state["mem_not_counted_for_evict"]) - margin)
        self.primary.ask("CONFIG", "SET", "maxmemory", self.primary.options["maxmemory"])

    @contextlib.contextmanager
    def idle_timeout(self):
        """Sets `timeout` only inside the block, because it would also disconnect the test's own clients on a busy machine."""
        affected = [node for node in self.nodes if "timeout" in self.features and not node.is_frozen]
        for node in affected:
            node.ask("CONFIG", "SET", "timeout", 2)
        yield
        for node in affected:
            node.ask("CONFIG", "SET", "timeout", 0)

    def tick(self):
        # No fixed TTL of the generator is a multiple of this. In its last millisecond, a key can be read but not restored.
        self.clock.value += 7

    def pass_time(self):
        """Ends some TTLs if the trial asks for that. With `timeout`, it also waits until an idle client has been disconnected."""
        if self.expires:
            self.clock.value += self.random.randint(LONGEST_TTL // 8, LONGEST_TTL // 2)
        if "timeout" in self.features and self.primary.running():
            with self.idle_timeout(), self.primary.connect() as idle:
                idle.read_until_closed()

    def check(self, node):
        found = differences(remaining_at(self.expected, self.clock.value), read_dataset(node, self.scratch))
        lines = [f"{len(found)} keys differ at time {self.clock.value} on {' '.join(node.command_line())}"]
        for (db, name), expected, actual in found[:3]:
            if expected and actual and expected[:2] == actual[:2] and isinstance(actual.value, dict):
                parts = differences(expected.value, actual.value)
                expected, actual = ([(part[0], part[side]) for part in parts] for side in (1, 2))
            lines += [f"{name} in database {db}", f"  expected {expected!r:.700}", f"  found    {actual!r:.700}",
                      *(f"    {_short.repr(command)}" for command in self.workload.history_of(name)[-12:])]
        assert not found, "\n".join(lines)
