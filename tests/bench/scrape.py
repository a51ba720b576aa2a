#!/usr/bin/python3
"""Prints the main thread's CPU time for one scrape of /metrics, by the number of different commands that have been called."""

import pathlib

from bench_servers import start

from testbed.metrics_port import get, open_metrics_port
from testbed.resp import texts

SCRAPES = 300
# These are left out because they would end the server or take over the connection.
UNSAFE = {"shutdown", "monitor", "sync", "psync", "quit", "reset", "multi", "failover", "debug", "replicaof", "slaveof"}


def main() -> None:
    server = start("skein", cluster=True)
    try:
        port = open_metrics_port(server)
        schedstat = pathlib.Path(f"/proc/{server.pid}/task/{server.pid}/schedstat")
        commands = [(name, abs(arity)) for name, arity, *_ in texts(server.ask("COMMAND")) if name not in UNSAFE]
        for count in 30, 100, len(commands):
            for name, arity in commands[:count]:
                with server.connect() as client:
                    client.request(name, *["1"] * (arity - 1))
            before = int(schedstat.read_text().split()[0])
            pages = [get(port, "/metrics").text for _ in range(SCRAPES)]
            spent = int(schedstat.read_text().split()[0]) - before
            print(f"{pages[-1].count('redis_commands_total{'):3} commands, {len(pages[-1]):7,} bytes: {spent / SCRAPES / 1e6:.2f} ms")
    finally:
        server.stop()


if __name__ == "__main__":
    main()
