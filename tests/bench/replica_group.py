#!/usr/bin/python3
"""Measures replica groups and `cluster-quorum nodes`. All parts together take about 4 minutes and need two idle cores.

  replica_group.py [PART...]

  failover     the time from kill -9 of a group's primary to the first write on another node
  throughput   SET over 50 connections at pipeline 16, in a group of three and in Valkey with two asynchronous replicas
  sweep        the same with other numbers of connections, pipeline depths and value sizes
  idle         the CPU time of an idle node in two clusters that run side by side, one with each cluster-quorum

The cores are assigned as in sync_replication.py. The exit status is 1 if a target is missed.
"""

import argparse
import contextlib
import itertools
import random
import shutil
import statistics
import subprocess
import sys
import time

from bench_servers import SERVER_CORE, skein_binary, start
from replication import cpu_ns
from sync_replication import (MAIN, NO_BUFFER_LIMIT, REPLICA_CORE, SINGLE, SWEEP, VALKEY, Subject, compare, directives, report_target,
                              rounds, spread, wait_healthy)

from testbed import Cluster, Server, wait_until
from testbed.families import release
from testbed.groups import Group
from testbed.resp import Closed
from testbed.shards import have_node_quorum
from testbed.sync import OK, request

PARTS = ("failover", "throughput", "sweep", "idle")
NODE_TIMEOUT = 15000
FAILOVER_TARGET = 0.5
IDLE_TARGET = 1.25
GROUP = "Skein group"


def seconds_to_first_write(group: Group) -> float:
    killed = time.monotonic()
    group.primary.kill()
    replicas = itertools.cycle(group.replicas)
    while time.monotonic() < killed + 60:
        with contextlib.suppress(OSError, Closed):
            if request(next(replicas), "SET", "key", "after") == OK:
                return time.monotonic() - killed
        time.sleep(0.002)
    raise SystemExit("No node accepted a write within 60 s.")


def measure_failover(limit: int) -> bool:
    samples = []
    rng = random.Random(1)
    with Group(binary=skein_binary(), cluster_node_timeout=NODE_TIMEOUT) as group:
        for _ in range(limit):
            group.wait_healthy().ask("SET", "key", "before")
            time.sleep(rng.random())  # The kill falls at a random time between two heartbeats.
            samples.append(seconds_to_first_write(group))
            group.primary.start()
    print(f"Seconds from kill -9 of the primary to the first write: {spread(samples, '.3f')}")
    return report_target(f"a median of at most {FAILOVER_TARGET} s", statistics.median(samples) <= FAILOVER_TARGET)


def measure_cost(args: argparse.Namespace) -> bool:
    met = True
    on_replica_core = ["taskset", "-c", REPLICA_CORE]
    options = directives(synchronous=False) | NO_BUFFER_LIMIT
    with contextlib.ExitStack() as cleanup:
        group = cleanup.enter_context(Group(binary=skein_binary(), prefix=on_replica_core, cluster_node_timeout=NODE_TIMEOUT))
        subprocess.run(["taskset", "-apc", SERVER_CORE, str(group.primary.pid)], check=True, stdout=subprocess.DEVNULL)
        primary = start("peer", binary=args.valkey, **options)
        cleanup.callback(primary.stop)
        replicas = [cleanup.enter_context(Server(args.valkey, prefix=on_replica_core, replicaof=[primary.host, primary.port], **options))
                    for _ in group.replicas]
        subjects = {GROUP: Subject(group.servers, True), VALKEY: Subject([primary, *replicas], False)}
        if "throughput" in args.parts:
            [rates] = compare(subjects, [MAIN], rounds("throughput", args.rounds), args.seconds)
            met = report_target("at least Valkey's throughput", rates[GROUP] >= rates[VALKEY])
        if "sweep" in args.parts:
            compare(subjects, (SINGLE, *SWEEP), rounds("sweep", args.rounds), args.seconds)
    return met


def measure_idle(count: int) -> bool:
    with contextlib.ExitStack() as cleanup:
        clusters = {}
        for quorum in ("primaries", "nodes"):
            cluster = cleanup.enter_context(Cluster([skein_binary()] * count, cluster_node_timeout=NODE_TIMEOUT, cluster_quorum=quorum,
                                                    **directives(synchronous=True)))
            for server in cluster.servers:
                cleanup.callback(server.kill)  # A graceful shutdown would wait for handovers.
            cluster.create()
            wait_healthy(cluster, True)
            clusters[quorum] = cluster.servers
        wait_until(lambda: have_node_quorum(clusters["nodes"]), 90, "all shards to switch")
        time.sleep(NODE_TIMEOUT / 1000)  # The traffic of forming ends in this period.
        seconds = 3 * NODE_TIMEOUT / 1000
        before = {quorum: sum(map(cpu_ns, servers)) for quorum, servers in clusters.items()}
        time.sleep(seconds)
        used = {quorum: sum(map(cpu_ns, servers)) - before[quorum] for quorum, servers in clusters.items()}
    ratio = used["nodes"] / used["primaries"]
    print(f"An idle node among {count}, in percent of a core:",
          *(f"{quorum} {nanoseconds / 1e7 / seconds / count:.3f}," for quorum, nanoseconds in used.items()), f"ratio {ratio:.2f}")
    return report_target(f"a ratio of at most {IDLE_TARGET}", ratio <= IDLE_TARGET)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", metavar="PART", default=PARTS)
    parser.add_argument("--valkey", default=release("valkey-9.1").binary, help="the absolute path of the valkey-server to compare with")
    parser.add_argument("--rounds", type=int, default=15, help="the maximum number of samples for each figure")
    parser.add_argument("--seconds", type=float, default=0.5, help="the duration of a throughput sample")
    parser.add_argument("--nodes", type=int, default=60, help="the size of the idle clusters")
    args = parser.parse_args()
    if set(args.parts) - set(PARTS) or args.rounds < 1 or args.nodes < 6 or args.nodes % 2:
        parser.error(f"the parts are {', '.join(PARTS)}, --rounds must be at least 1, and --nodes even and at least 6")
    measures_cost = bool({"throughput", "sweep"} & set(args.parts))
    if measures_cost and not shutil.which(args.valkey):
        parser.error(f"cannot find {args.valkey}: use --valkey")
    met = True
    if "failover" in args.parts:
        met &= measure_failover(args.rounds)
    if measures_cost:
        met &= measure_cost(args)
    if "idle" in args.parts:
        met &= measure_idle(args.nodes)
    return 0 if met else 1


if __name__ == "__main__":
    sys.exit(main())
