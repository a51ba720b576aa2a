#!/usr/bin/python3
"""Measures server CPU time per operation for the workloads in workload_table.py, on Skein and its peers.

  workloads.py                          a quick run of all workloads, in about three minutes
  workloads.py '^sets' ZADD             the workloads whose names match one of these regular expressions
  workloads.py --baseline OLD HGETALL   also compares with another build of Skein
  workloads.py --loop 10 'ZADD of 1,0'  repeats a workload on Skein alone, and prints the pid for a profiler
  workloads.py --check                  runs each workload briefly, and prints the start of its replies
  workloads.py --publish                takes more samples, saves them in workloads.json, and updates docs/measurements.md
  workloads.py --report                 only updates the page from the saved samples

$SKEIN_SERVER selects the Skein binary. The default peers are the Valkey 9.1 and Redis 8.8 that scripts/get-families.sh installs
in $SKEIN_FAMILIES or build/families. The exit code is 1 if a server replied with an error or the servers did different work.
"""

import argparse
import contextlib
import json
import os
import pathlib
import re
import shutil
import statistics
import sys
import time

from bench_servers import REPOSITORY, cpu_model, server_name, skein_binary
from workload_driver import Run, Suite, WorkloadError, prepare_process, start_suite
from workload_report import BASELINE, SKEIN, Results, Samples, best_peer, publish, ratio, summary
from workload_table import SUITES

FAMILIES = pathlib.Path(os.environ.get("SKEIN_FAMILIES", REPOSITORY / "build/families"))
PEERS = [str(FAMILIES / "valkey-9.1/bin/valkey-server"), str(FAMILIES / "redis-8.8/bin/redis-server")]
SAVED = REPOSITORY / "tests/bench/workloads.json"


def select_suites(patterns: list[str]) -> list[Suite]:
    """Returns the suites with only the matching workloads, whose titles now start with their family."""
    suites = []
    for suite in SUITES:
        named = [each._replace(title=f"{suite.family}: {each.title}") for each in suite.workloads]
        if chosen := [each for each in named if re.search("|".join(patterns), each.title)]:
            suites.append(suite._replace(workloads=chosen))
    return suites


def format_row(samples: Samples, names: list[str]) -> str:
    times = "".join(f"{statistics.median(samples[name]):13.2f}" if name in samples else " " * 13 for name in names)
    return times + "".join(f"{ratio(samples, other):8.2f}" for other in (best_peer(samples), BASELINE) if other in samples)


def run_workload(run: Run, args: argparse.Namespace) -> Samples:
    replies = run.compare_replies()
    waves = 1 if args.check else run.warm_up(args.seconds)
    if args.check:
        print(f"{run.workload.title:<72}{len(replies):9} B  {repr(b' '.join(replies[:60].split()))[2:-1]}")
    if args.loop:
        print(f"pid {run.servers[SKEIN].pid}", flush=True)
        deadline = time.monotonic() + args.loop
        while time.monotonic() < deadline:
            run.sample(waves, 0)
    rounds = [run.sample(waves, number) for number in range(args.rounds)]
    run.check_outcome()
    return {name: [float(f"{each[name]:.4g}") for each in rounds] for name in run.servers}


def measure(suites: list[Suite], binaries: dict[str, str], args: argparse.Namespace) -> dict[str, Samples]:
    """Returns the samples of the workloads that did not fail."""
    measured = {}
    for suite in suites:
        with start_suite(suite, {name: path for name, path in binaries.items() if name.split()[0] != suite.unsupported}) as servers:
            for workload in suite.workloads:
                try:
                    with contextlib.ExitStack() as cleanup:
                        samples = measured[workload.title] = run_workload(Run(workload, servers, cleanup), args)
                    if not args.check:
                        print(f"{workload.title:<72}{format_row(samples, list(binaries))}", flush=True)
                except WorkloadError as error:
                    print(f"FAILED {workload.title}: {error}", flush=True)
    return measured


def program(name: str) -> str:
    # Each server starts in its own directory, where a relative path would not resolve.
    return os.path.abspath(shutil.which(name) or sys.exit(f"Cannot find the program {name}. See --help."))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("patterns", nargs="*", metavar="PATTERN")
    parser.add_argument("--peers", nargs="*", default=PEERS, metavar="SERVER", help="the servers to compare with, which may be none")
    parser.add_argument("--baseline", metavar="SERVER")
    parser.add_argument("--rounds", type=int, help="samples per workload and server (3, or 9 with --publish)")
    parser.add_argument("--seconds", type=float, help="the approximate duration of a sample (0.02, or 0.04 with --publish)")
    action = parser.add_mutually_exclusive_group()
    action.add_argument("--loop", type=float, metavar="SECONDS")
    for flag in ("--list", "--check", "--publish", "--report"):
        action.add_argument(flag, action="store_true")
    args = parser.parse_args()
    args.rounds = args.rounds or (9 if args.publish else 1 if args.check else 3)
    args.seconds = args.seconds or (0.04 if args.publish else 0.02)
    if args.rounds < 0 or args.seconds < 0:
        parser.error("--rounds and --seconds must be positive")
    if args.publish and (args.patterns or args.baseline or len(args.peers) < 2):
        parser.error("--publish needs all workloads, two peers and no baseline")
    suites = select_suites(args.patterns)
    titles = [workload.title for suite in suites for workload in suite.workloads]
    assert len(set(titles)) == len(titles), "two workloads have the same name"
    if not titles:
        parser.error("no workload matches; --list shows their names")
    if args.list:
        print("\n".join(titles))
        return

    if not args.report:
        peers = {server_name(path): path for path in map(program, [] if args.loop else args.peers)}
        baseline = {BASELINE: program(args.baseline)} if args.baseline else {}
        binaries = {SKEIN: program(skein_binary())} | peers | baseline
        prepare_process()
        if not args.check:
            print(f"{'Server CPU per operation in µs':<72}" + "".join(f"{name:>13}" for name in binaries)
                  + "  / peer" * bool(peers) + "  / base" * bool(baseline))
        measured = measure(suites, binaries, args)
        if not args.check:
            print(summary(measured))
        if len(measured) < len(titles):
            sys.exit(f"{len(titles) - len(measured)} of {len(titles)} workloads failed")
    if args.publish:
        text = json.dumps(Results(skein=server_name(binaries[SKEIN]), date=time.strftime("%Y-%m-%d"), machine=cpu_model(), rounds=args.rounds,
                                  seconds=args.seconds, peers=list(peers), workloads=measured), indent=1)
        SAVED.write_text(re.sub(r"\n {3,}|\n  (?=\})", "", text) + "\n")  # One line per workload.
    if args.publish or args.report:
        publish(json.loads(SAVED.read_text()), REPOSITORY)
        print("Updated docs/measurements.md and docs/workloads.svg")


if __name__ == "__main__":
    main()
