#!/usr/bin/python3
"""Restarts each node of a large replica group under steady writes, and fails if any of them needs a full sync."""

import argparse
import contextlib
import itertools
import sys
import threading
import time

from bench_servers import load, skein_binary

from testbed import Server, request_bytes, wait_until
from testbed.groups import Group
from testbed.resp import Closed
from testbed.sync import OK

BATCH = 100


class Writer(threading.Thread):
    """Writes at a fixed rate to whichever node accepts it."""

    def __init__(self, servers: list[Server], rate: int) -> None:
        super().__init__(daemon=True)
        self._servers, self._rate = servers, rate
        self.began = time.monotonic()
        self.written = 0

    def run(self) -> None:
        batch = b"".join(request_bytes("SET", f"written:{number:08}", "x" * 64) for number in range(BATCH))
        for server in itertools.cycle(self._servers):
            time.sleep(0.01)
            with contextlib.suppress(OSError, Closed), server.connect(timeout=2) as client:
                client.send(batch)
                while all(client.read_reply() == OK for _ in range(BATCH)):
                    self.written += BATCH
                    time.sleep(max(0, self.began + self.written / self._rate - time.monotonic()))
                    client.send(batch)


def restart(group: Group, server: Server) -> int:
    """Returns the number of full syncs that the restart has caused."""
    def full_syncs() -> int:
        return sum(int(other.info()["sync_full"]) for other in group.servers if other is not server)

    before, began = full_syncs(), time.monotonic()
    server.process.terminate()
    server.process.wait(300)
    server.launch()

    def is_back() -> bool:
        with contextlib.suppress(OSError, Closed):
            return bool(server.info().get("master_link_status") == "up")
        return False

    wait_until(is_back, 600, "the node to replicate again")
    group.wait_healthy()
    print(f"A node was away for {time.monotonic() - began:.1f} s, and caused {full_syncs() - before} full syncs.", flush=True)
    return full_syncs() - before


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keys", type=int, default=10_000_000)
    parser.add_argument("--rate", type=int, default=10_000, help="the writes per second")
    args = parser.parse_args()
    with Group(binary=skein_binary(), appendonly="yes", min_sync_replicas=1, cluster_node_timeout=5000) as group:
        load(group.primary, "-m", "prefill", "-r", args.keys, "-d", 64, "-c", 4, "-P", 100)
        writer = Writer(group.servers, args.rate)
        writer.start()
        full_syncs = sum(restart(group, server) for server in [*group.replicas, group.primary])
        print(f"{group.primary.ask('DBSIZE')} keys, {writer.written / (time.monotonic() - writer.began):,.0f} writes per second")
        return int(full_syncs > 0)


if __name__ == "__main__":
    sys.exit(main())
