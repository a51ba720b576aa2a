#!/usr/bin/python3
"""Random commands to Skein and to redis-server: the replies have to be equal, byte for byte.

So has what is told of keys meanwhile, as keyspace events and to clients that cache. What may differ
is the list at the top of diffing/may_differ.py. The seed is printed and gives the same run again.
Modes are pairs of servers:

  plain     strings, keys, transactions, connection, server; CLUSTER on a plain server
  password  the same with requirepass, most clients not let in
  cluster   one node that owns all slots
  slots     one node whose slots come and go, CLUSTER alone
  large     hashes, sets and sorted sets with hundreds of members, under the default encoding limits

  differential.py --count 20000 --seed 7
  differential.py --compat 7.4 --count 200000    (needs scripts/get-families.sh)
  differential.py --modes plain --groups strings,keys --skip-unknown
"""

import argparse
import os
import random
import signal
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from diffing.commands import FOREIGN, GROUPS, OTHER_TYPES, known_words, make_other_types_busy  # noqa: E402
from diffing.driver import Driver, Mismatch, shown  # noqa: E402
from diffing.large_hashes import LARGE_HASHES  # noqa: E402
from diffing.large_sets import ENCODING_DEPENDENT, LARGE_SETS  # noqa: E402
from diffing.versions import ROWS_OF_7_4  # noqa: E402
from testbed import Server, reference_binary, server_binary, wait_until  # noqa: E402
from testbed.families import release  # noqa: E402
from testbed.resp import Connection  # noqa: E402

COMMON = ["strings", "hashes", "sets", "lists", "zsets", "streams", "bitmaps", "hyperloglogs", "geo", "sort", "keys",
          "transactions", "connection", "tracking", "server", "cluster"]
MODES = {
    "plain": COMMON + ["cluster-changes"],
    "password": ["strings", "transactions", "connection", "server"],
    "cluster": COMMON,
    "slots": ["cluster", "cluster-changes"],
    "large": ["hashes", "sets", "zsets", "sort"],
}
# How much of the count each mode gets.
SHARES = {"plain": 0.55, "password": 0.1, "cluster": 0.25, "slots": 0.1, "large": 0.1}


def start_pair(mode, compat):
    options = {"enable-debug-command": "yes", "cluster-node-timeout": 15000,
               # So that collections outgrow what is kept packed.
               "hash-max-listpack-entries": 8, "hash-max-listpack-value": 40, "set-max-intset-entries": 8,
               "zset-max-listpack-entries": 8, "zset-max-listpack-value": 40}
    if mode == "large":
        options.update({"hash-max-listpack-entries": 512, "set-max-intset-entries": 512, "zset-max-listpack-entries": 128})
    if mode in ("cluster", "slots"):
        options["cluster-enabled"] = "yes"
    if mode == "password":
        options["requirepass"] = "sesame"
    if compat == "7.4":
        # See docs/reference/differences.md#redis-versions for why other values of these two give different replies.
        options["set-max-listpack-entries"] = options["set-max-intset-entries"]
        options["databases"] = 1 if mode in ("cluster", "slots") else 16
    servers = []
    try:
        selected = {"redis-compat-version": compat} if compat != "7.0" else {}
        servers.append(Server(server_binary(), **options, **selected).start())
        servers.append(Server(release(f"redis-{compat}").binary if selected else reference_binary(), **options).start())
        for server in servers:
            with Connection(server.port) as connection:
                # Keys whose time is over go when they are touched, at the same step on both.
                connection.request("AUTH", "sesame")
                connection.request("DEBUG", "SET-ACTIVE-EXPIRE", "0")
                if mode == "cluster":
                    connection.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
                if "cluster-enabled" in options:
                    # For its first two seconds redis-server's state and size are only a beginning.
                    settled = b"cluster_state:ok" if mode == "cluster" else b"cluster_size:0"
                    wait_until(lambda: settled in connection.ask("CLUSTER", "INFO"), 10, settled)
                    # Redis 7.4 starts with that size, so only its uptime shows that the time is over.
                    wait_until(lambda: compat == "7.0" or int(server.info("server")["uptime_in_seconds"]) >= 3, 10, "3 s of uptime")
        return servers
    except BaseException:
        for server in servers:
            server.stop()
        raise


def unknown_to(server, rows):
    """The rows whose command this server does not have; nothing is carried out to find out."""
    missing = []
    with Connection(server.port) as connection:
        connection.request("AUTH", "sesame")
        for row, head in known_words(rows):
            if not head:
                continue
            name = head[0] if isinstance(head[0], bytes) else head[0].encode()
            if name in (b"nosuch", b"QUIT", b"MULTI", b"EXEC", b"DISCARD", b"RESET"):
                continue
            connection.request("MULTI")
            reply = connection.request(*head)
            connection.request("DISCARD")
            if reply.startswith((b"-ERR unknown command", b"-ERR unknown subcommand")) and b"nosuch" not in reply:
                missing.append(row)
    return missing


