#!/usr/bin/python3
"""Summarizes ctest's JUnit files: the slowest and most expensive tests, the simulators' exemptions, skipped tests and failures.

    scripts/report-tests.py build/results/release.unit.xml ...

A file's name starts with the name of its build. The exit status is 1 if a test failed or none ran. If the environment
variable CI is set, a skip that tests/allowed-skips.txt does not list is also a failure.
"""
import collections
import fnmatch
import os
import pathlib
import re
import sys
from typing import Iterator, NamedTuple
from xml.etree import ElementTree

ALLOWED_SKIPS = pathlib.Path(__file__).resolve().parent.parent / "tests" / "allowed-skips.txt"


class Test(NamedTuple):
    name: str
    seconds: float
    passed: bool
    output: str


def read_tests(path: pathlib.Path) -> Iterator[Test]:
    build = path.name.partition(".")[0]
    for case in ElementTree.parse(path).iter("testcase"):
        yield Test(f"{build}/{case.get('name')}", float(case.get("time", 0)), case.get("status") == "run",
                   case.findtext("system-out", ""))


def find_skips(test: Test) -> Iterator[str]:
    for skip in re.findall(r"^SKIPPED (.*)$", test.output, re.MULTILINE):
        yield f"{test.name} {skip}"
    for section in test.output.split("[ RUN      ] ")[1:]:
        case = section.partition("\n")[0]
        output, skipped, _ = section.partition(f"[  SKIPPED ] {case}")
        if skipped:
            reason = output.rpartition(": Skipped\n")[2]
            yield f"{test.name} {case}: {' '.join(reason.split())}"


def read_cpu_seconds(test: Test) -> float:
    """Returns the time that print-cpu-time.sh has printed, or 0."""
    times = re.search(r"^CPU_SECONDS (\S+) (\S+)\s*\Z", test.output, re.MULTILINE)
    return sum(float(each.replace(",", ".")) for each in times.groups()) if times else 0


def count_exemptions(test: Test) -> list[str]:
    totals: collections.Counter[str] = collections.Counter()
    for count, cause in re.findall(r"^  exempted +(\d+) x (.*)$", test.output, re.MULTILINE):
        totals[cause] += int(count)
    return [f"{count:7} x {test.name}: {cause}" for cause, count in totals.most_common()]


def describe_failure(test: Test) -> str:
    """Returns the name and the first Python exception or GoogleTest failure, for logs of which only the end is kept."""
    cause = re.search(r"^([\w.]*(Error|Expired|Closed)\b.*|\S+:\d+: Failure\n.*)", test.output, re.MULTILINE)
    return f"{test.name}: {' '.join(cause[0].split())[:200]}" if cause else test.name


def print_section(title: str, lines: list[str]) -> None:
    if lines:
        print(f"\n{title}:", *lines, sep="\n  ")


def main() -> int:
    try:
        tests = [test for name in sys.argv[1:] for test in read_tests(pathlib.Path(name))]
    except (OSError, ElementTree.ParseError) as error:
        print(f"Cannot read the test results: {error}", file=sys.stderr)
        return 1
    patterns = [line for line in ALLOWED_SKIPS.read_text().splitlines() if line and not line.startswith("#")]
    skips = [skip for test in tests for skip in find_skips(test)]
    unlisted = [skip for skip in skips if not any(fnmatch.fnmatchcase(skip, pattern) for pattern in patterns)]
    failed = [describe_failure(test) for test in tests if not test.passed]

    slowest = sorted(tests, key=lambda test: -test.seconds)[:5]
    print_section("Slowest tests", [f"{test.seconds:4.0f} s  {test.name}" for test in slowest])
    costliest = sorted(((read_cpu_seconds(test), test.name) for test in tests), reverse=True)[:20]
    print_section("Most CPU time", [f"{seconds:4.0f} s  {name}" for seconds, name in costliest if seconds])
    print_section("Exemptions from the simulators' checks", [line for test in tests for line in count_exemptions(test)])
    print_section("Skipped as expected", [skip for skip in skips if skip not in unlisted])
    print_section("Skipped on this machine (an error in CI, see tests/allowed-skips.txt)", unlisted)
    print_section("FAILED", failed)
    print(f"\n{len(tests) - len(failed)} of {len(tests)} test programs passed. Skipped test cases: {len(skips)}.")
    return int(bool(failed or not tests or (unlisted and os.environ.get("CI"))))


if __name__ == "__main__":
    sys.exit(main())
