#!/usr/bin/python3
"""Injects real faults into six-node clusters or groups under concurrent writers and readers, and checks what they saw.

  run.py                                           300 faults against Skein with sync-replication yes
  run.py --clusters 3 --rate 15                    the same in less time, with fewer requests
  run.py --layout cluster-nodes                    with cluster-quorum nodes
  run.py --layout group group-witness              a group of three data nodes, and one of two and a witness
  run.py --mode skein-off --faults 30 --seed 1     the default, asynchronous replication
  run.py --mode redis --faults 30 --seed 1
  run.py --mode valkey-wait --faults 30 --seed 1   counts only the writes that WAIT 1 confirmed

After each fault, every shard must accept writes and have its replica in sync again, or the run fails. Then all writes
and reads since the start of the run are checked for losses (history.py), and each shard's transactions during the fault
for strict serializability (order.py). In the mode skein-on, the run fails at the first violation of either check.
A failed run keeps its logs. The seed determines the faults, but not the servers' timing.

All nodes use an AOF with appendfsync everysec, or always when a whole shard restarts.
The run needs root, for network namespaces, iptables and tmpfs.
"""

import argparse
import collections
import contextlib
import itertools
import os
import pathlib
import random
import shutil
import sys
import tempfile
import threading
import time
import traceback
from collections.abc import Sequence
from typing import NamedTuple

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from deployment import LAYOUTS, NODES, Deployment, Settings  # noqa: E402
from faults import KINDS as NODE_FAULTS, Fault, Target, schedule  # noqa: E402
from history import History, Violations  # noqa: E402
from order import Status  # noqa: E402
from order_clients import ShardHistory  # noqa: E402
from shard_faults import SHARD_FAULTS  # noqa: E402
from testbed import reference_binary, server_binary  # noqa: E402
from testbed.families import release  # noqa: E402
from testbed.namespaces import Namespaces, run_on_hosts  # noqa: E402
from testbed.shards import Shard  # noqa: E402
from workload import Workload, timestamp  # noqa: E402

BINARIES = {"skein-on": server_binary(), "skein-off": server_binary(), "redis": reference_binary(),
            "valkey-wait": release("valkey-9.1").binary}
KINDS = NODE_FAULTS | SHARD_FAULTS
# Scripts and keyless reads wait for any uncommitted write, so a replaced primary can answer them only if it has none.
# In some of the faults that can replace a running primary, that node therefore gets no writes.
IDLE_PRIMARY_KINDS = ("sigstop", "partition-two-way", "partition-inbound", "partition-outbound", "reject-tcp-reset", "reject-icmp",
                      "forced-failover")
IDLE_PRIMARY_SHARE = 1 / 3
UNAFFECTED_SLOWDOWN = 6  # The clients of the other shards pause this many times longer.
VIOLATIONS = ("lost", "reads undone", "corrupt", "anomalies")
COLUMNS = ("faults", "failovers", "acknowledged", "reads", "transactions", "unknown", *VIOLATIONS)


class Outcome(NamedTuple):
    fault: Fault
    counts: collections.Counter[str]  # By column.
    recovery_seconds: float

    @property
    def has_violations(self) -> bool:
        return any(self.counts[name] for name in VIOLATIONS)


def wait_for_writes(deployment: Deployment, histories: Sequence[History]) -> None:
    before = {history: len(history.acknowledged) for history in histories}
    deployment.wait(lambda: all(len(history.acknowledged) > count for history, count in before.items()),
                    "every shard to acknowledge a write")


