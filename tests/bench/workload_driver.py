"""Runs a workload on several servers, checks that they do the same work, and measures their CPU time.

Requests go out in waves: every client sends one pipeline, and then all replies are read. The driver and the servers share
one core under SCHED_BATCH, where a process that wakes up does not preempt the running one. A server therefore finds a whole
wave waiting, as it would under full load, and the speed of Python does not decide how often it sleeps.
"""

import contextlib
import enum
import os
import pathlib
import resource
import select
import time
from typing import Any, Iterator, NamedTuple, Sequence

from bench_servers import Server, wait_until
from workload_requests import Template

from testbed import Connection, request_bytes

# This command ends each pipeline, so that the driver need not parse the replies.
MARKER, MARKER_REPLY = request_bytes("ECHO", "#end"), b"$4\r\n#end\r\n"


class Mode(enum.Enum):
    PIPELINE = enum.auto()
    UNPIPELINED = enum.auto()  # Each client sends one command without a marker.
    SCAN = enum.auto()         # The command is repeated with each returned cursor in place of its argument 0.
    CONNECT = enum.auto()      # Each operation uses a new connection.
    EXPIRE = enum.auto()       # The operation lasts until the database is empty.


class Same(enum.Enum):
    """What the servers' replies must have in common."""
    LINES = enum.auto()    # The same lines in any order.
    COUNT = enum.auto()    # The number of lines, for replies with times, random elements or floating-point digits.
    NOTHING = enum.auto()  # The reply describes the product, as that of INFO does.


class Workload(NamedTuple):
    title: str
    operation: str  # A template of one or more commands. CPU time is reported per operation.
    clients: int
    pipeline: int
    mode: Mode = Mode.PIPELINE
    same: Same = Same.LINES
    hello: str = ""    # Each client sends this once.
    reset: str = ""    # This is sent before each wave, and is not measured.
    others: int = 0    # The number of additional clients, such as subscribers.
    others_hello: str = ""
    others_send: str = ""  # Each additional client sends this before each wave, for example to block.
    counter: str = ""  # A field of INFO stats that the workload must increase.


class Suite(NamedTuple):
    """Workloads that share a server and a dataset. None of them may depend on an earlier one."""
    family: str
    data: Sequence[str | tuple[int, str]]  # Templates, each with an optional number of repetitions.
    workloads: Sequence[Workload]
    config: dict[str, str] = {}
    shards: int = 0  # If not 0, the measured server is the first primary of a cluster.
    slot_ranges: int = 1  # Per shard.
    replica: bool = False
    nodes_conf: str = ""  # The content of that file at startup.
    unsupported: str = ""  # The product that lacks these commands.


class WorkloadError(Exception):
    pass


def prepare_process() -> None:
    """Sets the core, the scheduling policy and the file limit, which the servers inherit."""
    current_core = int(pathlib.Path("/proc/self/stat").read_text().rpartition(")")[2].split()[36])
    os.sched_setaffinity(0, {current_core})
    os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))


def wait_idle(server: Any) -> None:
    """Waits until no thread is runnable, so that background work such as lazy freeing is counted."""
    def is_runnable(thread: str) -> bool:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(f"/proc/{server.pid}/task/{thread}/stat", "rb", 0) as stat:
            return b") R " in stat.read(64)
        return False

    deadline = time.monotonic() + 60
    while any(map(is_runnable, os.listdir(f"/proc/{server.pid}/task"))):
        if time.monotonic() > deadline:
            raise WorkloadError("the server is still busy after 60 seconds without requests")
        time.sleep(0.0005)


def cpu_ns(server: Any) -> int:
    wait_idle(server)
    return time.clock_gettime_ns(~server.pid << 3 | 2)  # The clock ID that clock_getcpuclockid(3) returns on Linux.


def receive(client: Any, buffer: memoryview = memoryview(bytearray(1 << 20))) -> bytes:
    size = client.socket.recv_into(buffer)
    if not size:
        raise WorkloadError("the server closed a connection")
    return bytes(buffer[:size])


def read_to_marker(client: Any) -> list[bytes]:
    parts, tail = [], b""
    while tail != MARKER_REPLY:
        parts.append(receive(client))
        tail = (tail + parts[-1][-len(MARKER_REPLY):])[-len(MARKER_REPLY):]
    return parts


def exchange(client: Any, requests: bytes) -> bytes:
    client.send(requests + MARKER)
    return b"".join(read_to_marker(client))


def check_no_errors(name: str, server: Any) -> None:
    if errors := server.info("errorstats"):
        raise WorkloadError(f"{name} replied with errors: {errors}")


def compile_template(text: str, servers: dict[str, Any]) -> Template:
    return Template(text, lambda key: next(iter(servers.values())).ask("DUMP", key))


