#!/usr/bin/python3
"""Compares Skein with other servers at 1 to N I/O threads. It needs an idle machine.

  threads.py [PART...] [--peer SERVER]...

  throughput   requests per second, p50, p99 and CPU per request at full load, for each number of threads
  latency      p50 and p99 at half of the first peer's top rate: steady, during BGSAVE and during mass expiry

Servers take turns in each round, and every figure is the median of the rounds. Skein's cap on threads is lifted, so
that all servers run the same number. With more threads than free cores, only the CPU figures are meaningful.
"""

import argparse
import contextlib
import itertools
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterator
from typing import Any

from bench_servers import BUILD, load, skein_binary, start
from headline import server_name

from testbed import Server, free_port, wait_until
from testbed.families import release
from testbed.tls import usual

KEYS = 1_000_000
CORES = len(os.sched_getaffinity(0))
Sample = dict[str, float]


def numbers(text: str) -> list[int]:
    return [int(each) for each in text.split(",")]


def generate(server: Server, port: int, generators: int, connections: int, *arguments: object) -> Sample:
    """Runs load generators side by side. Each sees the server's whole CPU time, so that is averaged."""
    command = [BUILD / "bin" / "skein-loadgen", "-p", port, "-i", server.pid, "-l", "-r", KEYS,
               "-c", max(connections // generators, 1), *arguments]
    running = [subprocess.Popen([str(word) for word in (*command, "-s", seed)], stdout=subprocess.PIPE) for seed in range(generators)]
    results = [json.loads(each.communicate()[0]) for each in running]
    if any(each.returncode != 0 for each in running):
        raise SystemExit("the load generator failed")
    requests = sum(each["ops"] for each in results)
    return {"rate": sum(each["ops"] / each["seconds"] for each in results),
            "p50": statistics.median(each["p50_ns"] for each in results) / 1000,
            "p99": max(each["p99_ns"] for each in results) / 1000,
            "cpu": statistics.mean(each["cpu_ns"] for each in results) / requests / 1000,
            "main": statistics.mean(each["main_cpu_ns"] for each in results) / requests / 1000}


def medians(rounds: int, measures: dict[Any, Callable[[], Sample]]) -> dict[Any, Sample]:
    samples: dict[Any, list[Sample]] = {key: [] for key in measures}
    for number in range(rounds):
        for key in reversed(measures) if number % 2 else measures:
            samples[key].append(measures[key]())
    return {key: {name: statistics.median(each[name] for each in taken) for name in taken[0]} for key, taken in samples.items()}


def measure_throughput(binaries: dict[str, str], args: argparse.Namespace) -> None:
    with contextlib.ExitStack() as cleanup:
        identity = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory())) / "identity.pem"
        identity.write_bytes(usual().certificate.read_bytes() + usual().key.read_bytes())
        servers = {}
        for name, threads in itertools.product(binaries, args.threads):
            tls = {"tls_port": free_port(), **usual().directives} if "tls" in args.transports else {}
            server = Server(binaries[name], prefix=["env", f"SKEIN_TEST_IO_THREADS={threads}"], io_threads=threads, **tls)
            servers[name, threads] = cleanup.enter_context(server)
            load(server, "-m", "prefill", "-r", KEYS, "-c", 4, "-P", 100)

        for transport, pipeline, mode in itertools.product(args.transports, args.pipelines, args.modes):
            def measure(server: Server, transport: str = transport, pipeline: int = pipeline, mode: str = mode) -> Callable[[], Sample]:
                port, tls = (server.options["tls-port"], ["-T", identity]) if transport == "tls" else (server.port, [])
                return lambda: generate(server, port, args.generators, args.connections, *tls, "-m", mode, "-P", pipeline,
                                        "-d", args.size, "-W", args.seconds / 4, "-t", args.seconds)
            results = medians(args.rounds, {key: measure(server) for key, server in servers.items()})
            print(f"\n{mode.upper()} over {transport.upper()}, {args.connections} connections, pipeline {pipeline}\n"
                  f"{'server':14}{'threads':>8}{'requests/s':>12}{'p50 us':>9}{'p99 us':>9}{'CPU us':>8}{'main us':>9}{'main / first':>14}")
            for (name, threads), each in results.items():
                print(f"{name:14}{threads:8}{each['rate']:12,.0f}{each['p50']:9,.0f}{each['p99']:9,.0f}{each['cpu']:8.2f}"
                      f"{each['main']:9.2f}{each['main'] / results[name, args.threads[0]]['main']:14.2f}", flush=True)


@contextlib.contextmanager
def steady(_: Server) -> Iterator[None]:
    yield


