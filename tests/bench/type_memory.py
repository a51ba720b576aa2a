#!/usr/bin/python3
"""Compares the memory of many shapes of data in Skein and in other servers.

Each shape is loaded into a new process of each server. The script prints the growth of resident memory per key, Skein's ratio to the
smallest peer, and Skein's used_memory per key. It exits with 1 if a ratio exceeds its goal.

  type_memory.py --peer valkey-server --peer redis-server       all shapes of the table
  type_memory.py --peer valkey-server list tracked              the shapes whose names contain one of these words
  type_memory.py --peer valkey-server --applications            the sixteen shapes of application_shapes.py
  type_memory.py --peer valkey-server --sweep set,hash --counts 129,513 --sizes 16,20
"""

import argparse
import pathlib
import random
import re
import statistics
import subprocess
import sys
from typing import Callable, NamedTuple

import application_shapes
from bench_servers import CLIENT_CORE, start

from testbed import request_bytes


class Shape(NamedTuple):
    kind: str
    collections: int
    elements: int  # The number of elements in each collection.
    size: int  # The size of an element in bytes.


def text(number, size):
    """Returns `size` pseudo-random hex digits derived from the number."""
    digits = b"%016x" % (number * 0x9E3779B97F4A7C15 % 2**64)
    return (digits * (size // 16 + 1))[:size]


def score():
    return random.getrandbits(24)


# Maps each kind to the command that adds elements and a function that returns the arguments for one element.
ADD = {
    "string": ("SET", lambda number, size: (text(number, size),)),
    "expiring": ("SET", lambda number, size: (text(number, size), "EX", 9000)),
    "counter": ("SET", lambda number, size: (number,)),
    "appended": ("APPEND", lambda number, size: (text(number, size),)),
    "hyperloglog": ("PFADD", lambda number, size: (number,)),
    "record": ("HSET", lambda number, size: (b"f%d" % (number % 10), text(number, size))),
    "index": ("HSET", lambda number, size: (text(number, size), text(~number, size))),
    "hash": ("HSET", lambda number, size: (b"f%d" % (number % 10000), text(number, size))),
    "set": ("SADD", lambda number, size: (text(number, size),)),
    "intset": ("SADD", lambda number, size: (number,)),
    "zset": ("ZADD", lambda number, size: (score(), text(number, size))),
    "zset-in-order": ("ZADD", lambda number, size: (number, text(number, size))),
    "list": ("RPUSH", lambda number, size: (text(number, size),)),
    "stream": ("XADD", lambda number, size: ("*", "f0", text(number, size), "f1", text(~number, size), "f2", text(number + 7, size))),
}


def numbers_of(shape):
    """All collections have the same elements, because building the requests would otherwise take most of the time."""
    return range(100_000, 100_000 + shape.elements)


def for_all_keys(shape, commands, prefix=b"key"):
    """Returns requests that run the commands on every key. The key is inserted after each command's name."""
    first = b"%s:%012d" % (prefix, 0)
    parts = b"".join(request_bytes(name, first, *rest) for name, *rest in commands).split(first)
    return [(b"%s:%012d" % (prefix, key)).join(parts) for key in range(shape.collections)]


def requests(shape, batch, prefix):
    command, words_of = ADD[shape.kind]
    if shape.kind == "stream":
        batch = 1
    for first in range(0, shape.elements, batch):
        words = (word for number in numbers_of(shape)[first:first + batch] for word in words_of(number, shape.size))
        yield from for_all_keys(shape, [[command, *words]], prefix)


def send(server, data):
    done = subprocess.run(["taskset", "-c", CLIENT_CORE, "redis-cli", "-p", str(server.port), "--pipe"], input=data, capture_output=True, check=False)
    if b"errors: 0," not in done.stdout:
        raise SystemExit((done.stdout + done.stderr)[-1000:].decode())


def fill(server, shape, batch, prefix=b"key"):
    send(server, b"".join(requests(shape, batch, prefix)))


def scaled(shape, scale):
    if shape.collections < 1000:
        return shape._replace(elements=round(shape.elements * scale))
    return shape._replace(collections=round(shape.collections * scale))


def each_key(*commands, rounds=1):
    return lambda shape: for_all_keys(shape, commands) * rounds


def overwrite_randomly(shape):
    for _ in range(3 * shape.collections):
        yield request_bytes("SET", b"key:%012d" % random.randrange(shape.collections), b"x" * random.randint(15_000, 64_000))


def remove_half(command):
    def step(shape):
        members = [text(number, shape.size) for number in random.sample(numbers_of(shape), shape.elements // 2)]
        return for_all_keys(shape, [[command, *members[first:first + 100]] for first in range(0, len(members), 100)])
    return step


def track(shape):
    yield request_bytes("CLIENT", "TRACKING", "ON")
    yield from each_key(["EXISTS"])(shape)


class Row(NamedTuple):
    name: str
    shape: Shape
    then: Callable = lambda shape: []  # Returns the requests that follow the loading.
    batch: int = 100  # The number of elements that one command adds. All collections grow side by side.
    goal: float = 1.15  # The limit for Skein's resident memory, relative to the smallest peer's.


def sized(kind, elements, size, **options):
    """Returns a row with enough keys for a steady figure, but few enough to load in about a second."""
    total = min(600_000 if kind == "list" and elements >= 100 else 150_000, (40_000_000 if size > 10_000 else 20_000_000) // size)
    return Row(f"{kind}, {elements:,} x {size:,} B", Shape(kind, max(1, total // elements), elements, size), **options)


JOB_RECORD = ["name", "send-email", "data", text(1, 150), "opts", text(2, 60), "timestamp", 1798761600000, "delay", 0, "priority", 0,
              "processedOn", 1798761600100, "finishedOn", 1798761600200, "returnvalue", "null", "ats", 1, "atm", 1]
ROWS = [
    *(sized("string", 1, size) for size in (9, 16, 30, 100, 240, 300, 1000, 4000)),
    *(sized("string", 1, size, goal=1.03) for size in (15_000, 20_000, 33_000, 50_000, 64_000, 200_000)),
    sized("expiring", 1, 16),
    sized("counter", 1, 8),
    sized("appended", 10, 100, batch=1),
    sized("hyperloglog", 20, 8),
    Row("string, 15 to 64 kB after churn", Shape("string", 1500, 1, 20_000), overwrite_randomly, goal=1.03),
    Row("string, 4,000 B then 2,100 B", Shape("string", 10_000, 1, 4000), each_key(["SET", b"x" * 2100]), goal=1.25),
    Row("string, 200 B then 110 B", Shape("string", 100_000, 1, 200), each_key(["SET", b"x" * 110]), goal=1.25),
    # Members of large sets pay for the allocator's 16-byte steps.
    *(sized(kind, elements, size, goal=1.25 if kind == "set" else 1.15) for kind in ("list", "hash", "set", "zset")
      for elements, size in ((3, 16), (100, 40), (3, 100), (1000, 10), (1000, 20), (1000, 36), (1000, 300))),
    *(sized(kind, 10, 20_000, goal=1.03) for kind in ("list", "hash", "set", "zset")),
    *(sized(kind, 150_000, 16) for kind in ("list", "index", "set", "zset")),
    sized("list", 20, 50, batch=1),
    Row("list, capped at 100 x 100 B", Shape("list", 1500, 100, 100), each_key(["LPUSH", b"x" * 100], ["LTRIM", 0, 99], rounds=130)),
    Row("list, trimmed from 100 to 10 x 50 B", Shape("list", 5000, 100, 50), each_key(["LTRIM", 0, 9])),
    Row("hash, job record of 11 fields", Shape("record", 30_000, 0, 0), each_key(["HSET", *JOB_RECORD]), goal=0.75),
    Row("hash, 10 x 16 B with a field TTL", Shape("record", 20_000, 10, 16), each_key(["HEXPIRE", 9000, "FIELDS", 1, "f0"])),
    Row("hash, 10 x 100 B with a field TTL", Shape("record", 10_000, 10, 100), each_key(["HEXPIRE", 9000, "FIELDS", 1, "f0"])),
    Row("set, half of 100 x 40 B removed", Shape("set", 2000, 100, 40), remove_half("SREM")),
    Row("zset, half of 150,000 x 16 B removed", Shape("zset", 1, 150_000, 16), remove_half("ZREM")),
    sized("intset", 10, 8),
    sized("intset", 1000, 8),
    *(Row(f"stream, {entries:,} x 3 x {size:,} B", Shape("stream", keys, entries, size), goal=1.25)
      for keys, entries, size in ((10_000, 3, 16), (1000, 60, 16), (10, 10_000, 16), (1, 2000, 6000))),
    Row("stream, 100 pending entries", Shape("stream", 500, 100, 16),
        lambda shape: (request_bytes("XGROUP", "CREATE", key, "g", 0) + request_bytes("XREADGROUP", "GROUP", "g", "c", "STREAMS", key, ">")
                       for key in (b"key:%012d" % number for number in range(shape.collections)))),
    Row("tracked key", Shape("string", 150_000, 0, 0), track),
]


def memory_of(server):
    """Returns the resident memory without program text and without pages that the allocator is about to return, and used_memory."""
    used = int(server.info("memory")["used_memory"])
    server.ask("MEMORY", "PURGE")
    return 1024 * int(re.search(r"Anonymous:\s+(\d+)", pathlib.Path(f"/proc/{server.pid}/smaps_rollup").read_text())[1]), used


def measure(binary, data, keys, is_tracked=False):
    server = start("peer" if binary else "skein", binary=binary, slowlog_log_slower_than=-1)
    try:
        with server.connect() as client:
            if is_tracked:
                client.ask("CLIENT", "TRACKING", "ON")  # Skein discards the table when the last such client leaves.
            empty = memory_of(server)
            send(server, data)
            return [(after - before) / keys for after, before in zip(memory_of(server), empty)]
    finally:
        server.stop()


def print_row(name, goal, figures):
    """`figures` has the resident memory and used_memory of Skein, and then of each peer."""
    (resident, used), *others = figures
    ratio = resident / min(other[0] for other in others)
    print(f"{name:40}", *(f"{each[0]:13,.0f}" for each in figures), f"{ratio:6.2f} {used:13,.0f}", f"MISSED {goal}" if ratio > goal else "", flush=True)
    return ratio, goal


def report(row, peers):
    random.seed(7)
    data = b"".join([*requests(row.shape, row.batch, b"key"), *row.then(row.shape)])
    return print_row(row.name, row.goal, [measure(binary, data, row.shape.collections, row.then is track) for binary in (None, *peers)])


def report_application(name, peers, scale, seed):
    """Averages three sizes across a doubling, because the peers' tables grow in steps."""
    count, shape = application_shapes.SHAPES[name]
    counts = [max(1, round(count * scale * 2 ** (third / 3))) for third in range(3)]
    data = application_shapes.Data(seed)
    items = [b"".join(request_bytes(*words) for words in shape(data, number)) for number in range(counts[-1])]
    runs = [[measure(binary, b"".join(items[:each]), each) for each in counts] for binary in (None, *peers)]
    return print_row(name, 1.05, [[statistics.mean(column) for column in zip(*run)] for run in runs])


def integers(words):
    return [int(word) for word in words.split(",")]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("words", nargs="*", default=[""], help="run only the shapes whose names contain one of these")
    parser.add_argument("--peer", action="append", required=True, help="the program of another server")
    parser.add_argument("--scale", type=float, default=1, help="multiplies the number of keys")
    parser.add_argument("--applications", action="store_true", help="replaces the table with the shapes that applications store")
    parser.add_argument("--seed", type=int, default=0, help="with --applications, a seed above 0 changes the lengths and field names")
    parser.add_argument("--sweep", help="replaces the table with all counts and sizes of these kinds: " + ",".join(ADD))
    parser.add_argument("--counts", type=integers, default=[1, 10, 100, 513, 10_000], help="the elements of a collection")
    parser.add_argument("--sizes", type=integers, default=[8, 40, 100, 300], help="the bytes of an element")
    args = parser.parse_args()

    rows = [sized(kind, count, size) for kind in args.sweep.split(",") for count in args.counts for size in args.sizes] if args.sweep else ROWS
    rows = [row._replace(shape=row.shape._replace(collections=max(1, round(row.shape.collections * args.scale))))
            for row in rows if any(word in row.name for word in args.words)]
    names = [name for name in application_shapes.SHAPES if any(word in name for word in args.words)]
    if not (names if args.applications else rows):
        parser.error("no shape has such a name")
    print(f"{'Resident bytes per key':40}", *(f"{pathlib.Path(name).name:>13}" for name in ("skein", *args.peer)), " ratio   used_memory")
    if args.applications:
        results = [report_application(name, args.peer, args.scale, args.seed) for name in names]
    else:
        results = [report(row, args.peer) for row in rows]
    print(f"Geometric mean of {len(results)} ratios: {statistics.geometric_mean(ratio for ratio, _ in results):.3f}")
    sys.exit(any(ratio > goal for ratio, goal in results))


if __name__ == "__main__":
    main()
