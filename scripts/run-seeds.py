#!/usr/bin/python3
"""Runs fresh seeds of the simulators' random tests, with equal CPU time for each test, until enough have passed in a row.

  scripts/run-seeds.py                      continues the count in build/deep/seeds.json, up to 50,000 seeds
  scripts/run-seeds.py --restart 'Sync*'    first forgets the count of the matching tests, as after a fix of code that they run

The state is saved after each batch, so the run can be interrupted. A test that fails loses its count, and runs no further seeds until
a later run finds that the failed batch passes. No test counts for more than a tenth of the goal, because some seeds are very cheap.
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
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent
PROGRAMS = {"runs": "sim_tests", "sentinel": "sentinel_sim_tests", "rewrite": "sim_rewrite"}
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


def find_random_tests(sources: pathlib.Path) -> dict[str, str]:
    """Returns the program of each test that takes its seeds from the environment."""
    found = {}
    for folder, program in PROGRAMS.items():
        for file in sorted((sources / folder).glob("*_test.cc")):
            for suite, name, body in re.findall(r"(?ms)^TEST\((\w+), (\w+)\)(.*?)(?=^TEST|\Z)", file.read_text()):
                if re.search(r"\b(run_seeds|first_seed)\(", body):
                    found[f"{suite}.{name}"] = program
    return found


def run_batch(program: pathlib.Path, test: str, batch: list[int], log: pathlib.Path) -> float | None:
    """Returns the CPU time, or None if the batch failed. Only then does its log remain."""
    environment = os.environ | {"SKEIN_SIM_FIRST_SEED": str(batch[0]), "SKEIN_SIM_SEEDS": str(batch[1])}
    with log.open("w") as output:
        process = subprocess.Popen([program, f"--gtest_filter={test}"], env=environment, stdout=output, stderr=subprocess.STDOUT)
        resource.prlimit(process.pid, resource.RLIMIT_CPU, (MAX_CPU_SECONDS, MAX_CPU_SECONDS))
        _, status, usage = os.wait4(process.pid, 0)
    process.returncode = status
    if status != 0 or "[  PASSED  ] 1 test." not in log.read_text(errors="replace"):
        return None
    log.unlink()
    return float(usage.ru_utime + usage.ru_stime)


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

    def total(self) -> int:
        limit = max(self.goal // 10, -(-self.goal // len(self.tests)))
        return sum(min(each.passed, limit) for each in self.tests.values())

    def choose_test(self, excluded: set[str]) -> str | None:
        """Returns the test that has had the least time. Once the goal is reached, tests only catch up with the others."""
        most = max(each.cpu_seconds for each in self.tests.values())
        due = [test for test, each in self.tests.items() if test not in excluded and (
            each.failed_batch or each.passed == 0 or self.total() < self.goal or each.cpu_seconds < most - 2 * self.batch_seconds)]
        return min(due, key=lambda test: self.tests[test].cpu_seconds) if due else None

    def plan_batch(self, test: str) -> list[int]:
        progress = self.tests[test]
        if progress.failed_batch:
            return progress.failed_batch
        fitting = round(self.batch_seconds * progress.passed / max(progress.cpu_seconds, 0.001))
        return [progress.next_seed, min(max(fitting, 1), 100 * progress.passed) if progress.passed else FIRST_BATCH]

    def record(self, test: str, batch: list[int], cpu_seconds: float | None) -> None:
        progress = self.tests[test]
        is_fresh = progress.failed_batch is None
        progress.failed_batch = batch if cpu_seconds is None else None
        if is_fresh:
            progress.next_seed += SEED_STRIDE * batch[1]
            if cpu_seconds is None:
                progress.passed, progress.cpu_seconds, progress.failures = 0, 0, progress.failures + 1
            else:
                progress.passed += batch[1]
                progress.cpu_seconds = round(progress.cpu_seconds + cpu_seconds, 3)
        self.save()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=int, default=50_000, help="the goal")
    parser.add_argument("--state", type=pathlib.Path, default=ROOT / "build/deep/seeds.json", help="where the count is kept")
    parser.add_argument("--logs", type=pathlib.Path, default=ROOT / "build/deep", help="where the output of failed batches is kept")
    parser.add_argument("--programs", type=pathlib.Path, default=ROOT / "build/sim/bin", help="the directory of the simulators")
    parser.add_argument("--sources", type=pathlib.Path, default=ROOT / "tests/sim", help="their sources")
    parser.add_argument("--restart", action="append", default=[], metavar="PATTERN")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)))
    parser.add_argument("--batch-seconds", type=float, default=20, help="the CPU time of a batch")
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
            count.tests[match].passed, count.tests[match].cpu_seconds = 0, 0
    count.save()

    deadline = time.monotonic() + 60 * args.minutes
    failed: set[str] = set()
    running: dict[concurrent.futures.Future[float | None], tuple[str, list[int], pathlib.Path]] = {}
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
            count.record(test, batch, done.result())
            if done.result() is None:
                failed.add(test)
                print(f"FAILED: {test} with {batch[1]} seeds from {batch[0]}. See {log}", flush=True)

    for test, each in count.tests.items():
        print(f"{each.passed:9,} seeds {each.cpu_seconds:6.0f} s  {test}{'  FAILED' if each.failed_batch else ''}")
    print(f"{count.total():,} of {count.goal:,} seeds have passed in a row.")
    return int(bool(failed) or count.choose_test(set()) is not None)


if __name__ == "__main__":
    sys.exit(main())
