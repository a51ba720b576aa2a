#!/usr/bin/python3
"""Runs the same schedules of ordinary failures on Redis, on Skein, and on Skein with synchronous replication.

  availability.py                        40 schedules with a random seed
  availability.py --seed 1 --only 7 12   repeats two schedules of a run
  availability.py --modes skein-nodes skein-group
                                         Redis against cluster-quorum nodes, and against three groups with witnesses

The run fails if Skein is down where Redis serves without a reason from docs/guide/availability.md, loses a write that
docs/guide/data-safety.md says it keeps, needs one reason too often, or does not recover. A failed run keeps its logs.
The servers are $SKEIN_SERVER and $SKEIN_REFERENCE. The run needs root, for network namespaces, iptables and loop devices.
"""

import argparse
import collections
import itertools
import os
import pathlib
import pickle
import random
import shutil
import subprocess
import sys
import tempfile
import time
import traceback
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from events import EVENTS_PER_SCHEDULE, Schedule, schedules  # noqa: E402
from group_trial import GroupTrial  # noqa: E402
from hosts import Host, execute  # noqa: E402
from testbed import reference_binary, server_binary  # noqa: E402
from testbed.namespaces import Namespaces, run_on_hosts  # noqa: E402
from trial import HOSTS, Trial  # noqa: E402
from verdicts import Persistence, Reason, Stage, allowed_uses, check_schedule  # noqa: E402

TITLES = {"redis": "Redis", "skein-off": "Skein", "skein-on": "Skein, synchronous",
          "skein-nodes": "Skein, all nodes vote", "skein-group": "Skein, groups"}


class Result(NamedTuple):
    stages: list[Stage]
    error: str | None


def find_binary(mode: str) -> str | None:
    found = shutil.which((reference_binary() if mode == "redis" else server_binary()) or "")
    return found and os.path.abspath(found)


def run_trial(folder: pathlib.Path, namespaces: Namespaces | None) -> int:
    """Runs in a process with its own network and mount namespaces, so that its mounts end with it."""
    if namespaces is None:
        return 1
    mode, schedule = pickle.loads((folder / "task.pickle").read_bytes())
    disks = folder / "disks"
    disks.mkdir()
    execute("mount", "-t", "tmpfs", "tmpfs", disks)
    hosts = [Host(namespaces, host + 1, disks) for host in HOSTS]
    hosts[0].verify_power_cut()
    trial = (GroupTrial if mode == "skein-group" else Trial)(str(find_binary(mode)), mode, schedule.persistence, hosts, folder)
    error = None
    try:
        trial.create()
        schedule.run(trial)
    except Exception as failure:
        traceback.print_exc()
        error = f"{type(failure).__name__}: {failure}"
        trial.save_status()
    finally:
        trial.close()
    execute("cp", "-r", *(host.disk for host in hosts), folder)
    (folder / "result.pickle").write_bytes(pickle.dumps(Result(trial.stages, error)))
    return 0


def spawn_trial(mode: str, schedule: Schedule, folder: pathlib.Path) -> Result:
    folder.mkdir(parents=True)
    (folder / "task.pickle").write_bytes(pickle.dumps((mode, schedule)))
    with open(folder / "events.log", "wb") as log:
        if subprocess.call([sys.executable, __file__, "--trial", folder], stdout=log, stderr=log):
            return Result([], f"the trial could not run; see {log.name}")
    result: Result = pickle.loads((folder / "result.pickle").read_bytes())
    return result


