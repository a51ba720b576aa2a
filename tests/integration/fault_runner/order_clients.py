"""The requests whose order is checked by order.py, and what each reply shows about the data.

A replaced primary holds its reply to any write, and to any read of a key that such a write has changed. To reach the
replies that it can still send, some clients never change data, and each node has cold keys that only its own clients
create. Requests for the new primary's cold keys then find nothing uncommitted at the old one.
"""

import itertools
import random
import time
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from testbed import Connection, Server, parse_reply, request_bytes

from .nodes import Node
from .order import Anomaly, Append, KeyCount, Length, Status, Step, Tail, Transaction, find_anomalies
from .topology import timestamp
from .workload import Client, receive

HOT_KEYS = 2
COLD_KEYS_PER_NODE = 12
TAIL_LENGTH = 3
# ARGV holds commands, each preceded by its number of words.
RUN_COMMANDS = ("local replies, at = {}, 1 while ARGV[at] do local last = at + ARGV[at] "
                "replies[#replies + 1] = redis.call(unpack(ARGV, at + 1, last)) at = last + 1 end return replies")
Words = Sequence[str | int]


class Command(NamedTuple):
    words: Words
    interpret: Callable[[Any], list[Step]]  # Converts the reply's payload.
    attempts: Sequence[Step] = ()  # What the command may have done if there is no reply.


def exists(key: str, found: bool) -> Length:
    return Length(key, 1, None) if found else Length(key, 0, 0)


def length(key: str) -> Command:
    return Command(("LLEN", key), lambda count: [Length(key, count, count)])


def tail(key: str) -> Command:
    def interpret(items: Any) -> list[Step]:
        steps: list[Step] = [Length(key, len(items), len(items) if len(items) < TAIL_LENGTH else None)]
        return [*steps, Tail(key, [token for _, token in items])] if items else steps

    return Command(("LRANGE", key, -TAIL_LENGTH, -1), interpret)


def exchange(connection: Connection, requests: Sequence[Words]) -> list[bytes]:
    connection.send(b"".join(request_bytes(*words) for words in requests))
    return [receive(connection) for _ in requests]


