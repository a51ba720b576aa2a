#!/usr/bin/python3
"""Restarts a node with each of its data files missing, empty, cut, or replaced by an older one.

The node must refuse to start, or end up with the same data as its peers. It must never resume replication, rejoin the in-sync set or
prove that its files are complete with a position whose data it has not loaded.

Each class tries every damage after a clean stop and after a crash. The plain servers do so for every kind of persistence. The
groups, which take longer to restart, alternate between the kinds unless $SKEIN_ALL_DAMAGE is set.
"""

import contextlib
import itertools
import os
import pathlib
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from sync_seal_test import ALWAYS, SealTest  # noqa: E402
from testbed import Server, request_bytes, wait_until  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.replication import syncs, wait_caught_up  # noqa: E402
from testbed.resp import Closed  # noqa: E402
from testbed.sync import OK, request, wait_log, wait_reply  # noqa: E402

KEYS = [f"key:{number}" for number in range(20)]
COMMON = {"repl_diskless_sync_delay": 0, "repl_ping_replica_period": 3600, "hz": 100}
PERSISTENCE = {
    "RDB base": {"appendonly": "yes"},
    "command base": {"appendonly": "yes", "aof_use_rdb_preamble": "no"},
    "snapshots": {"save": [3600, 1]},
}
# Each file is the match of its pattern at the given index.
FILES = {
    "base": ("appendonlydir/*.base.*", 0),
    "earlier incremental file": ("appendonlydir/*.incr.aof", 0),
    "last incremental file": ("appendonlydir/*.incr.aof", -1),
    "manifest": ("appendonlydir/appendonly.aof.manifest", 0),
    "lock file": ("appendonlydir/.*.lock", 0),
    "RDB file": ("dump.rdb", 0),
    "backlog": ("nodes.conf.backlog", 0),
    "seal": ("nodes.conf.seal", 0),
}
DAMAGES = ("missing", "empty", "cut", "older")


def find_file(folder, file):
    pattern, index = FILES[file]
    paths = sorted(folder.glob(pattern))
    return paths[index] if paths else None


def cut_in_half(path):
    """Cuts between two commands or lines if there are any, so that the rest can be parsed."""
    data = path.read_bytes()
    boundary = {".aof": b"\r\n*", ".manifest": b"\nfile"}.get(path.suffix)
    middle = len(data) // 2
    os.truncate(path, data.index(boundary, middle) + boundary.index(b"\n") + 1 if boundary else middle)


def must_be_logged(file, damage, crashed):
    """The rest is harmless, or an earlier state of the data together with its own position."""
    if file == "last incremental file":
        return not crashed or damage in ("missing", "older")
    if file in ("RDB file", "backlog"):
        return damage in ("empty", "cut")
    return file not in ("lock file", "seal")


def values(server):
    with server.connect() as client:
        return client.request("MGET", *KEYS)


def has_started(server):
    """Returns False if the server refuses to start."""
    def outcome():
        with contextlib.suppress(Closed):
            return "exited" if not server.running() else server.info("persistence")["loading"] == "0" and "started"

    server.log_path.unlink(missing_ok=True)
    server.launch()
    return wait_until(outcome, 30, "the server to start or exit") == "started"


