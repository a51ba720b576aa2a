#!/usr/bin/python3
"""Checks what DOCTOR promises, and compares Skein with Redis after single events. Both checks also use deployments with flaws.

  run_audit.py doctor
  run_audit.py redis --match crash-loop
  run_audit.py redis --cases sentinel/cache/host-shutdown/low-maxmemory@replica/17

README.md has the details.
"""

import argparse
import pathlib
import random
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple, TypeVar

sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])

from fault_runner.audit import comparison, doctor  # noqa: E402
from fault_runner.audit.cases import Case, parse_case  # noqa: E402
from fault_runner.deployments import Program  # noqa: E402
from fault_runner.isolation import call_isolated  # noqa: E402
from fault_runner.topology import Violation  # noqa: E402
from testbed import report_skip  # noqa: E402
from testbed.mounts import is_permitted  # noqa: E402

CASE_SECONDS = 1200  # This limit only ends a run that hangs.
COMPARISONS = 3  # Failovers have random delays, so a case that Skein loses is repeated, and the majority decides.
T = TypeVar("T")


def call(function: Callable[..., T], arguments: tuple[object, ...], folder: pathlib.Path) -> T:
    try:
        return call_isolated(function, (*arguments, folder), folder, CASE_SECONDS)
    except subprocess.SubprocessError as error:
        lines = (folder / "events.log").read_text().splitlines() or [str(error)]
        raise Violation(lines[-1].removeprefix(f"{Violation.__module__}.Violation: ")) from error


def compare(case: Case, folder: pathlib.Path) -> str:
    folder.mkdir()
    defeats: list[str] = []
    for attempt in range(COMPARISONS):
        redis, skein = (call(comparison.run_event, (case, program), folder / f"{program.name.lower()}{attempt}")
                        for program in (Program.REDIS, Program.SKEIN))
        summary = f"Redis: {redis}. Skein: {skein}."
        if disadvantages := list(comparison.find_disadvantages(case, redis, skein)):
            defeats.append(f"Skein {' and '.join(disadvantages)}. {summary}")
        if not defeats or 2 * len(defeats) > COMPARISONS:
            break
    if 2 * len(defeats) > COMPARISONS:
        raise Violation(" Again: ".join(defeats))
    return summary + "".join(f" In one of {COMPARISONS} runs: {defeat}" for defeat in defeats)


class Check(NamedTuple):
    draw_cases: Callable[[random.Random], Iterator[Case]]
    run: Callable[[Case, pathlib.Path], str]


CHECKS = {
    "doctor": Check(doctor.draw_cases, lambda case, folder: call(doctor.check_doctor, (case,), folder)),
    "redis": Check(comparison.draw_cases, compare),
}


def run(check: Check, cases: list[Case], args: argparse.Namespace) -> int:
    started = time.monotonic()
    logs = pathlib.Path(tempfile.mkdtemp(prefix="skein-audit-"))
    print(f"Seed {args.seed}, {len(cases)} cases, logs in {logs}", flush=True)

    def passes(number: int) -> bool:
        case, folder = cases[number], logs / str(number)
        try:
            print(f"ok      {case}: {check.run(case, folder)}", flush=True)
        except Violation as violation:
            print(f"FAILED  {case}: {violation} Logs: {folder}", flush=True)
            return False
        if not args.keep_logs:
            shutil.rmtree(folder)
        return True

    with ThreadPoolExecutor(args.jobs) as pool:
        failures = list(pool.map(passes, range(len(cases)))).count(False)
    print(f"{failures} of {len(cases)} cases failed in {time.monotonic() - started:.0f} s.")
    if not failures and not args.keep_logs:
        logs.rmdir()
    return int(failures > 0)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("check", choices=CHECKS)
    parser.add_argument("--seed", type=int, default=random.randrange(1_000_000))
    parser.add_argument("--cases", nargs="+", metavar="CASE", help="run these cases, as a run prints them, instead of drawing any")
    parser.add_argument("--match", default="", metavar="PATTERN", help="run only the cases that match this regular expression")
    parser.add_argument("--jobs", type=int, default=10, help="how many deployments run at once")
    parser.add_argument("--keep-logs", action="store_true", help="also keep the logs of cases that pass")
    args = parser.parse_args()
    check = CHECKS[args.check]
    try:
        cases = list(map(parse_case, args.cases) if args.cases else check.draw_cases(random.Random(args.seed)))
        cases = [case for case in cases if re.search(args.match, str(case))]
    except (ValueError, re.error) as error:
        parser.error(str(error))
    if not cases or args.jobs < 1:
        parser.error("no case matches, or --jobs is below 1")
    if any(bool(case.event) != (args.check == "redis") for case in cases):
        parser.error("a case has an event if and only if the check is redis")
    if not is_permitted("--net", "--mount", "--pid", "--fork", "--mount-proc"):
        report_skip("the fault runner", "it needs root, for namespaces and mounts")
        return 0
    return run(check, cases, args)


if __name__ == "__main__":
    sys.exit(main())
