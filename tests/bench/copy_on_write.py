#!/usr/bin/python3
"""Shows how much of a dataset is copied when clients only read during BGSAVE, for each type and encoding.

  copy_on_write.py [SERVER...]     Skein is always measured. Other servers must support hash field TTLs.

The child is stopped until the reads have covered the dataset, so the result does not depend on the speed of the save.
Each figure is rdb_last_cow_size as a share of used_memory.
"""

import argparse
import os
import signal

from bench_servers import skein_binary, start

from testbed import wait_until
from testbed.copy_on_write import SHAPES, Shape, fill, run_commands, used_memory, wait_for_child


def measure(binary: str, shape: Shape, size: int, policy: str) -> float:
    server = start("peer", binary=binary, maxmemory_policy=policy)
    try:
        keys = fill(server, shape, size)
        if not policy.endswith("lfu"):
            wait_until(lambda: server.ask("OBJECT", "IDLETIME", keys[-1]) > 0)
        # Unused pages that the parent returns to the kernel later would count as copied.
        server.ask("MEMORY", "PURGE")
        server.ask("BGSAVE")
        child = wait_for_child(server)
        os.kill(child, signal.SIGSTOP)
        try:
            with server.connect() as client:
                run_commands(client, shape.reads, keys)
            if server.info("persistence")["rdb_bgsave_in_progress"] == "0":
                raise SystemExit("The save ended before the reads. Use a larger --megabytes.")
        finally:
            os.kill(child, signal.SIGCONT)
        wait_until(lambda: server.info("persistence")["rdb_bgsave_in_progress"] == "0", 300, "the save to end")
        return int(server.info("persistence")["rdb_last_cow_size"]) / used_memory(server)
    finally:
        server.stop()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("peers", nargs="*", metavar="SERVER")
    parser.add_argument("--megabytes", type=int, default=100, help="the size of each dataset")
    parser.add_argument("--policy", default="allkeys-lru", help="the maxmemory-policy")
    parser.add_argument("--shape", action="append", choices=[shape.name for shape in SHAPES])
    args = parser.parse_args()
    binaries = [skein_binary(), *map(os.path.abspath, args.peers)]
    print(" " * 16, *(f"{os.path.basename(binary):>14}" for binary in binaries))
    for shape in SHAPES:
        if not args.shape or shape.name in args.shape:
            shares = [measure(binary, shape, args.megabytes << 20, args.policy) for binary in binaries]
            print(f"{shape.name:16}", *(f"{share:14.1%}" for share in shares), flush=True)


if __name__ == "__main__":
    main()