class Damage:
    """A subclass sets `servers` in deploy(), and `primary` and `replica` in wait_healthy()."""

    damages_primary = False  # If so, all servers stop. Otherwise only the replica does.
    is_slow = False
    loses_data = False

    def stopping(self):
        return [server for server in self.servers if self.damages_primary or server is self.replica]

    def write(self):
        """Increments all keys, so that their values show a skipped file as well as a repeated one."""
        wait_reply(self.primary, f"INCR {KEYS[0]}", b":")
        with self.primary.connect() as client:
            for key in KEYS[1:]:
                client.ask("INCR", key)
        wait_caught_up(self.primary, self.replica)

    def write_files(self, has_aof):
        """Leaves a base and two incremental files, because the second rewrite does not finish."""
        for delay in (0, 2_000_000_000):
            self.write()
            for server in (self.primary, self.replica) if has_aof else ():
                if server not in self.stopping():
                    continue
                server.wait_rewritten()
                server.ask("CONFIG", "SET", "rdb-key-save-delay", delay)
                server.ask("BGREWRITEAOF")
                if delay:
                    wait_until(lambda server=server: len(list(server.folder.glob("appendonlydir/*.incr.aof"))) == 2, 30)
                else:
                    server.wait_rewritten()
        self.write()
        for server in (self.primary, self.replica):
            if has_aof:
                wait_until(lambda server=server: server.info("persistence")["aof_buffer_length"] == "0", 30)
            else:
                server.ask("SAVE")

    def stop_and_copy(self, crashes):
        """Returns a copy of each stopped server's directory. The primary stops last, so that no node replaces it."""
        copies = {}
        for server in sorted(self.stopping(), key=lambda server: (server is self.primary, server is self.replica)):
            if crashes:
                server.kill()
            else:
                with server.connect() as client:
                    client.send(request_bytes("SHUTDOWN", "NOW"))
                    self.assertEqual(0, server.wait(), server.log())
            copies[server] = pathlib.Path(self.stack.enter_context(tempfile.TemporaryDirectory(prefix="skein-test-")))
            shutil.copytree(server.folder, copies[server], dirs_exist_ok=True, ignore=shutil.ignore_patterns("temp-*"))
        return copies

    def restore(self, copies):
        """Puts the copied files back. While other nodes keep running, nodes.conf must not go back in time."""
        for server in copies:
            server.kill()
        for server, copy in copies.items():
            kept = [] if self.damages_primary else ["nodes.conf"]
            for path in server.folder.iterdir():
                if path.name not in kept:
                    shutil.rmtree(path) if path.is_dir() else path.unlink()
            shutil.copytree(copy, server.folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns(*kept))

    def start_stopped(self):
        for server in self.servers:
            if not server.running():
                server.start()
        self.wait_healthy()
        wait_caught_up(self.primary, self.replica)

    def try_all(self, crashes):
        for turn, (persistence, options) in enumerate(PERSISTENCE.items()):
            with self.subTest(persistence), contextlib.ExitStack() as self.stack:
                self.deploy(COMMON | options)
                self.wait_healthy()
                self.write_files("appendonly" in options)
                older = self.stop_and_copy(crashes=False)
                self.start_stopped()
                self.write_files("appendonly" in options)
                expected = values(self.primary)
                victim = self.primary if self.damages_primary else self.replica
                copies = self.stop_and_copy(crashes)

                self.assertTrue(has_started(victim), victim.log())
                self.assertNotIn("!!! Warning", victim.log())
                self.start_stopped()
                if not crashes and not self.damages_primary:
                    self.assertIn("Successful partial resynchronization", victim.log())

                files = [file for file in FILES if find_file(copies[victim], file) and (file != "RDB file" or "save" in options)]
                for number, (file, damage) in enumerate(itertools.product(files, DAMAGES)):
                    is_skipped = self.is_slow and file not in ("base", "RDB file") and (number + number // 4) % 3 != turn
                    old = find_file(older[victim], file)
                    if is_skipped and "SKEIN_ALL_DAMAGE" not in os.environ or damage == "older" and not old:
                        continue
                    with self.subTest(file=file, damage=damage):
                        self.restore(copies)
                        path = find_file(victim.folder, file)
                        if damage == "missing":
                            path.unlink()
                        elif damage == "cut":
                            cut_in_half(path)
                        else:
                            path.write_bytes(old.read_bytes() if damage == "older" else b"")
                        self.check(victim, expected, path.name if must_be_logged(file, damage, crashes) else "")

    def check(self, victim, expected, logged):
        if has_started(victim):
            self.start_stopped()
            self.assertEqual(values(self.primary), values(self.replica), victim.log())
            if not self.loses_data:
                self.assertEqual(expected, values(self.primary), victim.log())
        else:
            self.assertEqual(1, victim.wait(), victim.log())
        self.assertIn(logged, victim.log())

    def test_after_a_clean_stop(self):
        self.try_all(crashes=False)

    def test_after_a_crash(self):
        self.try_all(crashes=True)


class Plain(Damage):
    def deploy(self, options):
        self.primary = self.stack.enter_context(Server(**options))
        self.replica = self.stack.enter_context(Server(replicaof=[self.primary.host, self.primary.port], **options))
        self.servers = [self.primary, self.replica]
        for server in self.servers:
            self.stack.callback(server.kill)

    def wait_healthy(self):
        wait_caught_up(self.primary, self.replica)


class InGroup(Damage):
    is_slow = True

    def deploy(self, options):
        self.group = self.stack.enter_context(Group(data=2, witnesses=1, min_sync_replicas=1, **options))
        self.servers = self.group.servers

    def wait_healthy(self):
        self.primary = self.group.wait_healthy()
        [self.replica] = self.group.replicas


class PlainReplica(Plain, unittest.TestCase):
    pass


class SynchronousMember(InGroup, unittest.TestCase):
    pass


class SynchronousPrimary(InGroup, unittest.TestCase):
    damages_primary = True


class PlainPrimary(Plain, unittest.TestCase):
    damages_primary = True
    loses_data = True  # Its replica follows it, as in Redis.


class ChangedBase(SealTest):
    def test_the_node_has_no_proof_however_often_it_restarts(self):
        self.start(min_sync_replicas=1, repl_ping_replica_period=3600, aof_use_rdb_preamble="no", **ALWAYS)
        for key in KEYS:
            wait_reply(self.primary, f"SET {key} 1", OK)
        self.primary.ask("BGREWRITEAOF")
        self.primary.wait_rewritten()
        self.write_sealed("last")
        self.crash_shard()
        cut_in_half(find_file(self.primary.folder, "base"))
        damaged = self.primary
        self.restart(damaged)
        damaged.kill()
        # This is the file after a crash that came before the next checksum record.
        last = find_file(damaged.folder, "last incremental file")
        before, mark, after = last.read_bytes().partition(b"#edited")
        last.write_bytes(before + mark + b"".join(after.partition(b"\n")[:2]))
        damaged.log_path.unlink()
        self.restart(damaged)
        wait_log(damaged, "shard has no primary")
        self.assertRegex(request(damaged, "GET", "key"), b"^-CLUSTERDOWN")
        self.restart(self.replica)
        self.wait_in_sync()
        self.assertEqual([len(KEYS) + 1] * 2, [server.ask("DBSIZE") for server in self.servers])

    def test_a_change_under_a_running_server_is_found_once(self):
        options = COMMON | PERSISTENCE["command base"]
        with Server(**options) as primary, Server(replicaof=[primary.host, primary.port], **options) as replica:
            wait_caught_up(primary, replica)
            for key in KEYS:
                primary.ask("SET", key, 1)
            wait_caught_up(primary, replica)
            replica.wait_rewritten()
            replica.ask("BGREWRITEAOF")
            replica.wait_rewritten()
            cut_in_half(find_file(replica.folder, "base"))
            for expected in ((2, 0), (2, 1)):
                replica.terminate()
                replica.start()
                wait_caught_up(primary, replica)
                replica.wait_rewritten()
                self.assertEqual(expected, syncs(primary), replica.log())
            self.assertEqual(1, replica.log().count("the replication position is discarded"))


if __name__ == "__main__":
    unittest.main()
