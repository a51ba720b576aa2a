#!/usr/bin/python3
"""Compares the BGSAVE, full sync and startup load times of Skein and redis-server for each data type.

The script prints seconds and the ratio. "mixed" combines all types in one dataset.

    type_loading.py                     all types, with a tenth of the keys (or of the elements, if there are few keys)
    type_loading.py mixed --scale 1     3.2 million keys
"""

import argparse
import time

from bench_servers import Server, reference_binary, skein_binary, wait_until
from type_memory import Shape, fill, scaled

# The counts of collections and elements are for scale 1. Each shape's name is its key prefix.
SHAPES = {
    "strings": Shape("string", 1_000_000, 1, 16),
    "small hashes": Shape("record", 1_000_000, 10, 8),
    "large hashes": Shape("index", 10, 100_000, 16),
    "sets": Shape("set", 10, 100_000, 16),
    "integer sets": Shape("intset", 100_000, 20, 8),
    "sorted sets": Shape("zset", 10, 100_000, 16),
    "small sorted sets": Shape("zset", 100_000, 20, 16),
    "lists": Shape("list", 1_000_000, 10, 16),
    "long lists": Shape("list", 10, 100_000, 16),
    "streams": Shape("stream", 10, 100_000, 8),
}


def launch(kind):
    """Returns a server that has not been started yet. `kind` is "skein" or "redis"."""
    return Server(skein_binary() if kind == "skein" else reference_binary(), appendonly="no", repl_diskless_sync_delay=0)


def poll_until(condition, timeout=180):
    """Returns the seconds until the condition holds. It polls more often than the test bed, for a precise result."""
    start = time.monotonic()
    while not condition():
        if time.monotonic() - start > timeout:
            raise SystemExit(f"timed out after {timeout} s")
        time.sleep(0.005)
    return time.monotonic() - start


def save_in_background(server):
    """Returns the seconds from BGSAVE until INFO shows that it has finished."""
    with server.connect() as client:
        client.ask("BGSAVE")
        seconds = poll_until(lambda: b"rdb_bgsave_in_progress:0" in client.ask("INFO", "persistence"))
        if b"rdb_last_bgsave_status:ok" not in client.ask("INFO", "persistence"):
            raise SystemExit(f"BGSAVE failed:\n{server.log()[-1000:]}")
    return seconds


def full_sync(kind, primary, keys):
    """Returns the seconds from REPLICAOF on an empty replica until its link is up."""
    replica = launch(kind).start()
    try:
        with replica.connect() as client:
            client.ask("REPLICAOF", primary.host, primary.port)
            seconds = poll_until(lambda: b"master_link_status:up" in client.ask("INFO", "replication"))
            if client.ask("DBSIZE") != keys:
                raise SystemExit(f"{kind}: {client.ask('DBSIZE')} keys instead of {keys}")
        return seconds
    finally:
        replica.stop()


def load_at_start(server, keys):
    """Returns the seconds from the start of the process until its first PONG."""
    server.launch()
    start = time.monotonic()
    wait_until(server.connect, 10, "a connection").close()
    with server.connect(timeout=120) as client:
        poll_until(lambda: client.request("PING") == b"+PONG\r\n")
        seconds = time.monotonic() - start
        if client.ask("DBSIZE") != keys:
            raise SystemExit(f"loaded {client.ask('DBSIZE')} keys instead of {keys}")
    return seconds


def measure(kind, names, args):
    server = launch(kind).start()
    try:
        for name in names:
            fill(server, scaled(SHAPES[name], args.scale), 100, name.encode())
        keys = server.ask("DBSIZE")
        seconds = [save_in_background(server), full_sync(kind, server, keys)]
        server.kill()
        return [*seconds, min(load_again(server, keys) for _ in range(args.rounds))]
    finally:
        server.stop()


def load_again(server, keys):
    seconds = load_at_start(server, keys)
    server.kill()
    return seconds


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", default=[*SHAPES, "mixed"], help="; ".join([*SHAPES, "mixed"]))
    parser.add_argument("--scale", type=float, default=0.1)
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    print("Seconds: Skein, redis-server and the ratio, for BGSAVE, a full sync and loading at start")
    for name in args.names:
        names = list(SHAPES) if name == "mixed" else [name]
        ours, theirs = (measure(kind, names, args) for kind in ("skein", "redis"))
        figures = "   ".join(f"{a:7.3f} {b:7.3f} {a / b:5.2f}" for a, b in zip(ours, theirs))
        print(f"  {name:18} {figures}", flush=True)


if __name__ == "__main__":
    main()
