#!/usr/bin/python3
"""Compares the production deployments with Valkey, which has the same replicas, AOF and password.

  production.py [--publish] [PART...]

  cpu       the CPU time of all nodes per request, for each mix, load and deployment, with and without TLS
  default   the same for a cluster with default settings on both servers, and its bulk load with a delay between the hosts
  set       the same for a plain SET in a group
  delay     round trips per write, a bulk load and read-only scripts, with a delay between the hosts
  pubsub    the bytes and CPU time per published message in a cluster

All parts together take about six minutes on two idle cores. The script runs in a network namespace of its own.
"""

import argparse
import contextlib
import itertools
import json
import os
import pathlib
import queue
import random
import shutil
import statistics
import subprocess
import tempfile
import threading
import time
from typing import Any

from bench_servers import BUILD, REPOSITORY, cpu_model, server_name, skein_binary
from delayed_hosts import enter_namespace, loopback_bytes, round_trip
from headline_report import markdown_table, replace_generated
from production_deployments import COPIES, Deployment, deploy
from production_mixes import KEYS, MIXES, PLAIN_SET, STATUS, TAG, Step, mix_file

from testbed.families import release
from testbed.resp import request_bytes

PARTS = ("cpu", "default", "set", "delay", "pubsub")
LOADS = {"1,000 a second": ["-c", "10", "-R", "1000"], "1 client": ["-c", "1"], "50 clients": ["-c", "50"], "500 clients": ["-c", "500"]}
DELAY_MS = 2
RESULTS = pathlib.Path(__file__).with_suffix(".json")
Row = dict[str, Any]


def run_load(deployment: Deployment, *arguments: str | int | float) -> Row:
    words = [str(BUILD / "bin" / "skein-loadgen"), *deployment.client_options, "-r", str(KEYS), *map(str, arguments)]
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise SystemExit(f"{' '.join(words)}\n{done.stdout}{done.stderr}")
    result: Row = json.loads(done.stdout)
    return result


def run_mix(deployment: Deployment, steps: tuple[Step, ...], wait_for: int, load: list[str], seconds: float) -> Row:
    with tempfile.NamedTemporaryFile("w") as file:
        file.write(mix_file(steps, wait_for))
        file.flush()
        return run_load(deployment, "-M", file.name, *load, "-W", seconds / 5, "-t", seconds)


def measure_cpu(args: argparse.Namespace, kind: str, tls: bool, mixes: dict[str, tuple[Step, ...]], loads: list[str],
                defaults: bool = False) -> list[Row]:
    rows = []
    with contextlib.ExitStack() as cleanup:
        skein = cleanup.enter_context(deploy(skein_binary(), kind, tls, production=not defaults, aof=not defaults))
        valkey = cleanup.enter_context(deploy(args.valkey, kind, tls, production=False, aof=not defaults))
        subjects = [("skein", skein, 0), ("async", valkey, 0), ("wait", valkey, COPIES[kind] - 1)]
        if args.baseline:
            subjects.append(("baseline", cleanup.enter_context(deploy(args.baseline, kind, tls, production=not defaults, aof=not defaults)), 0))
        for (mix, steps), load in itertools.product(mixes.items(), loads):
            samples: dict[str, list[Row]] = {}
            for _ in range(args.rounds):
                for name, deployment, wait_for in subjects:
                    samples.setdefault(name, []).append(run_mix(deployment, steps, wait_for, LOADS[load], args.seconds))
                subjects.append(subjects.pop(0))
            micros = {name: round(statistics.median(one["cpu_ns"] / one["ops"] for one in each) / 1000, 2) for name, each in samples.items()}
            rates = {name: round(statistics.median(one["ops"] / one["seconds"] for one in each)) for name, each in samples.items()}
            rows.append({"kind": kind, "tls": tls, "mix": mix, "load": load, "micros": micros, "rates": rates})
            print(f"{kind}{' with TLS' * tls}, {mix}, {load}: {micros['skein']} us,",
                  *(f"{micros['skein'] / micros[name]:.2f} of {name}" for name in sorted(micros) if name != "skein"), flush=True)
    return rows


def shared_connection_latency(deployment: Deployment, rate: float, seconds: float) -> float:
    """Returns the mean latency of writes that independent callers send on one connection, at random times."""
    sent: queue.SimpleQueue[float | None] = queue.SimpleQueue()
    with deployment.primary.connect() as client:
        def send() -> None:
            rng, end = random.Random(1), time.monotonic() + seconds
            while time.monotonic() < end:
                time.sleep(rng.expovariate(rate))
                sent.put(time.monotonic())
                client.send(request_bytes("SET", f"{TAG}shared", "value"))
            sent.put(None)

        threading.Thread(target=send).start()
        latencies = []
        while (started := sent.get()) is not None:
            client.read_reply()
            latencies.append(time.monotonic() - started)
    return statistics.mean(latencies)