class ShardHistory:
    """The transactions on one set of keys. Any thread may record them, but `check` requires that recording has ended."""

    def __init__(self, prefix: str, counts_keys: bool) -> None:
        """`counts_keys` requires that the keys stay in their shard, and that its number of other keys is constant."""
        self.transactions: list[Transaction] = []
        self._prefix = prefix
        self._counts_keys = counts_keys
        self._hot = [f"{prefix}hot{number}" for number in range(HOT_KEYS)]
        self._cold: dict[Server, list[str]] = {}
        self.keys = list(self._hot)
        self._tokens = itertools.count()
        self._began = time.monotonic()

    def clients(self, nodes: Sequence[Node], interval: float, is_affected: bool) -> list[Client]:
        """Gives each kind of request its own connection to each node of an affected shard, so that none blocks another."""
        self._cold = self._cold | {node: [f"{self._prefix}cold{node.number}.{number}" for number in range(COLD_KEYS_PER_NODE)] for node in nodes}
        self.keys = [*self._hot, *itertools.chain(*self._cold.values())]
        writers = [self._write, self._write, self._watch]
        others = [self._read, self._read_cold, self._write_if_present] + [self._read_keyless] * self._counts_keys

        def mixed(server: Server, connection: Connection, rng: random.Random) -> bool:
            return rng.choice(writers + others)(server, connection, rng)

        return [Client(node, operation, interval, writes=operation in writers)
                for node in nodes for operation in (writers + others if is_affected else [mixed])]

    def check(self, primary: Server) -> list[Anomaly]:
        """Reads the final data from `primary`. Raises AssertionError if that node refuses."""
        with primary.connect() as connection:
            exchange(connection, [("MULTI",), ("DBSIZE",), *(("LRANGE", key, 0, -1) for key in self.keys)])
            (_, size), *lists = connection.ask("EXEC")
        final = {key: [token for _, token in items] for key, (_, items) in zip(self.keys, lists) if items}
        return find_anomalies(self.transactions, final, size - len(final))

    def _append(self, key: str, name: str = "RPUSH") -> Command:
        append = Append(key, b"t%d" % next(self._tokens))
        return Command((name, key, append.token.decode()),
                       lambda count: [append, Length(key, count, count)] if count or name == "RPUSH" else [exists(key, False)], [append])

    def _any_append(self, server: Server, rng: random.Random) -> Command:
        return self._append(rng.choice(rng.choice((self._hot, self._cold[server]))))

    def _cold_key_of_partner(self, server: Server, rng: random.Random) -> str:
        return rng.choice([key for owner, keys in self._cold.items() if owner is not server for key in keys])

    def _any_read(self, rng: random.Random, key: str = "") -> Command:
        key = key or rng.choice(rng.choice((self._hot, self.keys)))
        return rng.choice((length(key), tail(key), Command(("EXISTS", key), lambda found: [exists(key, found)])))

    def _execute(self, server: Server, connection: Connection, form: str, commands: Sequence[Command],
                 if_executed: Sequence[Step] = (), if_aborted: Sequence[Step] = ()) -> Transaction:
        """Sends the commands as one transaction, and records it even if the connection breaks."""
        requests = [command.words for command in commands]
        text = f"{timestamp()} at {server}, {form}: " + "; ".join(" ".join(map(str, words)) for words in requests)
        if form == "script":
            requests = [("EVAL", RUN_COMMANDS, len(requests), *(words[1] for words in requests),
                         *(word for words in requests for word in (len(words), *words)))]
        elif form == "keyless":
            requests = [("ROLE",), *requests, ("ROLE",)]
        elif form != "single":
            requests = [("MULTI",), *requests, ("EXEC",)]
        start = time.monotonic() - self._began
        attempts = [*if_executed, *(step for command in commands for step in command.attempts)]
        transaction = Transaction(text, start, start, attempts, Status.UNKNOWN)
        self.transactions.append(transaction)
        try:
            replies = exchange(connection, requests)
        finally:
            transaction.end = time.monotonic() - self._began
        reply = replies[1 if form == "keyless" else -1]
        transaction.description += f" -> {reply[:200]!r}"
        kind, payload = parse_reply(reply)
        # A replica answers keyless reads too, but the guarantee does not cover them.
        if kind == "-" or form == "keyless" and not all(b"\r\nmaster\r\n" in role for role in replies[::2]):
            transaction.status = Status.REFUSED
        elif payload is None:
            transaction.status, transaction.steps = Status.OK, if_aborted
        else:
            results = [(kind, payload)] if form in ("single", "keyless") else payload
            if all(each != "-" for each, _ in results):
                seen = (command.interpret(result) for command, (_, result) in zip(commands, results, strict=True))
                transaction.status, transaction.steps = Status.OK, [*if_executed, *itertools.chain(*seen)]
        return transaction

    def _serves(self, server: Server, connection: Connection, form: str, *commands: Command) -> bool:
        return self._execute(server, connection, form, commands).status is Status.OK

    def _write(self, server: Server, connection: Connection, rng: random.Random) -> bool:
        form = rng.choice(("single", "MULTI", "script"))
        commands = [self._any_append(server, rng)]
        if form != "single":
            commands += [self._any_append(server, rng), self._any_read(rng)]
        return self._serves(server, connection, form, *rng.sample(commands, len(commands)))

    def _read(self, server: Server, connection: Connection, rng: random.Random) -> bool:
        form = rng.choice(("single", "MULTI", "script"))
        return self._serves(server, connection, form, *(self._any_read(rng) for _ in range(1 if form == "single" else 3)))

    def _read_cold(self, server: Server, connection: Connection, rng: random.Random) -> bool:
        return self._serves(server, connection, rng.choice(("single", "MULTI")), self._any_read(rng, self._cold_key_of_partner(server, rng)))

    def _write_if_present(self, server: Server, connection: Connection, rng: random.Random) -> bool:
        """Like DEL, these writes change nothing if the key is missing. Unlike DEL, they keep the list's history."""
        key = self._cold_key_of_partner(server, rng)
        expire = Command(("EXPIRE", key, 86400), lambda found: [exists(key, found)])
        return self._serves(server, connection, rng.choice(("single", "MULTI")), rng.choice((self._append(key, "RPUSHX"), expire)))

    def _read_keyless(self, server: Server, connection: Connection, rng: random.Random) -> bool:
        def listed(items: Any, is_complete: bool = True) -> list[Step]:
            found = {name.decode() for _, name in items}
            return [exists(key, key in found) for key in self.keys if is_complete or key in found]

        return self._serves(server, connection, "keyless", rng.choice((
            Command(("DBSIZE",), lambda count: [KeyCount(count)]),
            Command(("KEYS", self._prefix + "*"), listed),
            Command(("EVAL", "return redis.call('KEYS', ARGV[1])", 0, self._prefix + "*"), listed),
            Command(("SCAN", 0, "MATCH", self._prefix + "*", "COUNT", 10_000), lambda reply: listed(reply[1][1], reply[0][1] == b"0")))))

    def _watch(self, server: Server, connection: Connection, rng: random.Random) -> bool:
        """An EXEC that runs shows that the key is as it was after WATCH. An abort shows that it has grown since before."""
        key = rng.choice(self._hot)
        before = self._execute(server, connection, "single", [length(key)])
        if before.status is not Status.OK or exchange(connection, [("WATCH", key)]) != [b"+OK\r\n"]:
            return False
        after = self._execute(server, connection, "single", [length(key)])
        if after.status is not Status.OK:
            exchange(connection, [("UNWATCH",)])
            return False
        time.sleep(rng.uniform(0, 0.08))  # This gives the writers a chance to change the key.
        grown = [Length(key, step.low + 1, None) for step in before.steps if isinstance(step, Length)]
        command = rng.choice((self._any_append(server, rng), self._any_read(rng)))
        return self._execute(server, connection, f"MULTI after WATCH {key}", [command], after.steps, grown).status is Status.OK
