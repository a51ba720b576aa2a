#!/usr/bin/python3
"""Deletes three of four keys of mixed sizes, and shows how resident memory falls with activedefrag under load.

  defrag.py [SERVER...]     Skein is always measured. Each server takes up to two minutes.

All defragmentation settings have their defaults. The longest slice comes from the latency monitor, which records
events of 1 ms or more.
"""

import argparse
import os
import time

from bench_servers import load, skein_binary, start

from testbed import Server

TARGET, TIME_LIMIT = 1.2, 90
BATCH = 50_000
# The sizes are spread evenly over the powers of two from 16 to 2,048 bytes. Every tenth key is a small hash.
FILL = """
for i = ARGV[1], ARGV[2] do
  local value = string.rep('v', 16 * 2 ^ (math.random() * 7))
  local key = string.format('key:%012d', i)
  if i % 10 == 9 then redis.call('HSET', 'hash:' .. i, 'a', value, 'b', i) else redis.call('SET', key, value) end
end
"""
DELETE = """
for i = ARGV[1], ARGV[2] do
  if math.random(4) > 1 then redis.call('DEL', string.format('key:%012d', i), 'hash:' .. i) end
end
"""


def resident_per_used(server: Server) -> float:
    memory = server.info("memory")
    return int(memory["used_memory_rss"]) / int(memory["used_memory"])


def measure(binary: str, keys: int) -> None:
    server = start("peer", binary=binary, latency_monitor_threshold=1)
    try:
        # With the same seeds in both phases, the small values would be the ones that remain.
        for phase, script in enumerate((FILL, DELETE)):
            for first in range(0, keys, BATCH):
                server.ask("EVAL", f"math.randomseed({first + phase * keys}) {script}", 0, first, first + BATCH - 1)
        started = time.monotonic()
        server.ask("CONFIG", "SET", "activedefrag", "yes")
        print(f"{binary}\n  used memory {server.info('memory')['used_memory_human']}, resident / used {resident_per_used(server):.2f}")
        while time.monotonic() - started < TIME_LIMIT and resident_per_used(server) > TARGET:
            result = load(server, "-l", "-m", "get", "-r", keys, "-R", 30_000, "-t", 3)
            print(f"  {time.monotonic() - started:3.0f} s: resident / used {resident_per_used(server):.2f}, "
                  f"CPU share {server.info('memory')['active_defrag_running']}%, p99 {result['p99_ns'] / 1000:,.0f} us", flush=True)
        events = {event[0][1]: event[3][1] for _, event in server.ask("LATENCY", "LATEST")}
        longest = events.get(b"active-defrag-cycle")
        print(f"  longest slice: {'under 1' if longest is None else longest} ms")
    finally:
        server.stop()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("peers", nargs="*", metavar="SERVER")
    parser.add_argument("--keys", type=int, default=2_000_000)
    args = parser.parse_args()
    for binary in (skein_binary(), *map(os.path.abspath, args.peers)):
        measure(binary, args.keys)


if __name__ == "__main__":
    main()
