#!/usr/bin/python3
"""Compares the BGSAVE, full sync and startup load times of Skein and redis-server for each data type.

The script prints seconds and the ratio. "mixed" combines all types in one dataset.

    type_loading.py                     all types, with a tenth of the keys (or of the elements, if there are few keys)
    type_loading.py mixed --scale 1     3.2 million keys
"""

import argparse

from replication import full_sync, launch, load_at_start, save_in_background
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
