#!/usr/bin/python3
"""Compares atomic slot migration with key-by-key resharding and with Valkey 9.1's atomic migration.

Each round moves 1,000 slots with small keys between two shards that have a replica each, in a new cluster. The time runs
from the command until the source has deleted its copy. One client writes to a moving slot meanwhile, and the pause is the
longest time between two of its acknowledged writes. The figures are medians over the rounds.
"""

import argparse
import itertools
import statistics
import time

from bench_servers import skein_binary

from testbed import Cluster, wait_until
from testbed.clusters import own_id
from testbed.families import release
from testbed.migration import hidden_keys, start_migration, wait_finished
from testbed.slots import tag_of_slot
from testbed.writers import RisingWriter

SLOTS = 1000
FILL = "for i = 1, ARGV[1] do redis.call('SET', string.format('{%s}:%09d', KEYS[1], i), string.format('value-%010d', i)) end"
METHODS = {"Skein": skein_binary(), "Skein, key by key": skein_binary(), "Valkey 9.1": release("valkey-9.1").binary}


def measure(method: str, keys: int) -> tuple[float, float]:
    """Returns the duration and the pause in seconds."""
    with Cluster([METHODS[method]] * 6, cluster_node_timeout=15000, repl_diskless_sync_delay=0) as cluster:
        cluster.create()
        cluster.wait_replicated()
        source, target = cluster.servers[:2]
        with source.connect() as client:
            for slot in range(SLOTS):
                client.ask("EVAL", FILL, 1, tag_of_slot(slot), keys // SLOTS)
            client.ask("WAIT", 1, 0)
        writer = RisingWriter([source], f"{{{tag_of_slot(0)}}}w", 1).start()
        wait_until(lambda: writer.numbers)
        started = time.monotonic()
        if method.endswith("key by key"):
            cluster.cli("--cluster", "reshard", source.address, "--cluster-from", own_id(source), "--cluster-to", own_id(target),
                        "--cluster-slots", SLOTS, "--cluster-yes", "--cluster-pipeline", 100, timeout=600)
        else:
            start_migration(source, target, 0, SLOTS - 1)
        with source.connect() as client:
            while client.ask("DBSIZE") > 0 or hidden_keys(source) > 0:
                time.sleep(0.005)
        duration = time.monotonic() - started
        goal = len(writer.numbers) + 2
        wait_until(lambda: len(writer.numbers) >= goal)
        writer.stop()
        assert method.endswith("key by key") or wait_finished(source)["state"] == "success"
        assert target.ask("DBSIZE") == keys + 1
        for server in cluster.servers:
            server.kill()
        return duration, max(later[0] - earlier[0] for earlier, later in itertools.pairwise(writer.acknowledged))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--keys", type=int, nargs="+", default=[300_000, 3_000_000])
    parser.add_argument("--methods", nargs="+", choices=METHODS, default=list(METHODS))
    args = parser.parse_args()
    for keys in args.keys:
        rounds = [{method: measure(method, keys) for method in args.methods} for _ in range(args.rounds)]
        for method in args.methods:
            duration, pause = map(statistics.median, zip(*(results[method] for results in rounds), strict=True))
            print(f"{keys:>9,} keys  {method:<18} {duration:6.2f} s, longest pause {pause * 1000:6.1f} ms", flush=True)


if __name__ == "__main__":
    main()
