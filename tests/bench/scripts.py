#!/usr/bin/python3
"""Server CPU per script or function, and the memory of 10,000 loaded scripts, beside redis-server in one run.

  scripts.py
  scripts.py --pipelines 1 16 100 --rounds 5 get five

The exit code is 1 where a bound is missed: 0.8 of redis's CPU without a pipeline and 0.6 with one for `get` and `five`, and
no more memory than redis takes.
"""

import argparse
import contextlib
import statistics
import sys

from bench_servers import load, start

KEY = "key:__rand_int__"
BODIES = {
    "get": "return redis.call('GET', KEYS[1])",
    "five": "local n = redis.call('HINCRBY', KEYS[1], 'n', 1) redis.call('HSET', KEYS[1], 'last', ARGV[1]) "
            "redis.call('PEXPIRE', KEYS[1], 600000) return {n, redis.call('HGET', KEYS[1], 'last'), redis.call('PTTL', KEYS[1])}",
    "json": "return cjson.encode(cjson.decode('{\"id\":12345,\"name\":\"job\",\"tags\":[\"a\",\"b\"],\"opts\":{\"delay\":0.5}}'))",
    "text": "return (('user:17 role:admin team:core'):gsub('(%w+):(%w+)', '%2=%1'))",
    "loop": "local t = {} for i = 1, 100 do table.insert(t, math.floor(i / 3)) end return #table.concat(t, ',')",
}
JUDGED = ("get", "five")
SERVERS = ("skein", "redis")


def prepare(server, command, body):
    """The name that the script is called by."""
    if "'GET'" in body:
        server.ask("EVAL", "for i = 0, 9999 do redis.call('SET', string.format('key:%012d', i), ('v'):rep(16)) end", 0)
    if command == "EVALSHA":
        return server.ask_text("SCRIPT", "LOAD", body)
    server.ask("FUNCTION", "LOAD", f"#!lua name=l\nredis.register_function('f', function(KEYS, ARGV) {body} end)")
    return "f"


def cpu_of(server, command, name, pipeline, calls):
    """Microseconds a call."""
    done = load(server, "-c", 50, "-P", pipeline, "-n", calls, "-r", 10_000, command, name, 1, KEY, "value")
    if server.info("errorstats"):
        raise SystemExit(f"{server.address}: {server.info('errorstats')}")
    return done["cpu_ns"] / done["ops"] / 1000


def pairs_of_windows(command, body, pipeline, options):
    """Both servers take turns within a fraction of a second, since a shared machine changes its speed from second to second.

    The first pair after a start is left out: it makes the keys.
    """
    pairs = []
    for _ in range(options.starts):
        with contextlib.ExitStack() as stack:
            servers = [start(kind) for kind in SERVERS]
            for server in servers:
                stack.callback(server.stop)
            names = [prepare(server, command, body) for server in servers]
            pairs += [[cpu_of(server, command, name, pipeline, options.calls) for server, name in zip(servers, names)]
                      for _ in range(options.rounds + 1)][1:]
    return pairs


def memory_of(kind):
    """Resident bytes a script: redis-server does not count Lua's memory as used."""
    server = start(kind)
    try:
        with open(f"/proc/{server.pid}/statm") as pages, server.connect() as client:
            before = int(pages.read().split()[1])
            for number in range(10_000):
                client.ask("SCRIPT", "LOAD", f"local limit = {number} " + BODIES["five"])
            pages.seek(0)
            return (int(pages.read().split()[1]) - before) * 4096 / 10_000
    finally:
        server.stop()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", default=list(BODIES), help=", ".join(BODIES))
    parser.add_argument("--commands", nargs="*", default=["EVALSHA", "FCALL"])
    parser.add_argument("--pipelines", type=int, nargs="*", default=[1, 16])
    parser.add_argument("--calls", type=int, default=40_000, help="in a window")
    parser.add_argument("--starts", type=int, default=3)
    parser.add_argument("--rounds", type=int, default=5, help="pairs of windows after each start")
    options = parser.parse_args()
    is_missed = False

    def tell(label, pairs, bound):
        nonlocal is_missed
        ours, theirs = map(statistics.median, zip(*pairs))
        ratios = sorted(one / other for one, other in pairs)
        ratio = statistics.median(ratios)
        is_over = bound is not None and ratio > bound
        is_missed = is_missed or is_over
        print(f"{label:<28} skein {ours:8.2f}  redis {theirs:8.2f}  {ratio:.2f}  (middle half {ratios[len(ratios) // 4]:.2f} to "
              f"{ratios[-1 - len(ratios) // 4]:.2f}){f'  ABOVE {bound}' if is_over else ''}", flush=True)
    for name in options.names:
        for command in options.commands:
            for pipeline in options.pipelines:
                bound = None if name not in JUDGED else 0.8 if pipeline == 1 else 0.6
                tell(f"{name} {command} at {pipeline}, us", pairs_of_windows(command, BODIES[name], pipeline, options), bound)
    tell("bytes a loaded script", [[memory_of(kind) for kind in SERVERS]], 1)
    return 1 if is_missed else 0


if __name__ == "__main__":
    sys.exit(main())
