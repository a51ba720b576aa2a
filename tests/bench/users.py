#!/usr/bin/python3
"""Server CPU per GET and SET of a user with ten rules among 1,000 such users, beside a server without users in one run.

  users.py
  users.py --before /path/to/an/older/skein-server --pipelines 1 16 100

The key fits the last of the user's patterns. The exit code is 1 where GET at 16 takes more than 1.05 of the other server's.
"""

import argparse
import contextlib
import statistics
import sys

from bench_servers import load, skein_binary, start

RULES = ["on", ">pw", "+@read", "+@write", "-@dangerous", "&news:*", "~cache:*", "%R~shared:*", "~lock:[0-9]*", "~key:*"]
BOUND = 1.05


def ratios(command, pipeline, options):
    """Of the default user and of one with rules, each to the other server. All take turns, and so does who begins."""
    found = ([], [])
    for _ in range(options.starts):
        with contextlib.ExitStack() as stack:
            before, now = servers = [start("before", options.cluster, options.before), start("skein", options.cluster)]
            for server in servers:
                stack.callback(server.stop)
                server.ask("EVAL", "for i = 0, 9999 do redis.call('SET', string.format('key:%012d', i), ('v'):rep(16)) end", 0)
            with now.connect() as admin:
                for number in range(1000):
                    admin.ask("ACL", "SETUSER", f"user{number}", *RULES)
            callers = [(before, []), (now, []), (now, ["-a", "user500 pw"])]
            for turn in range(options.rounds):
                cpu = {}
                for place in ((turn + step) % 3 for step in range(3)):
                    server, login = callers[place]
                    done = load(server, *login, "-c", 50, "-P", pipeline, "-n", options.calls * min(pipeline, 16), "-r", 10_000, *command)
                    cpu[place] = done["cpu_ns"] / done["ops"]
                for place, each in enumerate(found, 1):
                    each.append(cpu[place] / cpu[0])
            if now.info("errorstats"):
                raise SystemExit(f"{now.address}: {now.info('errorstats')}")
    return [statistics.median(each) for each in found]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--before", default=skein_binary(), help="the server without users")
    parser.add_argument("--cluster", action="store_true")
    parser.add_argument("--pipelines", type=int, nargs="*", default=[1, 16, 100])
    parser.add_argument("--calls", type=int, default=15_000, help="in a window without a pipeline")
    parser.add_argument("--starts", type=int, default=3)
    parser.add_argument("--rounds", type=int, default=9, help="windows of each caller after each start")
    options = parser.parse_args()
    is_missed = False
    for command in (["GET", "key:__rand_int__"], ["SET", "key:__rand_int__", "v" * 16]):
        for pipeline in options.pipelines:
            default, ruled = ratios(command, pipeline, options)
            is_missed = is_missed or (command[0], pipeline) == ("GET", 16) and ruled > BOUND
            print(f"{command[0]} at {pipeline:<4} default user {default:.3f}  user with rules {ruled:.3f}", flush=True)
    return 1 if is_missed else 0


if __name__ == "__main__":
    sys.exit(main())