class Run:
    """Runs faults on several clusters, each in its own thread, and collects the outcomes."""

    def __init__(self, folder: pathlib.Path, total: int, rate: float, keeps_going: bool) -> None:
        self.outcomes: list[Outcome] = []
        self.failed = threading.Event()
        self._folder = folder
        self._total = total
        self._interval = 1 / rate
        self._keeps_going = keeps_going
        self._lock = threading.Lock()

    def run_cluster(self, deployment: Deployment, faults: Sequence[Fault]) -> None:
        with contextlib.ExitStack() as cleanup:
            stage = "startup"
            try:
                deployment.start(cleanup)
                histories: list[list[History]] = [[] for _ in deployment.shards]
                for fault in itertools.takewhile(lambda _: not self.failed.is_set(), faults):
                    stage = f"fault {fault.number} ({fault.kind}, {fault.role})"
                    outcome = self._run_fault(deployment, fault, histories)
                    self._report(outcome)
                    if deployment.settings.synchronous and outcome.has_violations and not self._keeps_going:
                        raise AssertionError("The history violates the guarantee. See events.log for the details.")
            except Exception as error:
                self.failed.set()
                self._log(traceback.format_exc())
                print(f"FAILED at {stage}: {type(error).__name__}: {error}", flush=True)
                deployment.save_state()

    def _run_fault(self, deployment: Deployment, fault: Fault, histories: list[list[History]]) -> Outcome:
        """Adds a new key to each shard's list in `histories`, runs the fault, and checks all keys in the lists."""
        rng = random.Random(fault.seed)
        affected = deployment.shards[fault.shard % len(deployment.shards)]
        current = [History(f"{shard.tag}fault{fault.number}") for shard in deployment.shards]
        # WAIT makes no promise about order, and these clients do not send it.
        ordered = [] if deployment.settings.uses_wait else [(shard, ShardHistory(shard, str(fault.number))) for shard in deployment.shards]
        slow_interval = self._interval * UNAFFECTED_SLOWDOWN
        with Workload(fault.seed, deployment.settings.uses_wait, checks_role=deployment.settings.layout.is_group) as workload:
            for shard, history in zip(deployment.shards, current):
                writers, interval = (2, self._interval) if shard is affected else (1, slow_interval)
                for server in shard.servers:
                    workload.add_clients(server, history, writers, interval)
            wait_for_writes(deployment, current)
            # These clients count keys, so they start only after the keys above have been created.
            for shard, transactions in ordered:
                transactions.add_clients(workload, self._interval if shard is affected else slow_interval, shard is affected)
            before = deployment.wait_roles(affected)
            server, partner = before if fault.role == "primary" else before[::-1]
            seconds = fault.node_timeouts * deployment.settings.node_timeout
            is_idle = fault.kind in IDLE_PRIMARY_KINDS and server is before.primary and rng.random() < IDLE_PRIMARY_SHARE
            with workload.without_writers(server if is_idle else None):
                time.sleep(rng.uniform(0.2, 0.4))  # The clients build up some history before the fault.
                self._log(f"Fault {fault.number} starts: {fault.kind} on the {'idle ' * is_idle}{fault.role} {server.host} for {seconds:.2f} s")
                KINDS[fault.kind](Target(deployment, affected, server, partner, seconds, rng))
            self._log(f"Fault {fault.number} has ended")
            ended = time.monotonic()
            deployment.wait_healthy()
            wait_for_writes(deployment, current)
            recovery_seconds = time.monotonic() - ended

        counts = collections.Counter(faults=1, failovers=int(deployment.wait_roles(affected) != before),
                                     acknowledged=sum(len(history.acknowledged) for history in current),
                                     reads=sum(history.reads.total() for history in current))
        for shard, transactions in ordered:
            counts.update(self._check_order(deployment, fault, shard, transactions))
        for shard, known, newest in zip(deployment.shards, histories, current):
            known.append(newest)
            for history, value in zip(known, deployment.read_replicated(shard, [each.key for each in known])):
                if found := history.check(value):
                    counts.update(dict(zip(VIOLATIONS, (len(found.lost), found.undone_reads, len(found.corrupt)))))
                    self._log_violations(fault, history, found)
        return Outcome(fault, counts, recovery_seconds)

    def _check_order(self, deployment: Deployment, fault: Fault, shard: Shard, history: ShardHistory) -> dict[str, int]:
        """Logs the anomalies, deletes the history's keys, and returns counts by column."""
        # The tuples make an empty result end the wait too.
        anomalies, = deployment.wait(lambda: (history.check(deployment.wait_roles(shard).primary),), "the final lists")
        for anomaly in anomalies:
            self._log(f"Anomaly in fault {fault.number}, {anomaly.kind}: {anomaly.explanation}")
        if anomalies and deployment.settings.synchronous:
            print(f"Fault {fault.number}, {anomalies[0].kind}: {anomalies[0].explanation}", flush=True)
            with open(self._folder / f"fault{fault.number}-transactions.log", "a") as log:
                print(*history.transactions, sep="\n", file=log)
        else:
            deployment.wait(lambda: (deployment.wait_roles(shard).primary.ask("DEL", *history.keys),), "the lists to be deleted")
        statuses = collections.Counter(each.status for each in history.transactions)
        return {"transactions": statuses[Status.OK], "unknown": statuses[Status.UNKNOWN], "anomalies": len(anomalies)}

    def _log_violations(self, fault: Fault, history: History, found: Violations) -> None:
        self._log("\n  ".join([f"After fault {fault.number}, {history.key} has {found.undone_reads} undone reads",
                               *(f"lost {token.strip()!r}: {history.acknowledged[token]}" for token in found.lost),
                               *(f"corrupt {token.strip()!r}" for token in found.corrupt)]))

    def _log(self, text: str) -> None:
        with self._lock, open(self._folder / "events.log", "a") as log:
            print(timestamp(), text, file=log)

    def _report(self, outcome: Outcome) -> None:
        fault = outcome.fault
        counts = ", ".join(f"{outcome.counts[name]} {name}" for name in ("acknowledged", "transactions", *VIOLATIONS))
        with self._lock:
            self.outcomes.append(outcome)
            print(f"[{len(self.outcomes)}/{self._total}] Fault {fault.number}, {fault.kind}, {fault.role}, "
                  f"{fault.node_timeouts:.1f} node timeouts: {counts}, recovered in {outcome.recovery_seconds:.1f} s", flush=True)


