#!/usr/bin/python3
"""Injects real faults into six-node clusters under concurrent writers and readers, and counts the lost writes.

  run.py                                           300 faults against Skein with sync-replication yes
  run.py --mode skein-off --faults 30 --seed 1     the default, asynchronous replication
  run.py --mode redis --faults 30 --seed 1
  run.py --mode valkey-wait --faults 30 --seed 1   counts only the writes that WAIT 1 confirmed

After each fault, every shard must accept writes and have its replica in sync again, or the run fails. Then all writes
and reads since the start of the run are checked. In the mode skein-on, the run also fails at the first lost write,
undone read or corrupt value. A failed run keeps its logs. The seed determines the faults, but not the servers' timing.

All nodes use an AOF with appendfsync everysec. The run needs root, for network namespaces, iptables and tmpfs.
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

from deployment import NODES, Deployment, Settings  # noqa: E402
from faults import KINDS, Fault, Target, schedule  # noqa: E402
from history import History, Violations  # noqa: E402
from testbed import reference_binary, server_binary  # noqa: E402
from testbed.families import release  # noqa: E402
from testbed.namespaces import Namespaces, run_on_hosts  # noqa: E402
from workload import Workload, timestamp  # noqa: E402

BINARIES = {"skein-on": server_binary(), "skein-off": server_binary(), "redis": reference_binary(),
            "valkey-wait": release("valkey-9.1").binary}
VIOLATIONS = ("lost", "reads undone", "corrupt")
COLUMNS = ("faults", "failovers", "acknowledged", "reads", *VIOLATIONS)


class Outcome(NamedTuple):
    fault: Fault
    counts: collections.Counter[str]  # By column.
    recovery_seconds: float


def wait_for_writes(deployment: Deployment, histories: Sequence[History]) -> None:
    before = {history: len(history.acknowledged) for history in histories}
    deployment.wait(lambda: all(len(history.acknowledged) > count for history, count in before.items()),
                    "every shard to acknowledge a write")


class Run:
    """Runs faults on several clusters, each in its own thread, and collects the outcomes."""

    def __init__(self, folder: pathlib.Path, total: int) -> None:
        self.outcomes: list[Outcome] = []
        self.failed = threading.Event()
        self._folder = folder
        self._total = total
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
                    if deployment.settings.synchronous and any(outcome.counts[name] for name in VIOLATIONS):
                        raise AssertionError("The history violates the guarantee. See events.log for the details.")
            except Exception as error:
                self.failed.set()
                self._log(traceback.format_exc())
                print(f"FAILED at {stage}: {type(error).__name__}: {error}", flush=True)
                deployment.save_state()

    def _run_fault(self, deployment: Deployment, fault: Fault, histories: list[list[History]]) -> Outcome:
        """Adds a new key to each shard's list in `histories`, runs the fault, and checks all keys in the lists."""
        rng = random.Random(fault.seed)
        affected = deployment.shards[fault.shard]
        current = [History(f"{shard.tag}fault{fault.number}") for shard in deployment.shards]
        with Workload(fault.seed, deployment.settings.uses_wait) as workload:
            for shard, history in zip(deployment.shards, current):
                writers, interval = (2, 0.03) if shard is affected else (1, 0.2)
                for server in shard.servers:
                    workload.add_clients(server, history, writers, interval)
            wait_for_writes(deployment, current)
            before = deployment.wait_roles(affected)
            server = before.primary if fault.role == "primary" else before.replica
            seconds = fault.node_timeouts * deployment.settings.node_timeout
            self._log(f"Fault {fault.number} starts: {fault.kind} on the {fault.role} {server.host} for {seconds:.2f} s")
            KINDS[fault.kind](Target(deployment, affected, server, seconds, rng))
            self._log(f"Fault {fault.number} has ended")
            ended = time.monotonic()
            deployment.wait_healthy()
            wait_for_writes(deployment, current)
            recovery_seconds = time.monotonic() - ended

        counts = collections.Counter(faults=1, failovers=int(deployment.wait_roles(affected) != before),
                                     acknowledged=sum(len(history.acknowledged) for history in current),
                                     reads=sum(history.reads.total() for history in current))
        for shard, known, newest in zip(deployment.shards, histories, current):
            known.append(newest)
            for history, value in zip(known, deployment.read_replicated(shard, [each.key for each in known])):
                if found := history.check(value):
                    counts.update(dict(zip(VIOLATIONS, (len(found.lost), found.undone_reads, len(found.corrupt)))))
                    self._log_violations(fault, history, found)
        return Outcome(fault, counts, recovery_seconds)

    def _log_violations(self, fault: Fault, history: History, found: Violations) -> None:
        self._log("\n  ".join([f"After fault {fault.number}, {history.key} has {found.undone_reads} undone reads",
                               *(f"lost {token.strip()!r}: {history.acknowledged[token]}" for token in found.lost),
                               *(f"corrupt {token.strip()!r}" for token in found.corrupt)]))

    def _log(self, text: str) -> None:
        with self._lock, open(self._folder / "events.log", "a") as log:
            print(timestamp(), text, file=log)

    def _report(self, outcome: Outcome) -> None:
        fault = outcome.fault
        counts = ", ".join(f"{outcome.counts[name]} {name}" for name in ("acknowledged", *VIOLATIONS))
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
    settings = Settings(args.binary, args.mode == "skein-on", args.mode == "valkey-wait", args.node_timeout / 1000)
    folder = pathlib.Path(tempfile.mkdtemp(prefix="skein-faults-"))
    print(f"Mode {args.mode}, seed {args.seed}, {args.faults} faults on {args.clusters} clusters, "
          f"node timeout {args.node_timeout} ms, logs in {folder}", flush=True)
    faults = list(itertools.islice(schedule(args.seed, args.kinds), args.faults))
    run = Run(folder, len(faults))
    threads = [threading.Thread(target=run.run_cluster,
                                args=(Deployment(settings, namespaces, index, folder), faults[index::args.clusters]))
               for index in range(args.clusters)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    print_table(run.outcomes)
    print(f"\nThe run took {time.monotonic() - started:.0f} s and used {sum(os.times()[:4]):.0f} s of CPU time.")
    if run.failed.is_set():
        print(f"FAILED with seed {args.seed}. The logs are in {folder}.")
        return 1
    if not args.keep_logs:
        shutil.rmtree(folder)
    return 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--mode", choices=BINARIES, default="skein-on")
    parser.add_argument("--binary", help="the server; by default from $SKEIN_SERVER, $SKEIN_REFERENCE or $SKEIN_FAMILIES")
    parser.add_argument("--faults", type=int, default=300)
    parser.add_argument("--seed", type=int, default=random.randrange(1_000_000))
    parser.add_argument("--kinds", nargs="+", choices=KINDS, default=list(KINDS), metavar="KIND", help=", ".join(KINDS))
    parser.add_argument("--clusters", type=int, choices=range(1, 9), default=2, help="how many clusters share the faults")
    parser.add_argument("--node-timeout", type=int, default=1500, help="in milliseconds, from 1000 to 4000")
    parser.add_argument("--keep-logs", action="store_true", help="keep the logs of a successful run too")
    args = parser.parse_args()
    if args.faults < 1 or not 1000 <= args.node_timeout <= 4000:
        parser.error("--faults must be at least 1, and --node-timeout from 1000 to 4000")
    binary = shutil.which(args.binary or BINARIES[args.mode] or "")
    if not binary:
        parser.error(f"cannot find the server for the mode {args.mode}: give its path with --binary")
    args.binary = os.path.abspath(binary)
    return int(run_on_hosts(NODES * args.clusters, lambda namespaces: run_all(args, namespaces)))


if __name__ == "__main__":
    sys.exit(main())
