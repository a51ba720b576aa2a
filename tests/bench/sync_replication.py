#!/usr/bin/python3
"""Measures synchronous replication. All parts together take up to 3 minutes and need two idle cores.

  sync_replication.py [PART...]

  failover     the time from kill -9 of a primary to the first write on its replica, in a cluster of six nodes
  vanished     the same if new connections to the primary get no answer. It needs root, for a network namespace
  replica      the writers' longest delay when a replica is killed, and when it is stopped
  throughput   SET over 50 connections at pipeline 16
  sweep        SET with other numbers of connections, pipeline depths and value sizes
  latency      SET over one connection without pipelining

The last three compare Skein with a synchronous replica against Skein and Valkey with an asynchronous one, in alternating
rounds. Each is a cluster of one shard without persistence. The primary has its own core, and the replica shares one with
the load generator unless there is a third. The exit status is 1 if a target is missed.
"""

import argparse
import contextlib
import itertools
import os
import random
import shutil
import signal
import statistics
import sys
import time
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from bench_servers import CLIENT_CORE, WARMUP, load, skein_binary, start
from failover import trial
from replication import cpu_ns

from testbed import Cluster, Server, wait_until
from testbed.clusters import nodes, own_id
from testbed.families import release
from testbed.namespaces import run_on_hosts, unanswered_connects
from testbed.replication import offset, replica_offset
from testbed.shards import Roles, Shard, find_shards, healthy_roles
from testbed.writers import ClusterWriter

# For each part, the seconds that its rounds may take.
PARTS = {"failover": 20, "vanished": 40, "replica": 30, "throughput": 28, "sweep": 36, "latency": 14}
FAILOVER_TARGETS = {"failover": 0.4, "vanished": 2.0}
DELAY_TARGETS = {signal.SIGKILL: 0.5, signal.SIGSTOP: 3.0}
REPLICA_CORE = "2" if 2 in os.sched_getaffinity(0) else CLIENT_CORE
WRITERS = 4
# Without a buffer limit, an asynchronous replica that falls behind is not disconnected.
NO_BUFFER_LIMIT = {"client_output_buffer_limit": ["replica", 0, 0, 0]}
ASYNC, VALKEY = "Skein async", "Valkey async"


class Case(NamedTuple):
    connections: int
    pipeline: int
    value_size: int = 16
    keys: int = 100_000

    def __str__(self) -> str:
        return f"SET of {self.value_size} bytes, {self.keys:,} keys, connections {self.connections}, pipeline {self.pipeline}"


MAIN, SINGLE = Case(50, 16), Case(1, 1)
SWEEP = (Case(50, 1), Case(5, 16), Case(200, 64), Case(50, 16, 1024, 10_000))


def rounds(part: str, limit: int) -> Iterator[int]:
    """Yields up to `limit` round numbers, and stops early if another round would probably exceed the part's time."""
    started = time.monotonic()
    for number in range(limit):
        yield number
        if (time.monotonic() - started) * (number + 2) / (number + 1) > PARTS[part]:
            return


def spread(values: Sequence[float], form: str) -> str:
    return f"median {statistics.median(values):{form}} ({min(values):{form}} to {max(values):{form}}, n={len(values)})"


def report_target(target: str, met: bool) -> bool:
    print(f"  Target, {target}: {'met' if met else 'MISSED'}\n", flush=True)
    return met


def directives(synchronous: bool) -> dict[str, Any]:
    return {"repl_diskless_sync_delay": 0, "sync_replication": "yes" if synchronous else None}


def wait_roles(servers: Sequence[Server], synchronous: bool) -> Roles:
    roles: Roles = wait_until(lambda: healthy_roles(servers, synchronous), 90, "the replica to be in sync")
    return roles


def wait_healthy(cluster: Cluster, synchronous: bool) -> list[Shard]:
    cluster.wait_agreed(timeout=90)
    shards = find_shards(cluster.servers)
    for shard in shards:
        wait_roles(shard.servers, synchronous)
    return shards


def measure_failover(part: str, cluster: Cluster, synchronous: bool, limit: int) -> bool:
    samples = []
    rng = random.Random(1)
    for number in rounds(part, limit):
        wait_healthy(cluster, synchronous)
        with contextlib.ExitStack() as firewall:
            def remove_address(server: Server) -> None:
                firewall.enter_context(unanswered_connects(server))

            seconds, victim = trial(cluster, rng, number, remove_address if part == "vanished" else None)
        samples.append(seconds)
        victim.start()
    primary = "a primary whose address vanishes" if part == "vanished" else "a primary"
    print(f"Seconds from kill -9 of {primary} to the first write: {spread(samples, '.3f')}")
    return report_target(f"a median of at most {FAILOVER_TARGETS[part]} s", statistics.median(samples) <= FAILOVER_TARGETS[part])


