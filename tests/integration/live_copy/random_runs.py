#!/usr/bin/python3
"""Copies between random servers, with random selections, writes and faults. A copy that exits with 0 must have equal data.

A seed fixes the servers, commands and faults, but not their timing. Redis 6.2, Redis 8.8 and Valkey 9.1 take part if
scripts/get-families.sh has installed them.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import os
import random
import re
import signal
import subprocess
import sys
import threading
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.commands import GROUPS, random_command  # noqa: E402
from diffing.contents import ask_all, differences  # noqa: E402
from diffing.grammar import one  # noqa: E402
from diffing.newer_writes import NEWER_WRITES  # noqa: E402
from diffing.redis8 import DATA_ROWS  # noqa: E402
from testbed import Cluster, Server, reference_binary, run_redis_cli, server_binary, wait_until  # noqa: E402
from testbed.families import release  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.live_copy import Copy, fill_large_keys, read_dataset, select_data  # noqa: E402
from testbed.production import safety_settings  # noqa: E402
from testbed.resp import Closed  # noqa: E402

BINARIES = {"skein": server_binary(), "redis-7.0": reference_binary()} | {
    name: release(name).binary for name in ("redis-8.8", "valkey-9.1") if release(name).present}
SOURCE_BINARIES = BINARIES | ({"redis-6.2": release("redis-6.2").binary} if release("redis-6.2").present else {})
FILTERS = [["--exclude", "*1"], ["--match", "*[a-k]*"], ["--match", "{*", "--match", "*[02468]", "--match", "large:*", "--exclude", "*set*"]]
TYPES = ("strings", "hashes", "sets", "lists", "zsets", "streams", "bitmaps", "hyperloglogs", "geo", "sort", "keys")
DOCUMENT, FILTER = one(b"json:1", b"json:2"), one(b"bloom:1", b"bloom:2")
MODULE_WRITES = [
    (2, "JSON.SET", DOCUMENT, b"$", b'{"a":[1,2],"n":1,"s":"x","t":true}'),
    (1, one("JSON.DEL", "JSON.FORGET", "JSON.CLEAR", "JSON.TOGGLE", "JSON.ARRPOP"), DOCUMENT, one(b"$.a", b"$.n", b"$.t")),
    (3, one("JSON.ARRAPPEND", "JSON.NUMINCRBY", "JSON.NUMMULTBY", "JSON.STRAPPEND", "JSON.MERGE", "JSON.MSET"), DOCUMENT,
     one(b"$.a", b"$.n", b"$.s"), one(b"2", b'"y"')),
    (1, one("JSON.ARRINSERT", "JSON.ARRTRIM"), DOCUMENT, b"$.a", b"0", b"1"),
    (2, one("BF.ADD", "BF.MADD"), FILTER, lambda rng: [b"%d" % rng.randrange(1000)]),
    (1, "BF.INSERT", FILTER, "ITEMS", lambda rng: [b"%d" % rng.randrange(1000)]),
    (1, "BF.RESERVE", FILTER, b"0.01", b"10"),
]
LARGE_WRITES = [(1, "RPUSH", b"large:list", b"x"), (1, "LPOP", b"large:list"), (1, "ZPOPMIN", b"large:zset"), (1, "SPOP", b"large:set"),
                (1, "APPEND", b"large:string", b"x"), (1, "HINCRBY", b"large:hash", b"n", b"1"),
                (1, "XREADGROUP", "GROUP", b"workers", b"c0", "COUNT", b"1", "STREAMS", b"large:stream", b">")]
LIST, STREAM = one(b"{w}list", b"{w}other"), b"{w}stream"
# The shared tables have no calls of these commands that usually succeed.
RARE_WRITES = [(2, "RPUSH", LIST, b"a", b"b"), (1, "BLMOVE", LIST, LIST, "LEFT", "RIGHT", b"0.01"), (1, "BLMPOP", b"0.01", b"1", LIST, "LEFT"),
               (2, "ZADD", b"{w}zset", b"1", one(b"a", b"b")), (1, "ZMPOP", b"1", b"{w}zset", "MIN"), (1, "BZPOPMIN", b"{w}zset", b"0.01"),
               (1, "BZMPOP", b"0.01", b"1", b"{w}zset", "MAX"),
               (1, "XADD", STREAM, b"*", b"f", b"v"), (1, "XSETID", STREAM, lambda rng: [b"%d" % (time.time() * 1000 + 1)])]
# These are faults, or would reach other servers.
NOT_RANDOM = {b"FLUSHALL", b"FLUSHDB", b"SWAPDB", b"SELECT", b"MIGRATE", b"DEBUG", b"CONFIG", b"CLIENT", b"SHUTDOWN"}
OPTIONS = {"appendonly": "yes", "repl_diskless_sync_delay": 0, "proto_max_bulk_len": "16mb"}


class End:
    def __init__(self, rng, stack, binaries):
        self.shape = rng.choice(("standalone", "standalone", "group", "cluster", "cluster"))
        self.family = "skein" if self.shape == "group" else rng.choice([*binaries, *binaries.keys() - BINARIES])
        binary = binaries[self.family]
        is_synchronous = self.family == "skein" and rng.random() < 0.5
        options = OPTIONS | ({"builtin_modules": "json bloom"} if self.family == "skein" else {})
        options |= (safety_settings("cluster") if is_synchronous and self.shape == "cluster" else {})
        if self.shape == "standalone":
            self.servers = [stack.enter_context(Server(binary, **options))]
        elif self.shape == "group":
            self.servers = stack.enter_context(Group(**options, cluster_node_timeout=3000)).servers
        else:
            self.cluster = stack.enter_context(Cluster([binary] * 6, **options | {"cluster-node-timeout": 3000}))
            self.cluster.create()
            self.servers = self.cluster.servers
        stack.callback(self.kill_all)
        self.settle()

    def __str__(self):
        return f"{self.family} {self.shape}"

    def kill_all(self):
        for server in self.servers:
            server.kill()

    def primaries(self):
        try:
            return [server for server in self.servers if server.info("replication")["role"] == "master"]
        except Closed:  # A group's demoted primary closes its connections.
            return self.primaries()

    def settle(self):
        """Waits until every node serves, and every replica has all data."""
        def is_settled():
            with contextlib.suppress(Closed, AssertionError):
                infos = [server.info() for server in self.servers]
                offsets = {info["master_replid"]: int(info["master_repl_offset"]) for info in infos if info["role"] == "master"}
                return len(offsets) == (3 if self.shape == "cluster" else 1) and all(
                    info.get("ready", "1") == "1" and info.get("master_link_status", "up") == "up" and info["master_replid"] in offsets
                    for info in infos)
        wait_until(is_settled, 60, f"the {self} to settle")
        if self.shape == "cluster":
            self.cluster.wait_agreed()


def grows_silently(command):
    """A BITFIELD whose operations all fail still pads its string with zeros, which Redis neither announces nor replicates."""
    return command[0].upper() == b"BITFIELD" and b"FAIL" in map(bytes.upper, command)


def leaves_an_empty_hash(family, command):
    """Redis 6.2.6 creates the hash before it refuses an infinite increment, and neither announces nor replicates that."""
    return family == "redis-6.2" and command[0].upper() == b"HINCRBYFLOAT" and b"inf" in command[-1].lower()


def crashes(family, command):
    """Redis 6.2.6 aborts if ZRANGESTORE begins with a long member. It aborts or hangs if the others get a huge number."""
    name = command[0].upper()
    has_huge_number = any(re.fullmatch(rb"-?\d{10,}", word) for word in command)
    return family == "redis-6.2" and (
        name == b"ZRANGESTORE" or name in (b"SETRANGE", b"SRANDMEMBER", b"ZRANDMEMBER", b"HRANDFIELD") and has_huge_number)


class Writer(threading.Thread):
    def __init__(self, rng, source, rows, databases, target):
        super().__init__(daemon=True)
        self.rng, self.source, self.rows, self.databases = rng, source, rows, databases
        self.target = target
        self.runs_scripts = True
        self.avoids_collisions = False  # No name may then be in two databases.
        self.is_stopping = threading.Event()
        self.clients = {}
        self.succeeded = set()

    def is_wanted(self, command):
        name = command[0].upper()
        if name == b"MOVE" or b"DB" in map(bytes.upper, command):
            return len(self.databases) > 1 and not self.avoids_collisions
        if name.startswith((b"EVAL", b"SCRIPT")) and not self.runs_scripts:
            return False
        if name == b"PFDEBUG":  # Each call causes a rescan.
            return self.rng.random() < 0.02
        if re.fullmatch(rb"HP?EXPIRE.*|H[GS]ETEX", name):
            return self.target.family != "redis-7.0"
        if b"server.register" in command[-1]:  # Redis lacks this name for the Lua API.
            return not self.target.family.startswith("redis")
        if leaves_an_empty_hash(self.source.family, command):
            return False
        return name not in NOT_RANDOM and not grows_silently(command) and not crashes(self.source.family, command)

    def send(self, server, db, command):
        try:
            client = self.clients.get(server) or self.clients.setdefault(server, server.connect(timeout=1))
            if self.databases != [0]:
                client.request("SELECT", db)
            if self.avoids_collisions and db != 0:
                keys = ask_all(client, [["COMMAND", "GETKEYS", *command]])[0]
                command = [word + b"@%d" % db if word in keys else word for word in command] if isinstance(keys, list) else [b"PING"]
            return client.request(*command)
        except (Closed, OSError, AssertionError):
            with contextlib.suppress(KeyError):
                self.clients.pop(server).close()
            return b"-MOVED"

    def run(self):
        while not self.is_stopping.wait(0.001):
            command, db = random_command(self.rng.choice(self.rows), self.rng), self.rng.choice(self.databases)
            for server in self.source.servers if self.is_wanted(command) else ():
                reply = self.send(server, db, command)
                if not reply.startswith((b"-MOVED", b"-READONLY")):
                    self.succeeded |= set() if reply.startswith(b"-") else {command[0].upper().decode()}
                    break

    def stop(self):
        self.is_stopping.set()
        self.join()
        for client in self.clients.values():
            client.close()


def list_rows(source, target, has_large_keys):
    rows = [GROUPS[name] + DATA_ROWS.get(name, []) for name in TYPES]
    rows.append(RARE_WRITES)
    rows += NEWER_WRITES.values()
    return rows + [MODULE_WRITES] * (source.family == target.family == "skein") + [LARGE_WRITES] * has_large_keys


def disconnect(end, rng):
    rng.choice(end.primaries()).ask("CLIENT", "KILL", "TYPE", rng.choice(("normal", "pubsub")))


def crash(end, rng):
    server = rng.choice(end.primaries() if rng.random() < 0.7 else end.servers)
    server.kill()
    time.sleep(rng.choice((0, 0, 1, 5)))  # The longest outage lets any cluster fail over.
    server.start()


def freeze(end, rng):
    server = rng.choice(end.servers)
    server.signal(signal.SIGSTOP)
    time.sleep(rng.choice((0.5, 2, 5)))
    server.signal(signal.SIGCONT)


def fail_over(end, rng):
    primaries = end.primaries()
    replica = rng.choice([server for server in end.servers if server not in primaries])
    with replica.connect() as client:
        client.request("CLUSTER", "FAILOVER")
    with contextlib.suppress(AssertionError):
        wait_until(lambda: replica in end.primaries(), 3)


def reshard(end, rng):
    giver, taker = rng.sample(end.primaries(), 2)
    ids = [server.ask_text("CLUSTER", "MYID") for server in (giver, taker)]
    if end.family == "skein" and rng.random() < 0.5:
        first = int(re.search(r"myself.* connected (\d+)", giver.ask_text("CLUSTER", "NODES"))[1])
        giver.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, first, "NODE", ids[1])
        wait_until(lambda: not re.search(rf"myself.* connected {first}\b", giver.ask_text("CLUSTER", "NODES")), 30, "the migration")
    elif run_redis_cli("--cluster", "reshard", giver.address, "--cluster-from", ids[0], "--cluster-to", ids[1], "--cluster-slots", 60,
                       "--cluster-yes", "--cluster-replace").returncode != 0:
        run_redis_cli("--cluster", "fix", giver.address, "--cluster-yes", "--cluster-replace")


def reset_statistics(end, rng):
    rng.choice(end.primaries()).ask("CONFIG", "RESETSTAT")


def flush(end, rng):
    with rng.choice(end.primaries()).connect() as client:
        client.request("FLUSHDB")


def swap_databases(end, rng):
    with end.primaries()[0].connect() as client:
        client.request("SWAPDB", 0, rng.choice((1, 5)))


class Run:
    def __init__(self, seed, stack):
        self.rng = rng = random.Random(seed)
        self.stack = stack
        self.source, self.target = End(rng, stack, SOURCE_BINARIES), End(rng, stack, BINARIES)
        source_dbs = None if self.source.shape == "cluster" else rng.choice((None, None, None, "0", "5", "0,5", "0,1,5"))
        filters = rng.choice(FILTERS) + ["--exclude", "bystander"] if rng.random() < 0.35 else []
        self.selection = ["--source-db", source_dbs] * bool(source_dbs) + filters
        self.databases = [0, 1, 5] if source_dbs or ("cluster" not in (self.source.shape, self.target.shape) and rng.random() < 0.5) else [0]
        has_large_keys = rng.random() < 0.2
        for server in self.source.primaries():
            with server.connect() as client:
                for i in range(3000):
                    client.request("SET", f"filler:{i}", i)
            if has_large_keys and self.source.shape != "cluster":
                fill_large_keys(server)
        self.source.settle()
        self.writer = Writer(random.Random(seed), self.source, list_rows(self.source, self.target, has_large_keys), self.databases, self.target)
        self.is_fenced = rng.random() < (0.5 if self.selection else 0.7)
        # A few runs get the scripts or the equal names for which the copy must fail.
        self.writer.runs_scripts = not (self.is_fenced and self.source.family == "redis-6.2") or rng.random() < 0.1
        self.writer.avoids_collisions = "," in (source_dbs or "") and rng.random() < 0.9
        # Another application keeps writing a key that stays behind.
        self.bystander = Writer(random.Random(seed), self.source, [[(1, "INCR", b"bystander")]], [9] if source_dbs else [0], self.target)
        self.bystander.is_wanted = lambda command: command == [b"INCR", b"bystander"]  # The generator also varies the arguments.
        self.options = ["--stall-timeout", 40, *["--fence-all" if self.selection else "--fence"] * self.is_fenced, *self.selection,
                        *["--max-keys-per-second", 3000] * (rng.random() < 0.4)]
        self.events = [f"{self.source} -> {self.target}", *map(str, self.options[2:])]

    def start_copy(self, *options):
        self.copy = self.stack.enter_context(Copy(self.source.servers[0], self.target.servers[0], *self.options, *options))
        wait_until(lambda: "state=" in self.copy.output or "warning" in self.copy.output or not self.copy.running(), 60, "the copy to start")

    def cause_fault(self, is_in_cutover=False):
        rng = self.rng
        name, end = rng.choice((("source", self.source), ("target", self.target)))
        faults = [disconnect, crash, freeze, reset_statistics] + [fail_over] * 2 * (end.shape != "standalone") + [reshard] * 3 * (end.shape == "cluster")
        if end is self.source and not is_in_cutover:
            faults += [flush] + [swap_databases] * 2 * (len(self.databases) > 1 and not self.writer.avoids_collisions)
        fault = rng.choice(faults)
        self.events.append(f"{fault.__name__} at the {name}")
        fault(end, rng)
        end.settle()

    def interrupt_tool(self):
        number = self.rng.choice((signal.SIGKILL, signal.SIGTERM))
        self.events.append(number.name)
        self.copy.process.send_signal(number)
        if self.copy.wait() != 0 and self.copy.state not in ("saving", "done"):
            self.start_copy("--resume")

    def write_to_target(self):
        self.events.append("another writer")
        for server in self.target.primaries():
            with server.connect() as client:
                for i in range(10):
                    client.request("SET", f"filler:{i}", "foreign")
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.copy.process.wait(2)
        if "another client has written" in self.copy.output:
            self.start_copy("--resume")

    def await_exit(self):
        """Keeps sending SIGUSR1, because the random commands include blocking pops."""
        deadline = time.monotonic() + 150
        while self.copy.running():
            assert time.monotonic() < deadline, "the copy does not end"
            self.copy.cut_over()
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.copy.process.wait(0.5)

    def read_source(self):
        return select_data(read_dataset(*self.source.primaries()), self.selection)

    def run(self):
        """Returns the tool's last line if it has failed."""
        rng = self.rng
        for writer in [self.writer] + [self.bystander] * bool(self.selection):
            writer.start()
            self.stack.callback(writer.stop)
        self.start_copy()
        for _ in range(rng.choice((0, 1, 2, 2, 3, 4))):
            time.sleep(rng.uniform(0, 1.5))
            if self.copy.running():
                rng.choices((self.cause_fault, self.interrupt_tool, self.write_to_target), (8, 2, 1))[0]()
        time.sleep(rng.uniform(0.5, 2))
        last_fault = rng.choice((None, None, self.interrupt_tool, self.cause_fault))
        # A fault just after the cutover can change the source, whose earlier contents are then the right ones.
        datasets = []
        if not self.is_fenced or last_fault == self.cause_fault:
            self.writer.stop()
            self.source.settle()
            datasets.append(self.read_source())
        if last_fault and self.copy.running():
            wait_until(lambda: self.copy.state == "following" or not self.copy.running(), 120, "the end of the scan")
            self.events.append("during the cutover:")
            self.copy.cut_over()
            time.sleep(0.005)
            self.copy.cut_over()
            time.sleep(rng.choice((0, 0.005, 0.02, 0.05)))
            self.cause_fault(True) if last_fault == self.cause_fault else self.interrupt_tool()
        self.await_exit()
        self.writer.stop()
        if self.copy.process.returncode != 0:
            assert self.copy.process.returncode in (1, -signal.SIGKILL), f"exit status {self.copy.process.returncode}"
            return (re.findall("The copy failed: .*(?:\n  - .*)*", self.copy.output) or [f"killed in the state {self.copy.state}"])[0]
        # A key or field can expire between the reads of the two ends, but not after its lifetime of at most 5 s.
        last_attempt = time.monotonic() + 6
        while True:
            is_last = time.monotonic() > last_attempt
            copied = read_dataset(*self.target.primaries())
            found = differences(self.read_source(), copied)
            if not found or copied in datasets:
                return None
            assert not is_last, f"exit status 0 with {len(found)} differences: {[[repr(each)[:300] for each in row] for row in found[:3]]}"