def leave_out_foreign(server):
    """COMMAND GETKEYS finds the keys of commands that are there; the others come with later milestones."""
    missing = unknown_to(server, FOREIGN)
    FOREIGN[:] = [row for row in FOREIGN if row not in missing]


def knows_other_types(server):
    with Connection(server.port) as connection:
        connection.request("AUTH", "sesame")
        return all(b"unknown command" not in connection.request(row[0]) for row in OTHER_TYPES)


def enable_scenes(driver, mode):
    driver.enable(driver.malformed)
    # Not with a password: a client that is not let in is cut off when its replies outgrow a
    # buffer whose size changes with time, so what a long pipeline gets there is chance.
    if mode in ("plain", "cluster"):
        driver.enable(driver.scan, driver.random_key, driver.quiet_pipeline, driver.mixed_pipeline, driver.kill,
                      driver.pause, driver.final_state)


def run_mode(mode, count, args):
    source = random.Random(f"{args.seed} {mode}")
    groups = [group for group in MODES[mode] if not args.groups or group in args.groups.split(",")]
    rows = [row for group in groups for row in GROUPS[group]]
    if args.compat == "7.4":
        rows += [row for group in groups for row in ROWS_OF_7_4.get(group, [])]
    if mode == "large" and groups:
        rows = LARGE_HASHES + LARGE_SETS + (ENCODING_DEPENDENT if args.compat == "7.0" else [])
    servers = start_pair(mode, args.compat)
    mismatches = 0
    try:
        if args.skip_unknown:
            missing = unknown_to(servers[0], rows)
            rows = [row for row in rows if row not in missing]
            if missing:
                names = sorted({" ".join(str(part) for part in row[1:3] if isinstance(part, str)) for row in missing})
                print(f"{mode}: not there yet, left out: {', '.join(names)}")
        if not rows:
            return 0
        with_other_types = mode in ("plain", "cluster") and knows_other_types(servers[0])
        if with_other_types:
            make_other_types_busy()
        leave_out_foreign(servers[0])
        driver = Driver(servers, rows, source, with_other_types, trace=args.trace, compat=args.compat,
                        listens=mode in ("plain", "cluster") and not args.no_events)
        if not args.no_scenes:
            enable_scenes(driver, mode)
        for step in range(count):
            try:
                driver.step()
                driver.compare_events()
                driver.compare_invalidations()
            except Mismatch as mismatch:
                mismatches += 1
                print(f"MISMATCH seed {args.seed} mode {mode} step {step}: {mismatch.what[:2000]}\n"
                      f"  skein  {shown(mismatch.ours)}\n  redis  {shown(mismatch.theirs)}", flush=True)
                if mismatches >= args.mismatches:
                    print(f"{mode}: stopped after {mismatches} mismatches")
                    break
                driver.start_afresh()
        return mismatches
    except BaseException:
        print(f"{mode} seed {args.seed}: broke off; log of the server under test:\n{servers[0].log()[-3000:]}")
        raise
    finally:
        for server in servers:
            server.stop()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=None)
    parser.add_argument("--count", type=int, default=10_000)
    parser.add_argument("--compat", choices=["7.0", "7.4"], default="7.0",
                        help="the value of redis-compat-version, and the Redis version to compare with")
    parser.add_argument("--modes", default=",".join(MODES))
    parser.add_argument("--groups", default="", help="only these of: " + ", ".join(GROUPS))
    parser.add_argument("--mismatches", type=int, default=10, help="go on until so many were found, in each mode")
    parser.add_argument("--skip-unknown", action="store_true", help="leave out commands the server does not have")
    parser.add_argument("--no-scenes", action="store_true", help="single commands only")
    parser.add_argument("--no-events", action="store_true",
                        help="do not listen to keyspace notifications, nor to what CLIENT TRACKING tells")
    parser.add_argument("--trace", action="store_true", help="print every command before it is sent")
    args = parser.parse_args()
    if args.seed is None:
        args.seed = int.from_bytes(os.urandom(3), "big")

    # Ended from outside, the servers still have to go.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    print(f"seed {args.seed}, {args.count} steps", flush=True)
    modes = args.modes.split(",")
    whole = sum(SHARES[mode] for mode in modes)
    found = {mode: run_mode(mode, int(args.count * SHARES[mode] / whole), args) for mode in modes}
    print(f"seed {args.seed}: " + ", ".join(f"{mode} {number} mismatches" for mode, number in found.items()))
    return 1 if any(found.values()) else 0


if __name__ == "__main__":
    sys.exit(main())
