#!/usr/bin/python3
"""Measures the scan and the cutover of skein-server --copy, from redis-server to a Skein with an AOF. Exits with 1 if a goal is missed."""

import argparse
import os
import pathlib
import re
import signal
import subprocess
import sys
import threading
import time
from typing import IO

from bench_servers import skein_binary

from testbed import Server, reference_binary, request_bytes

BATCH = 100
WRITES_PER_SECOND = 10_000
JOB = "x" * 270
# For each kind of queue, the Lua statement that adds job i, and the command that keeps the queue busy.
QUEUES = {"list": ("redis.call('RPUSH', 'queue', i .. ARGV[2])", ("RPUSH", "queue", JOB)),
          "sorted set": ("redis.call('ZADD', 'queue', i, i .. ARGV[2])", ("ZINCRBY", "queue", "1", JOB)),
          "stream": ("redis.call('XADD', 'queue', '*', 'job', i .. ARGV[2])", ("XADD", "queue", "*", "job", JOB))}


def write_until_fenced(server: Server, extra: tuple[str, ...], counts: list[int]) -> None:
    began = time.monotonic()
    with server.connect() as client:
        while True:
            commands = [request_bytes("SET", f"key:{(counts[0] + i) * 7919 % 1_000_000}", "new") for i in range(BATCH)]
            client.send(b"".join(commands[:-1]) + (request_bytes(*extra) if extra else commands[-1]))
            if [reply for reply in (client.read_reply() for _ in commands) if reply.startswith(b"-")]:
                counts[1] = round(counts[0] / (time.monotonic() - began))
                return
            counts[0] += BATCH
            time.sleep(max(0, began + counts[0] / WRITES_PER_SECOND - time.monotonic()))


def await_state(output: IO[str], state: str) -> tuple[float, int]:
    """Returns the time of the next line with this state, and its estimate."""
    for line in output:
        if line.startswith(f"state={state} "):
            return time.monotonic(), int(line.rpartition("=")[2])
    raise SystemExit(f"The copy ended before the state {state}")


def measure(keys: int, queue: str | None, jobs: int) -> bool:
    with Server(reference_binary(), enable_debug_command="yes") as source, Server(skein_binary(), appendonly="yes") as target:
        with source.connect(timeout=120) as client:
            client.ask("DEBUG", "POPULATE", keys)
            if queue:
                client.ask("EVAL", f"for i = 1, tonumber(ARGV[1]) do {QUEUES[queue][0]} end", 0, jobs, JOB)
        with subprocess.Popen([skein_binary(), "--copy", source.address, target.address, "--fence"], stdout=subprocess.PIPE, text=True) as copy:
            assert copy.stdout
            began = await_state(copy.stdout, "scanning")[0]
            rate = keys / (await_state(copy.stdout, "following")[0] - began)
            ticks = pathlib.Path(f"/proc/{copy.pid}/stat").read_text().rpartition(")")[2].split()[11:13]
            cpu_seconds = sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
            counts = [0, 0]
            writer = threading.Thread(target=write_until_fenced, args=(source, QUEUES[queue][1] if queue else (), counts))
            writer.start()
            estimate = [await_state(copy.stdout, "following")[1] for _ in range(4)][-1]
            peak = int(re.findall(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{copy.pid}/status").read_text())[0]) / 1024
            copy.send_signal(signal.SIGUSR1)
            fenced = await_state(copy.stdout, "cutover")[0]
            cutover = await_state(copy.stdout, "saving")[0] - fenced
            await_state(copy.stdout, "done")
            writer.join()
        assert copy.returncode == 0 and source.ask("DBSIZE") == target.ask("DBSIZE")
        print(f"| {keys:,} | {f'{jobs:,} in a {queue}' if queue else 'None'} | {'' if queue else f'{rate:,.0f}'} | {cpu_seconds:.2f} s | "
              f"{peak:.1f} MiB | {counts[1]:,} | {1000 * cutover:.0f} ms | {estimate} ms |", flush=True)
    return cutover < 2 if queue else cutover < 1 and rate >= 100_000 and peak <= 100


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keys", type=int, default=5_000_000)
    parser.add_argument("--jobs", type=int, default=500_000)
    options = parser.parse_args()
    print("| Keys | Busy queue | Keys scanned per second | Tool's CPU time for the scan | Tool's memory | Writes per second | Cutover | Estimate |")
    rows = [(options.keys // 50, None), (options.keys, None), *((options.keys // 50, queue) for queue in QUEUES)]
    results = [measure(keys, queue, options.jobs) for keys, queue in rows]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
