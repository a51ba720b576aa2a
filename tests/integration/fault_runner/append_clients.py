"""The requests that history.py checks, which append unique tokens to strings and read them."""

import collections
import math
import random
import time
from collections.abc import Sequence

from testbed import Connection, parse_reply, request_bytes

from .history import TOKEN, History
from .nodes import Node
from .topology import Topology
from .verdicts import SHORTEST_OUTAGE, Write
from .workload import PROBE_TIMEOUT, receive

SCRIPT = "local n for _, token in ipairs(ARGV) do n = redis.call('APPEND', KEYS[1], token) end return n"
WAIT_TIMEOUT_MS = 500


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


class Appends:
    """The strings of a set of hash tags. Each step writes to new keys, and the earlier ones are still checked."""

    def __init__(self, topology: Topology, tags: Sequence[str]) -> None:
        self.tags = tags
        self.histories: dict[str, list[History]] = collections.defaultdict(list)  # By tag.
        self.writes: list[Write] = []  # The acknowledged requests of this step.
        self.current: list[History] = []
        self._topology = topology

    def begin_step(self, number: int, keys_per_tag: int) -> None:
        self.writes, self.current = [], []
        for tag in self.tags:
            for index in range(keys_per_tag):
                self.current.append(History(f"{tag}step{number}.{index}"))
                self.histories[tag].append(self.current[-1])

    def serving_node(self, since: float) -> Node | None:
        """Returns the node that has acknowledged several writes just now, provided that no other has."""
        since = max(since, time.monotonic() - 3 * SHORTEST_OUTAGE)
        recent = [write.node for write in self.writes if write.acknowledged > since]
        return next((node for node in self._topology.nodes if {node.number} == set(recent) and len(recent) > 1), None)

    def snapshot_time(self, dump: bytes) -> float:
        """Returns a time such that the RDB file was saved after all writes that were acknowledged by then."""
        present = set(TOKEN.findall(dump))
        return max((history.acknowledged[token].sent for history in self.current for token in present if token in history.acknowledged),
                   default=-math.inf)

    def write_one(self, node: Node, connection: Connection, rng: random.Random) -> bool:
        return self._write(node, connection, rng.choice(self.current), "single")

    def write_any(self, node: Node, connection: Connection, rng: random.Random) -> bool:
        return self._write(node, connection, rng.choice(self.current), rng.choice(("single", "pipeline", "MULTI", "script")))

    def read(self, node: Node, connection: Connection, rng: random.Random) -> bool:
        history = rng.choice(self.current)
        connection.send(request_bytes("GET", history.key))
        kind, value = parse_reply(receive(connection))
        if kind == "$":
            history.record_read(value or b"")
        return bool(kind == "$")

    def _write(self, node: Node, connection: Connection, history: History, kind: str) -> bool:
        commands, sent = make_write(kind, history), time.monotonic()
        connection.send(b"".join(command for command, _ in commands))
        succeeded: list[bytes] = []
        confirmed = not self._topology.deployment.uses_wait
        try:
            for command, tokens in commands:
                reply = receive(connection)
                if reply.startswith(b"-ASK") and kind == "single":
                    node = self._topology.node_at(reply.split()[2].decode())
                    with node.connect(PROBE_TIMEOUT) as redirected:
                        redirected.request("ASKING")
                        redirected.send(command)
                        reply = receive(redirected)
                if is_success(reply):
                    succeeded += tokens
            if succeeded and not confirmed:
                connection.send(request_bytes("WAIT", 1, WAIT_TIMEOUT_MS))
                confirmed = receive(connection) == b":1\r\n"
        finally:
            # If the connection breaks in the middle of a pipeline, the replies received so far still count.
            if succeeded and confirmed:
                write = Write(node.number, sent, time.monotonic())
                history.record_acknowledged(succeeded, write)
                self.writes.append(write)
        return bool(succeeded)