def run_seed(seed):
    """Returns the events, the outcome, a detail, and the commands that have succeeded."""
    with contextlib.ExitStack() as stack:
        try:
            run = Run(seed, stack)
        except Exception as error:
            return ["the servers could not be set up"], "FAILED", repr(error), set()
        try:
            failure = run.run()
            return run.events, "exit 1" if failure else "equal", failure or "", run.writer.succeeded
        except Exception as error:
            return run.events, "FAILED", f"{error!r}\n{run.copy.output[-3000:]}", run.writer.succeeded


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=200)
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="the first seed")
    parser.add_argument("--jobs", type=int, default=3)
    options = parser.parse_args()
    seeds = range(options.seed, options.seed + options.runs)
    outcomes, commands = collections.Counter(), set()
    with concurrent.futures.ProcessPoolExecutor(options.jobs, max_tasks_per_child=1) as pool:
        for seed, (events, outcome, detail, succeeded) in zip(seeds, pool.map(run_seed, seeds)):
            print(f"seed {seed}: {outcome}: {', '.join(events)}" + (f"\n    {detail}" if detail else ""), flush=True)
            outcomes[outcome] += 1
            commands |= succeeded
    with Server() as server:
        writes = {name.decode().upper() for _, name in server.ask("ACL", "CAT", "write") if b"|" not in name}
    print(f"{dict(outcomes)}; write commands that never succeeded: {' '.join(sorted(writes - commands - {name.decode() for name in NOT_RANDOM}))}")
    return 1 if outcomes["FAILED"] or 2 * outcomes["equal"] <= options.runs else 0


if __name__ == "__main__":
    sys.exit(main())