def bulk_rate(deployment: Deployment) -> float:
    """Returns the megabytes per second of a load through one connection, until the replicas have all of it."""
    count = 200_000
    requests = b"".join(request_bytes("SET", f"{TAG}bulk:{number % KEYS}", "v" * 460) for number in range(count))
    with deployment.primary.connect() as client:
        started = time.monotonic()
        sender = threading.Thread(target=client.socket.sendall, args=(requests,))
        sender.start()
        if client.socket.makefile("rb").read(5 * count) != b"+OK\r\n" * count:
            raise SystemExit("The bulk load failed.")
        sender.join()
        client.ask("WAIT", len(deployment.replicas), 0)
        return len(requests) / (time.monotonic() - started) / 1e6


def waiting_scripts(deployment: Deployment, seconds: float) -> float:
    """Returns the share of read-only scripts that take over half a round trip while another client writes other keys."""
    writer = threading.Thread(target=run_mix, args=(deployment, PLAIN_SET, 0, ["-c", "1"], seconds))
    writer.start()
    waited = []
    with deployment.primary.connect() as client:
        while writer.is_alive():
            time.sleep(random.uniform(0, 2 * DELAY_MS / 1000))
            started = time.monotonic()
            client.ask("EVAL", STATUS, 2, f"{TAG}waiting", f"{TAG}events")
            waited.append(time.monotonic() - started > DELAY_MS / 2000)
    return statistics.mean(waited)


def measure_delay(args: argparse.Namespace) -> Row:
    with round_trip(DELAY_MS), deploy(skein_binary(), "group") as group, deploy(skein_binary(), "group", production=False) as plain:
        single = run_load(group, "-m", "set", "-c", 1, "-l", "-t", 1)["p50_ns"] / 1e9
        rates = [(bulk_rate(group), bulk_rate(plain)) for _ in range(args.rounds)]
        result = {"round_trips": shared_connection_latency(group, 2000, 3) / single, "waiting_scripts": waiting_scripts(group, 3),
                  "bulk": statistics.median(rate for rate, _ in rates), "bulk_async": statistics.median(rate for _, rate in rates)}
    print(result, flush=True)
    return result


def measure_default(args: argparse.Namespace) -> Row:
    result: Row = {"cpu": measure_cpu(args, "cluster", False, MIXES, args.loads, defaults=True)}
    with contextlib.ExitStack() as cleanup:
        cleanup.enter_context(round_trip(DELAY_MS))
        clusters = [cleanup.enter_context(deploy(binary, "cluster", production=False, aof=False)) for binary in (skein_binary(), args.valkey)]
        rates = [[bulk_rate(cluster) for cluster in clusters] for _ in range(args.rounds)]
    result["bulk"], result["bulk_valkey"] = (statistics.median(each) for each in zip(*rates))
    return result


def measure_pubsub(args: argparse.Namespace) -> list[Row]:
    rows = []
    with deploy(skein_binary(), "cluster") as skein, deploy(args.valkey, "cluster", production=False) as valkey:
        for command, pipeline in itertools.product(("PUBLISH", "SPUBLISH"), (1, 100)):
            row: Row = {"command": command, "pipeline": pipeline}
            for name, deployment in (("skein", skein), ("valkey", valkey)):
                samples = []
                for _ in range(args.rounds):
                    before = loopback_bytes()
                    result = run_load(deployment, "-c", 1, "-P", pipeline, "-t", args.seconds, command, TAG, "m" * 100)
                    samples.append(((loopback_bytes() - before) / result["ops"], result["cpu_ns"] / result["ops"] / 1000))
                row[name] = [round(statistics.median(figures), 2) for figures in zip(*samples)]
            print(row, flush=True)
            rows.append(row)
    return rows


def ratio(rows: list[Row], other: str, **wanted: Any) -> str:
    """Formats the geometric mean of Skein's CPU time relative to `other`, over the rows with the wanted values."""
    chosen = [row["micros"] for row in rows if row.items() >= wanted.items()]
    return f"{statistics.geometric_mean(micros['skein'] / micros[other] for micros in chosen):.2f}" if chosen else ""


