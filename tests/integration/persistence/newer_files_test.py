#!/usr/bin/python3
"""Tests RDB files, DUMP payloads and AOF directories written by newer Redis and Valkey versions (see tests/data/families)."""

import ast
import os
import shutil
import socket
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, request_bytes, server_binary, wait_until  # noqa: E402
from testbed.common_data import read_all  # noqa: E402
from testbed.psync import BareReplica  # noqa: E402
from testbed.servers import REPOSITORY, reference_binary  # noqa: E402
from testbed.waiting import patience  # noqa: E402

DATA = REPOSITORY / "tests" / "data" / "families"
FOLDERS = sorted(path.parent for path in DATA.glob("*/all.rdb"))
NEWEST = DATA / "redis-8.8"
UNSUPPORTED = NEWEST / "unsupported.rdb"


def lines_of(path):
    return dict(line.split(" ", 1) for line in path.read_text().splitlines())


def payloads_of(folder):
    return {name: bytes.fromhex(text) for name, text in lines_of(folder / "payloads.txt").items()}


def check(kind, path):
    done = subprocess.run([f"skein-check-{kind}", path], executable=server_binary(), capture_output=True, text=True,
                          timeout=patience(20), check=False)
    return done.returncode, done.stdout


def with_checksum(data):
    crc = 0
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x95AC9329AC4BC9B5 if crc & 1 else 0)
    return data + crc.to_bytes(8, "little")


class NewerFilesTest(unittest.TestCase):
    def server(self, dump=None, **options):
        server = Server(**({"repl_diskless_sync_delay": 0, "enable_debug_command": "yes"} | options))
        self.addCleanup(server.stop)
        if dump:
            shutil.copy(dump, server.folder / "dump.rdb")
        return server

    def assert_holds(self, server, answers, keys_expire=True):
        wanted = {name: ast.literal_eval(text) for name, text in lines_of(answers).items()}
        found = {name.decode(): value for (_, name), value in read_all(server, "expiring:small" in wanted).items()}
        if not keys_expire:
            wanted = {name: (kind, value, None) for name, (kind, value, _) in wanted.items()}
        self.assertEqual(wanted, found)

    def fake_primary(self, replica, dump, stream=b""):
        listener = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(listener.close)
        listener.settimeout(patience(20))
        replica.ask("REPLICAOF", "127.0.0.1", listener.getsockname()[1])
        link, _ = listener.accept()
        self.addCleanup(link.close)
        link.settimeout(patience(20))
        with link.makefile("rb") as lines:
            while True:
                words = [lines.readline() and lines.readline().strip() for _ in range(int(lines.readline()[1:]))]
                if words[0] == b"PSYNC":
                    break
                link.sendall(b"+PONG\r\n" if words[0] == b"PING" else b"+OK\r\n")
        link.sendall(b"+FULLRESYNC %s 0\r\n$%d\r\n%s%s" % (b"a" * 40, len(dump), dump, stream))


class EachVersion(NewerFilesTest):
    def test_rdb_loads_and_survives_a_reload(self):
        self.assertGreaterEqual(len(FOLDERS), 6)
        for folder in FOLDERS:
            with self.subTest(folder.name):
                self.assertEqual(0, check("rdb", folder / "all.rdb")[0])
                server = self.server(folder / "all.rdb").start()
                self.assert_holds(server, folder / "all.txt")
                self.assertEqual(42, server.ask("FCALL", "answer", 0))
                server.ask("DEBUG", "RELOAD")
                self.assert_holds(server, folder / "all.txt")

    def test_payloads_are_restored(self):
        server = self.server().start()
        for folder in FOLDERS:
            with self.subTest(folder.name):
                server.ask("FLUSHALL")
                for name, payload in payloads_of(folder).items():
                    server.ask("RESTORE", name, 0, payload)
                self.assert_holds(server, folder / "all.txt", keys_expire=False)

    def test_aof_directory_loads(self):
        for folder in FOLDERS:
            with self.subTest(folder.name):
                code, output = check("aof", folder / "appendonlydir" / "appendonly.aof.manifest")
                self.assertEqual((0, False), (code, "are unknown" in output), output)
                server = self.server(appendonly="yes")
                shutil.copytree(folder / "appendonlydir", server.folder / "appendonlydir")
                self.assert_holds(server.start(), folder / "appendonlydir.txt")
                self.assertNotIn("failed during AOF loading", server.log())