class Report:
    def __init__(self, modes: Sequence[str]) -> None:
        self._events = 0
        self._stages: dict[str, list[Stage]] = {mode: [] for mode in modes}
        self._uses: collections.Counter[tuple[str, Reason]] = collections.Counter()

    def add(self, schedule: Schedule, results: dict[str, Result]) -> bool:
        """Prints the schedule's verdict, and returns whether it passed."""
        self._events += EVENTS_PER_SCHEDULE
        completed = min(len(result.stages) for result in results.values())
        failures = [f"{mode}: {result.error}" for mode, result in results.items() if result.error]
        for mode, result in results.items():
            self._stages[mode] += result.stages[:completed]
            if mode != "redis":
                verdict = check_schedule(result.stages, results["redis"].stages)
                failures += [f"{mode}: {failure}" for failure in verdict.failures]
                self._uses.update((mode, reason) for _, reason in verdict.reasons)
        print(f"Schedule {schedule.number} ({schedule.persistence}): {', '.join(schedule.events)}", *failures,
              sep="\n  FAILED ", flush=True)
        return not failures

    def print_table(self) -> None:
        titles = [f"{measure}: {TITLES[mode]}" for measure in ("Seconds down", "Writes lost") for mode in self._stages]
        print(f"\n| {'Persistence':20} | {' | '.join(titles)} |\n|{'---|' * (len(titles) + 1)}")
        for row in (*Persistence, "total"):
            columns = [[seen for stage in stages for seen in stage.shards if row in (seen.persistence, "total")]
                       for stages in self._stages.values()]
            cells = [round(sum(seen.seconds_down for seen in column)) for column in columns]
            cells += [sum(len(seen.lost) for seen in column) for column in columns]
            print(f"| {row:20} |", *(f"{cell:{len(title)},} |" for cell, title in zip(cells, titles)))

    def print_reasons(self) -> bool:
        """Returns whether all reasons are within their limits."""
        print(f"\nOf {self._events} events, these needed a documented reason:")
        passed = True
        for (mode, reason), uses in sorted(self._uses.items()):
            limit = allowed_uses(reason, self._events)
            passed &= uses <= limit
            print(f"  {'' if uses <= limit else 'FAILED '}{mode}: {reason.name}: {uses} (at most {limit})")
        return passed


def run_all(args: argparse.Namespace, chosen: Sequence[Schedule]) -> int:
    started = time.monotonic()
    folder = pathlib.Path(tempfile.mkdtemp(prefix="skein-availability-"))
    print(f"Seed {args.seed}, {len(chosen)} schedules, logs in {folder}", flush=True)
    modes = list(dict.fromkeys(["redis", *args.modes]))
    report = Report(modes)
    passed = True
    pool = ThreadPoolExecutor(args.clusters)
    try:
        trials = [{mode: pool.submit(spawn_trial, mode, schedule, folder / str(schedule.number) / mode) for mode in modes}
                  for schedule in chosen]
        for schedule, futures in zip(chosen, trials):
            if not report.add(schedule, {mode: future.result() for mode, future in futures.items()}):
                passed = False
    finally:
        pool.shutdown(cancel_futures=True)
    report.print_table()
    passed &= report.print_reasons()
    print(f"\nThe run took {time.monotonic() - started:.0f} s and used {sum(os.times()[:4]):.0f} s of CPU time.")
    if not passed:
        print(f"FAILED with seed {args.seed}. The logs are in {folder}.")
        return 1
    if not args.keep_logs:
        shutil.rmtree(folder)
    return 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--schedules", type=int, default=40)
    parser.add_argument("--modes", nargs="+", choices=list(TITLES)[1:], default=["skein-off", "skein-on"], help="to compare with Redis")
    parser.add_argument("--only", type=int, nargs="+", metavar="NUMBER", help="run only these schedules")
    parser.add_argument("--seed", type=int, default=random.randrange(1_000_000))
    parser.add_argument("--clusters", type=int, default=12, help="how many clusters run at once")
    parser.add_argument("--keep-logs", action="store_true", help="keep the logs of a successful run too")
    parser.add_argument("--trial", type=pathlib.Path, help=argparse.SUPPRESS)
    args = parser.parse_args()
    if args.trial:
        return int(run_on_hosts(len(HOSTS), lambda namespaces: run_trial(args.trial, namespaces)))
    if min(args.schedules, args.clusters, *(args.only or ())) < 1:
        parser.error("--schedules, --only and --clusters must be at least 1")
    if os.geteuid() != 0:
        parser.error("run this as root")
    if not all(map(find_binary, TITLES)):
        parser.error("cannot find both servers: give their paths in SKEIN_SERVER and SKEIN_REFERENCE")
    numbers = args.only or range(1, args.schedules + 1)
    return run_all(args, [each for each in itertools.islice(schedules(args.seed), max(numbers)) if each.number in numbers])


if __name__ == "__main__":
    sys.exit(main())
