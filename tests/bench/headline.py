#!/usr/bin/python3
"""Measures Skein and other servers, and updates the figures in README.md and docs/measurements.md.

  headline.py valkey-server redis-server   measures, saves tests/bench/headline.json, and updates the pages
  headline.py                              only regenerates the chart and the tables from that file

A run takes about 100 seconds per server and needs two idle cores. The AOF is written under $TMPDIR, which must be on a disk.
"""

import argparse
import contextlib
import json
import os
import re
import subprocess
import tempfile
import time
from typing import Any, NamedTuple

from bench_servers import REPOSITORY, WARMUP, cpu_model, load, server_name, skein_binary, start
from headline_report import Results, publish


class Dataset(NamedTuple):
    keys: int
    value_size: int
    fsync: bool = False


class Case(NamedTuple):
    title: str
    dataset: Dataset
    mode: str
    pipeline: int
    connections: int = 50


SMALL, LARGE, DURABLE = Dataset(1_000_000, 16), Dataset(10_000, 20_000), Dataset(10_000, 16, fsync=True)
CASES = (
    Case("GET, no pipelining", SMALL, "get", 1),
    Case("GET, pipeline of 16", SMALL, "get", 16),
    Case("SET, pipeline of 16", SMALL, "set", 16),
    Case("GET of 20 kB, pipeline of 16", LARGE, "get", 16),
    Case("SET, one client, appendfsync always", DURABLE, "set", 1, connections=1),
)


def describe_machine() -> str:
    mounts = subprocess.check_output(["findmnt", "-no", "FSTYPE", "-T", tempfile.gettempdir()], text=True)
    return f"{os.cpu_count()} cores of {cpu_model()}, with the AOF on {mounts.split()[-1]}"


def used_memory(server: Any) -> int:
    return int(server.info("memory")["used_memory"])


def sample(server: Any, case: Case, warmup: float, seconds: float) -> Any:
    result = load(server, "-l", "-m", case.mode, "-r", case.dataset.keys, "-d", case.dataset.value_size,
                  "-c", case.connections, "-P", case.pipeline, "-W", warmup, "-t", seconds)
    if result["misses"]:
        raise SystemExit(f"{case.title}: {result['misses']} requests found no key")
    return result


def measure(peers: list[str], rounds: int, warmup: float, seconds: float) -> Results:
    binaries = {server_name(binary): binary for binary in (skein_binary(), *peers)}
    names = list(binaries)
    results = Results(date=time.strftime("%Y-%m-%d"), machine=describe_machine(), warmup=warmup, seconds=seconds, rounds=rounds,
                      bytes_per_key={}, cases={case.title: {name: [] for name in names} for case in CASES})
    with contextlib.ExitStack() as cleanup:
        servers, empty = {}, {}
        for dataset in dict.fromkeys(case.dataset for case in CASES):
            options = {"appendonly": "yes", "appendfsync": "always"} if dataset.fsync else {}
            for name, binary in binaries.items():
                server = servers[dataset, name] = start("peer", binary=binary, **options)
                cleanup.callback(server.stop)
                empty[dataset, name] = used_memory(server)
                load(server, "-m", "prefill", "-r", dataset.keys, "-d", dataset.value_size, "-c", 4, "-P", 100)
        for number in range(rounds):
            started = time.monotonic()
            first = number % len(names)
            for case in CASES:
                for name in names[first:] + names[:first]:
                    results["cases"][case.title][name].append(sample(servers[case.dataset, name], case, warmup, seconds))
            print(f"Round {number + 1} of {rounds} took {time.monotonic() - started:.0f} s", flush=True)
        # Memory is read last, because a server may still be rehashing just after it was filled.
        for name in names:
            results["bytes_per_key"][name] = (used_memory(servers[SMALL, name]) - empty[SMALL, name]) / SMALL.keys
    return results


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("peers", nargs="*", metavar="SERVER", help="a redis-server or valkey-server to compare with")
    parser.add_argument("--rounds", type=int, default=7, help="the number of samples per case and server")
    parser.add_argument("--seconds", type=float, default=2, help="the duration of a sample")
    parser.add_argument("--warmup", type=float, default=WARMUP, help="seconds of load before each sample")
    args = parser.parse_args()
    if args.rounds < 1:
        parser.error("--rounds must be at least 1")

    saved = REPOSITORY / "tests/bench/headline.json"
    if args.peers:
        # Each server starts in its own directory, where a relative path would not resolve.
        peers = [os.path.abspath(peer) if "/" in peer else peer for peer in args.peers]
        text = json.dumps(measure(peers, args.rounds, args.warmup, args.seconds), indent=1)
        one_sample_per_line = re.sub(r"\{[^{}]*\}", lambda found: " ".join(found[0].split()), text)
        saved.write_text(one_sample_per_line + "\n")
    elif not saved.exists():
        parser.error(f"{saved} does not exist: name at least one server to compare with")
    publish(json.loads(saved.read_text()), REPOSITORY)
    print("Updated README.md, docs/measurements.md and docs/performance.svg")


if __name__ == "__main__":
    main()
