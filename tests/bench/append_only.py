#!/usr/bin/python3
"""Compares the cost of the AOF in Skein and redis-server in one run.

The script measures throughput and CPU per request by fsync policy, connection count and pipeline depth, GETs during concurrent
SETs, and load and rewrite times. It first prints the disk's raw fsync rate.

    append_only.py                           all parts
    append_only.py always --rounds 5
    append_only.py files --keys 5000000
    append_only.py reads --sync-takes 1000   adds 1000 microseconds to each fsync
"""

import argparse
import os
import statistics
import time

from bench_servers import BUILD, load, skein_binary
from testbed import Server, reference_binary, wait_until
from type_loading import SHAPES
from type_memory import fill

CELLS = {
    "everysec": [(1, 1), (2, 1), (50, 1), (50, 16)],
    "always": [(1, 1), (50, 1), (50, 16)],
}


SLOW = []  # This command prefix slows down a server's fsyncs.


def start(kind, policy, **options):
    binary = skein_binary() if kind == "skein" else reference_binary()
    return Server(binary, prefix=SLOW, appendonly="yes", appendfsync=policy, auto_aof_rewrite_percentage=0, **options).start()


def sync_rate(folder, seconds=1.0):
    """Returns the fsyncs per second of a file that grows by 100 bytes before each fsync."""
    path = os.path.join(folder, "sync")
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT)
    done, begun = 0, time.monotonic()
    while time.monotonic() - begun < seconds:
        os.write(descriptor, b"x" * 100)
        os.fdatasync(descriptor)
        done += 1
    os.close(descriptor)
    os.unlink(path)
    return done / seconds


def measure(kind, policy, connections, pipeline, seconds):
    server = start(kind, policy)
    try:
        done = load(server, "-c", connections, "-P", pipeline, "-t", seconds, "-W", 0.3, "-m", "set", "-r", 1_000_000, "-d", 16)
        return done["ops"] / done["seconds"], done["cpu_ns"] / done["ops"] / 1000
    finally:
        server.stop()


def compare(policy, rounds, seconds):
    for connections, pipeline in CELLS[policy]:
        pairs = [[measure(kind, policy, connections, pipeline, seconds) for kind in ("skein", "redis")] for _ in range(rounds)]
        ours, theirs = ([statistics.median(figure) for figure in zip(*column)] for column in zip(*pairs))
        print(f"  SET {policy:9} {connections:3} connections, pipeline {pipeline:2}: a second {ours[0]:9.0f} {theirs[0]:9.0f} "
              f"{ours[0] / theirs[0]:6.2f}   CPU {ours[1]:6.2f} {theirs[1]:6.2f} us {ours[1] / theirs[1]:5.2f}", flush=True)


def compare_reads(rounds, seconds):
    """Measures the GETs of 25 clients while 25 others run SET with `appendfsync always`."""
    import threading
    rates = {"skein": [], "redis": []}
    for _ in range(rounds):
        for kind, found in rates.items():
            server = start(kind, "always")
            try:
                writer = threading.Thread(target=load, args=(server, "-c", 25, "-P", 1, "-t", seconds + 0.5, "-m", "set", "-r", 100_000))
                writer.start()
                done = load(server, "-c", 25, "-P", 1, "-t", seconds, "-W", 0.2, "-m", "get", "-r", 100_000)
                found.append(done["ops"] / done["seconds"])
                writer.join()
            finally:
                server.stop()
    ours, theirs = (statistics.median(found) for found in rates.values())
    print(f"  GETs of 25 beside 25 that SET, always: a second {ours:9.0f} {theirs:9.0f} {ours / theirs:6.2f}", flush=True)


def compare_files(what, write):
    """Measures the time to load and rewrite the incremental AOF that `write` produces."""
    for kind in ("skein", "redis"):
        server = start(kind, "no")
        try:
            write(server)
            used = int(server.info("memory")["used_memory"]) / 1e9
            server.terminate()
            begun = time.monotonic()
            server.start(timeout=600)
            wait_until(lambda: server.info("persistence")["loading"] == "0", 600)
            loaded = time.monotonic() - begun
            begun = time.monotonic()
            server.ask("BGREWRITEAOF")
            wait_until(lambda: server.info("persistence")["aof_rewrite_in_progress"] == "0", 600)
            print(f"  {what}, {kind}: {used:.1f} GB, loaded in {loaded:.2f} s, rewritten in {time.monotonic() - begun:.2f} s",
                  flush=True)
        finally:
            server.stop()


def write_all_types(server):
    """Writes the dataset of type_loading.py, which has 3.2 million keys."""
    for name, shape in SHAPES.items():
        fill(server, shape, 100, name.encode())


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", default=["everysec", "always", "reads", "files", "types"])
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=2)
    parser.add_argument("--keys", type=int, default=2_000_000)
    parser.add_argument("--sync-takes", type=int, default=0, metavar="MICROSECONDS")
    args = parser.parse_args()
    if args.sync_takes:
        SLOW[:] = ["env", f"LD_PRELOAD={BUILD / 'tests/integration/libdisk_recorder.so'}", f"DISK_SYNC_MICROS={args.sync_takes}"]
    probe = Server(skein_binary())
    print(f"the disk syncs {sync_rate(probe.folder):.0f} times a second; skein, redis, ratio")
    probe.stop()
    for part in args.parts:
        if part == "reads":
            compare_reads(args.rounds, args.seconds)
        elif part == "files":
            compare_files(f"{args.keys} SETs", lambda server: load(
                server, "-c", 10, "-P", 100, "-m", "prefill", "-r", args.keys, "-d", 16, "-n", args.keys))
        elif part == "types":
            compare_files("all types", write_all_types)
        else:
            compare(part, args.rounds, args.seconds)


if __name__ == "__main__":
    main()
