#!/usr/bin/python3
"""What --restore reads, and how it writes to one server. backup_test.py has the tests that need a cluster."""

import itertools
import json
import os
import pathlib
import shutil
import sys
import tempfile
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, reference_binary, wait_until  # noqa: E402
from testbed.backups import encode_commands, fill_stream, load_balancer, run_tool, stream_state  # noqa: E402
from testbed.common_data import assert_holds, fill_server, read_all  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.resp import request_bytes, texts  # noqa: E402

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
        self.assert_refused("only one file", path)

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
            self.assert_incomplete("may hold data", self.directory / name, ["a"])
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
        self.assertIn("old.rdb has keys in the same slots", self.restore(self.directory))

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
                self.assertIn("Skipping the AOF", self.restore(source.folder))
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
                self.assert_incomplete("may have writes", self.directory, ["a", "h", "l", "s"])
        self.restore(dump)
        # An old AOF is obsolete in a server's data directory. Elsewhere it may belong to another shard.
        os.utime(aof, (1e9, 1e9))
        self.assertIn("Skipping the AOF", self.restore(self.directory))
        dump.rename(self.directory / "b.rdb")
        self.assert_refused("may have writes", self.directory)

    def test_bytes_after_the_snapshot(self):
        first, second = ((OLD_BACKUPS / f"complete/shard-{i}.rdb").read_bytes() for i in (0, 1))
        self.assert_refused("several snapshots", self.write("a.rdb", tail=first + second))
        self.assertIn("512 bytes after", self.restore(self.write("a.rdb", tail=first + bytes(512))))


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
        self.assertIn("unfinished restore", run_tool("--backup", self.target.address, self.directory / "backup"))
        run_tool("--restore", self.target.address, path)
        self.assertNotIn("kRestoreUnfinished", findings(self.target))
        self.assertIn("unfinished restore", self.restore(self.directory / "backup"))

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
