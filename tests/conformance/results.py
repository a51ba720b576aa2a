"""Selects files of Redis's test suite and evaluates their logs, for scripts/conformance.sh.

A file passes if its runner reached the end, no server crashed, every failed test is listed in failing.txt, and at least as many
tests passed as files.txt requires.
"""

import argparse
import os
import re
import sys
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

LISTS = Path(__file__).parent
MARKS = {"short", "no-tls", "crashes"}  # files.txt explains them.
SHORT_RUN_MINIMUM = 2000
TIMEOUT_STATUS = 124  # The exit status of timeout(1).


@dataclass(frozen=True)
class Entry:
    """A line of files.txt. A minimum of 0 means that none is recorded."""

    minimum: int = 0
    marks: frozenset[str] = frozenset()


@dataclass
class Log:
    """What the output of a runner says about one file."""

    passed: int = 0
    excluded: int = 0
    failed: list[str] = field(default_factory=list)
    exceptions: list[str] = field(default_factory=list)
    crashed: bool = False
    timed_out: bool = False
    finished: bool = False


def parse_entries(text: str) -> dict[str, Entry]:
    entries = {}
    for line in text.splitlines():
        if words := line.partition("#")[0].split():
            name = words.pop(0)
            minimum = int(words.pop(0)) if words and words[0].isdigit() else 0
            if name in entries or not MARKS.issuperset(words):
                raise ValueError(f"files.txt: duplicate file or unknown mark: {line}")
            entries[name] = Entry(minimum, frozenset(words))
    return entries


def parse_test_names(text: str, file: str) -> set[str]:
    prefix = f"{file}: "
    return {line.removeprefix(prefix) for line in text.splitlines() if line.startswith(prefix)}


def parse_log(text: str) -> Log:
    """Parses the output of either of the suite's runners.

    The main runner prints "[ok]: name" after each test. The cluster and Sentinel runner prints "time> name: " before the test and
    "OK" or "FAILED" after it, so whatever the test prints, from progress dots to whole lines, comes in between.
    """
    log = Log()
    running = None
    for line in re.sub(r"\x1b\[[0-9;]*m", "", text).splitlines():
        if start := re.match(r"\d\d:\d\d:\d\d> (.+?): ", line):
            running = start[1]
        if "FAILED: " in line and running:
            log.failed.append(running)
            running = None
        elif line.endswith("OK") and running:
            log.passed += 1
            running = None
        elif line.startswith("[ok]: "):
            log.passed += 1
        elif line.startswith("[skip]: "):
            log.excluded += 1
        elif failure := re.fullmatch(r"\[err\]: (.*) in tests/\S+", line):
            log.failed.append(failure[1])
        elif line.startswith(("[err]: ", "[exception]: ")):
            # An [err] without a test name was raised between tests. The runner then drops the remaining tests of that server.
            log.exceptions.append(line)
        if "FAILED: caught an error" in line:
            log.exceptions.append(line)
        log.crashed |= "=== SKEIN BUG REPORT" in line
        log.timed_out |= line.startswith("[TIMEOUT]")
        log.finished |= bool(re.match(r"\[1/1 done\]|GOOD! No errors|WARNING \d+ test\(s\) failed", line))
    return log


def find_problems(log: Log, status: int, entry: Entry, allowed_failures: Collection[str]) -> list[str]:
    """Returns the reasons why a file fails. `status` is the exit status of its runner."""
    problems = [f"test failed: {name}" for name in log.failed if name not in allowed_failures]
    problems += [f"exception: {line}" for line in log.exceptions]
    if log.crashed and "crashes" not in entry.marks:
        problems.append("a server crashed")
    if log.timed_out or status == TIMEOUT_STATUS:
        problems.append("the time limit was reached")
    elif not log.finished:
        problems.append("the runner stopped before the end of the file")
    elif status != (1 if log.failed or log.exceptions else 0):
        problems.append(f"the runner exited with status {status}")
    if log.passed == 0:
        problems.append("no test passed")
    elif log.passed < entry.minimum:
        problems.append(f"fewer tests passed than the minimum of {entry.minimum}")
    if entry.minimum == 0:
        problems.append("files.txt has no minimum for this file")
    return problems


