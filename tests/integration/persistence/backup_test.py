#!/usr/bin/python3
"""skein-server --backup and --restore. SKEIN_BACKUP_KEYS_PER_SLOT (10) sets the size of the largest test."""

import itertools
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, deep, reference_binary, server_binary, wait_until  # noqa: E402
from testbed.backups import encode_commands, fill_stream, load_balancer, run_tool, stream_state  # noqa: E402
from testbed.common_data import LIBRARY, fill_common, read_key  # noqa: E402
from testbed.migration import MigrationTest, Router, digest, fill  # noqa: E402
from testbed.ports import deaf_port  # noqa: E402
from testbed.shared_settings import SHARING, apply, wait_enabled  # noqa: E402
from testbed.slots import tag_of_slot  # noqa: E402
from testbed.tls import TlsCluster, usual  # noqa: E402

KEYS_PER_SLOT = int(os.environ.get("SKEIN_BACKUP_KEYS_PER_SLOT", "10"))
# DEBUG DIGEST of a large dataset can block a sanitized server for longer than the tests' usual node timeout.
LONG_TIMEOUT = 60_000


class Backups(MigrationTest):
    def setUp(self):
        self.backup = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-"))) / "backup"

    def launch_tool(self, task, *words, path=None, server=None):
        return subprocess.Popen([server_binary(), task, (server or self.source).address, path or self.backup, *map(str, words)],
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def finish(self, tool, status=0):
        """Returns the output, and keeps the tool's peak memory in bytes."""
        with tool:
            output = tool.stdout.read()
            _, ending, usage = os.wait4(tool.pid, 0)
        self.peak_memory = usage.ru_maxrss << 10
        logs = [server.log()[-1500:] for server in self.servers] if "CLUSTERDOWN" in output else []
        self.assertEqual(status, os.waitstatus_to_exitcode(ending), "\n".join([output, *logs]))
        return output

    def run_tool(self, task, *words, **options):
        return self.finish(self.launch_tool(task, *words, **options))

    def assert_refused(self, text, task="--restore", **options):
        before = [server.info()["rdb_changes_since_last_save"] for server in self.primaries]
        self.assertIn(text, self.finish(self.launch_tool(task, **options), 1))
        self.assertEqual(before, [server.info()["rdb_changes_since_last_save"] for server in self.primaries])

    def fill_all(self, keys_per_slot=1):
        for primary in self.primaries:
            fill(primary, keys_per_slot)
        return digest(self.primaries)

    def flush_all(self):
        for primary in self.primaries:
            primary.ask("FLUSHALL")


class RoundTrips(Backups):
    @deep
    def test_three_shards_into_five_with_constant_memory(self):
        self.start(replicas=0, cluster_node_timeout=LONG_TIMEOUT)
        old = self.source
        before = self.fill_all(KEYS_PER_SLOT)
        started = time.monotonic()
        self.assertIn(f"Backed up {before[1]} keys from 3 shards", self.run_tool("--backup"))
        figures = [(time.monotonic() - started, self.peak_memory)]
        self.start(replicas=0, shards=5, cluster_node_timeout=LONG_TIMEOUT)
        started = time.monotonic()
        self.assertIn(f"Restored {before[1]} keys", self.run_tool("--restore"))
        figures.append((time.monotonic() - started, self.peak_memory))
        self.assertEqual(before, digest(self.primaries))
        print(f"{before[1]} keys; (seconds, peak bytes) of backup and restore: {figures}")
        if not old.is_sanitized():
            self.assertLess(max(peak for _, peak in figures), 64 << 20)

    def test_all_types_and_functions_over_tls_with_a_password(self):
        self.start(kind=TlsCluster)
        for primary in self.primaries:
            primary.ask("FUNCTION", "LOAD", LIBRARY)
        with Router(self.servers) as router:
            before = {name: read_key(router.ask, name, True) for name in fill_common(router.ask, field_expiries=True)}
        for server in self.servers:
            server.ask("CONFIG", "SET", "masterauth", "secret", "requirepass", "secret")
            server.password = "secret"
        tls = [word for name, value in usual().directives.items() for word in (f"--{name}", value)] + ["--tls-replication", "yes"]
        self.assertIn("NOAUTH", self.finish(self.launch_tool("--backup", *tls), 1))
        self.run_tool("--backup", *tls, "--requirepass", "secret")
        self.flush_all()
        for primary in self.primaries:
            primary.ask("FUNCTION", "FLUSH")
        self.run_tool("--restore", *tls, "--requirepass", "secret")
        with Router(self.servers) as router:
            self.assertEqual(before, {name: read_key(router.ask, name, True) for name in before})
        self.assertEqual([42] * 3, [primary.ask("FCALL", "answer", 0) for primary in self.primaries])
        self.wait_settled()

    def test_backups_of_a_redis_cluster(self):
        self.start(replicas=0, binaries=[reference_binary()] * 3, cluster_failback=None)
        before = self.fill_all(5)
        self.run_tool("--backup", path=self.backup.with_name("ours"))
        self.backup.mkdir()
        self.cluster.cli("--cluster", "backup", self.source.address, self.backup)
        self.start(replicas=0, cluster_node_timeout=LONG_TIMEOUT)
        for path in (self.backup, self.backup.with_name("ours")):
            self.flush_all()
            self.run_tool("--restore", path=path)
            self.assertEqual(before, digest(self.primaries))

    def test_a_standalone_dump_unless_it_uses_another_database(self):
        self.start(replicas=0)
        with Server(reference_binary()) as standalone, Router(self.servers) as router:
            before = {name: read_key(standalone.ask, name) for name in fill_common(standalone.ask)}
            standalone.ask("SET", "elsewhere", 1)
            standalone.ask("MOVE", "elsewhere", 1)
            standalone.ask("SAVE")
            self.assert_refused("outside database 0", path=standalone.folder / "dump.rdb")
            with standalone.connect() as client:
                client.ask("SELECT", 1)
                client.ask("FLUSHDB")
            standalone.ask("SAVE")
            self.run_tool("--restore", path=standalone.folder / "dump.rdb")
            self.assertEqual(before, {name: read_key(router.ask, name) for name in before})

    def test_an_address_that_leads_to_any_node(self):
        self.start()
        before = self.fill_all()
        for run, order in enumerate((self.servers, self.servers[::-1], [self.source, self.source, self.target])):
            with self.subTest(run=run), load_balancer(itertools.cycle(order)) as address:
                run_tool("--backup", address, self.backup / str(run))
                self.flush_all()
                run_tool("--restore", address, self.backup / str(run))
                self.assertEqual(before, digest(self.primaries))

    def test_a_node_that_only_a_tunnel_reaches(self):
        with Server(cluster_enabled="yes", cluster_announce_ip="127.0.0.1", cluster_announce_port=deaf_port(), repl_diskless_sync_delay=0) as node:
            node.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
            wait_until(lambda: "cluster_state:ok" in node.ask_text("CLUSTER", "INFO"), 30, "the cluster")
            node.ask("SET", "key", 1)
            self.run_tool("--backup", server=node)
            node.ask("FLUSHALL")
            self.run_tool("--restore", server=node)
            self.assertEqual(b"1", node.ask("GET", "key"))

    def test_an_aof_with_commands_that_span_slots(self):
        self.start(replicas=0)
        self.backup.write_bytes(encode_commands("MSET a 1 b 2", "RENAME b c"))
        self.run_tool("--restore")
        with Router(self.servers) as router:
            self.assertEqual([b"1", None, b"2"], [router.ask("GET", key) for key in "abc"])

    def test_trimmed_streams_migrate_and_restore_in_pieces(self):
        def state(server):
            return stream_state(server, "{b}short"), stream_state(server, "{b}long", "seen-time")

        self.start(proto_max_bulk_len="1mb", cluster_node_timeout=LONG_TIMEOUT)
        fill_stream(self.source, "{b}short", 100)
        fill_stream(self.source, "{b}long", 30_000)
        self.source.ask("XTRIM", "{b}long", "MAXLEN", 1000)  # Its trimmed pending entries alone exceed 1 MB.
        before = state(self.source)
        self.migrate(3300, 3300)
        self.wait_settled()
        self.assertTrue(before == state(self.target))
        with self.replica_of[self.target].connect() as replica:
            replica.ask("READONLY")
            self.assertTrue(before == state(replica))
        self.run_tool("--backup")
        self.flush_all()
        self.run_tool("--restore")
        self.assertTrue(before == state(self.target))


class Problems(Backups):
    def test_a_bad_backup_or_target_is_refused_before_any_write(self):
        self.start(replicas=0)
        self.fill_all()
        self.run_tool("--backup")
        self.assert_refused("is not empty", "--backup")
        self.assert_refused("Restore into an empty cluster")
        self.flush_all()
        self.assert_refused("missing", path=self.backup / "missing")
        last = (self.backup / "shard-2.rdb").read_bytes()
        manifest = json.loads((self.backup / "manifest.json").read_text())
        for name, content, text in (("shard-2.rdb", last[:-20], "shard-2.rdb"),
                                    ("shard-2.rdb", last.replace(b"}:1", b"}:2", 1), "shard-2.rdb"),
                                    ("shard-2.rdb", (self.backup / "shard-1.rdb").read_bytes(), "has changed"),
                                    ("shard-2.rdb", None, "shard-2.rdb"),
                                    ("manifest.json", None, "incomplete"),
                                    ("manifest.json", b"{", "invalid"),
                                    ("manifest.json", json.dumps(manifest | {"format": 2}).encode(), "newer version"),
                                    ("manifest.json", json.dumps(manifest | {"shards": manifest["shards"][1:]}).encode(), "slot 0")):
            with self.subTest(name=name, text=text):
                damaged = shutil.copytree(self.backup, self.backup.with_name("damaged"), dirs_exist_ok=True)
                (damaged / name).unlink() if content is None else (damaged / name).write_bytes(content)
                self.assert_refused(text, path=damaged)

    def test_an_interrupted_restore_can_be_repeated(self):
        self.start(replicas=0, cluster_node_timeout=LONG_TIMEOUT)
        before = self.fill_all(5)
        self.run_tool("--backup")
        self.flush_all()
        last = self.primaries[2]
        last.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        with self.launch_tool("--restore") as tool:
            wait_until(lambda: self.target.ask("DBSIZE") > 0 or last.info()["blocked_clients"] != "0", 30, "the restore to begin")
            tool.kill()
        last.ask("CLIENT", "UNPAUSE")
        self.target.ask("CONFIG", "SET", "maxmemory", 1)
        self.assertIn("run the same command again", self.finish(self.launch_tool("--restore"), 1))
        self.target.ask("CONFIG", "SET", "maxmemory", 0)
        self.assertIn("Repeating an interrupted restore", self.run_tool("--restore"))
        self.assertEqual(before, digest(self.primaries))
        self.cluster.wait_agreed()  # On a busy machine, the digest can block a node for longer than the node timeout.
        self.assert_refused("Restore into an empty cluster")

    def test_a_backup_fails_if_slots_move(self):
        self.start(replicas=0)
        self.source.ask("SET", f"{{{tag_of_slot(5)}}}", 1)
        last = self.primaries[2]
        last.ask("CONFIG", "SET", "repl-diskless-sync-delay", 600)
        tool = self.launch_tool("--backup")
        wait_until(lambda: last.info()["connected_slaves"] == "1", 30, "the download to be requested")
        self.migrate(0, 99)
        last.ask("CONFIG", "SET", "repl-diskless-sync-delay", 0)
        self.assertIn("moved during the backup", self.finish(tool, 1))
        self.assertEqual([], list(self.backup.iterdir()))
        self.run_tool("--backup")

    def test_the_directory_of_an_interrupted_backup_is_reused(self):
        self.source = self.enterContext(Server(repl_diskless_sync_delay=600))
        self.primaries = [self.source]
        (self.backup / "lost+found").mkdir(parents=True)
        (self.backup / "shard-0.rdb.old").touch()
        self.assert_refused("is not empty", "--backup")
        (self.backup / "shard-0.rdb.old").rename(self.backup / "shard-1.rdb")
        with self.launch_tool("--backup") as tool:
            try:
                wait_until(lambda: self.source.info()["connected_slaves"] == "1", 30, "the download to be requested")
                self.assert_refused("another backup", "--backup")
            finally:
                tool.kill()
        self.assertEqual(["lost+found", "shard-0.rdb.tmp", "shard-1.rdb"], sorted(os.listdir(self.backup)))
        self.source.ask("CONFIG", "SET", "repl-diskless-sync-delay", 0)
        self.run_tool("--backup")
        self.assertEqual(["lost+found", "manifest.json", "shard-0.rdb"], sorted(os.listdir(self.backup)))

    def test_a_shard_that_is_down_is_left_out_only_on_request(self):
        self.start(replicas=0)
        self.fill_all()
        self.primaries.pop().kill()
        self.assert_refused("--allow-incomplete", "--backup")
        self.assertIn("from 2 shards", self.finish(self.launch_tool("--backup", "--allow-incomplete"), 2))
        with Server() as server:
            self.assertIn("incomplete", run_tool("--restore", server.address, self.backup, status=1))
            run_tool("--restore", server.address, self.backup, "--allow-incomplete", status=2)
            self.assertEqual(sum(primary.ask("DBSIZE") for primary in self.primaries), server.ask("DBSIZE"))

    def test_connections_that_were_closed_as_idle_are_reopened(self):
        self.start(replicas=0)
        before = self.fill_all()
        self.run_tool("--backup")
        self.flush_all()
        self.target.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        tool = self.launch_tool("--restore")
        self.addCleanup(tool.kill)
        wait_until(lambda: self.target.info()["blocked_clients"] == "1", 30, "the restore to wait")
        for other in self.primaries[::2]:
            other.ask("CONFIG", "SET", "timeout", 1)
            wait_until(lambda: other.info()["connected_clients"] == "1", 30, "the idle connection to be closed")
            other.ask("CONFIG", "SET", "timeout", 0)
        self.target.ask("CLIENT", "UNPAUSE")
        self.finish(tool)
        self.assertEqual(before, digest(self.primaries))

    def test_a_recovering_shard(self):
        self.start(cluster_node_timeout=1000, sync_replication="no")  # Only an asynchronous recovery stays open.
        self.source.ask("SET", "b", 1)
        self.wait_settled()
        replica = self.replica_of[self.source]
        for server in (replica, self.source):
            server.ask("SAVE")
            server.kill()
        for name, status in (("loaded", 0), ("empty", 1)):
            self.source.kill()
            self.source.start()
            wait_until(lambda: self.source.info()["recovery_state"] == "open", 60, "the primary to stop waiting")
            wait_until(lambda: "cluster_state:ok" in self.source.ask_text("CLUSTER", "INFO"), 60, "the primary to save its generation")
            self.assertIn("still recovering", run_tool("--backup", self.source.address, self.backup / name, status=status))
            (self.source.folder / "dump.rdb").unlink(missing_ok=True)
        # The empty primary has the higher generation, but no client has written to it.
        self.source.ask("SAVE")
        for server in (replica, self.source):
            shutil.copy(server.folder / "dump.rdb", self.backup / f"empty/{server.port}.rdb")
        with Server() as spare:
            self.assertIn("Restored 1 key", run_tool("--restore", spare.address, self.backup / "empty"))
        replica.start()
        wait_until(lambda: self.source.info("keyspace"), 60, "the keys to return")
        self.wait_settled()
        self.assertNotIn("warning", self.run_tool("--backup", path=self.backup / "recovered"))
        self.target.ask("ACL", "SETUSER", "default", "-info")
        self.assertIn("Allow +info", self.run_tool("--backup", path=self.backup / "unchecked"))

    def test_shared_libraries_and_passwords(self):
        self.start(replicas=0, **SHARING)
        wait_enabled(self.servers)
        apply(self.source, "FUNCTION", "LOAD", LIBRARY)
        self.run_tool("--backup")
        self.assert_refused("CLUSTER SETTINGS RELEASE library:common")
        apply(self.source, "FUNCTION", "DELETE", "common")
        self.assertIn("CLUSTER SETTINGS RELEASE library:common", self.finish(self.launch_tool("--restore"), 1))
        self.source.ask("CLUSTER", "SETTINGS", "RELEASE", "library:common")
        apply(self.source, "CONFIG", "SET", "requirepass", "new", "masterauth", "new")
        self.assertIn("REDISCLI_AUTH", self.finish(self.launch_tool("--restore", "--requirepass", "old"), 1))
        self.run_tool("--restore", "--requirepass", "old", "--masterauth", "new")

    def test_the_dumps_of_all_shards_are_needed(self):
        self.start(replicas=0)
        self.source.ask("SET", "b", 1)
        self.backup.mkdir()
        with Server() as spare:
            for number, (primary, status) in enumerate(zip(self.primaries, (0, 1, 0))):
                primary.ask("SAVE")
                shutil.copy(primary.folder / "dump.rdb", self.backup / f"{number}.rdb")
                spare.ask("FLUSHALL")
                self.assertEqual(number < 2, "no file has slots" in run_tool("--restore", spare.address, self.backup, status=status))

    def test_a_dump_with_the_keys_of_an_unfinished_import(self):
        self.start(replicas=0, cluster_node_timeout=LONG_TIMEOUT)
        self.source.ask("MSET", "{b}kept", 1, "{b}deleted", 1)
        self.source.ask("SAVE")
        self.migrate(3300, 3300)  # The target saves before it takes the slot.
        self.backup.mkdir()
        shutil.copy(self.target.folder / "dump.rdb", self.backup / "importing.rdb")
        self.wait_settled()
        self.migrate(3300, 3300, self.target, self.source)
        self.source.ask("DEL", "{b}deleted")
        for primary in self.primaries[::2]:
            primary.ask("SAVE")
            shutil.copy(primary.folder / "dump.rdb", self.backup / f"{primary.port}.rdb")
        with Server() as spare:
            self.assertRegex(run_tool("--restore", spare.address, self.backup), "(?s)except for slots 3300.*Restored 1 key")

    def test_the_libraries_of_most_shards_win(self):
        self.start(replicas=0)
        other = LIBRARY.replace("answer", "other")
        for primary, answer, name in zip(self.primaries, ("42", "42", "41"), ("new", "new", "before")):
            primary.ask("FUNCTION", "LOAD", LIBRARY.replace("42", answer))
            primary.ask("FUNCTION", "LOAD", other.replace("42", answer).replace("common", name))
        self.assertIn('2 versions of the function library "common"', self.run_tool("--backup"))
        for primary in self.primaries:
            primary.ask("FUNCTION", "FLUSH")
        self.assertRegex(self.finish(self.launch_tool("--restore"), 2), '(?s)"common".*"before" .* is left out.*2 function libraries')
        self.assertEqual([42] * 6, [primary.ask("FCALL", name, 0) for primary in self.primaries for name in ("answer", "other")])


if __name__ == "__main__":
    unittest.main()
