#!/usr/bin/python3
"""Measures a BGSAVE of 1 GB under 50,000 writes a second, and the throughput of a saturated server during one.

  snapshots.py                                     all datasets on Skein; needs 4 GB of memory
  snapshots.py cache queue --peers valkey-server   some datasets, also on other servers

A stall is CPU time of the main thread in one iteration of its event loop. Extra memory is the rise of the peak resident size,
plus what a forked child has copied, as a share of the resident size before the save. The save starts when the dataset has stopped growing,
because the first writes to a freshly loaded sorted set split its full nodes.
"""

import argparse
import contextlib
import json
import pathlib
import random
import string
import subprocess
import time
from typing import Any, NamedTuple

from bench_servers import BUILD, server_name, skein_binary, wait_until
from stall_run import PATIENCE, Run, ask, peak_bytes
from workloads import program

NUMBER = "__rand_int__"


def make_text(size: int) -> str:
    """Returns a text that LZF shrinks by about a third, like JSON."""
    dice = random.Random(size)
    words = ("".join(dice.choices(string.ascii_letters, k=12)) + dice.choice(('","name":"', '","created_at":"')) for _ in range(size))
    return "".join(words)[:size]


class Dataset(NamedTuple):
    count: int
    fill: str   # A Lua call for element `n`, which is `i` with twelve digits. `text` is the value.
    size: int   # The length of `text`.
    write: str  # It keeps the dataset's size.
    numbers: int = 0  # The range of NUMBER in `write`, if that is not `count`.


DATASETS = {
    "cache": Dataset(1_000_000, "'SET', 'key:' .. n, text", 1000, f"SET key:{NUMBER} {{text}}"),
    "small-keys": Dataset(10_000_000, "'SET', 'key:' .. n, text", 64, f"SET key:{NUMBER} {{text}}"),
    "queue": Dataset(5_000_000, "'RPUSH', 'queue', n .. text", 188, "LMOVE queue queue LEFT RIGHT"),
    "stream": Dataset(5_000_000, "'XADD', 'stream', '*', 'event', n .. text", 178, f"XADD stream MAXLEN ~ {{count}} * event {NUMBER}{{text}}"),
    "leaderboard": Dataset(12_000_000, "'ZADD', 'board', i, n .. text", 52, f"ZADD board {NUMBER} {NUMBER}{{text}}"),
    "hashes": Dataset(25_000_000, "'HSET', string.format('%012d', i / 5000), string.format('%012d', i % 5000), text", 16,
                      f"HSET {NUMBER} {NUMBER} {{text}}", 5000),
}


def start_load(server: Any, *arguments: object) -> "subprocess.Popen[bytes]":
    return subprocess.Popen([BUILD / "bin" / "skein-loadgen", "-h", server.host, "-p", str(server.port), *map(str, arguments)],
                            stdout=subprocess.PIPE)


def count_commands(server: Any) -> int:
    return int(server.info("stats")["total_commands_processed"])


def time_save(server: Any) -> tuple[float, float]:
    """Returns the duration of a BGSAVE, and the commands per second meanwhile."""
    begun, commands = time.monotonic(), count_commands(server)
    ask(server, "BGSAVE")
    while (info := server.info("persistence"))["rdb_bgsave_in_progress"] == "1":
        time.sleep(0.05)
    assert info["rdb_last_bgsave_status"] == "ok"
    took = time.monotonic() - begun
    return took, (count_commands(server) - commands) / took


def take_stall(server: Any) -> float:
    """Returns the longest stall since the previous call, in milliseconds."""
    with (server.folder / "stall").open("r+b", buffering=0) as file:
        nanoseconds = int.from_bytes(file.read(8), "little")
        file.seek(0)
        file.write(bytes(8))
    return round(nanoseconds / 1e6, 1)


def wait_steady(server: Any) -> float:
    """Waits for two seconds in which used_memory grows by less than 0.5 %, and returns their commands per second."""
    while True:
        take_stall(server)
        begun, commands, used = time.monotonic(), count_commands(server), int(server.info("memory")["used_memory"])
        time.sleep(2)
        if int(server.info("memory")["used_memory"]) < used * 1.005:
            return (count_commands(server) - commands) / (time.monotonic() - begun)


def measure_under_load(server: Any, *load: object) -> dict[str, float]:
    before = count_commands(server)
    with start_load(server, "-t", PATIENCE, *load) as writer:
        try:
            wait_until(lambda: count_commands(server) > before + 50_000, PATIENCE)
            normal = wait_steady(server)
            stall_before = take_stall(server)
            pathlib.Path(f"/proc/{server.pid}/clear_refs").write_text("5")  # Resets the peak.
            resident = peak_bytes(server)
            took, during = time_save(server)
            info = server.info()
            copied = int(info["rdb_last_cow_size"]) if float(info["used_cpu_user_children"]) > 0 else 0
            return {"seconds": round(took, 2), "throughput": round(during / normal, 2), "per second": round(during),
                    "extra memory": round((peak_bytes(server) - resident + copied) / resident, 3),
                    "stall ms": take_stall(server), "stall ms before": stall_before,
                    "file MB": (server.folder / "dump.rdb").stat().st_size // 10**6}
        finally:
            writer.kill()


def measure(binary: str, name: str, percent: int, folder: pathlib.Path) -> None:
    data = DATASETS[name]
    with contextlib.ExitStack() as cleanup:
        run = Run(binary, percent, folder, cleanup)
        count, text = run.scaled(data.count), make_text(data.size)
        script = f"local text = ARGV[1] for i = 0, {count - 1} do local n = string.format('%012d', i) redis.call({data.fill}) end"
        server = run.start(run.dataset(f"snapshot-{name}", "EVAL", script, 0, text))
        ask(server, "CONFIG", "SET", "rdbcompression", "yes")
        write = ["-r", data.numbers or count, *data.write.format(text=text, count=count).split()]
        loads: dict[str, list[object]] = {"50,000 writes a second": ["-c", 10, "-P", 10, "-R", 50_000, *write]}
        if name in ("cache", "small-keys"):
            loads["saturated with reads"] = ["-c", 50, "-P", 16, "-r", count, "GET", f"key:{NUMBER}"]
            loads["saturated with writes"] = ["-c", 50, "-P", 16, *write]
        for title, load in loads.items():
            print(f"{name:<12}{server_name(binary):<15}{title:<24}{json.dumps(measure_under_load(server, *load))}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="DATASET", help=", ".join(DATASETS))
    parser.add_argument("--peers", nargs="*", default=[], metavar="SERVER")
    parser.add_argument("--percent", type=int, default=100, help="of the full size")
    parser.add_argument("--datasets", type=pathlib.Path, default=BUILD / "datasets", help="where to keep 6 GB of generated RDB files")
    args = parser.parse_args()
    if unknown := set(args.names) - set(DATASETS):
        parser.error(f"unknown dataset {unknown.pop()}")
    args.datasets.mkdir(exist_ok=True)
    for name in args.names or DATASETS:
        for binary in (skein_binary(), *args.peers):
            measure(program(binary), name, args.percent, args.datasets.resolve())


if __name__ == "__main__":
    main()
