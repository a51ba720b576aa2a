#!/usr/bin/python3
"""Server CPU per SET at the memory limit, beside redis-server in one run.

  eviction.py

Each SET is of a new key, and so evicts one.
"""

import argparse
import contextlib
import statistics

from bench_servers import load, start

POLICIES = ("allkeys-lru", "allkeys-lfu", "allkeys-random")
LIMIT, TOO_MANY = "50mb", 1_200_000


def cost(server, first, keys):
    """Microseconds."""
    done = load(server, "-m", "prefill", "-d", 16, "-c", 50, "-P", 16, "-f", first, "-r", keys)
    return done["cpu_ns"] / done["ops"] / 1000


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--calls", type=int, default=300_000, help="in a window")
    parser.add_argument("--rounds", type=int, default=5, help="pairs of windows")
    options = parser.parse_args()
    for policy in POLICIES:
        with contextlib.ExitStack() as stack:
            servers = []
            for kind in ("skein", "redis"):
                servers.append(start(kind))
                stack.callback(servers[-1].stop)
                servers[-1].ask("CONFIG", "SET", "maxmemory", LIMIT, "maxmemory-policy", policy)
                cost(servers[-1], 0, TOO_MANY)
                if servers[-1].info("stats")["evicted_keys"] == "0":
                    raise SystemExit(f"{kind} has not reached its limit")
            pairs = [[cost(server, TOO_MANY + turn * options.calls, options.calls) for server in servers] for turn in range(options.rounds)]
        ours, theirs = (statistics.median(each) for each in zip(*pairs))
        print(f"{policy:<15} {ours:.2f} us, redis-server {theirs:.2f} us, ratio {statistics.median(a / b for a, b in pairs):.2f}", flush=True)


if __name__ == "__main__":
    main()
