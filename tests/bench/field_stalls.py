#!/usr/bin/python3
"""Measures the operations on expiring hash fields whose cost could grow with the size of the hash."""

import statistics
import time

from bench_servers import start

from testbed import Server, wait_until

FIELDS = 1_000_000
FILL = """
for i = ARGV[2], ARGV[3] do redis.call('HSETEX', KEYS[1], 'PX', ARGV[1], 'FIELDS', 1, 'field' .. i, 'value') end
"""


def milliseconds(server: Server, *words: object) -> float:
    """Returns the median round trip of a command."""
    times = []
    with server.connect() as client:
        for _ in range(5):
            started = time.perf_counter()
            client.ask(*words)
            times.append(time.perf_counter() - started)
    return 1000 * statistics.median(times)


def measure_expired_fields(server: Server) -> None:
    server.ask("DEBUG", "SET-ACTIVE-EXPIRE", 0)
    server.ask("HSET", "hash", "persistent", "value")
    server.ask("EVAL", FILL, 1, "hash", 1000, 1, FIELDS)  # A script's clock stands still, so no field expires in it.
    server.ask("SET", "last", 1, "PX", 1000)
    wait_until(lambda: not server.ask("EXISTS", "last"), 10, "the fields' time to pass")
    for words in (["HRANDFIELD", "hash"], ["HRANDFIELD", "hash", -100], ["HGETALL", "hash"], ["HLEN", "hash"]):
        print(f"{' '.join(map(str, words))} with {FIELDS:,} expired fields: {milliseconds(server, *words):.2f} ms")
    server.ask("DEBUG", "SET-ACTIVE-EXPIRE", 1)
    longest = 0.0
    with server.connect() as client:
        while True:
            started = time.perf_counter()
            keyspace = client.ask("INFO", "keyspace")
            longest = max(longest, time.perf_counter() - started)
            if b"subexpiry" not in keyspace:
                break
    print(f"Longest round trip while they are deleted: {1000 * longest:.2f} ms")


def measure_restore(server: Server) -> None:
    server.ask("CONFIG", "SET", "hash-max-listpack-entries", 100_000)
    for fields in (100, 1000, 10_000):
        server.ask("EVAL", FILL, 1, "packed", 1_000_000, 1, fields)
        took = milliseconds(server, "RESTORE", "copy", 0, server.ask("DUMP", "packed"), "REPLACE")
        print(f"RESTORE of a packed hash with {fields:,} expiring fields: {took:.2f} ms")


def main() -> None:
    server = start("skein", enable_debug_command="yes", busy_reply_threshold=0)
    try:
        measure_expired_fields(server)
        measure_restore(server)
    finally:
        server.stop()


if __name__ == "__main__":
    main()
