#!/usr/bin/python3
"""Checks that a healthy replica group keeps its primary under saturating load, with saves and AOF rewrites on all nodes."""

import argparse
import os
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "integration"))

from testbed.groups import Group  # noqa: E402


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=600)
    parser.add_argument("--node-timeout", type=int, default=2000)
    args = parser.parse_args()
    with Group(appendonly="yes", save="20 1", min_sync_replicas=1, cluster_node_timeout=args.node_timeout) as group:
        primary = group.primary
        before = primary.info()
        load = subprocess.Popen(["redis-benchmark", "-p", str(primary.port), "-t", "set", "-l", "-q", "-c", "50", "-P", "16",
                                 "-r", "500000", "-d", "200", "-n", "1000000000"], stdout=subprocess.DEVNULL)
        end = time.monotonic() + args.seconds
        try:
            # redis-benchmark exits at its first error reply or lost connection.
            while time.monotonic() < end and load.poll() is None:
                time.sleep(1)
            has_errors = load.poll() is not None
        finally:
            load.kill()
            load.wait()
        after = primary.info()
        for server in group.servers:
            info = server.info()
            sick = [line for line in server.log_path.read_text().splitlines() if "as sick" in line or "Removed" in line]
            print(f"{info['group_role']}: {info['rdb_saves']} saves, {info['aof_rewrites']} rewrites", *sick, sep="\n  ")
        has_failed_over = after["master_replid"] != before["master_replid"]
        print(f"{after['total_commands_processed']} commands; failover: {has_failed_over}; client errors: {has_errors}")
        return int(has_failed_over or has_errors)


if __name__ == "__main__":
    sys.exit(main())