def longest_delay(shard: Shard, synchronous: bool, fault: signal.Signals) -> float:
    """Sends the replica a signal, and returns the longest time between two acknowledgements to one writer."""
    primary, replica = wait_roles(shard.servers, synchronous)
    writers = [ClusterWriter([primary], f"{shard.tag}{number}").start() for number in range(WRITERS)]

    def wait_for_writes() -> None:
        goals = {writer: len(writer.acknowledged) + 100 for writer in writers}
        wait_until(lambda: all(len(writer.acknowledged) >= goal for writer, goal in goals.items()), 60, "more writes")

    try:
        wait_for_writes()
        replica.signal(fault)
        if synchronous:
            wait_until(lambda: primary.info()["sync_replicas_in_sync"] == "0", 60, "the replica to leave the in-sync set")
        wait_for_writes()
    finally:
        for writer in writers:
            writer.stop()
    if fault == signal.SIGKILL:
        replica.wait()
        replica.start()
    else:
        replica.signal(signal.SIGCONT)
    return max(float(after - before) for writer in writers for (before, _), (after, _) in itertools.pairwise(writer.acknowledged))


def measure_replica_faults(cluster: Cluster, synchronous: bool, limit: int) -> bool:
    samples: dict[signal.Signals, list[float]] = {fault: [] for fault in DELAY_TARGETS}
    # The shards take turns, because a primary backs off before it adds the same replica again.
    shards = itertools.cycle(wait_healthy(cluster, synchronous))
    for _ in rounds("replica", limit):
        for fault, delays in samples.items():
            delays.append(longest_delay(next(shards), synchronous, fault))
    met = True
    for fault, delays in samples.items():
        print(f"Longest delay of {WRITERS} writers after {fault.name} to the replica, in seconds: {spread(delays, '.3f')}")
        met &= report_target(f"at most {DELAY_TARGETS[fault]} s", max(delays) <= DELAY_TARGETS[fault])
    return met


def start_pair(binary: str, synchronous: bool, cleanup: contextlib.ExitStack) -> list[Server]:
    """Starts a primary that owns every slot, and its replica."""
    options = directives(synchronous) | NO_BUFFER_LIMIT
    primary = start("peer", cluster=True, binary=binary, **options)
    cleanup.callback(primary.stop)
    replica = cleanup.enter_context(Server(binary, prefix=["taskset", "-c", REPLICA_CORE], cluster_enabled="yes", **options))
    replica.ask("CLUSTER", "MEET", primary.host, primary.port)
    wait_until(lambda: own_id(primary) in nodes(replica) and own_id(replica) in nodes(primary), 30, "the nodes to meet")
    replica.ask("CLUSTER", "REPLICATE", own_id(primary))
    return [primary, replica]


class Subject:
    """A primary and its replicas, whose throughput is measured."""

    def __init__(self, servers: Sequence[Server], synchronous: bool) -> None:
        self.servers = servers
        self._synchronous = synchronous
        self._roles = wait_roles(servers, synchronous)
        load(self._roles.primary, "-m", "prefill", "-r", MAIN.keys, "-c", 4, "-P", 100)
        self._wait_caught_up()

    def sample(self, case: Case, seconds: float) -> Any:
        before = self._replication_state()
        result = load(self._roles.primary, "-l", "-m", "set", "-r", case.keys, "-d", case.value_size,
                      "-c", case.connections, "-P", case.pipeline, "-W", WARMUP, "-t", seconds)
        self._wait_caught_up()  # A lagging replica would take CPU time from the next sample.
        after = self._replication_state()
        if after != before or not after["healthy"]:
            raise SystemExit(f"{case}: the replica did not stay in sync. Before: {before}. After: {after}.")
        return result

    def _replication_state(self) -> dict[str, Any]:
        """Returns values that change if the replica reconnects or leaves the in-sync set, however briefly."""
        info = self._roles.primary.info()
        state = {name: info.get(name) for name in ("sync_record", "sync_full", "sync_partial_ok")}
        return state | {"healthy": healthy_roles(self.servers, self._synchronous) == self._roles}

    def _wait_caught_up(self) -> None:
        written = offset(self._roles.primary)
        replicas = [server for server in self.servers if server is not self._roles.primary]
        wait_until(lambda: min(map(replica_offset, replicas)) >= written, 60, "the replicas to catch up")