class Streams(NewerFilesTest):
    def test_entries_released_by_xnack_can_be_claimed_in_skein_and_redis_7_0(self):
        server = self.server(NEWEST / "all.rdb").start()
        self.assertNotIn("XNACK", server.log())
        self.assertRegex(server.log(), r'1 key \("idempotent"\): the idempotent ids')
        server.ask("DEL", "expiring:small", "expiring:large")
        server.ask("SAVE")
        older = self.server(server.folder / "dump.rdb", binary=reference_binary()).start()
        # No delivered entry can have been idle for this long.
        idle = 50 * 365 * 86400 * 1000
        for each in (server, older):
            claimed = each.ask("XAUTOCLAIM", "stream", "readers", "next", idle, 0, "JUSTID")[1][1]
            self.assertEqual([b"2-1", b"3-1"], [entry for _, entry in claimed])

    def test_full_sync_logs_dropped_idempotent_ids(self):
        for way in ("disabled", "swapdb"):
            replica = self.server(repl_diskless_load=way).start()
            self.fake_primary(replica, (NEWEST / "all.rdb").read_bytes())
            wait_until(lambda: replica.info("replication")["master_link_status"] == "up", 20, "the sync")
            self.assert_holds(replica, NEWEST / "all.txt")
            self.assertEqual(1, replica.log().count("XADD IDMP"))


class Payloads(NewerFilesTest):
    def test_restore_is_propagated_in_a_format_that_redis_7_0_accepts(self):
        server, older = self.server().start(), self.server(binary=reference_binary()).start()
        with BareReplica(server) as replica:
            for ttl, name in enumerate(("stream", "set:small")):
                server.ask("RESTORE", name, ttl * 10**9, payloads_of(NEWEST)[name])
            # Tools that copy keys between servers label newer encodings with an old RDB version, as here.
            server.ask("RESTORE", "copied", 0, with_checksum(payloads_of(NEWEST)["set:small"][:-10] + b"\6\0"))
            server.ask("SET", "last", 1)
            for words in replica.read_until([b"SET", b"last", b"1"]):
                older.ask(*words)
        self.assertEqual((6, 4), (older.ask("XLEN", "stream"), older.ask("SCARD", "set:small")))
        self.assertEqual(4, older.ask("SCARD", "copied"))
        self.assertGreater(older.ask("TTL", "set:small"), 0)
        server.ask("RESTORE", "idempotent", 0, payloads_of(NEWEST)["idempotent"])
        self.assertIn('RESTORE of 1 key ("idempotent"): the idempotent ids', server.log())

    def test_payload_without_checksum_is_accepted_only_from_the_primary(self):
        unsummed = payloads_of(NEWEST)["number"][:-8] + bytes(8)
        server = self.server().start()
        with server.connect() as client:
            self.assertIn(b"version or checksum are wrong", client.request("RESTORE", "moved", 0, unsummed))
        self.fake_primary(server, with_checksum(b"REDIS0014\xff"), request_bytes("RESTORE", "moved", 0, unsummed))
        wait_until(lambda: server.info("replication").get("slave_repl_offset", "0") not in ("0", "1"), 20, "the command")
        self.assertEqual(b"-40000", server.ask("GET", "moved"))