def tables(results: Row) -> list[str]:
    paragraphs = []
    if rows := results.get("cpu"):
        def cells(**wanted: Any) -> list[str]:
            return [f"{ratio(rows, 'async', kind=kind, tls=tls, **wanted)} / {ratio(rows, 'wait', kind=kind, tls=tls, **wanted)}"
                    for kind in COPIES for tls in (False, True)]

        paragraphs.append(f"Over all {len(rows)} cases, {results['skein']} takes {ratio(rows, 'async')} of the CPU time of {results['valkey']} "
                          f"with asynchronous replicas, and {ratio(rows, 'wait')} of Valkey with `WAIT`.")
        paragraphs.append(markdown_table(["Relative to asynchronous Valkey / with `WAIT`", "Group", "Group, TLS", "Cluster", "Cluster, TLS"],
                                         [[mix.capitalize(), *cells(mix=mix)] for mix in MIXES] + [[load, *cells(load=load)] for load in LOADS]))
    if default := results.get("default"):
        def default_cell(**wanted: Any) -> str:
            return f"{ratio(default['cpu'], 'async', **wanted)} / {ratio(default['cpu'], 'wait', **wanted)}"

        paragraphs.append(markdown_table(["Clusters with default settings", "CPU relative to Valkey / with `WAIT`"],
                                         [["All mixes and loads", default_cell()], *([load, default_cell(load=load)] for load in LOADS)]))
        paragraphs.append(f"With default settings and a round trip of {DELAY_MS} ms between the hosts, a bulk load through one connection reaches "
                          f"{default['bulk']:.0f} MB/s, which is {default['bulk'] / default['bulk_valkey']:.0%} of Valkey's rate.")
    if rows := results.get("set"):
        paragraphs.append(markdown_table(["`SET` in a group", "Requests per second", "Asynchronous Valkey", "Valkey with `WAIT`", "Relative CPU"],
                                         [[row["load"], *(f"{row['rates'][name]:,}" for name in ("skein", "async", "wait")),
                                           f"{ratio([row], 'async')} / {ratio([row], 'wait')}"] for row in rows]))
    if delay := results.get("delay"):
        paragraphs.append(markdown_table([f"A group with a round trip of {DELAY_MS} ms between its hosts", "Result"], [
            ["Round trips per write, for 2,000 writes a second on one shared connection", f"{delay['round_trips']:.2f}"],
            ["Bulk load through one connection", f"{delay['bulk']:.0f} MB/s, which is {delay['bulk'] / delay['bulk_async']:.0%} of Skein's asynchronous rate"],
            ["Read-only scripts that take over half a round trip, beside writes to other keys", f"{delay['waiting_scripts']:.1%}"]]))
    if rows := results.get("pubsub"):
        paragraphs.append(markdown_table(["A message of 100 bytes, on six nodes", "Bytes", "Valkey's bytes", "CPU in µs", "Valkey's CPU"], [
            [f"`{row['command']}`, pipeline of {row['pipeline']}", f"{row['skein'][0]:,.0f}", f"{row['valkey'][0]:,.0f}",
             f"{row['skein'][1]:.1f}", f"{row['valkey'][1]:.1f}"] for row in rows]))
    return [*paragraphs, f"These results were measured on {results['date']} on {results['machine']}. Each is the median of {results['rounds']} samples."]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", metavar="PART", default=PARTS)
    parser.add_argument("--valkey", default=release("valkey-9.1").binary, help="the absolute path of the valkey-server to compare with")
    parser.add_argument("--baseline", help="another skein-server to compare with")
    parser.add_argument("--kinds", nargs="+", choices=COPIES, default=list(COPIES))
    parser.add_argument("--loads", nargs="+", choices=LOADS, default=list(LOADS))
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=0.3, help="the duration of a sample")
    parser.add_argument("--publish", action="store_true", help="updates these parts in production.json and docs/measurements.md")
    args = parser.parse_args()
    if set(args.parts) - set(PARTS) or args.rounds < 1:
        parser.error(f"the parts are {', '.join(PARTS)}, and --rounds must be at least 1")
    if not shutil.which(args.valkey):
        parser.error(f"cannot find {args.valkey}: run scripts/get-families.sh, or use --valkey")
    enter_namespace()
    results: Row = json.loads(RESULTS.read_text()) if args.publish and RESULTS.exists() else {}
    results |= {"skein": server_name(skein_binary()), "valkey": server_name(args.valkey), "date": time.strftime("%Y-%m-%d"),
                "machine": f"{os.cpu_count()} cores of {cpu_model()}", "rounds": args.rounds}
    if "cpu" in args.parts:
        results["cpu"] = [row for kind in args.kinds for tls in (False, True) for row in measure_cpu(args, kind, tls, MIXES, args.loads)]
    if "default" in args.parts:
        results["default"] = measure_default(args)
    if "set" in args.parts:
        results["set"] = measure_cpu(args, "group", False, {"SET": PLAIN_SET}, ["1 client", "50 clients"])
    if "delay" in args.parts:
        results["delay"] = measure_delay(args)
    if "pubsub" in args.parts:
        results["pubsub"] = measure_pubsub(args)
    print(*tables(results), sep="\n\n")
    if args.publish:
        RESULTS.write_text(json.dumps(results) + "\n")
        replace_generated(REPOSITORY / "docs" / "measurements.md", "production.py", *tables(results))


if __name__ == "__main__":
    main()