def print_table(outcomes: list[Outcome]) -> None:
    print(f"\n{'kind':22}", *(f"{name:>7}" for name in COLUMNS), "longest recovery", sep="  ")
    rows = {kind: [each for each in outcomes if each.fault.kind == kind] for kind in KINDS} | {"total": outcomes}
    for kind, row in rows.items():
        if row:
            print(f"{kind:22}", *(f"{sum(each.counts[name] for each in row):{max(7, len(name))}}" for name in COLUMNS),
                  f"{max(each.recovery_seconds for each in row):14.1f} s", sep="  ")


def run_all(args: argparse.Namespace, namespaces: Namespaces | None) -> int:
    if namespaces is None:
        print("FAILED: cannot create network namespaces. Run this as root.", file=sys.stderr)
        return 1
    started = time.monotonic()
    synchronous = args.mode == "skein-on"
    settings = itertools.cycle(Settings(LAYOUTS[name], args.binary, synchronous, args.mode == "valkey-wait", args.node_timeout / 1000)
                               for name in args.layout)
    folder = pathlib.Path(tempfile.mkdtemp(prefix="skein-faults-"))
    print(f"Mode {args.mode}, seed {args.seed}, {args.faults} faults on {args.clusters} clusters ({', '.join(args.layout)}), "
          f"node timeout {args.node_timeout} ms, logs in {folder}", flush=True)
    faults = list(itertools.islice(schedule(args.seed, args.kinds), args.faults))
    run = Run(folder, len(faults), args.rate, args.keep_going)
    threads = [threading.Thread(target=run.run_cluster,
                                args=(Deployment(next(settings), namespaces, index, folder), faults[index::args.clusters]))
               for index in range(args.clusters)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    print_table(run.outcomes)
    print(f"\nThe run took {time.monotonic() - started:.0f} s and used {sum(os.times()[:4]):.0f} s of CPU time.")
    if run.failed.is_set() or synchronous and any(each.has_violations for each in run.outcomes):
        print(f"FAILED with seed {args.seed}. The logs are in {folder}.")
        return 1
    if not args.keep_logs:
        shutil.rmtree(folder)
    return 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--mode", choices=BINARIES, default="skein-on")
    parser.add_argument("--layout", nargs="+", choices=LAYOUTS, default=["cluster"], help="the clusters take these in turn")
    parser.add_argument("--binary", help="the server; by default from $SKEIN_SERVER, $SKEIN_REFERENCE or $SKEIN_FAMILIES")
    parser.add_argument("--faults", type=int, default=300)
    parser.add_argument("--seed", type=int, default=random.randrange(1_000_000))
    parser.add_argument("--kinds", nargs="+", choices=KINDS, default=list(KINDS), metavar="KIND", help=", ".join(KINDS))
    parser.add_argument("--clusters", type=int, choices=range(1, 9), default=2, help="how many clusters share the faults")
    parser.add_argument("--rate", type=float, default=30, help="the requests per second of each client of the affected shard")
    parser.add_argument("--node-timeout", type=int, default=1500, help="in milliseconds, from 1000 to 4000")
    parser.add_argument("--keep-going", action="store_true", help="continue after a violation, and fail at the end")
    parser.add_argument("--keep-logs", action="store_true", help="keep the logs of a successful run too")
    args = parser.parse_args()
    if args.faults < 1 or not args.rate >= 1 or not 1000 <= args.node_timeout <= 4000:
        parser.error("--faults and --rate must be at least 1, and --node-timeout from 1000 to 4000")
    if args.layout != ["cluster"] and args.mode != "skein-on" or len(args.layout) > args.clusters:
        parser.error("--layout needs the mode skein-on, and at least as many --clusters as layouts")
    binary = shutil.which(args.binary or BINARIES[args.mode] or "")
    if not binary:
        parser.error(f"cannot find the server for the mode {args.mode}: give its path with --binary")
    args.binary = os.path.abspath(binary)
    return int(run_on_hosts(NODES * args.clusters, lambda namespaces: run_all(args, namespaces)))


if __name__ == "__main__":
    sys.exit(main())