def select(entries: Mapping[str, Entry], named: Sequence[str], short: bool, tls: bool) -> list[str]:
    """Returns the files to run. A file that the user named is always included."""
    listed = [
        name
        for name, entry in entries.items()
        if ("short" in entry.marks if short else not named) and not (tls and "no-tls" in entry.marks)
    ]
    return list(dict.fromkeys([*named, *listed]))


def summarize(record: str, files: Sequence[str], short: bool) -> tuple[int, list[str]]:
    """Returns the number of passed tests and the reasons why the run fails. `record` holds the lines that `check` wrote."""
    rows = [line.split() for line in record.splitlines()]
    total = sum(int(passed) for _, passed, _ in rows)
    verdicts = {file: verdict for file, _, verdict in rows}
    problems = [f"{file} {verdicts.get(file, 'has no result')}" for file in files if verdicts.get(file) != "passed"]
    minimum = SHORT_RUN_MINIMUM if short else 1
    if total < minimum:
        problems.append(f"fewer tests passed than the minimum of {minimum}")
    return total, problems


def report(headline: str, problems: Sequence[str], notes: Sequence[str] = ()) -> int:
    """Prints a result in one write, because files finish concurrently, and returns the exit status."""
    sys.stdout.write("\n    ".join([headline + ("  FAILED" if problems else ""), *problems, *notes]) + "\n")
    return 1 if problems else 0


def check(entries: Mapping[str, Entry], argv: Sequence[str]) -> int:
    parser = argparse.ArgumentParser(prog="results.py check")
    parser.add_argument("file")
    parser.add_argument("log", type=Path)
    parser.add_argument("--status", type=int, required=True, help="the exit status of the runner")
    parser.add_argument("--seconds", type=int, required=True, help="how long the file took")
    parser.add_argument("--record", type=Path, required=True, help="the file to append the result to")
    args = parser.parse_args(argv)

    log = parse_log(args.log.read_text(errors="replace"))
    allowed = parse_test_names((LISTS / "failing.txt").read_text(), args.file)
    entry = entries.get(args.file, Entry())
    if os.environ.get("SKEIN_TEST_IO_THREADS"):
        racing = parse_test_names((LISTS / "exclusions-with-threads.txt").read_text(), args.file)
        entry = replace(entry, minimum=entry.minimum - len(racing))
    problems = find_problems(log, args.status, entry, allowed)
    with args.record.open("a") as record:
        record.write(f"{args.file} {log.passed} {'failed' if problems else 'passed'}\n")
    notes = [f"allowed failure: {name}" for name in log.failed if name in allowed]
    if problems:
        notes.append(f"see {args.log} and the server logs in {args.log.with_suffix('.failed')}")
    counts = f"passed {log.passed:4}  failed {len(log.failed):3}  excluded {log.excluded:3}"
    return report(f"{args.file:41} {args.seconds:4} s  {counts}", problems, notes)


def main(argv: Sequence[str]) -> int:
    entries = parse_entries((LISTS / "files.txt").read_text())
    if argv and argv[0] == "check":
        return check(entries, argv[1:])
    parser = argparse.ArgumentParser(description=__doc__, epilog="See also: results.py check --help")
    parser.add_argument("action", choices=["select", "summary"])
    parser.add_argument("files", nargs="*")
    parser.add_argument("--short", action="store_true")
    parser.add_argument("--tls", action="store_true")
    parser.add_argument("--record", type=Path, required="summary" in argv, help="the results to summarize")
    args = parser.parse_intermixed_args(argv)

    files = select(entries, args.files, args.short, args.tls)
    if args.action == "select":
        print("\n".join(files))
        return 0
    total, problems = summarize(args.record.read_text(), files, args.short)
    return report(f"Total: {total} tests passed in {len(files)} files", problems)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
