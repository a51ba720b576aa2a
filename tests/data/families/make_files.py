#!/usr/bin/python3
"""Generates the fixtures in this directory with the Redis and Valkey servers in $SKEIN_FAMILIES. README.md describes them."""

import pathlib
import shutil
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent.parent / "integration"))

from testbed.common_data import LIBRARY, holds_field_expiries, read_all  # noqa: E402
from testbed.families import release  # noqa: E402

NAMES = ("redis-7.2", "redis-7.4", "redis-8.6", "redis-8.8", "valkey-9.0", "valkey-9.1")
YEAR_2100 = 4102444800000
# Collections above these limits use their large encoding.
LIMITS = {"hash_max_listpack_entries": 4, "set_max_listpack_entries": 4, "set_max_intset_entries": 4,
          "zset_max_listpack_entries": 4, "list_max_listpack_size": 4, "stream_node_max_entries": 4}


def is_redis_since(of, *version):
    return not of.is_valkey and of.version >= version


def fill(ask, of):
    ask("SET", "text", "abc" * 30, "PXAT", YEAR_2100)
    ask("SET", "number", -40000)
    ask("FUNCTION", "LOAD", LIBRARY)
    for size, count in (("small", 4), ("large", 9)):
        texts = [number * 1000 if number % 2 else f"text {number}" for number in range(count)]
        pairs = [word for pair in zip(texts, reversed(texts)) for word in pair]
        ask("RPUSH", f"list:{size}", *texts)
        ask("SADD", f"set:{size}", *texts)
        ask("SADD", f"numbers:{size}", *range(count))
        ask("ZADD", f"zset:{size}", *(word for number, text in enumerate(texts) for word in (number / 4, text)))
        ask("HSET", f"hash:{size}", *pairs)
        if holds_field_expiries(of):
            ask("HSET", f"expiring:{size}", *pairs)
            for later, field in zip((70000, 0, 1), texts[1:]):
                ask("HPEXPIREAT", f"expiring:{size}", YEAR_2100 + later, "FIELDS", 1, field)
    if holds_field_expiries(of):
        ask("PEXPIREAT", "expiring:small", YEAR_2100)
    for number in range(1, 7):
        ask("XADD", "stream", f"{number}-1", "field", number)
    for group in ("readers", "others"):
        ask("XGROUP", "CREATE", "stream", group, 0)
        ask("XREADGROUP", "GROUP", group, "one", "COUNT", 4, "STREAMS", "stream", ">")
    if is_redis_since(of, 8, 6):
        for producer, name in (("p", "a"), ("p", "b"), ("q", "a")):
            ask("XADD", "idempotent", "IDMP", producer, name, "*", "field", name)
    if is_redis_since(of, 8, 8):
        ask("XNACK", "stream", "readers", "FAIL", "IDS", 2, "2-1", "3-1")


def write_incremental_aof(ask, of):
    """Runs writes that put commands and options newer than Redis 7.0 into the incremental AOF."""
    ask("INCR", "number")
    ask("HINCRBYFLOAT", "hash:small", "sum", 1.5)
    if holds_field_expiries(of):
        ask("HPEXPIREAT", "hash:large", YEAR_2100, "FIELDS", 1, "text 0")
        ask("HPERSIST", "expiring:large", "FIELDS", 1, "text 2")
    if of.version >= (8, 6):
        ask("HSETEX", "hash:small", "PXAT", YEAR_2100, "FIELDS", 1, "new", "value")
        ask("SET", "number", 5, "IFEQ", -39999)
    if is_redis_since(of, 8, 6):
        for _ in range(2):
            ask("XADD", "idempotent", "IDMP", "p", "c", "*", "field", "c")
        ask("XACKDEL", "stream", "others", "IDS", 1, "1-1")
    if is_redis_since(of, 8, 8):
        ask("XNACK", "stream", "others", "FAIL", "IDS", 1, "4-1")


def describe(server, of):
    found = read_all(server, holds_field_expiries(of))
    return "".join(f"{name.decode()} {found[database, name]!r}\n" for database, name in sorted(found))


def make(of):
    folder = HERE / of.name
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    with of.server(appendonly="yes", appendfsync="always", **LIMITS) as server, server.connect() as client:
        fill(client.ask, of)
        client.ask("BGREWRITEAOF")
        server.wait_rewritten()
        client.ask("SAVE")
        shutil.copy(server.folder / "dump.rdb", folder / "all.rdb")
        (folder / "all.txt").write_text(describe(server, of))
        names = sorted(name for _, name in client.ask("KEYS", "*"))
        (folder / "payloads.txt").write_text("".join(f"{name.decode()} {client.ask('DUMP', name).hex()}\n" for name in names))
        write_incremental_aof(client.ask, of)
        shutil.copytree(server.folder / "appendonlydir", folder / "appendonlydir")
        (folder / "appendonlydir.txt").write_text(describe(server, of))
    if not is_redis_since(of, 8, 8):
        return
    with of.server() as server:
        server.ask("MSET", "a", 1, "b", 2)
        for name in ("vectors:1", "vectors:2"):
            server.ask("VADD", name, "VALUES", 2, 1, 2, "element", "SETATTR", '{"a": 1}')
        server.ask("ARINSERT", "array", "x", 12, 1.5, "a text that is not short")
        server.ask("SAVE")
        shutil.copy(server.folder / "dump.rdb", folder / "unsupported.rdb")


if __name__ == "__main__":
    for each in sys.argv[1:] or NAMES:
        make(release(each))
