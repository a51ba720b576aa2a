#!/usr/bin/python3
"""Runs fresh seeds of the simulators' random tests until enough have passed without a breach of a promise.

  scripts/run-seeds.py                      continues the count in build/deep/seeds.json, up to 50,000 seeds
  scripts/run-seeds.py --restart 'Sync*'    first forgets the count of the matching tests, as after a fix of code that they run

The synchronous tests get two thirds of the CPU time. No test counts for more than a tenth of the goal, because some seeds are very cheap.
The state is saved after each batch, so the run can be interrupted. A test that fails loses its count, and runs no further seeds until
a later run finds that the failed batch passes.

A best-effort miss is printed with its seed, and does not restart the count. A test with more than 10 misses in 5,000 seeds fails until
it is restarted.
"""

import argparse
import concurrent.futures
import dataclasses
import fnmatch
import json
import os
import pathlib
import random
import re
import resource
import statistics
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent
PROGRAMS = {"runs": "sim_tests", "sentinel": "sentinel_sim_tests", "rewrite": "sim_rewrite"}
SYNCHRONOUS_SUITES = {"AutoSeeds", "GroupSeeds", "LossySeeds", "ProductionSeeds", "QuorumSeeds", "SickSeeds", "SyncSeeds", "WitnessSeeds"}
# The same rate as MissRate in tests/sim/rules/exemption_limits.h, which sees only one batch.
MAX_MISSES, PER_SEEDS = 10, 5000
# Some tests run several seeds for each one that is requested, so the next batch starts this many times further on.
SEED_STRIDE = 10
FIRST_BATCH = 10
MAX_CPU_SECONDS = 1800  # A batch that takes longer is stuck in a loop.


@dataclasses.dataclass
class Progress:
    next_seed: int
    passed: int = 0  # Since the last failure or restart.
    cpu_seconds: float = 0  # For those seeds.
    failed_batch: list[int] | None = None  # The first seed and the count.
    failures: int = 0
    misses: list[str] = dataclasses.field(default_factory=list)  # Among the seeds that have passed.

    def restart(self) -> None:
        self.passed, self.cpu_seconds, self.misses = 0, 0, []

    def has_too_many_misses(self) -> bool:
        return len(self.misses) * PER_SEEDS > MAX_MISSES * max(self.passed, PER_SEEDS)


@dataclasses.dataclass
class PassedBatch:
    cpu_seconds: float
    misses: list[str]


def is_synchronous(test: str) -> bool:
    return test.partition(".")[0] in SYNCHRONOUS_SUITES


def find_random_tests(sources: pathlib.Path) -> dict[str, str]:
    """Returns the program of each test that takes its seeds from the environment."""
    found = {}
    for folder, program in PROGRAMS.items():
        for file in sorted((sources / folder).glob("*_test.cc")):
            for suite, name, body in re.findall(r"(?ms)^TEST\((\w+), (\w+)\)(.*?)(?=^TEST|\Z)", file.read_text()):
                if re.search(r"\b(run_seeds|first_seed)\(", body):
                    found[f"{suite}.{name}"] = program
    return found


def run_batch(program: pathlib.Path, test: str, batch: list[int], log: pathlib.Path) -> PassedBatch | None:
    """Returns None if the batch failed. Only then does its log remain."""
    environment = os.environ | {"SKEIN_SIM_FIRST_SEED": str(batch[0]), "SKEIN_SIM_SEEDS": str(batch[1])}
    with log.open("w") as output:
        process = subprocess.Popen([program, f"--gtest_filter={test}"], env=environment, stdout=output, stderr=subprocess.STDOUT)
        resource.prlimit(process.pid, resource.RLIMIT_CPU, (MAX_CPU_SECONDS, MAX_CPU_SECONDS))
        _, status, usage = os.wait4(process.pid, 0)
    process.returncode = status
    text = log.read_text(errors="replace")
    if status != 0 or "[  PASSED  ] 1 test." not in text:
        return None
    log.unlink()
    return PassedBatch(usage.ru_utime + usage.ru_stime, re.findall(r"(?m)^Best-effort miss in (seed \d+: .*)", text))


