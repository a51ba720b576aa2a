#!/usr/bin/python3
"""What --restore reads, and how it writes to one server. backup_test.py has the tests that need a cluster."""

import concurrent.futures
import itertools
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, reference_binary, wait_until  # noqa: E402
from testbed.backups import encode_commands, fill_stream, load_balancer, run_tool, stream_state  # noqa: E402
from testbed.common_data import LIBRARY, assert_holds, fill_server, read_all  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.replication import follow, wait_link_up  # noqa: E402
from testbed.resp import request_bytes, texts  # noqa: E402
from testbed.sentinels import Sentinel  # noqa: E402

OLD_BACKUPS = pathlib.Path(__file__).resolve().parents[2] / "data" / "backups"
# These are the rules that the first release documented.
BACKUP_RULES = "+cluster|nodes +cluster|getslotmigrations +replconf +sync"
RESTORE_RULES = "~* +cluster|nodes +cluster|getslotmigrations +dbsize +info +get +set +restore +del +wait +function|list +function|load"
PIECE_RULES = "+unlink +rpush +sadd +zadd +hset +hpexpireat +pexpireat +xadd +xsetid +xclaim +xtrim"


class Restores(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-")))
        self.target = self.server()

    def server(self, binary=None, **options):
        return self.enterContext(Server(binary, enable_debug_command="yes", repl_diskless_sync_delay=0, **options))

    def restore(self, path, *options, status=0, address=None):
        self.target.ask("FLUSHALL")
        self.target.ask("FUNCTION", "FLUSH")
        return run_tool("--restore", address or self.target.address, path, *options, status=status)

    def assert_refused(self, text, path, *options):
        self.assertIn(text, self.restore(path, *options, status=1))
        self.assertEqual({}, self.target.info("keyspace"))

    def assert_incomplete(self, text, path, keys):
        self.assert_refused(text, path)
        self.assertIn(text, self.restore(path, "--allow-incomplete", status=2))
        self.assertEqual(keys, self.keys())

    def keys(self):
        return sorted(texts(self.target.ask("KEYS", "*")))

    def write(self, name, *commands, tail=b""):
        (self.directory / name).write_bytes(encode_commands(*commands) + tail)
        return self.directory / name


class Aofs(Restores):
    def test_all_files_of_skein_and_redis(self):
        for binary, preamble in itertools.product((None, reference_binary()), ("yes", "no")):
            with self.subTest(binary=binary, preamble=preamble):
                source = self.server(binary, appendonly="yes", aof_use_rdb_preamble=preamble)
                fill_server(source, "early")
                source.ask("BGREWRITEAOF")
                source.wait_rewritten()
                fill_server(source, "late", functions=True)
                source.ask("DEBUG", "LOADAOF")  # Redis loses deleted pending entries in a rewrite.
                wanted = read_all(source)
                source.terminate()
                aof = source.folder / "appendonlydir"
                files = {path: path.read_bytes() for path in sorted(aof.iterdir())}
                single = self.write("single", tail=b"".join(data for path, data in files.items() if path.suffix in (".rdb", ".aof")))
                for path in (aof, single):
                    self.assertNotIn("warning", self.restore(path))
                    assert_holds(self.target, wanted)
                    self.assertEqual(42, self.target.ask("FCALL", "answer", 0))
                self.assertEqual(files, {path: path.read_bytes() for path in aof.iterdir()})

    def test_nothing_expires_during_the_replay(self):
        self.restore(self.write("a.aof", "SET kept 1 PXAT 5", "INCR kept", "PERSIST kept", "SET gone 1 PXAT 5", "INCR gone",
                                "HSET h kept 1 gone 1", "HPEXPIREAT h 5 FIELDS 2 kept gone", "HINCRBY h gone 1", "HPERSIST h FIELDS 1 kept"))
        self.assertEqual((["h", "kept"], b"2", ["kept"]), (self.keys(), self.target.ask("GET", "kept"), texts(self.target.ask("HKEYS", "h"))))

    def test_an_expired_key_in_the_base_can_be_kept_later(self):
        base = b"REDIS0010\xfe\x00\xfc" + (5).to_bytes(8, "little") + b"\x00\x01k\x01v\xff" + bytes(8)
        self.restore(self.write("a.aof", tail=base + encode_commands("PERSIST k")))
        self.assertEqual(["k"], self.keys())

    def test_several_aofs_with_scripts_and_slot_commands(self):
        self.write("1.aof", "SET a 1", "SET b 1", "CLUSTER FLUSHSLOT 3300")
        self.write("2.aof", "EVAL redis.call('set','c',1) 0", "SELECT 100", "SET d 1", "MOVE d 0")
        self.restore(self.directory)
        self.assertEqual(["a", "c", "d"], self.keys())

    def test_stopping_before_the_last_flush(self):
        for flush in (["flushall"], ["FLUSHDB ASYNC"], ["MULTI", "SET c 1", "FLUSHALL SYNC", "EXEC"]):
            with self.subTest(flush=flush):
                path = self.write("a.aof", "SET a 1", "FLUSHALL", "SET b 1", *flush, tail=request_bytes("SET", "d", encode_commands("FLUSHALL")))
                self.assertIn("left out: 1", self.restore(path, "--before-last-flush"))
                self.assertEqual(["b"], self.keys())
                self.restore(path)
                self.assertEqual(["d"], self.keys())
        self.assert_refused("has no FLUSHALL", self.write("a.aof", "SET a 1"), "--before-last-flush")
        self.assert_refused("needs an AOF", OLD_BACKUPS / "complete", "--before-last-flush")

    def test_repeated_flushes(self):
        for flushes in (["FLUSHALL"] * 3, ["FLUSHDB", "SELECT 1", "FLUSHDB"], ["MULTI", "FLUSHDB", "EXEC", "FLUSHALL"]):
            with self.subTest(flushes=flushes):
                self.restore(self.write("a.aof", "MSET a 1 b 1", *flushes), "--before-last-flush")
                self.assertEqual(["a", "b"], self.keys())
        path = self.write("a.aof", "MSET a 1 b 1", *["FLUSHALL", "SET heartbeat 1"] * 3)
        self.assert_refused(f"flushes are at offset {len(encode_commands('MSET a 1 b 1'))} of", path, "--before-last-flush")
        self.restore(path, "--before-last-flush", "--allow-incomplete", status=2)
        self.assertEqual(["heartbeat"], self.keys())

    def test_an_incomplete_last_transaction_is_left_out(self):
        path = self.write("a.aof", "SET a 1", "MULTI", "SET b 1", tail=b"*1\r\n$4\r\nEX")
        self.assert_incomplete("incomplete command or transaction", path, ["a"])

    def test_a_damaged_aof_is_refused(self):
        self.assert_refused("Unknown command", self.write("a.aof", "SET a 1", "TOPK.ADD b . 1"))
        self.assert_refused("Start a standalone server with that setting", self.directory / "a.aof")
        self.assert_refused("not valid in an AOF", self.write("a.aof", "SET a 1", "SAVE"))
        source = self.server(appendonly="yes")
        source.ask("SET", "key", "value")
        source.terminate()
        for pattern, change, text in (("*.manifest", None, "no manifest"), ("*.incr.aof", None, "No such file"),
                                      ("*.base.rdb", lambda data: b"", "base.rdb"), ("*.incr.aof", lambda data: b"", "shorter"),
                                      ("*.incr.aof", lambda data: data.replace(b"value", b"other"), "offset")):
            with self.subTest(text=text):
                copy = shutil.copytree(source.folder / "appendonlydir", self.directory / text)
                path, = copy.glob(pattern)
                path.write_bytes(change(path.read_bytes())) if change else path.unlink()
                self.assert_refused(text, copy)
        self.assert_refused("only one file", source.folder / "appendonlydir" / path.name)

    def write_aof_directory(self, name, base, *increment):
        """Returns the manifest, which has no checksum, like those of Redis."""
        (self.directory / name).mkdir(parents=True)
        self.write(f"{name}/a.1.base.aof", base)
        self.write(f"{name}/a.1.incr.aof", *increment)
        return self.write(f"{name}/a.manifest", tail=b"file a.1.base.aof seq 1 type b\nfile a.1.incr.aof seq 1 type i\n")

    def test_a_corrupt_length_or_a_truncated_copy(self):
        for damage in (b"*3\r\n$30000\r\nSET\r\n", b"*3\r\n$" + bytes(100)):
            path = self.write("a.aof", "FLUSHALL", "SET a 1", tail=damage + encode_commands("SET b 1", "SET c 1"))
            self.assert_incomplete("truncated or corrupt", path, ["a"])
            self.assert_refused("truncated or corrupt", path, "--before-last-flush")
        self.assert_incomplete("truncated or corrupt", self.write("a.aof", "SET a 1", tail=encode_commands("SET b value")[:-3]), ["a"])

    def test_a_failed_command_makes_the_restore_incomplete(self):
        self.assert_incomplete("NOSCRIPT", self.write("a.aof", "SET a 1", f"EVALSHA {'a' * 40} 0"), ["a"])

    def test_a_manifest_that_omits_a_file(self):
        manifest = self.write_aof_directory("aof", "SET a 1", "SET b 1")
        self.write("aof/a.2.base.aof", "SET a 1", "SET b 1")
        self.write("aof/a.2.incr.aof")
        self.assertNotIn("warning", self.restore(manifest))
        for line, key in zip(manifest.read_text().splitlines(True), "ab"):
            manifest.write_text(line)
            self.assert_incomplete("does not list", manifest.parent, [key])

    def test_no_shard_is_skipped_silently(self):
        for name in ("nested", "archive", "link", "inside"):
            self.write_aof_directory(f"{name}/1", "SET a 1")
        self.write_aof_directory("nested/2/appendonlydir", "SET b 1")
        self.write("archive/2.tar.gz")
        (self.directory / "link/2").symlink_to("missing")
        for name in ("nested", "archive", "link"):
            self.assert_incomplete("may have writes" if name == "nested" else "may hold data", self.directory / name, ["a"])
        self.write_aof_directory("inside/1/appendonlydir", "SET b 1")
        self.assert_refused("side by side", self.directory / "inside/1")

    def test_a_data_directory_after_a_flush(self):
        self.write_aof_directory("appendonlydir", "SET a 1", "FLUSHALL")
        shutil.copy(OLD_BACKUPS / "complete/shard-2.rdb", self.directory / "dump.rdb")
        for name in ("nodes.conf", "skein.log.1.gz", "dump.rdb.kept-20261223-101500"):
            self.write(name)
        self.restore(self.directory, "--before-last-flush")
        self.assertEqual(["a"], self.keys())


class Dumps(Restores):
    def test_other_files_in_the_directory(self):
        shutil.copy(OLD_BACKUPS / "complete/shard-0.rdb", self.directory / "1.rdb")
        self.write("backup.manifest", tail=b"1.rdb 272\n")
        self.assertNotIn("warning", self.restore(self.directory))
        self.assertEqual(["b"], self.keys())
        for name in ("1.rdb.gz", "all.tar"):
            self.write(name)
            self.assertIn(f"{name} may hold data", self.restore(self.directory))
        shutil.copy(self.directory / "1.rdb", self.directory / "old.rdb")
        self.assertIn("old.rdb (1 key): superseded by 1.rdb, which has the same data", self.restore(self.directory))

    def test_a_compressed_shard(self):
        dump = shutil.copy(OLD_BACKUPS / "complete/shard-0.rdb", self.directory / "dump.rdb")
        self.write("2.rdb.gz")
        self.assertIn("2.rdb.gz may hold data", self.restore(self.directory))
        dump.rename(self.directory / "1.rdb")
        self.assert_incomplete("2.rdb.gz may hold data", self.directory, ["b"])

    def test_an_aof_with_the_same_data(self):
        for binary in (None, reference_binary()):
            with self.subTest(binary=binary):
                source = self.server(binary, appendonly="yes")
                fill_server(source, functions=True, field_expiries=binary is None)
                source.ask("SAVE")
                wanted = read_all(source)
                source.terminate()
                next(source.folder.glob("appendonlydir/*.incr.aof")).touch()
                self.assertIn("which has the same data", self.restore(source.folder))
                assert_holds(self.target, wanted)

    def test_an_aof_with_other_data(self):
        saved = ("SET a 1 PXAT 4102444800000", "HSET h f 1 g 2", "RPUSH l 1 2", "XADD s 1 f v", "XGROUP CREATE s g 0")
        self.restore(self.write("a.aof", *saved))
        self.target.ask("SAVE")
        dump = shutil.copy(self.target.folder / "dump.rdb", self.directory / "dump.rdb")
        for later in ("SET b 1", "DEL a", "MOVE a 1", "PEXPIREAT a 4102444800001", "HSET h f 2 g 1", "RPOPLPUSH l l",
                      "HPEXPIREAT h 4102444800000 FIELDS 1 f", "XGROUP SETID s g 1", "TOPK.ADD b . 1"):
            with self.subTest(later=later):
                aof = self.write("a.aof", *saved, later)
                self.assert_incomplete("Unknown command" if "TOPK" in later else "may have writes", self.directory, ["a", "h", "l", "s"])
        self.restore(dump)
        # An old AOF is obsolete in a server's data directory. Elsewhere it may belong to another shard.
        os.utime(aof, (1e9, 1e9))
        self.assertIn("a.aof: superseded by dump.rdb", self.restore(self.directory))
        dump.rename(self.directory / "b.rdb")
        self.assert_refused("a.aof may hold data", self.directory)

    def test_bytes_after_the_snapshot(self):
        first, second = ((OLD_BACKUPS / f"complete/shard-{i}.rdb").read_bytes() for i in (0, 1))
        self.assert_refused("several snapshots", self.write("a.rdb", tail=first + second))
        self.assertIn("512 bytes after", self.restore(self.write("a.rdb", tail=first + bytes(512))))


class Plans(Restores):
    def save(self, source, name, *commands):
        for command in commands:
            source.ask(*command.split())
        source.ask("SAVE")
        return shutil.copy(source.folder / "dump.rdb", self.directory / name)

    def replicated(self, binary=None, **options):
        primary, replica = self.server(binary, **options), self.server(binary)
        follow(replica, primary)
        wait_link_up(replica)
        wait_until(lambda: primary.info()["rdb_bgsave_in_progress"] == "0", 30, "the sync's snapshot to end")
        return primary

    def test_unrelated_dumps_are_merged_but_a_stray_copy_is_not(self):
        self.save(self.replicated(), "1.rdb", "MSET a 1 both 1")
        self.save(self.replicated(), "2.rdb", "MSET b 2 both 2")
        self.save(self.server(), "2.rdb.bak", "SET deleted 1")
        (self.directory / "loop").symlink_to(".")
        os.mkfifo(self.directory / "pipe")
        self.assertRegex(self.restore(self.directory, status=2), "(?s)2.rdb.bak .*left out.*replaces any keys.*overwritten 1 key ")
        self.assertEqual((["a", "b", "both"], b"2"), (self.keys(), self.target.ask("GET", "both")))

    def test_the_dumps_of_two_clusters_are_merged(self):
        for epoch, key in enumerate("ab", 1):
            node = self.server(cluster_enabled="yes")
            node.ask("CLUSTER", "SET-CONFIG-EPOCH", epoch)
            node.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
            wait_until(lambda: "cluster_state:ok" in node.ask_text("CLUSTER", "INFO"), 30, "the cluster")
            self.save(node, f"{key}.rdb", f"SET {key} 1")
        self.restore(self.directory)
        self.assertEqual(["a", "b"], self.keys())

    def test_a_detached_replica_does_not_supersede_its_primary(self):
        primary, detached = self.server(), self.server()
        follow(detached, primary)
        wait_until(lambda: primary.info()["rdb_bgsave_in_progress"] == "0", 30, "the sync's snapshot to end")
        detached.ask("REPLICAOF", "NO", "ONE")
        self.save(primary, "dump.rdb", "SET current 1")
        self.save(detached, "dump.rdb.bak", "SET trial 1")
        self.assertIn("dump.rdb.bak may have writes", self.restore(self.directory))
        self.assertEqual(["current"], self.keys())
        (self.directory / "dump.rdb.bak").rename(self.directory / "other.rdb")
        self.assert_incomplete("nothing proves", self.directory, ["current", "trial"])

    def save_shard(self, name, keys, *ranges):
        """The keys b, c and a are in slots 3300, 7365 and 15495."""
        node = self.server(cluster_enabled="yes", cluster_require_full_coverage="no", rdbchecksum="no")
        node.ask("CLUSTER", "ADDSLOTSRANGE", *ranges)
        wait_until(lambda: "cluster_state:ok" in node.ask_text("CLUSTER", "INFO"), 30, "the cluster")
        return self.save(node, name, *(f"SET {key} 1" for key in keys))

    def without_slots(self, dump):
        """Hides the field that 0.2.0 does not write."""
        dump.write_bytes(dump.read_bytes().replace(b"skein-slots", b"other-field"))
        return dump

    def test_a_file_that_may_be_the_missing_shard_is_not_just_left_out(self):
        self.save_shard("dump.rdb", "b", 0, 8000)
        self.save_shard("dump.rdb.1", "a", 8001, 16383)
        self.assert_incomplete("dump.rdb.1 may have writes", self.directory, ["b"])
        self.without_slots(self.save_shard("dump.rdb.1", "ac", 7000, 16383))
        self.assert_incomplete("dump.rdb.1 may have writes", self.directory, ["b"])

    def test_interleaved_shards_need_one_record_of_slots_or_a_rename(self):
        inner = self.save_shard("dump.rdb", "c", 5000, 9999)
        outer = self.without_slots(self.save_shard("dump.rdb.1", "ab", 0, 4999, 10000, 16383))
        self.restore(self.directory)
        self.assertEqual(["a", "b", "c"], self.keys())
        self.without_slots(inner)
        self.assert_incomplete("names that end in .rdb", self.directory, ["c"])
        outer.rename(self.directory / "1.rdb")
        self.restore(self.directory)
        self.assertEqual(["a", "b", "c"], self.keys())

    def test_an_earlier_clusters_dump_of_the_same_slots_is_left_out(self):
        self.save_shard("dump.rdb", "b", 0, 16383)
        self.without_slots(self.save_shard("dump.rdb.bak", "a", 0, 16383))
        self.assertIn("dump.rdb.bak may have writes", self.restore(self.directory))
        self.assertEqual(["b"], self.keys())

    def test_a_standalone_history_across_a_restart(self):
        source = self.replicated()
        self.save(source, "dump.rdb", "SET a 1")
        source.kill()
        self.save(source.start(), "renamed", "RENAME a b")
        self.save(source, "dump.rdb.kept-20261223-101500", "SET discarded 1")
        self.save(source, "dump.rdb.retired")
        self.assertIn("superseded by renamed", self.restore(self.directory))
        self.assertEqual(["b"], self.keys())

    def test_a_newer_aof_supersedes_the_dump_but_a_part_of_it_does_not(self):
        source = self.replicated(appendonly="yes")
        self.save(source, "dump.rdb", "MSET a 1 b 1", "BGREWRITEAOF")
        source.wait_rewritten()
        source.ask("DEL", "b")
        source.terminate()
        aof = source.folder / "appendonlydir"
        shutil.copy(aof / "appendonly.aof.manifest", aof / "appendonly.aof.kept-20261223-101500.manifest")
        self.restore(source.folder)
        self.assertEqual(["a"], self.keys())
        shutil.copy(max(aof.glob("*.incr.aof")), self.directory / "tail.aof")
        self.assert_incomplete("may have writes", self.directory, ["a", "b"])

    def test_a_dump_of_only_the_functions_supersedes_nothing(self):
        source = self.replicated(reference_binary())
        self.save(source, "dump.rdb", "SET a 1")
        source.ask("FUNCTION", "LOAD", LIBRARY)
        subprocess.run(["redis-cli", "-p", str(source.port), "--functions-rdb", self.directory / "functions.rdb"], check=True, capture_output=True)
        self.assert_incomplete("nothing proves", self.directory, ["a"])


class Targets(Restores):
    def setUp(self):
        super().setUp()
        self.path = self.write("a.aof", "SET a 1")

    def test_the_keys_survive_a_crash_of_all_nodes(self):
        for binary, options in itertools.product((None, reference_binary()), ({"save": "3600 1"}, {"appendonly": "yes"})):
            with self.subTest(binary=binary, options=options):
                self.target, replica = self.server(binary, **options), self.server(binary, **options)
                follow(replica, self.target)
                wait_link_up(replica)
                self.assertNotIn("warning", self.restore(self.path))
                for self.target in (self.target, replica):
                    self.target.kill()
                    self.target.start()
                    self.assertEqual(["a"], self.keys())

    def test_a_cache_writes_no_file(self):
        self.restore(self.path)
        self.assertFalse((self.target.folder / "dump.rdb").exists())

    def test_a_save_that_began_earlier_does_not_count(self):
        self.target = self.server(save="3600 1", rdb_key_save_delay=700_000)
        for command in ("SET old 1", "BGSAVE", "DEL old", "CONFIG SET rdb-key-save-delay 0"):
            self.target.ask(*command.split())
        run_tool("--restore", self.target.address, self.path)
        self.assertEqual("0", self.target.info()["rdb_changes_since_last_save"])

    def test_a_failed_save_fails_the_restore(self):
        self.target = self.server(reference_binary(), save="3600 1")
        self.addCleanup(self.target.kill)
        (self.target.folder / "dump.rdb").mkdir()
        self.assertIn("cannot save", run_tool("--restore", self.target.address, self.path, status=1))

    def test_the_rules_of_earlier_releases_cause_a_warning(self):
        self.target = self.server(save="3600 1")
        for rules, warns in ((RESTORE_RULES, True), ("+config|get", True), ("+bgsave", False)):
            self.target.ask("ACL", "SETUSER", "tool", "on", ">secret", *rules.split())
            self.assertEqual(warns, "+bgsave" in self.restore(self.path, "--requirepass", "secret", address=f"tool@{self.target.address}"))

    def test_a_standalone_primary_waits_for_its_replica(self):
        replica = self.server()
        follow(replica, self.target)
        wait_link_up(replica)
        replica.signal(signal.SIGSTOP)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            restore = pool.submit(self.restore, self.path)
            try:
                wait_until(lambda: self.target.info()["blocked_clients"] == "1", 20, "the restore to wait")
            finally:
                replica.signal(signal.SIGCONT)
            self.assertNotIn("warning", restore.result())
        self.assertEqual(["a"], texts(replica.ask("KEYS", "*")))

    def test_a_sentinels_address(self):
        for binary in (None, reference_binary()):
            with Sentinel(binary) as sentinel:
                for task in ("--backup", "--restore"):
                    self.assertIn("is a Sentinel", run_tool(task, sentinel.address, self.path, status=1))


class Manifests(Restores):
    def test_backups_of_release_d17807b4(self):
        self.assertNotIn("warning", self.restore(OLD_BACKUPS / "complete"))
        self.assertEqual(["b", "c"], self.keys())
        self.assertEqual((4102444800000, [["1-1", ["f", "v"]]], 42), (
            self.target.ask("PEXPIRETIME", "b"), texts(self.target.ask("XRANGE", "c", "-", "+")), self.target.ask("FCALL", "answer", 0)))
        for name in ("one-shard-twice", "empty-shard-twice"):
            with self.subTest(name=name):
                self.assert_refused("slots 0-5460 are missing", OLD_BACKUPS / name)
                self.restore(OLD_BACKUPS / name, "--allow-incomplete", status=2)
                self.assertEqual(["c"], self.keys())

    def test_the_path_can_name_the_manifest(self):
        self.restore(OLD_BACKUPS / "complete/manifest.json")
        self.assertEqual(["b", "c"], self.keys())

    def test_edited_manifests(self):
        path = shutil.copytree(OLD_BACKUPS / "complete", self.directory / "copy") / "manifest.json"
        text = path.read_text()
        a, b, c = json.loads(text)["shards"]
        for edited, message in (([a | {"slots": b["slots"]}, b | {"slots": a["slots"]}, c], "does not match"),
                                ([a | {"slots": "0-16383"}, b, c], "slot 5461 twice"),
                                ([a, a | {"slots": b["slots"], "keys": 0}, c], "twice"),
                                ([a | {"slots": "0-16383"}], "does not list"),
                                ([a | {"keys": -1}, b, c], "invalid"),
                                ([a | {"slots": "0-16383," * 400_000}], "twice"),
                                ([], "no files"),
                                ('{"note":' + "[" * 200_000 + "]" * 200_000 + "," + text[1:], "16 levels"),
                                (text + " " * (4 << 20), "4 MiB")):
            with self.subTest(message=message):
                path.write_text(edited if isinstance(edited, str) else json.dumps({"format": 1, "shards": edited}))
                self.assert_refused(message, path.parent)


class Writes(Restores):
    def test_several_databases(self):
        source = self.server()
        fill_server(source, field_expiries=True)
        run_tool("--backup", source.address, self.directory)
        self.restore(self.directory)
        assert_holds(self.target, read_all(source, True), True)
        self.target.ask("FLUSHDB")
        self.assertIn("nothing was written", run_tool("--restore", self.target.address, self.directory, status=1))
        self.target = self.server(databases=9)
        self.assert_refused("database 9", self.directory)

    def test_large_values_with_and_without_the_permissions_for_pieces(self):
        source = self.server()
        source.ask("EVAL", """for i = 1, 3000 do
            local text = string.rep('x', 500) .. i
            redis.call('RPUSH', 'list', text, i); redis.call('SADD', 'set', text); redis.call('ZADD', 'zset', i / 7, text)
            redis.call('HSET', 'hash', i, text) end""", 0)
        source.ask("PEXPIREAT", "zset", 4102444800000)
        fill_stream(source, "stream", 17_000)
        source.ask("ACL", "SETUSER", "tool", "on", ">secret", *BACKUP_RULES.split())
        run_tool("--backup", f"tool@{source.address}", self.directory, "--requirepass", "secret")
        wanted = source.ask("DEBUG", "DIGEST"), stream_state(source, "stream", "seen-time")
        for rules, limit, warnings in ((PIECE_RULES, "1mb", 0), ("", "512mb", 5), (PIECE_RULES + " -xsetid -pexpireat -unlink", "512mb", 2)):
            with self.subTest(rules=rules):
                self.target.ask("ACL", "SETUSER", "tool", "reset", "on", ">secret", *RESTORE_RULES.split(), *rules.split())
                self.target.ask("CONFIG", "SET", "proto-max-bulk-len", limit)
                output = self.restore(self.directory, "--requirepass", "secret", address=f"tool@{self.target.address}")
                self.assertEqual(warnings, output.count("one RESTORE"), output)
                self.assertTrue(wanted == (self.target.ask("DEBUG", "DIGEST"), stream_state(self.target, "stream", "seen-time")))
        self.target.ask("CONFIG", "SET", "proto-max-bulk-len", "1mb")
        self.assertIn("proto-max-bulk-len", self.restore(self.directory, "--requirepass", "secret", address=f"tool@{self.target.address}", status=1))
        self.target = self.server(reference_binary(), proto_max_bulk_len="1mb")
        self.restore(self.directory)
        self.assertEqual(wanted[0], self.target.ask("DEBUG", "DIGEST"))

    def restore_expiring_hash(self, expire, disconnects=False):
        """Restores a large hash, and lets the time in the command `expire` pass after the first pieces."""
        def inspect(data):
            if not paused and self.target.ask("EXISTS", "h"):
                paused.append(True)
                wait_until(lambda: time.time() * 1000 > deadline + 1, 120, "the expiry")
                if disconnects:
                    self.target.ask("CLIENT", "KILL", "TYPE", "normal")

        # On a busy machine, the key can expire before the restore begins.
        for lifetime in (500, 4000, 60_000):
            paused, deadline = [], int(time.time() * 1000) + lifetime
            path = self.write("a.aof", *(f"HSET h {i} {'z' * 300_000}" for i in range(4)), expire % deadline)
            with load_balancer(itertools.repeat(self.target), inspect) as address:
                output = self.restore(path, status=None, address=address)
            if paused:
                return path, output
        self.fail(output)

    def test_ttls_that_end_between_the_pieces(self):
        for expire, fields in (("PEXPIREAT h %d", []), ("HPEXPIREAT h %d FIELDS 3 0 1 3", ["2"]), ("HPEXPIREAT h %d FIELDS 4 0 1 2 3", [])):
            with self.subTest(expire=expire):
                self.assertIn("Restored 1 key", self.restore_expiring_hash(expire)[1])
                self.assertEqual(fields, texts(self.target.ask("HKEYS", "h")))

    def test_a_partial_value_that_has_expired_is_removed_by_the_next_run(self):
        path, output = self.restore_expiring_hash("PEXPIREAT h %d", disconnects=True)
        self.assertIn("See that server's log", output)
        self.assertNotIn("TLS", output)
        self.assertEqual(-1, self.target.ask("TTL", "h"))
        run_tool("--restore", self.target.address, path)
        self.assertEqual([], self.keys())

    def test_a_lost_key_is_noticed_and_the_restore_stays_unfinished(self):
        path = self.write("a.aof", "SET a 1", "SELECT 1", "SET last 1")
        with load_balancer(itertools.repeat(self.target), lambda _: self.target.ask("DEL", "a")) as address:
            self.assertIn("should have at least", self.restore(path, status=1, address=address))
        self.assertIn("kRestoreUnfinished", findings(self.target))
        self.assertIn("unfinished restore", run_tool("--backup", self.target.address, self.directory / "backup", status=2))
        run_tool("--restore", self.target.address, path)
        self.assertNotIn("kRestoreUnfinished", findings(self.target))
        self.assertIn("unfinished restore", self.restore(self.directory / "backup", status=2))

    def test_a_lost_key_is_noticed_despite_a_ttl_or_a_later_file(self):
        self.write("1.aof", "SET a 1")
        self.write("2.aof", "SET b 1 EX 1800")
        for key in "ab":
            with self.subTest(key=key), load_balancer(itertools.repeat(self.target), lambda _: self.target.ask("DEL", key)) as address:
                self.assertIn("should have at least", self.restore(self.directory, status=1, address=address))

    def test_errors_of_an_unsuitable_target(self):
        path = self.write("a.aof", "HSET h f v", "HEXPIRE h 9999 FIELDS 1 f")
        self.target = self.server(reference_binary())
        self.assertIn("too old", self.restore(path, status=1))
        self.target.ask("ACL", "SETUSER", "default", "-set")
        self.assertNotIn("holds a part", self.restore(path, status=1))

    def test_an_address_that_leads_to_another_server_later(self):
        other = self.server()
        with load_balancer(itertools.cycle((self.target, other))) as address:
            self.assertIn("another server", self.restore(OLD_BACKUPS / "complete", status=1, address=address))


if __name__ == "__main__":
    unittest.main()
