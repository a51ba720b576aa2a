#!/usr/bin/python3
"""Restarts each node of a large replica group or synchronous cluster under steady writes, and fails if any of them needs a full sync."""

import argparse
import contextlib
import itertools
import sys
import threading
import time
from typing import Sequence

from bench_servers import skein_binary
from sync_replication import wait_healthy, wait_roles

from testbed import Cluster, Server, request_bytes, wait_until
from testbed.groups import Group
from testbed.resp import Closed
from testbed.shards import Shard, have_node_quorum
from testbed.sync import OK

BATCH = 100
FILL = "for i = ARGV[1], ARGV[1] + 9999 do redis.call('SET', KEYS[1] .. string.format('%012d', i), string.rep('x', 64)) end"
OPTIONS = {"appendonly": "yes", "cluster_node_timeout": 5000}


class Writer(threading.Thread):
    """Writes at a fixed rate to whichever node accepts it."""

    def __init__(self, shard: Shard, rate: int) -> None:
        super().__init__(daemon=True)
        self._shard, self._rate = shard, rate
        self.began = time.monotonic()
        self.written = 0

    def run(self) -> None:
        batch = b"".join(request_bytes("SET", f"{self._shard.tag}written:{number:08}", "x" * 64) for number in range(BATCH))
        for server in itertools.cycle(self._shard.servers):
            time.sleep(0.01)
            with contextlib.suppress(OSError, Closed), server.connect(timeout=2) as client:
                client.send(batch)
                while all(client.read_reply() == OK for _ in range(BATCH)):
                    self.written += BATCH
                    time.sleep(max(0, self.began + self.written / self._rate - time.monotonic()))
                    client.send(batch)


def restart(shard: Sequence[Server], server: Server) -> int:
    """Returns the number of full syncs that the restart has caused."""
    def full_syncs() -> int:
        return sum(int(other.info()["sync_full"]) for other in shard if other is not server)

    before, began = full_syncs(), time.monotonic()
    server.process.terminate()
    server.process.wait(300)
    server.launch()

    def is_back() -> bool:
        with contextlib.suppress(OSError, Closed):
            return all(each.info().get("master_link_status", "up") == "up" for each in shard)
        return False

    wait_until(is_back, 600, "the node to replicate again")
    wait_roles(shard, synchronous=True)
    print(f"A node was away for {time.monotonic() - began:.1f} s, and caused {full_syncs() - before} full syncs.", flush=True)
    return full_syncs() - before


def start_shards(is_cluster: bool, cleanup: contextlib.ExitStack) -> list[Shard]:
    if not is_cluster:
        return [Shard(cleanup.enter_context(Group(binary=skein_binary(), min_sync_replicas=1, **OPTIONS)).servers, "{tag}")]
    cluster = cleanup.enter_context(Cluster([skein_binary()] * 6, sync_replication="yes", cluster_quorum="nodes", **OPTIONS))
    cluster.create()
    wait_until(lambda: have_node_quorum(cluster.servers), 90, "all shards to switch")
    return wait_healthy(cluster, synchronous=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--cluster", action="store_true", help="uses three shards of two nodes instead of a group")
    parser.add_argument("--keys", type=int, default=10_000_000)
    parser.add_argument("--rate", type=int, default=10_000, help="the writes per second")
    args = parser.parse_args()
    with contextlib.ExitStack() as cleanup:
        shards = start_shards(args.cluster, cleanup)
        for shard in shards:
            with wait_roles(shard.servers, synchronous=True).primary.connect(timeout=60) as client:
                for first in range(0, args.keys // len(shards), 10_000):
                    client.ask("EVAL", FILL, 1, shard.tag, first)
        writers = [Writer(shard, args.rate // len(shards)) for shard in shards]
        for writer in writers:
            writer.start()
        full_syncs = keys = 0
        for shard in shards:
            primary = wait_roles(shard.servers, synchronous=True).primary
            keys += primary.ask("DBSIZE")
            full_syncs += sum(restart(shard.servers, server) for server in sorted(shard.servers, key=lambda each: each is primary))
        rate = sum(writer.written / (time.monotonic() - writer.began) for writer in writers)
        print(f"{keys:,} keys, {rate:,.0f} writes per second")
        return int(full_syncs > 0)


if __name__ == "__main__":
    sys.exit(main())
