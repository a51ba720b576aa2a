"""A deployment with a password and known keys, whose nodes are stopped and started as a service manager would do it."""

import contextlib
import pathlib
import random
import signal
import subprocess
import time
from collections.abc import Sequence

from testbed.groups import NAME
from testbed.resp import request_bytes

from ..deployments import PASSWORD, PERSISTENCE_OPTIONS, Deployment
from ..nodes import Kind, Node
from ..shapes import TOPOLOGIES
from ..topology import log
from ..verdicts import Persistence

NODE_TIMEOUT = 2.0
KEYS_PER_SET = 200
VALUE = "x" * 1000
MOST_SECONDS_BETWEEN_SIGNALS = 0.3
STOP_SECONDS = 15  # A node that has not exited by then is killed. This is longer than shutdown-timeout.
# Without this capability, file permissions apply to root too.
OBEYS_PERMISSIONS = ["setpriv", "--bounding-set", "-dac_override", "--inh-caps", "-dac_override"]


class Site:
    """Each shard has three sets of keys. Its snapshots and the files of its full syncs hold `old` and `deleted`, but not `new`."""

    def __init__(self, deployment: Deployment, persistence: Persistence, folder: pathlib.Path) -> None:
        self.topology = TOPOLOGIES[deployment.shape](deployment, persistence, NODE_TIMEOUT, folder, False, False)
        self.closed: set[Node] = set()  # Clients cannot reach these nodes.
        for host in self.topology.hosts:
            host.prefix += OBEYS_PERMISSIONS

    def keys(self, shard: int, name: str) -> list[str]:
        tag = self.topology.home_tag(shard)
        return [f"{tag}{name}:{number}" for number in range(KEYS_PER_SET)]

    def create(self) -> None:
        topology = self.topology
        topology.create()
        topology.wait_healthy()
        self._require_password()
        self._write("SET", "old", VALUE)
        self._write("SET", "deleted", VALUE)
        self._write_files()
        self._write("DEL", "deleted")
        self._write("SET", "new", VALUE)
        topology.wait_healthy()
        topology.spread_primaries()
        for node in topology.nodes:
            node.must_run = False  # A flaw may keep it from running.

    def _require_password(self) -> None:
        topology = self.topology
        topology.set_options({"masterauth": PASSWORD})
        topology.set_options({"requirepass": PASSWORD})
        for node in topology.nodes:
            if node.kind is Kind.SENTINEL:
                node.ask("SENTINEL", "SET", NAME, "auth-pass", PASSWORD)
            else:
                node.password = PASSWORD

    def _write(self, command: str, name: str, *arguments: str) -> None:
        def send(shard: int) -> None:
            with self.topology.primaries[shard].connect() as connection:
                connection.send(b"".join(request_bytes(command, key, *arguments) for key in self.keys(shard, name)))
                errors = [reply for _ in range(KEYS_PER_SET) if (reply := connection.read_reply()).startswith(b"-")]
                assert not errors, errors[0]
                replicas = self.topology.deployment.copies - 1
                assert connection.ask("WAIT", replicas, 5000) == replicas, "a replica is behind"

        for shard in self.topology.shards:
            self.topology.at_primaries(lambda: send(shard))

    def _write_files(self) -> None:
        topology = self.topology
        if PERSISTENCE_OPTIONS[topology.persistence]["appendonly"] == "yes":
            for node in topology.data_nodes:
                topology.insist(node, "BGREWRITEAOF")
        elif topology.persistence is Persistence.SNAPSHOTS:
            for node in topology.data_nodes:
                topology.insist(node, "SAVE")
        else:
            for node in topology.primaries:
                node.ask("DEBUG", "CHANGE-REPL-ID")
                node.ask("CLIENT", "KILL", "TYPE", "replica")
            for node in set(topology.data_nodes) - set(topology.primaries):
                topology.wait(lambda: node.dump.exists() and b"deleted:" in node.dump.read_bytes(), f"a full sync of {node}")
        topology.wait_healthy()

    def stop(self, nodes: Sequence[Node], rng: random.Random) -> None:
        """Sends SIGTERM in a random order."""
        started = time.monotonic()
        delays = sorted(rng.uniform(0, MOST_SECONDS_BETWEEN_SIGNALS) for _ in nodes)
        for delay, node in zip(delays, rng.sample(nodes, len(nodes))):
            time.sleep(max(0, started + delay - time.monotonic()))
            if node.running():
                log(f"Stopping {node}")
                node.signal(signal.SIGTERM)
        for node in nodes:
            with contextlib.suppress(subprocess.TimeoutExpired):
                node.process.wait(max(0, started + STOP_SECONDS - time.monotonic()))
            node.kill()

    def start(self, nodes: Sequence[Node]) -> None:
        """Returns when each node answers or has exited."""
        log(f"Starting {list(nodes)}")
        for node in nodes:
            if not node.machine.is_on:
                node.machine.boot()
            node.launch()
        for node in nodes:
            self.topology.wait(lambda: not node.running() or node.request("PING"), f"{node} to start")
