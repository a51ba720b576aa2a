"""Runs rate-limited clients, each in its own thread.

A client stays with one node and ignores MOVED. All data nodes of a shard have clients, so a replaced primary keeps
getting requests while its successor gets them too. Outside a cluster, where replicas answer reads, a client sends requests
only after ROLE has named a primary on its connection, as Sentinel clients do. Every later reply must then be valid.
"""

import collections
import concurrent.futures
import contextlib
import random
import socket
import struct
import threading
from collections.abc import Callable
from typing import NamedTuple

from testbed import Connection
from testbed.resp import Closed

from .nodes import Node
from .topology import Topology, Violation

CONNECT_TIMEOUT = 0.3
PROBE_TIMEOUT = 1.0
STANDBY_SECONDS = 2.0
MAX_CLIENTS = 256
# Any other error fails the run, because it could mean that one kind of request is never tested.
EXPECTED_ERRORS = (b"MOVED", b"ASK", b"CLUSTERDOWN", b"TRYAGAIN", b"LOADING", b"MASTERDOWN", b"READONLY", b"NOREPLICAS", b"MISCONF",
                   b"EXECABORT", b"UNBLOCKED", b"BUSY", b"max number of clients", b"WAIT cannot be used with replica")

# Sends one request, and returns whether the node served it.
Operation = Callable[[Node, Connection, random.Random], bool]


class Client(NamedTuple):
    node: Node
    operation: Operation
    interval: float  # The average pause between requests.
    writes: bool = True
    # A probe measures downtime, so it keeps a steady pace and gives up on a reply quickly. Other clients wait for late
    # replies. After a refusal they save CPU time, by waiting until a probe has succeeded at their node.
    is_probe: bool = False


def receive(connection: Connection) -> bytes:
    reply: bytes = connection.read_reply()
    if reply.startswith(b"-") and not any(error in reply for error in EXPECTED_ERRORS):
        raise Violation(f"a client got an unexpected error: {reply!r}")
    return reply


def connect(node: Node) -> Connection:
    try:
        return node.connect(CONNECT_TIMEOUT)
    except AssertionError as refusal:  # SELECT has failed.
        if any(error.decode() in str(refusal) for error in EXPECTED_ERRORS):
            raise ConnectionRefusedError from refusal
        raise


class Workload:
    def __init__(self, topology: Topology, seed: int) -> None:
        self.without_writers: Node | None = None
        self._topology = topology
        self._random = random.Random(seed)
        self._stop = threading.Event()
        self._serving: dict[Node, threading.Event] = collections.defaultdict(threading.Event)
        self._pool = concurrent.futures.ThreadPoolExecutor(MAX_CLIENTS)
        self._futures: list[concurrent.futures.Future[None]] = []
        self._connections: dict[int, Connection] = {}  # By thread.

    def add(self, *clients: Client) -> None:
        for client in clients:
            assert len(self._futures) < MAX_CLIENTS
            self._futures.append(self._pool.submit(self._run, client, self._serving[client.node], random.Random(self._random.random())))

    def stop(self) -> None:
        """Raises the first error of any client."""
        self._stop.set()
        for event in self._serving.values():
            event.set()
        while concurrent.futures.wait(self._futures, PROBE_TIMEOUT).not_done:
            for connection in list(self._connections.values()):  # A host that has lost power never closes them.
                with contextlib.suppress(OSError):
                    socket.socket.shutdown(connection.socket, socket.SHUT_RDWR)  # The method of a TLS socket is not thread-safe.
        self._pool.shutdown()
        for future in self._futures:
            future.result()

    def _run(self, client: Client, serving: threading.Event, rng: random.Random) -> None:
        def pause(was_served: bool) -> None:
            if client.is_probe:
                serving.set() if was_served or self._stop.is_set() else serving.clear()
            elif not was_served:
                serving.wait(STANDBY_SECONDS)
            self._stop.wait(client.interval * (1 if client.is_probe else rng.uniform(0, 2)))

        while not self._stop.is_set():
            with contextlib.suppress(OSError, Closed), connect(client.node) as connection:
                self._connections[threading.get_ident()] = connection
                connection.socket.settimeout(PROBE_TIMEOUT if client.is_probe else None)
                # The kernel must not retransmit an abandoned request during a later step.
                connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                while not self._stop.is_set() and not self._may_use(client.node, connection):
                    pause(False)
                while not self._stop.is_set():
                    is_suspended = client.writes and client.node is self.without_writers
                    pause(is_suspended or client.operation(client.node, connection, rng))
            pause(False)

    def _may_use(self, node: Node, connection: Connection) -> bool:
        if self._topology.is_cluster:
            return node.shard is not None
        return b"\r\nmaster\r\n" in connection.request("ROLE") and self._topology.directs_clients_to(node)
