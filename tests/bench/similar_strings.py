#!/usr/bin/python3
"""Server CPU of scripts that handle many strings which differ in only a few bytes, beside redis-server in one run.

The exit code is 1 if Skein needs more than 1.2 times the CPU of redis-server. Each workload runs at two sizes: the time
per string should stay about the same.
"""

import contextlib
import statistics
import sys

from bench_servers import start

BOUND = 1.2
ROUNDS = 5
STRINGS = {
    "names": "shop:production:cache:customer:%d:recommendations:homepage:en-GB:v2",
    "jobs": '{"id":%d,"template":"' + "x" * 500 + '"}',
}
SCRIPTS = {
    "read": "return #redis.call('LRANGE', 'list', 0, -1)",
    "index": "local seen = {} for _, item in ipairs(redis.call('LRANGE', 'list', 0, -1)) do seen[item] = true end",
}


def cpu_seconds(server) -> float:
    info = server.info("cpu")
    return float(info["used_cpu_sys"]) + float(info["used_cpu_user"])


def measure(server, script: str) -> float:
    server.ask("SCRIPT", "FLUSH", "SYNC")  # Frees the strings of the previous round.
    before = cpu_seconds(server)
    server.ask("EVAL", script, 0)
    return cpu_seconds(server) - before


def main() -> int:
    worst = 0.0
    with contextlib.ExitStack() as stack:
        servers = []
        for kind in ("skein", "redis"):
            servers.append(start(kind))
            stack.callback(servers[-1].stop)
        for name, pattern in STRINGS.items():
            for count in (15_000, 60_000):
                for server in servers:
                    server.ask("FLUSHALL", "SYNC")
                    for first in range(1_000_000, 1_000_000 + count, 1000):
                        server.ask("RPUSH", "list", *(pattern % number for number in range(first, first + 1000)))
                for action, script in SCRIPTS.items():
                    rounds = [[measure(server, script) for server in servers] for _ in range(ROUNDS)]
                    ours, theirs = (statistics.median(times) / count * 1e6 for times in zip(*rounds))
                    worst = max(worst, ours / theirs)
                    print(f"{action:<5} {count} {name:<5}  us per string: skein {ours:6.2f}  redis {theirs:6.2f}  ratio {ours / theirs:.2f}")
    return 1 if worst > BOUND else 0


if __name__ == "__main__":
    sys.exit(main())
