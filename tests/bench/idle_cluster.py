#!/usr/bin/python3
"""Measures the CPU time of idle clusters with three primaries, three replicas and default settings.

  idle_cluster.py --peers valkey-server redis-server

All clusters run at the same time, so that they meet the same conditions. The figures include the kernel's share.
"""

import argparse
import contextlib
import pathlib
import re
import time
from typing import Any

from bench_servers import server_name, skein_binary
from workload_driver import cpu_ns
from workloads import PEERS, program

from testbed import Cluster


def read_usage(cluster: Any) -> tuple[int, int, int]:
    """Returns the nodes' CPU time in nanoseconds, how often their threads have slept, and the bus messages that they have sent."""
    statuses = "".join(file.read_text() for server in cluster.servers for file in pathlib.Path(f"/proc/{server.pid}/task").glob("*/status"))
    reports = "".join(server.ask_text("CLUSTER", "INFO") for server in cluster.servers)
    return (sum(map(cpu_ns, cluster.servers)), sum(map(int, re.findall(r"\nvoluntary_ctxt_switches:\s+(\d+)", statuses))),
            sum(map(int, re.findall(r"cluster_stats_messages_sent:(\d+)", reports))))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--peers", nargs="*", default=PEERS, metavar="SERVER")
    parser.add_argument("--settle", type=float, default=60, help="the seconds between forming the clusters and measuring")
    parser.add_argument("--seconds", type=float, default=30)
    args = parser.parse_args()
    binaries = [program(each) for each in (skein_binary(), *args.peers)]
    names = list(map(server_name, binaries))
    with contextlib.ExitStack() as cleanup:
        clusters = [cleanup.enter_context(Cluster([binary] * 6, **{"cluster-node-timeout": 15000, "appendonly": "no"})) for binary in binaries]
        for cluster in clusters:
            cluster.create()
        for cluster in clusters:
            cluster.wait_replicated()
        print("Skein's pids:", ",".join(str(server.pid) for server in clusters[0].servers), flush=True)
        time.sleep(args.settle)
        before = list(map(read_usage, clusters))
        time.sleep(args.seconds)
        rates = [[(end - start) / args.seconds for start, end in zip(first, read_usage(cluster))] for first, cluster in zip(before, clusters)]
    print(f"{'Per second, for all six nodes':<30}{'CPU in ms':>12}{'Wake-ups':>12}{'Bus messages':>14}")
    for name, (cpu, wake_ups, messages) in zip(names, rates):
        print(f"{name:<30}{cpu / 1e6:12.2f}{wake_ups:12.0f}{messages:14.0f}")


if __name__ == "__main__":
    main()