def form_cluster(nodes: list[Any], ranges_per_node: int) -> None:
    ranges = len(nodes) * ranges_per_node
    for index, node in enumerate(nodes):
        node.ask("CLUSTER", "SET-CONFIG-EPOCH", index + 1)
        node.ask("CLUSTER", "ADDSLOTSRANGE", *(slot for each in range(index, ranges, len(nodes))
                                               for slot in (16384 * each // ranges, 16384 * (each + 1) // ranges - 1)))
    for node in nodes[1:]:
        nodes[0].ask("CLUSTER", "MEET", node.host, node.port)


@contextlib.contextmanager
def start_suite(suite: Suite, binaries: dict[str, str]) -> Iterator[dict[str, Any]]:
    """Yields a server with the suite's data for each name in `binaries`."""
    options = {"appendonly": "no", "cluster-enabled": "yes" if suite.shards else "no", "repl-diskless-sync-delay": "0", **suite.config}
    with contextlib.ExitStack() as cleanup:
        def launch(binary: str) -> Any:
            server = Server(binary, **options)
            if suite.nodes_conf:
                (server.folder / "nodes.conf").write_text(suite.nodes_conf)
            server.launch()
            cleanup.callback(server.stop)
            cleanup.callback(server.kill)
            return server

        groups = {name: [launch(binary) for _ in range(max(suite.shards, 1) + suite.replica)] for name, binary in binaries.items()}
        for nodes in groups.values():
            for node in nodes:
                node.wait_ready()
            if suite.shards:
                form_cluster(nodes, suite.slot_ranges)
            if suite.replica:
                nodes[1].ask("REPLICAOF", nodes[0].host, nodes[0].port)
        servers = {name: nodes[0] for name, nodes in groups.items()}
        for server in servers.values():
            if suite.shards:
                wait_until(lambda: {"cluster_state:ok", "cluster_slots_ok:16384"} <= set(server.ask_text("CLUSTER", "INFO").split()),
                           30, "the cluster to form")
            if suite.replica:
                with server.connect() as client:
                    wait_until(lambda: client.ask("SET", "synced", 1) and client.ask("WAIT", 1, 100), 30, "the replica to sync")
            server.ask("CONFIG", "RESETSTAT")
        for item in suite.data:
            count, text = (1, item) if isinstance(item, str) else item
            requests = compile_template(text, servers).render(count)
            step = 1 + 100_000 // len(requests[0])
            for name, server in servers.items():
                with server.connect() as client:
                    for first in range(0, count, step):
                        exchange(client, b"".join(requests[first:first + step]))
        for name, server in servers.items():
            check_no_errors(name, server)
        yield servers


class Wave(NamedTuple):
    reset: bytes
    others: list[bytes]
    pipelines: list[bytes]


class Clients:
    """The connections of one workload to one server."""

    def __init__(self, workload: Workload, server: Any, cleanup: contextlib.ExitStack) -> None:
        self.workload, self.server = workload, server

        def connect(count: int, hello: str) -> list[Any]:
            clients = []
            for requests in compile_template(hello or "PING", {"": server}).render(count):
                clients.append(cleanup.enter_context(server.connect()))
                clients[-1].send(requests)
                if len(clients) % 100 == 0:
                    wait_idle(server)  # Stays within the listen backlog.
            for client in clients:
                receive(client)
            return clients

        self.clients = connect(workload.clients, workload.hello)
        self.others = connect(workload.others, workload.others_hello)
        self.by_descriptor = {client.socket.fileno(): client for client in self.clients + self.others}
        self.readable = cleanup.enter_context(select.epoll())
        for descriptor in self.by_descriptor:
            self.readable.register(descriptor, select.EPOLLIN)
        self.drain()

    def drain(self) -> list[bytes]:
        """Reads everything that the server still has to send."""
        parts: list[bytes] = []
        while True:
            wait_idle(self.server)
            ready = self.readable.poll(0)
            if not ready:
                return parts
            parts += [receive(self.by_descriptor[descriptor]) for descriptor, _ in sorted(ready)]

    def scan(self, request: bytes) -> list[bytes]:
        parts, cursor = [], b"0"
        while True:
            reply = exchange(self.clients[0], request.replace(b"$1\r\n0\r\n", b"$%d\r\n%s\r\n" % (len(cursor), cursor), 1))
            if reply.startswith(b"-"):
                raise WorkloadError(reply.splitlines()[0].decode())
            _, _, cursor, _, elements = reply.split(b"\r\n", 4)
            parts.append(elements.removesuffix(MARKER_REPLY))
            if cursor == b"0":
                return parts

    def send(self, wave: Wave) -> list[bytes]:
        """Runs the measured part of a wave, and returns what the clients received."""
        mode = self.workload.mode
        if mode is Mode.SCAN:
            return self.scan(wave.pipelines[0])
        if self.workload.others_send:
            for client, requests in zip(self.others, wave.others):
                client.send(requests)
            wait_idle(self.server)
        clients = [Connection(self.server.port) for _ in wave.pipelines] if mode is Mode.CONNECT else self.clients[:len(wave.pipelines)]
        for client, requests in zip(clients, wave.pipelines):
            client.send(requests)
        parts = []
        for client in clients:
            parts += [client.read_reply()] if mode is Mode.UNPIPELINED else read_to_marker(client)
            if mode is Mode.CONNECT:
                client.close()
        if mode is Mode.EXPIRE:
            wait_until(lambda: clients[0].ask("DBSIZE") == 0, 30, "all keys to expire")
        return parts + self.drain() if self.others else parts

    def measure(self, waves: list[Wave]) -> int:
        """Returns the nanoseconds of server CPU time that the waves took."""
        total = -cpu_ns(self.server)
        for wave in waves:
            if wave.reset:
                total += cpu_ns(self.server)
                exchange(self.clients[0], wave.reset)
                total -= cpu_ns(self.server)
            self.send(wave)
        return total + cpu_ns(self.server)


class Run:
    """One workload on all servers. Every server receives the same requests."""

    def __init__(self, workload: Workload, servers: dict[str, Any], cleanup: contextlib.ExitStack) -> None:
        self.workload, self.servers = workload, servers
        self.operation, self.reset, self.others = (compile_template(text, servers)
                                                   for text in (workload.operation, workload.reset, workload.others_send))
        for server in servers.values():
            if workload.counter or server.info("errorstats"):
                server.ask("CONFIG", "RESETSTAT")
        self.clients = {name: Clients(workload, server, cleanup) for name, server in servers.items()}

    def render(self, count: int) -> list[Wave]:
        clients, depth = self.workload.clients, self.workload.pipeline
        marker = b"" if self.workload.mode in (Mode.UNPIPELINED, Mode.SCAN) else MARKER
        operations = self.operation.render(count * clients * depth)
        pipelines = [b"".join([*operations[first:first + depth], marker]) for first in range(0, len(operations), depth)]
        return [Wave(reset, self.others.render(self.workload.others), pipelines[index * clients:(index + 1) * clients])
                for index, reset in enumerate(self.reset.render(count))]

    def compare_replies(self) -> bytes:
        """Checks that the servers answer one client's pipeline alike, and returns the first server's replies."""
        wave, = self.render(1)
        replies = {}
        for name, clients in self.clients.items():
            exchange(clients.clients[0], wave.reset)
            replies[name] = b"".join(clients.send(wave._replace(pipelines=wave.pipelines[:1])))
        (first, expected), *rest = replies.items()
        for name, reply in rest:
            if reply == expected or self.workload.same is Same.NOTHING:
                continue
            if reply.count(b"\n") != expected.count(b"\n") or (
                    self.workload.same is Same.LINES and sorted(reply.split(b"\n")) != sorted(expected.split(b"\n"))):
                raise WorkloadError(f"the replies differ: {first} sent {expected[:150]!r}, and {name} sent {reply[:150]!r}")
        return expected

    def warm_up(self, seconds: float) -> int:
        """Returns how many waves take about `seconds` of CPU time on an average server, including the driver's share."""
        def spent() -> float:
            return (time.process_time() + sum(map(cpu_ns, self.servers.values())) / 1e9) / len(self.servers)

        count = 1
        while True:
            start = spent()
            self.sample(count, 0)
            took = spent() - start
            if took >= seconds / 3:
                return max(1, round(count * seconds / took))
            count *= 3

    def sample(self, count: int, round_number: int) -> dict[str, float]:
        """Returns each server's microseconds per operation over `count` waves. The order of the servers rotates with the round."""
        waves, names = self.render(count), list(self.servers)
        first = round_number % len(names)
        operations = count * self.workload.clients * self.workload.pipeline
        return {name: self.clients[name].measure(waves) / operations / 1000 for name in names[first:] + names[:first]}

    def check_outcome(self) -> None:
        counter = self.workload.counter
        for name, server in self.servers.items():
            if counter != "total_error_replies":
                check_no_errors(name, server)
            if counter and server.info("stats")[counter] == "0":
                raise WorkloadError(f"{counter} did not increase on {name}")
        sizes = {name: server.ask("DBSIZE") for name, server in self.servers.items()}
        if counter != "evicted_keys" and len(set(sizes.values())) > 1:
            raise WorkloadError(f"the numbers of keys differ: {sizes}")