def compare(subjects: dict[str, Subject], cases: Sequence[Case], numbers: Iterator[int], seconds: float) -> list[dict[str, float]]:
    """Prints the results, and returns for each case each server's median operations per second."""
    names = list(subjects)
    samples: dict[Case, dict[str, list[Any]]] = {case: {name: [] for name in names} for case in cases}
    for number in numbers:
        first = number % len(names)
        for case, name in itertools.product(cases, names[first:] + names[:first]):
            cpu_before = sum(map(cpu_ns, subjects[name].servers))
            sample = subjects[name].sample(case, seconds)
            samples[case][name].append(sample | {"all_cpu_ns": sum(map(cpu_ns, subjects[name].servers)) - cpu_before})
    medians = []
    for case in cases:
        rates = {name: [each["ops"] / each["seconds"] for each in samples[case][name]] for name in names}
        median = {name: statistics.median(rates[name]) for name in names}
        cpu = {name: statistics.median(each["all_cpu_ns"] / each["ops"] for each in samples[case][name]) for name in names}
        print(case)
        for name in names:
            p99 = statistics.median(each["p99_ns"] for each in samples[case][name]) / 1000
            print(f"  {name:14} {median[name] / median[VALKEY]:.2f} x Valkey, CPU of all nodes {cpu[name] / cpu[VALKEY]:.2f} x, p99 {p99:7,.0f} us, "
                  f"operations per second: {spread(rates[name], ',.0f')}", flush=True)
        medians.append(median)
    return medians


def measure_cost(args: argparse.Namespace) -> bool:
    met = True
    subject = "Skein control" if args.control else "Skein sync"
    with contextlib.ExitStack() as cleanup:
        kinds = ((subject, skein_binary(), not args.control), (ASYNC, skein_binary(), False), (VALKEY, args.valkey, False))
        subjects = {name: Subject(start_pair(binary, synchronous, cleanup), synchronous) for name, binary, synchronous in kinds}
        if "throughput" in args.parts:
            [rates] = compare(subjects, [MAIN], rounds("throughput", args.rounds), args.seconds)
            met = report_target("at least Valkey's throughput", rates[subject] >= rates[VALKEY])
        if "latency" in args.parts:
            [rates] = compare(subjects, [SINGLE], rounds("latency", args.rounds), args.seconds)
            mean = {name: 1e6 / rate for name, rate in rates.items()}
            print("  Mean round trip:", ", ".join(f"{name} {value:.1f} us" for name, value in mean.items()))
            print(f"  Added latency: {mean[subject] - mean[ASYNC]:.1f} us\n", flush=True)
        if "sweep" in args.parts:
            compare(subjects, SWEEP, rounds("sweep", args.rounds), args.seconds)
    if not args.control:
        print("The synchronous replica stayed in the in-sync set during every sample.")
    return met


def measure_faults(args: argparse.Namespace) -> bool:
    met = True
    synchronous = not args.control
    print(f"Six nodes, cluster-node-timeout {args.node_timeout}, sync-replication {'yes' if synchronous else 'no'}\n", flush=True)
    with Cluster([skein_binary()] * 6, cluster_node_timeout=args.node_timeout, **directives(synchronous)) as cluster:
        cluster.create()
        for part in FAILOVER_TARGETS:
            if part in args.parts:
                met &= measure_failover(part, cluster, synchronous, args.rounds)
        if "replica" in args.parts:
            met &= measure_replica_faults(cluster, synchronous, args.rounds)
        for server in cluster.servers:
            server.kill()  # A graceful shutdown would wait for handovers.
    return met


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", metavar="PART", default=list(PARTS))
    parser.add_argument("--valkey", default=release("valkey-9.1").binary, help="the valkey-server to compare with")
    parser.add_argument("--rounds", type=int, default=15, help="the maximum number of samples for each figure")
    parser.add_argument("--seconds", type=float, default=0.5, help="the duration of a throughput or latency sample")
    parser.add_argument("--node-timeout", type=int, default=15000, help="in milliseconds, for failover, vanished and replica")
    parser.add_argument("--control", action="store_true", help="leave the setting off, to see the baseline and the noise")
    args = parser.parse_args()
    parts = set(args.parts)
    if parts - set(PARTS):
        parser.error(f"the parts are {', '.join(PARTS)}")
    if args.rounds < 1:
        parser.error("--rounds must be at least 1")
    cost_parts = parts - {*FAILOVER_TARGETS, "replica"}
    if cost_parts:
        args.valkey = os.path.abspath(shutil.which(args.valkey) or parser.error(f"cannot find {args.valkey}: use --valkey"))

    def measure() -> int:
        met = True
        if parts - cost_parts:
            met &= measure_faults(args)
        if cost_parts:
            met &= measure_cost(args)
        return 0 if met else 1

    if "vanished" not in parts:
        return measure()
    return int(run_on_hosts(0, lambda namespaces: measure() if namespaces else parser.error("vanished needs root: name the other parts")))


if __name__ == "__main__":
    sys.exit(main())
