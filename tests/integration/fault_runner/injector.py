"""Stops, freezes, partitions and restarts nodes, and records each Downtime for the verdicts."""

import contextlib
import math
import os
import random
import signal
import time
from collections.abc import Callable, Iterator, Sequence

from .hosts import Host
from .nodes import Node, remove
from .topology import REPAIR_SECONDS, REQUEST_ERRORS, Topology, Violation, log
from .verdicts import Cause, Downtime, Persistence, durable_until

AOF_RETRY_SECONDS = 60  # The server may wait this long before it retries the rewrite that repairs its AOF.


class Injector:
    def __init__(self, topology: Topology, snapshot_time: Callable[[bytes], float]) -> None:
        self.downtimes: list[Downtime] = []
        # The periods that it took to switch hosts off and on. On a busy machine they vary by seconds.
        self.overheads: list[tuple[float, float]] = []
        self._topology = topology
        self._snapshot_time = snapshot_time
        self._stops: dict[Node, Downtime] = {}

    @property
    def stopped(self) -> list[Node]:
        return [node for node in self._topology.nodes if not node.must_run]

    def start(self, *nodes: Node) -> None:
        log(f"Starting {list(nodes)}")
        with self._overhead():
            for node in nodes:
                if not node.machine.is_on:
                    node.machine.boot()
        for node in nodes:
            if stop := self._stops.pop(node, None):
                stop.end = time.monotonic()
        with self._overhead():
            self._topology.launch(nodes)

    def crash(self, *nodes: Node) -> None:
        started = self._signal(nodes, signal.SIGSTOP)
        self._kill(nodes)
        self.record_stop(nodes, Cause.CRASH, started)

    def shut_down(self, *nodes: Node, arguments: Sequence[str] = ()) -> None:
        """Sends SIGTERM, or SHUTDOWN if there are arguments for it."""
        started = time.monotonic()
        for node in nodes:
            with contextlib.suppress(*REQUEST_ERRORS):
                node.request("SHUTDOWN", *arguments) if arguments else node.signal(signal.SIGTERM)
        for node in nodes:
            if status := node.wait(REPAIR_SECONDS):
                raise Violation(f"{node} exited with status {status} at its shutdown")
        self.record_stop(nodes, Cause.CRASH if "NOSAVE" in arguments else Cause.SHUTDOWN, started)

    def crash_or_shut_down(self, node: Node, rng: random.Random) -> None:
        if rng.random() < 0.5:
            self.crash(node)
        else:
            self.shut_down(node)

    def halt(self, *hosts: Host) -> None:
        nodes = self._topology.nodes_on(*hosts)
        self.shut_down(*nodes)
        with self._overhead():
            for node in nodes:
                node.disk.flush()
            for host in hosts:
                host.disconnect()

    def cut_power(self, *hosts: Host) -> None:
        nodes = self._topology.nodes_on(*hosts)
        with self._overhead():
            started = self._signal(nodes, signal.SIGSTOP)
            for host in hosts:
                host.disconnect()
            self._kill(nodes)
            for node in nodes:
                node.disk.drop_unsynced_data()
                if self._topology.deployment.is_reference:
                    # Redis does not start if ext4 has left zeros at the end of its AOF. An operator would run redis-check-aof.
                    for path in node.directory.glob("*/*.incr.aof"):
                        os.truncate(path, len(path.read_bytes().partition(b"\0")[0]))
            self.record_stop(nodes, Cause.POWER_CUT, started)

    def erase_data(self, node: Node) -> None:
        """Requires that the node is stopped."""
        log(f"Deleting the data files of {node}")
        for path in node.data_files():
            remove(path)
        node.disk.flush()
        self._stops[node].keeps_until = -math.inf

    def erase_disk(self, node: Node) -> None:
        remove(node.directory)
        node.directory.mkdir()
        if self._topology.is_cluster:
            node.shard = None
        self.erase_data(node)

    @contextlib.contextmanager
    def unreachable(self, what: str, *nodes: Node) -> Iterator[None]:
        """Records that the nodes keep running during the block, but may be cut off from their shards."""
        log(f"Start of the {what} of {list(nodes)}")
        periods = [Downtime(node.number, Cause.UNREACHABLE, time.monotonic()) for node in nodes]
        self.downtimes += periods
        yield
        for period in periods:
            period.end = time.monotonic()
        log(f"End of the {what}")

    @contextlib.contextmanager
    def frozen(self, *nodes: Node) -> Iterator[None]:
        with self.unreachable("freeze", *nodes):
            self._signal(nodes, signal.SIGSTOP)
            for node in nodes:
                os.waitid(os.P_PID, node.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
            yield
            self._signal([node for node in nodes if node.running()], signal.SIGCONT)

    @contextlib.contextmanager
    def partitioned(self, host: Host, peers: Sequence[Host] = (), inbound: str | None = "DROP", outbound: str | None = "DROP") -> Iterator[None]:
        """Separates the host from `peers`, by default from all others. Clients still reach every host."""
        peers = peers or [each for each in self._topology.hosts if each is not host]
        with self.unreachable("partition", *self._topology.nodes_on(host)), host.firewall(peers, inbound, outbound):
            yield

    @contextlib.contextmanager
    def tolerating_exits(self, *nodes: Node) -> Iterator[None]:
        """An asynchronous replica that cannot write its files exits by design, and may do so until it has retried the write."""
        topology, started = self._topology, time.monotonic()
        for node in nodes:
            node.must_run = topology.is_synchronous(node.shard)
        yield
        for node in nodes:
            topology.wait(lambda: not node.running() or node.info("persistence")["aof_last_write_status"] == "ok", f"{node} to write its AOF again",
                          AOF_RETRY_SECONDS + REPAIR_SECONDS)
            node.must_run = True
            if not node.running():
                if node.wait() < 0 and not topology.deployment.is_reference:  # Redis and Valkey abort instead of exiting.
                    raise Violation(f"{node} crashed with signal {-node.wait()} when it could not write")
                self.record_stop([node], Cause.CRASH, started)

    def record_stop(self, nodes: Sequence[Node], cause: Cause, started: float) -> None:
        log(f"{cause.name} of {list(nodes)}, {time.monotonic() - started:.3f} s ago")
        persistence = self._topology.persistence
        for node in nodes:
            node.must_run = False
            if persistence is Persistence.NONE:
                remove(node.dump)
            dump = node.dump.read_bytes() if node.dump.exists() else b""
            keeps_until = durable_until(persistence, cause, started, self._snapshot_time(dump))
            self._stops[node] = Downtime(node.number, cause, started, keeps_until=keeps_until, has_dump=bool(dump))
            self.downtimes.append(self._stops[node])

    @contextlib.contextmanager
    def _overhead(self) -> Iterator[None]:
        started = time.monotonic()
        yield
        self.overheads.append((started, time.monotonic()))

    def _signal(self, nodes: Sequence[Node], number: int) -> float:
        now = time.monotonic()
        for node in nodes:
            node.signal(number)
        return now

    def _kill(self, nodes: Sequence[Node]) -> None:
        for node in nodes:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(node.pid, signal.SIGKILL)
            node.kill()
