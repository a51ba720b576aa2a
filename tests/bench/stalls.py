#!/usr/bin/python3
"""Measures the longest event loop iteration and the peak memory during the events in stall_events.py.

  stalls.py                       all scenarios on Skein, at 10% and 100% of the full size; needs 8 GB of memory
  stalls.py --percent 10 clients  one scenario at one size
  stalls.py --server PEER         measures another server
  stalls.py --publish             also saves the results in stalls.json, and updates docs/measurements.md

A stall is CPU time of the main thread, so it leaves out waits for the disk and for other processes. The exit code is 1 if a stall
exceeds 15 ms and has more than doubled from the smallest size, unless the event must visit each element.
"""

import argparse
import contextlib
import json
import pathlib
import re
import resource
import sys

from bench_servers import BUILD, REPOSITORY, server_name, skein_binary
from stall_events import SCENARIOS
from stall_run import Result, Run
from workloads import program

LIMIT_MS = 15
SAVED = REPOSITORY / "tests/bench/stalls.json"
Column = dict[str, Result]  # By event.


def format_table(saved: dict[str, Column]) -> str:
    def cell(name: str, title: str) -> str:
        return " / ".join(f"{ms:,.0f}" if ms >= 1 else "<1" for ms in saved[name][title]["ms"]) if title in saved[name] else ""

    full = sorted((name for name in saved if name.endswith(" at 100%")), key=lambda name: not name.startswith("Skein"))
    rows = [["Longest stall in ms", *(name.removesuffix(" at 100%") for name in full), "Extra MB"], ["---"] * (len(full) + 2)]
    short = []
    for title, result in saved[full[0]].items() if full else ():
        results = [saved[name][title] for name in full if title in saved[name]]
        grown = "; ".join(f"{each['mb']:,}" for each in results) if max(each["mb"] for each in results) >= 10 else ""
        if grown or max(max(each["ms"]) for each in results) >= LIMIT_MS:
            rows.append([title + " †" * result["is_linear"], *(cell(name, title) for name in full), grown])
        else:
            short.append(title)
    return "".join(f"| {' | '.join(row)} |\n" for row in rows) + f"\nIn {len(short)} further events, no measured server stalled for {LIMIT_MS} ms.\n"


def publish(columns: dict[str, Column]) -> None:
    saved = json.loads(SAVED.read_text()) if SAVED.exists() else {}
    measured = {name.partition(" at ")[0] for name in columns}
    if any(name.startswith("Skein") for name in measured):  # A column never mixes two versions of Skein.
        saved = {name: column for name, column in saved.items() if not name.startswith("Skein") or name.partition(" at ")[0] in measured}
    for name, column in columns.items():
        saved.setdefault(name, {}).update(column)
    SAVED.write_text(re.sub(r"\n {3,}|\n  (?=\})", "", json.dumps(saved, indent=1)) + "\n")  # One line per event.
    page = REPOSITORY / "docs/measurements.md"
    page.write_text(re.sub(r"(?s)(?<=stalls.py -->\n).*?(?=<!-- End)", f"\n{format_table(saved)}\n", page.read_text()))


def avoidable_ms(result: Result) -> float:
    """Returns the longest stall, unless the event must visit each element."""
    return 0 if result["is_linear"] else float(max(result["ms"]))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("scenarios", nargs="*", metavar="SCENARIO", help=", ".join(SCENARIOS))
    parser.add_argument("--server", default=skein_binary())
    parser.add_argument("--percent", type=int, action="append")
    parser.add_argument("--datasets", type=pathlib.Path, default=BUILD / "datasets", help="where to keep 3 GB of generated RDB files")
    parser.add_argument("--publish", action="store_true")
    args = parser.parse_args()
    if unknown := set(args.scenarios) - set(SCENARIOS):
        parser.error(f"unknown scenario {unknown.pop()}")
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    args.datasets.mkdir(exist_ok=True)
    binary = program(args.server)
    product = server_name(binary)
    columns: dict[str, Column] = {}
    for percent in sorted(args.percent or [10, 100]):
        print(name := f"{product} at {percent}%", flush=True)
        for scenario in args.scenarios or SCENARIOS:
            with contextlib.ExitStack() as cleanup:
                run = Run(binary, percent, args.datasets.resolve(), cleanup)
                SCENARIOS[scenario](run)
            columns.setdefault(name, {}).update(run.results)
            if args.publish:
                publish(columns)
    sizes = list(columns.values())
    if growing := [title for title, result in sizes[-1].items()
                   if avoidable_ms(result) > max(LIMIT_MS, 2 * avoidable_ms(sizes[0][title]))]:
        sys.exit("These stalls grow with the size: " + "; ".join(growing))


if __name__ == "__main__":
    main()