class UnsupportedData(NewerFilesTest):
    COUNTED = r'2 keys \(the first is "vectors:."\) of type 7 \(module value "vectorset"\)'

    def server_with_aof(self, **options):
        server = self.server(appendonly="yes", **options)
        folder = server.folder / "appendonlydir"
        folder.mkdir()
        shutil.copy(UNSUPPORTED, folder / "appendonly.aof.1.base.rdb")
        (folder / "appendonly.aof.1.incr.aof").write_bytes(request_bytes("INCR", "b"))
        (folder / "appendonly.aof.manifest").write_text(
            "file appendonly.aof.1.base.rdb seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n")
        return server

    def test_startup_fails_and_logs_unsupported_key_counts(self):
        for server in (self.server(UNSUPPORTED), self.server_with_aof()):
            self.assertNotEqual(0, server.launch().wait())
            last = server.log().splitlines()[-1]
            self.assertRegex(last, self.COUNTED)
            self.assertIn('1 key ("array") of type 28 (array)', last)
            self.assertIn("rdb-skip-unsupported yes", last)
            self.assertEqual([], list(server.folder.rglob("*.kept-*")))

    def test_skipping_loads_the_rest_of_an_rdb_and_keeps_the_original(self):
        for appendonly in ("no", "yes"):
            server = self.server(UNSUPPORTED, rdb_skip_unsupported="yes", appendonly=appendonly).start()
            self.assertRegex(server.log(), "skipped unsupported data.*" + self.COUNTED)
            kept, = server.folder.glob("dump.rdb.kept-*")
            self.assertEqual(str(kept), server.info("persistence")["kept_copy"])
            with server.connect() as client:
                self.assertIn(b"Error trying to load", client.request("DEBUG", "RELOAD", "NOSAVE"))
            server.ask("SAVE")
            server.terminate()
            self.assertEqual(UNSUPPORTED.read_bytes(), kept.read_bytes())
            del server.options["rdb-skip-unsupported"]
            self.assertEqual(2, server.start().ask("DBSIZE"))

    def test_skipping_loads_the_rest_of_an_aof_and_keeps_the_originals(self):
        server = self.server_with_aof(rdb_skip_unsupported="yes").start()
        self.assertEqual(4, server.ask("INCR", "b"))
        server.terminate()
        kept = {path.suffix: path.read_bytes() for path in server.folder.glob("appendonlydir/*.kept-*")}
        self.assertEqual((UNSUPPORTED.read_bytes(), request_bytes("INCR", "b")), (kept[".rdb"], kept[".aof"]))
        del server.options["rdb-skip-unsupported"]
        self.assertEqual((2, b"4"), (server.start().ask("DBSIZE"), server.ask("GET", "b")))

    def test_unknown_aof_command_is_never_skipped(self):
        server = self.server_with_aof(rdb_skip_unsupported="yes")
        folder = server.folder / "appendonlydir"
        (folder / "appendonly.aof.1.incr.aof").write_bytes(request_bytes("INCR", "b") + 2 * request_bytes("VREM", "v", "e"))
        code, output = check("aof", folder / "appendonly.aof.manifest")
        self.assertEqual(0, code)
        self.assertRegex(output, ': 2 of its commands are unknown, the first is "VREM".*BGREWRITEAOF')
        self.assertNotEqual(0, server.launch().wait())
        self.assertRegex(server.log().splitlines()[-1], "VREM.*BGREWRITEAOF")
        self.assertEqual(UNSUPPORTED.read_bytes(), (folder / "appendonly.aof.1.base.rdb").read_bytes())

    def test_startup_fails_if_the_aof_renames_a_skipped_key(self):
        server = self.server_with_aof(rdb_skip_unsupported="yes")
        (server.folder / "appendonlydir" / "appendonly.aof.1.incr.aof").write_bytes(request_bytes("RENAME", "array", "b"))
        self.assertNotEqual(0, server.launch().wait())
        self.assertRegex(server.log().splitlines()[-1], "may need keys that were skipped.*'rename'.*BGREWRITEAOF")

    def test_startup_fails_if_the_original_cannot_be_kept(self):
        # The name of the kept copy would exceed the file name length limit.
        server = self.server(rdb_skip_unsupported="yes", dbfilename="d" * 240)
        shutil.copy(UNSUPPORTED, server.folder / ("d" * 240))
        self.assertNotEqual(0, server.launch().wait())
        self.assertIn("Fatal error keeping", server.log())

    def test_skipping_keys_discards_the_replication_id(self):
        history = b"\xfa\x07repl-id\x28" + b"c" * 40 + b"\xfa\x0brepl-offset\x0277"
        for records, goes_on in ((b"\xff", True), (UNSUPPORTED.read_bytes()[9:-8], False)):
            server = self.server(rdb_skip_unsupported="yes")
            (server.folder / "dump.rdb").write_bytes(with_checksum(b"REDIS0014" + history + records))
            self.assertEqual(goes_on, "c" * 40 in server.start().info("replication").values())

    def test_full_sync_never_skips_unsupported_keys(self):
        for way in ("disabled", "swapdb"):
            replica = self.server(rdb_skip_unsupported="yes", repl_diskless_load=way).start()
            replica.ask("SET", "own", 1)
            self.fake_primary(replica, UNSUPPORTED.read_bytes())
            wait_until(lambda: "master_sync_last_failure" in replica.info("replication"), 20, "the refusal")
            self.assertIn("cannot be held here", replica.info("replication")["master_sync_last_failure"])
            self.assertRegex(replica.log(), self.COUNTED)
            self.assertEqual([("$", b"own")], replica.ask("KEYS", "*"))

    def test_check_tools_distinguish_unsupported_data_from_corruption(self):
        folder = self.server_with_aof().folder
        for code, output in (check("rdb", UNSUPPORTED), check("aof", folder / "appendonlydir" / "appendonly.aof.manifest")):
            self.assertEqual(0, code)
            self.assertRegex(output, self.COUNTED)
        unknown = with_checksum(b"REDIS0017\x64\x01k...\xff")
        for data, wanted, words in ((unknown, 0, "The file is not corrupt"), (with_checksum(b"VALKEY099...\xff"), 0, "The file is not corrupt"),
                                    (unknown[:-1], 1, "may be intact"), (UNSUPPORTED.read_bytes()[:-20], 1, "ERROR DETECTED")):
            (folder / "other.rdb").write_bytes(data)
            code, output = check("rdb", folder / "other.rdb")
            self.assertEqual((wanted, True), (code, words in output), output)


if __name__ == "__main__":
    unittest.main()
