"""Datasets of every type and encoding, and reads of them, for measuring copy-on-write while a child process runs."""

import pathlib
from collections.abc import Iterable
from typing import NamedTuple

from .resp import Connection, request_bytes
from .servers import Server
from .waiting import wait_until


class Shape(NamedTuple):
    """Commands are separated by semicolons, and K stands for the key."""

    name: str
    create: str
    reads: str


def repeat(text: str, count: int) -> str:
    return " ".join(text.format(number) for number in range(count))


HASH_READS = "HGET K f1; HGETALL K; HRANDFIELD K 2; HSCAN K 0"
SET_READS = "SISMEMBER K 1; SRANDMEMBER K 2; SSCAN K 0; SINTERCARD 2 K K"
ZSET_READS = "ZSCORE K m1; ZRANK K m2; ZRANGE K 1 3 BYSCORE; ZRANDMEMBER K"
LIST_READS = "LINDEX K 3; LRANGE K -2 -1; LPOS K x"
LONG = "x" * 70  # This is too long for a listpack-encoded hash, set or sorted set.
SHAPES = (
    Shape("integer", "SET K 123456", "GET K; TOUCH K"),
    Shape("string-200B", f"SET K {'x' * 200} EX 100000", "GET K; TTL K; SETNX K v; DUMP K"),
    Shape("string-20kB", "SETRANGE K 20000 x", "GET K; BITCOUNT K"),
    Shape("hyperloglog", f"PFADD K {repeat('{}', 50)}", "PFCOUNT K"),
    Shape("hash-listpack", f"HSET K {repeat('f{} value', 10)}", HASH_READS),
    Shape("hash-wide", f"HSET K {repeat('f{} ' + LONG, 5)}", HASH_READS),
    Shape("hash-table", f"HSET K {repeat('f{} ' + LONG, 33)}", HASH_READS),
    Shape("hash-field-ttl", f"HSET K {repeat('f{} value', 10)}; HEXPIRE K 100000 FIELDS 1 f1", HASH_READS),
    Shape("set-intset", f"SADD K {repeat('{}', 30)}", SET_READS),
    Shape("set-listpack", f"SADD K {repeat('member{}', 10)}", SET_READS),
    Shape("set-table", f"SADD K {repeat('{}' + LONG, 5)}", SET_READS),
    Shape("zset-listpack", f"ZADD K {repeat('{0} m{0}', 20)}", ZSET_READS),
    Shape("zset-tree", f"ZADD K 0 {LONG} {repeat('{0} m{0}', 20)}", ZSET_READS),
    Shape("list-short", f"RPUSH K {repeat('element{}', 10)}", LIST_READS),
    Shape("list-long", f"RPUSH K {repeat(LONG, 150)}", LIST_READS),
    Shape("stream", "XADD K 1 f v; XADD K 2 f v; XGROUP CREATE K g 0", "XRANGE K - +; XINFO STREAM K; XPENDING K g"),
)
BYTES_PER_READ = 2048  # Reading one key per half page reaches nearly every page.
COPY = "for i = ARGV[1], ARGV[2] do redis.call('COPY', KEYS[1], KEYS[1] .. i) end"


def key_of(shape: Shape, number: int | str = "") -> str:
    return f"{{b}}{shape.name}:{number}"  # The hash tag selects slot 3300.


def run_commands(client: Connection, commands: str, keys: Iterable[str]) -> None:
    requests = [request_bytes(*(key if word == "K" else word for word in command.split()))
                for key in keys for command in commands.split(";")]
    for first in range(0, len(requests), 32):
        batch = requests[first:first + 32]
        client.send(b"".join(batch))
        for _ in batch:
            reply = client.read_reply()
            assert not reply.startswith(b"-"), reply


def used_memory(server: Server) -> int:
    return int(server.info("memory")["used_memory"])


def fill(server: Server, shape: Shape, size: int) -> list[str]:
    """Adds about `size` bytes of keys, and returns those to read."""
    with server.connect() as client:
        run_commands(client, shape.create, [key_of(shape)])
        key_size = client.ask("MEMORY", "USAGE", key_of(shape))
        count = size // key_size
        for first in range(0, count, 20_000):
            client.ask("EVAL", COPY, 1, key_of(shape), first, min(first + 20_000, count) - 1)
    return [key_of(shape, number) for number in range(0, count, max(1, BYTES_PER_READ // key_size))]


def wait_for_child(server: Server) -> int:
    """Returns the process ID of the server's child."""
    children = pathlib.Path(f"/proc/{server.pid}/task/{server.pid}/children")
    return int(wait_until(children.read_text, 30, "a child process"))
