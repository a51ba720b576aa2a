#!/usr/bin/python3
"""Hashes of ten fields of which one expires: memory and server CPU, Skein beside a server that has the commands.

  field_expiry.py --peer valkey-server [--hashes 1000000] [--rounds 3]

Each step goes over all hashes in random order, pipelined by redis-cli. With `--plain` the steps without expiries alone
are run, so that the peer may be any server, an earlier Skein too. Of the rounds the least is printed.
"""

import argparse
import random
import subprocess
import tempfile

from bench_servers import CLIENT_CORE, start
from memory import settled_memory

from testbed import request_bytes, wait_until

FIELDS = [word for number in range(10) for word in (b"f%d" % number, b"value:%02d" % number)]
PLAIN = {
    "HSET, ten new fields": ("HSET", *FIELDS),
    "HGET, no expiry": ("HGET", "f7"),
    "HSET, no expiry": ("HSET", "f7", "other:07"),
}
EXPIRING = {
    "HEXPIRE": ("HEXPIRE", 3600, "FIELDS", 1, "f3"),
    "HGET": ("HGET", "f3"),
    "HSET, another field": ("HSET", "f7", "third:07"),
    "HTTL": ("HTTL", "FIELDS", 1, "f3"),
    "HSETEX": ("HSETEX", "EX", 7200, "FIELDS", 1, "f3", "other:03"),
    "HGETALL": ("HGETALL",),
}
LAST = {"HPEXPIRE, and the removal": ("HPEXPIRE", 500, "FIELDS", 1, "f3")}


def requests_of(words, hashes):
    numbers = list(range(hashes))
    random.shuffle(numbers)
    template = request_bytes(words[0], "key:############", *words[1:]).replace(b"#" * 12, b"%012d")
    file = tempfile.TemporaryFile()
    file.writelines(template % number for number in numbers)
    return file


def cpu_seconds(server):
    cpu = server.info("cpu")
    return float(cpu["used_cpu_sys"]) + float(cpu["used_cpu_user"])


def send(server, requests):
    requests.seek(0)
    said = subprocess.run(["taskset", "-c", CLIENT_CORE, "redis-cli", "-p", str(server.port), "--pipe"], stdin=requests,
                          capture_output=True, check=False).stdout
    if b"errors: 0," not in said:
        raise SystemExit(said.decode())


def expired_fields(server):
    stats = server.info("stats")
    return int(stats.get("expired_subkeys", stats.get("expired_fields")))


def measure(server, steps, hashes):
    """Nanoseconds a hash for each step, and bytes a hash."""
    figures = {}
    empty = settled_memory(server)[0]
    for name, requests in steps.items():
        before = cpu_seconds(server)
        send(server, requests)
        if name in LAST:
            wait_until(lambda: expired_fields(server) == hashes, 300, "all fields to be removed")
        figures[f"{name}, ns"] = (cpu_seconds(server) - before) * 1e9 / hashes
        if name in ("HSET, ten new fields", "HEXPIRE"):
            figures["  memory after it, bytes" + " " * len(figures)] = (settled_memory(server)[0] - empty) / hashes
    return figures


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--peer", required=True)
    parser.add_argument("--hashes", type=int, default=1_000_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--plain", action="store_true")
    given = parser.parse_args()
    random.seed(7)
    wanted = PLAIN if given.plain else PLAIN | EXPIRING | LAST
    steps = {name: requests_of(words, given.hashes) for name, words in wanted.items()}
    rounds = {"skein": [], "peer": []}
    for _ in range(given.rounds):
        for kind, figures in rounds.items():
            server = start(kind, binary=given.peer)
            try:
                figures.append(measure(server, steps, given.hashes))
            finally:
                server.stop()
    print(f"{'':34}{'Skein':>8}{'peer':>8}{'ratio':>7}")
    for name in rounds["skein"][0]:
        ours, theirs = (min(figures[name] for figures in each) for each in rounds.values())
        print(f"{name.rstrip():34}{ours:8.0f}{theirs:8.0f}{ours / theirs:7.2f}")


if __name__ == "__main__":
    main()