class Count:
    def __init__(self, file: pathlib.Path, tests: list[str], goal: int, batch_seconds: float) -> None:
        self.file, self.goal, self.batch_seconds = file, goal, batch_seconds
        saved = json.loads(file.read_text()) if file.exists() else {}
        # Several tests share a generator, so each gets its own range.
        self.tests = {test: Progress(**saved.get(test, {"next_seed": random.randrange(10**8, 2 * 10**9)})) for test in tests}

    def save(self) -> None:
        lines = (f" {json.dumps(test)}: {json.dumps(dataclasses.asdict(each))}" for test, each in self.tests.items())
        temporary = self.file.with_suffix(".tmp")
        temporary.write_text("{\n" + ",\n".join(lines) + "\n}\n")
        temporary.replace(self.file)

    def limit(self) -> int:
        """Returns the most seeds that one test counts for."""
        return max(self.goal // 10, -(-self.goal // len(self.tests)))

    def total(self) -> int:
        return sum(min(each.passed, self.limit()) for each in self.tests.values())

    def synchronous_deficit(self) -> float:
        """Returns the CPU time that the synchronous tests lack for their two thirds."""
        return sum((-1 if is_synchronous(test) else 2) * each.cpu_seconds for test, each in self.tests.items())

    def is_due(self, test: str) -> bool:
        progress = self.tests[test]
        if progress.has_too_many_misses():
            return False
        if progress.failed_batch or progress.passed == 0:
            return True
        # Each batch of another test adds twice its time to the deficit, so a few batches of it remain at the end of any run.
        if is_synchronous(test) and self.synchronous_deficit() > (0 if self.total() < self.goal else 4 * self.batch_seconds):
            return True
        if progress.passed >= self.limit():
            return False
        # Once the goal is reached, only a test that is far behind its peers continues, as after a restart.
        peers = [each.cpu_seconds for other, each in self.tests.items() if is_synchronous(other) == is_synchronous(test)]
        return self.total() < self.goal or progress.cpu_seconds < statistics.mean(peers) / 2 - self.batch_seconds

    def choose_test(self, excluded: set[str]) -> str | None:
        """Returns a test that has no seeds yet, or else the one with the least time of the kind that is behind its share."""
        wants_synchronous = self.synchronous_deficit() > 0
        due = [test for test in self.tests if test not in excluded and self.is_due(test)]
        due.sort(key=lambda test: (self.tests[test].passed > 0, is_synchronous(test) != wants_synchronous, self.tests[test].cpu_seconds))
        return due[0] if due else None

    def plan_batch(self, test: str) -> list[int]:
        progress = self.tests[test]
        if progress.failed_batch:
            return progress.failed_batch
        if progress.passed == 0:
            return [progress.next_seed, FIRST_BATCH]
        fitting = min(round(self.batch_seconds * progress.passed / max(progress.cpu_seconds, 0.001)), 100 * progress.passed)
        missing = self.limit() - progress.passed
        return [progress.next_seed, max(min(fitting, missing) if missing > 0 else fitting, 1)]

    def record(self, test: str, batch: list[int], result: PassedBatch | None) -> None:
        progress = self.tests[test]
        is_fresh = progress.failed_batch is None
        progress.failed_batch = batch if result is None else None
        if is_fresh:
            progress.next_seed += SEED_STRIDE * batch[1]
            if result is None:
                progress.restart()
                progress.failures += 1
            else:
                progress.passed += batch[1]
                progress.cpu_seconds = round(progress.cpu_seconds + result.cpu_seconds, 3)
                progress.misses += result.misses
        self.save()

    def print_summary(self) -> None:
        for test, each in self.tests.items():
            verdict = "  FAILED" if each.failed_batch else "  TOO MANY MISSES" if each.has_too_many_misses() else ""
            print(f"{each.passed:9,} seeds {each.cpu_seconds:6.0f} s  {test}{verdict}")
            for miss in each.misses:
                print(f"{'':26}best-effort miss in {miss}")
        synchronous = sum(each.cpu_seconds for test, each in self.tests.items() if is_synchronous(test))
        total = sum(each.cpu_seconds for each in self.tests.values())
        print(f"{self.total():,} of {self.goal:,} seeds have passed without a breach of a promise. "
              f"The synchronous tests had {synchronous:.0f} of {total:.0f} CPU seconds.")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=int, default=50_000, help="the goal")
    parser.add_argument("--state", type=pathlib.Path, default=ROOT / "build/deep/seeds.json", help="where the count is kept")
    parser.add_argument("--logs", type=pathlib.Path, default=ROOT / "build/deep", help="where the output of failed batches is kept")
    parser.add_argument("--programs", type=pathlib.Path, default=ROOT / "build/sim/bin", help="the directory of the simulators")
    parser.add_argument("--sources", type=pathlib.Path, default=ROOT / "tests/sim", help="their sources")
    parser.add_argument("--restart", action="append", default=[], metavar="PATTERN")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)))
    parser.add_argument("--batch-seconds", type=float, default=10, help="the CPU time of a batch")
    parser.add_argument("--minutes", type=float, default=float("inf"), help="starts no batch after this time")
    args = parser.parse_args()
    programs = {test: args.programs / name for test, name in find_random_tests(args.sources).items()}
    if not programs or args.seeds < 1 or args.jobs < 1 or args.batch_seconds <= 0:
        parser.error("--sources must have random tests, and --seeds, --jobs and --batch-seconds must be positive")
    if missing := sorted({str(path) for path in programs.values() if not path.exists()}):
        parser.error(f"build these first: {' '.join(missing)}")
    for folder in (args.state.parent, args.logs):
        folder.mkdir(parents=True, exist_ok=True)
    count = Count(args.state, list(programs), args.seeds, args.batch_seconds)
    for pattern in args.restart:
        if not (matches := fnmatch.filter(programs, pattern)):
            parser.error(f"no random test matches {pattern}")
        for match in matches:
            count.tests[match].restart()
    count.save()

    deadline = time.monotonic() + 60 * args.minutes
    failed: set[str] = set()
    running: dict[concurrent.futures.Future[PassedBatch | None], tuple[str, list[int], pathlib.Path]] = {}
    with concurrent.futures.ThreadPoolExecutor(args.jobs) as pool:
        while True:
            test = count.choose_test(failed | {each[0] for each in running.values()})
            if test and len(running) < args.jobs and time.monotonic() < deadline:
                batch = count.plan_batch(test)
                log = args.logs / f"{test}-{batch[0]}.log"
                running[pool.submit(run_batch, programs[test], test, batch, log)] = test, batch, log
                continue
            if not running:
                break
            done = next(concurrent.futures.as_completed(running))
            test, batch, log = running.pop(done)
            result = done.result()
            count.record(test, batch, result)
            for miss in result.misses if result else []:
                print(f"MISS: {test}, {miss}", flush=True)
            if result is None:
                failed.add(test)
                print(f"FAILED: {test} with {batch[1]} seeds from {batch[0]}. See {log}", flush=True)

    count.print_summary()
    has_too_many_misses = any(each.has_too_many_misses() for each in count.tests.values())
    return int(bool(failed) or has_too_many_misses or count.choose_test(set()) is not None)


if __name__ == "__main__":
    sys.exit(main())