@contextlib.contextmanager
def saving(server: Server) -> Iterator[None]:
    """Starts one BGSAVE after another, so that a faster save does not shorten the disturbance."""
    done = threading.Event()

    def save() -> None:
        with server.connect() as client:
            while not done.is_set():
                client.request("BGSAVE")
                done.wait(0.02)
    thread = threading.Thread(target=save)
    thread.start()
    yield
    done.set()
    thread.join()
    wait_until(lambda: server.info("persistence")["rdb_bgsave_in_progress"] == "0", 60, "the save to end")


@contextlib.contextmanager
def expiring(server: Server) -> Iterator[None]:
    """Lets a second million keys expire at the same moment."""
    server.ask("DEBUG", "SET-ACTIVE-EXPIRE", 0)
    load(server, "-m", "prefill", "-f", KEYS, "-r", KEYS, "-e", 1, "-c", 4, "-P", 100)
    server.ask("SET", "last", 1, "PX", 1000)
    wait_until(lambda: not server.ask("EXISTS", "last"), 10, "the keys' time to pass")
    server.ask("DEBUG", "SET-ACTIVE-EXPIRE", 1)
    yield


def measure_latency(binaries: dict[str, str], args: argparse.Namespace) -> None:
    with contextlib.ExitStack() as cleanup:
        servers = {}
        for name, binary in binaries.items():
            servers[name] = start("peer", binary=binary, enable_debug_command="yes")
            cleanup.callback(servers[name].stop)
            load(servers[name], "-m", "prefill", "-r", KEYS, "-c", 4, "-P", 100)
        peer = list(servers)[1]
        mixed = ("-m", "mixed", "-r", KEYS, "-c", args.connections)
        top = statistics.median(each["ops"] / each["seconds"] for each in (load(servers[peer], *mixed, "-t", 0.5) for _ in range(3)))
        rate = args.rate or top / 2
        print(f"\nGET and SET at {rate:,.0f} requests/s (the top rate of {peer} is {top:,.0f}), one thread, pinned to one core\n"
              f"{'scenario':10}{'server':14}{'p50 us':>9}{'p99 us':>9}{'max us':>9}")
        for scenario in (steady, saving, expiring):
            def measure(server: Server, scenario: Any = scenario) -> Callable[[], Sample]:
                def run() -> Sample:
                    with scenario(server):
                        result = load(server, *mixed, "-l", "-R", rate, "-t", 2 * args.seconds)
                    # A server that is still deleting keys would disturb the next one.
                    server.ask("DEBUG", "SET-ACTIVE-EXPIRE", 0)
                    return {name: result[f"{name}_ns"] / 1000 for name in ("p50", "p99", "max")}
                return run
            for name, each in medians(args.rounds, {name: measure(server) for name, server in servers.items()}).items():
                print(f"{scenario.__name__:10}{name:14}{each['p50']:9,.0f}{each['p99']:9,.0f}{each['max']:9,.0f}", flush=True)


def main() -> None:
    parts = {"throughput": measure_throughput, "latency": measure_latency}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", metavar="PART", default=list(parts))
    parser.add_argument("--peer", action="append", help="a valkey-server or redis-server (default: Valkey 9.1 from get-families.sh)")
    parser.add_argument("--threads", type=numbers, default=[2**n for n in range(max(CORES.bit_length(), 3))], help="such as 1,2,4")
    parser.add_argument("--pipelines", type=numbers, default=[1, 16])
    parser.add_argument("--modes", type=lambda text: text.split(","), default=["get", "set"])
    parser.add_argument("--transports", type=lambda text: text.split(","), default=["tcp", "tls"])
    parser.add_argument("--connections", type=int, default=200)
    parser.add_argument("--size", type=int, default=16, help="the bytes of the values that SET writes")
    parser.add_argument("--generators", type=int, default=max(CORES // 2, 1), help="the number of load generator processes")
    parser.add_argument("--rate", type=float, help="requests per second for the latency part")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=0.5, help="the duration of a throughput sample")
    args = parser.parse_args()
    if set(args.parts) - set(parts) or min(args.rounds, args.generators, *args.threads) < 1:
        parser.error(f"the parts are {', '.join(parts)}, and rounds, generators and threads must be at least 1")
    peers = [os.path.abspath(shutil.which(peer) or parser.error(f"cannot find {peer}: run scripts/get-families.sh, or use --peer"))
             for peer in args.peer or [str(release("valkey-9.1").binary)]]
    binaries = {"Skein": skein_binary()} | {server_name(peer): peer for peer in peers}
    for part in args.parts:
        parts[part](binaries, args)


if __name__ == "__main__":
    main()
