"""Rate-limited writers and readers that record what they see in a History.

Each client stays with one node and ignores redirections. All data nodes of a shard have clients, so a deposed primary keeps
getting requests while its replacement gets them too. In a group, whose replicas answer reads, a client sends requests
only after ROLE has named a primary on its connection, as Sentinel clients do. Every later reply must then be valid.
"""

import contextlib
import datetime
import functools
import random
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor

from history import History
from testbed import Connection, Server, parse_reply, request_bytes
from testbed.resp import Closed

SCRIPT = "local n for _, token in ipairs(ARGV) do n = redis.call('APPEND', KEYS[1], token) end return n"
WAIT_TIMEOUT_MS = 500
RETRY_SECONDS = 0.1
MAX_CLIENTS = 64
# Any other error fails the run, because it could mean that one kind of write is never tested.
EXPECTED_ERRORS = (b"MOVED", b"CLUSTERDOWN", b"TRYAGAIN", b"LOADING", b"MASTERDOWN", b"READONLY", b"NOREPLICAS", b"MISCONF",
                   b"EXECABORT", b"UNBLOCKED", b"WAIT cannot be used with replica")

# Sends one request, and returns whether the node served it.
Operation = Callable[[Connection, random.Random], bool]


def timestamp() -> str:
    """Returns the time of day as the servers log it."""
    return datetime.datetime.now().time().isoformat("milliseconds")


def receive(connection: Connection) -> bytes:
    reply: bytes = connection.read_reply()
    if reply.startswith(b"-") and not any(error in reply for error in EXPECTED_ERRORS):
        raise AssertionError(f"A client got an unexpected error: {reply!r}")
    return reply


def is_success(reply: bytes) -> bool:
    """Returns whether this is the result of APPEND, or of an EXEC in which every APPEND succeeded."""
    kind, payload = parse_reply(reply)
    return bool(kind == ":" or kind == "*" and payload and all(each == ":" for each, _ in payload))


def make_write(kind: str, history: History) -> list[tuple[bytes, list[bytes]]]:
    """Returns commands, each with the tokens that a successful reply to it acknowledges."""
    tokens = history.new_tokens(1 if kind == "single" else 4, atomic=kind in ("MULTI", "script"))
    if kind == "script":
        return [(request_bytes("EVAL", SCRIPT, 1, history.key, *tokens), tokens)]
    appends = [(request_bytes("APPEND", history.key, token), [token]) for token in tokens]
    if kind == "MULTI":
        queued: list[tuple[bytes, list[bytes]]] = [(command, []) for command, _ in appends]
        return [(request_bytes("MULTI"), []), *queued, (request_bytes("EXEC"), tokens)]
    return appends


class Workload:
    """Runs clients until its `with` block ends. With `uses_wait`, a write counts only if WAIT 1 confirms it."""

    def __init__(self, seed: int, uses_wait: bool, checks_role: bool) -> None:
        self._checks_role = checks_role
        self._random = random.Random(seed)
        self._uses_wait = uses_wait
        self._stop = threading.Event()
        self._pool = ThreadPoolExecutor(MAX_CLIENTS)
        self._clients: list[Future[None]] = []
        self._without_writers: Server | None = None

    def __enter__(self) -> "Workload":
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._pool.shutdown()
        for client in self._clients:
            client.result()

    def add_clients(self, server: Server, history: History, writers: int, interval: float) -> None:
        """Starts the writers and one reader. Each pauses for an average of `interval` seconds between requests."""
        for operation in [self._write] * writers + [self._read]:
            self.add_client(server, functools.partial(operation, server, history), interval, writes=operation == self._write)

    def add_client(self, server: Server, operation: Operation, interval: float, writes: bool) -> None:
        assert len(self._clients) < MAX_CLIENTS
        rng = random.Random(self._random.random())
        self._clients.append(self._pool.submit(self._run, operation, server, rng, interval, writes))

    @contextlib.contextmanager
    def without_writers(self, server: Server | None) -> Iterator[None]:
        """Suspends the writers of this node, if one is given."""
        self._without_writers = server
        try:
            yield
        finally:
            self._without_writers = None

    def _run(self, operation: Operation, server: Server, rng: random.Random, interval: float, writes: bool) -> None:
        while not self._stop.is_set():
            try:
                # The connection's timeout is longer than any fault, so that late acknowledgements are recorded too.
                with server.connect() as connection:
                    while self._checks_role and b"\r\nmaster\r\n" not in connection.request("ROLE"):
                        if self._stop.wait(rng.uniform(0, 2 * RETRY_SECONDS)):
                            return
                    while not self._stop.is_set():
                        served = not (writes and server is self._without_writers) and operation(connection, rng)
                        self._stop.wait(rng.uniform(0, 2 * interval) + (0 if served else RETRY_SECONDS))
            except (OSError, Closed):
                self._stop.wait(RETRY_SECONDS)

    def _write(self, server: Server, history: History, connection: Connection, rng: random.Random) -> bool:
        kind = rng.choice(("single", "pipeline", "MULTI", "script"))
        commands = make_write(kind, history)
        connection.send(b"".join(command for command, _ in commands))
        succeeded: list[bytes] = []
        confirmed = not self._uses_wait
        try:
            for _, tokens in commands:
                if is_success(receive(connection)):
                    succeeded += tokens
            if succeeded and self._uses_wait:
                connection.send(request_bytes("WAIT", 1, WAIT_TIMEOUT_MS))
                confirmed = receive(connection) == b":1\r\n"
        finally:
            # If the connection breaks in the middle of a pipeline, the replies received so far still count.
            if succeeded and confirmed:
                history.record_acknowledged(succeeded, f"{kind}, acknowledged by {server.host} at {timestamp()}")
        return bool(succeeded)

    def _read(self, server: Server, history: History, connection: Connection, rng: random.Random) -> bool:
        connection.send(request_bytes("GET", history.key))
        kind, value = parse_reply(receive(connection))
        if kind != "$":
            return False
        history.record_read(value or b"")
        return True
