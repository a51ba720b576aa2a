#!/usr/bin/python3
"""Server CPU per script or function, and the memory of 10,000 loaded scripts, beside redis-server in one run.

  scripts.py
  scripts.py --pipelines 1 16 100 --rounds 5 get five

The exit code is 1 where a bound is missed: 0.8 of redis's CPU without a pipeline and 0.6 with one for `get` and `five`, and
no more memory than redis takes.
"""

import argparse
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


def cpu_of(kind, command, body, pipeline, calls):
    """Microseconds a call."""
    server = start(kind)
    try:
        if "'GET'" in body:
            server.ask("EVAL", "for i = 0, 9999 do redis.call('SET', string.format('key:%012d', i), ('v'):rep(16)) end", 0)
        if command == "EVALSHA":
            name = server.ask_text("SCRIPT", "LOAD", body)
        else:
            name = "f"
            server.ask("FUNCTION", "LOAD", f"#!lua name=l\nredis.register_function('f', function(KEYS, ARGV) {body} end)")
        done = load(server, "-c", 50, "-P", pipeline, "-n", calls, "-r", 10_000, command, name, 1, KEY, "value")
        if server.info("errorstats"):
            raise SystemExit(f"{kind}: {server.info('errorstats')}")
        return done["cpu_ns"] / done["ops"] / 1000
    finally:
        server.stop()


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
    parser.add_argument("--calls", type=int, default=100_000)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    is_missed = False

    def tell(label, ours, theirs, bound):
        nonlocal is_missed
        is_over = bound is not None and ours > bound * theirs
        is_missed = is_missed or is_over
        print(f"{label:<28} skein {ours:8.2f}  redis {theirs:8.2f}  {ours / theirs:.2f}{f'  ABOVE {bound}' if is_over else ''}", flush=True)
    for name in options.names:
        for command in options.commands:
            for pipeline in options.pipelines:
                rounds = [[cpu_of(kind, command, BODIES[name], pipeline, options.calls) for kind in SERVERS] for _ in range(options.rounds)]
                bound = None if name not in JUDGED else 0.8 if pipeline == 1 else 0.6
                tell(f"{name} {command} at {pipeline}, us", *map(statistics.median, zip(*rounds)), bound)
    tell("bytes a loaded script", *map(memory_of, SERVERS), 1)
    return 1 if is_missed else 0


if __name__ == "__main__":
    sys.exit(main())
