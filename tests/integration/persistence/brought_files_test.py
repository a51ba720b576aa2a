#!/usr/bin/python3
"""Tests data files that have trailing bytes, come from other servers, or are symlinked, mounted, locked or in read-only directories."""

import ctypes
import fcntl
import os
import pathlib
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, beyond_redis, request_bytes, server_binary, wait_until  # noqa: E402
from testbed.filters import under  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.mounts import after, needs_mounts, read_only  # noqa: E402
from testbed.replication import follow, wait_caught_up  # noqa: E402
from testbed.waiting import patience  # noqa: E402

MARK = b"0123456789" * 4


class FilesTest(unittest.TestCase):
    def setUp(self):
        self.elsewhere = pathlib.Path(tempfile.mkdtemp(prefix="skein-test-"))
        self.addCleanup(shutil.rmtree, self.elsewhere)

    def server(self, **options):
        server = Server(**({"repl_diskless_sync_delay": 0, "enable_debug_command": "yes"} | options))
        self.addCleanup(server.stop)
        return server

    def saved(self, *keys, **options):
        """Returns a server that has saved these keys and shut down."""
        server = self.server(**options).start()
        for key in keys:
            server.ask("SET", key, "1")
        server.ask("SAVE")
        server.terminate()
        return server

    def keys_in(self, path):
        server = self.server()
        shutil.copy(path, server.folder / "dump.rdb")
        return sorted(key.decode() for _, key in server.start().ask("KEYS", "*"))

    def startup_error(self, server):
        self.assertNotEqual(0, server.launch().wait())
        return server.log().splitlines()[-1]

    def check(self, kind, *words, given=b""):
        done = subprocess.run([f"skein-check-{kind}", *map(str, words)], executable=server_binary(), input=given,
                              capture_output=True, timeout=60, check=False)
        return done.returncode, done.stdout.decode()


class TrailingBytes(FilesTest):
    def test_trailing_newline_or_eof_marker_is_ignored(self):
        for checksum in ("yes", "no"):
            for scraps in (b"\n", b"\r\n", MARK, MARK + b"\r\n"):
                with self.subTest(checksum=checksum, scraps=scraps):
                    server = self.saved("a", rdbchecksum=checksum)
                    with open(server.folder / "dump.rdb", "ab") as file:
                        file.write(scraps)
                    self.assertEqual(0, self.check("rdb", server.folder / "dump.rdb")[0])
                    self.assertEqual(1, server.start().ask("DBSIZE"))
                    server.ask("DEBUG", "RELOAD", "NOSAVE")

    @beyond_redis
    def test_rdb_with_long_trailing_data_needs_a_checksum_and_is_backed_up(self):
        server, unchecked = self.saved("a"), self.saved("a", rdbchecksum="no")
        for dump in (server.folder / "dump.rdb", unchecked.folder / "dump.rdb"):
            dump.write_bytes(dump.read_bytes() + request_bytes("SET", "b", "x" * 100))
        before = (server.folder / "dump.rdb").read_bytes()
        server.start().ask("SAVE")
        self.assertIn("bytes after the end of the RDB data", server.log())
        self.assertEqual([before], [copy.read_bytes() for copy in server.folder.glob("dump.rdb.kept-*")])
        self.assertIn("no checksum to confirm that the data is complete", self.startup_error(unchecked))

    @beyond_redis
    def test_rdb_with_trailing_bytes_can_become_the_aof_base(self):
        server = self.saved("a")
        with open(server.folder / "dump.rdb", "ab") as file:
            file.write(MARK)
        server.options["appendonly"] = "yes"
        server.start().terminate()
        self.assertEqual(1, server.start().ask("DBSIZE"))

    def test_check_rdb_reads_from_a_pipe_but_check_aof_does_not(self):
        dump = (self.saved(*range(3000)).folder / "dump.rdb").read_bytes()
        self.assertEqual(0, self.check("rdb", "/dev/stdin", given=dump)[0])
        self.assertEqual(1, self.check("rdb", "/dev/stdin", given=dump[:-20])[0])
        self.assertIn("not a regular file", self.check("aof", "/dev/stdin", given=dump)[1])


@beyond_redis
class DataFromOtherServers(FilesTest):
    WITHOUT_DATA = [("SCRIPT", "LOAD", "return 1"), ("script", "flush"), ("CLUSTER", "SETSLOT", "5", "STABLE")]

    def stream(self):
        words = [("SELECT", 0), ("INCR", "n"), *self.WITHOUT_DATA, ("INCR", "n"), ("MULTI",), self.WITHOUT_DATA[0], ("INCR", "n"),
                 ("EXEC",), self.WITHOUT_DATA[1]]
        return b"".join(request_bytes(*each) for each in words)

    def test_commands_that_change_no_data_are_accepted_in_an_aof(self):
        server = self.server(appendonly="yes")
        (server.folder / "appendonly.aof").write_bytes(self.stream())
        self.assertEqual(b"3", server.start().ask("GET", "n"))
        other = self.server(appendonly="yes")
        (other.folder / "appendonly.aof").write_bytes(self.stream() + request_bytes("ARSET", "a", 1, "v"))
        self.assertIn("Unknown command 'ARSET'", self.startup_error(other))

    def test_commands_that_change_no_data_are_accepted_from_a_primary(self):
        empty = (self.saved().folder / "dump.rdb").read_bytes()
        with socket.create_server(("127.0.0.1", 0)) as listener:
            listener.settimeout(60)
            replica = self.server(replicaof=["127.0.0.1", listener.getsockname()[1]], appendonly="yes").start()
            with listener.accept()[0] as link, link.makefile("rb") as lines:
                while True:
                    words = [lines.read(int(lines.readline()[1:]) + 2) for _ in range(int(lines.readline()[1:]))]
                    if words[0] == b"PSYNC\r\n":
                        break
                    link.sendall(b"+PONG\r\n" if words[0] == b"PING\r\n" else b"+OK\r\n")
                link.sendall(b"+FULLRESYNC %s 0\r\n$%d\r\n%s" % (MARK, len(empty), empty))
                wait_until(lambda: "AOF rewrite finished successfully" in replica.log(), 30, "the replica's AOF rewrite")
                link.sendall(self.stream() * 50)
                wait_until(lambda: replica.info("replication")["slave_repl_offset"] == str(50 * len(self.stream())), 20, "the replica to catch up")
                self.assertEqual(("up", b"150"), (replica.info("replication")["master_link_status"], replica.ask("GET", "n")))
                replica.terminate()
        written = b"".join(path.read_bytes() for path in replica.folder.glob("appendonlydir/*.incr.aof"))
        self.assertEqual((150, 0), (written.count(b"INCR"), written.count(b"SETSLOT")))

    def test_aof_of_a_newer_valkey_is_reported_and_not_truncated(self):
        server = self.saved("a", appendonly="yes")
        base, = server.folder.glob("appendonlydir/*.base.rdb")
        base.write_bytes(b"VALKEY099" + base.read_bytes()[9:])
        before = base.read_bytes()
        self.assertRegex(self.startup_error(server), "version of Valkey 99 is not supported(?!.*--fix)")
        code, output = self.check("aof", "--fix", base.parent / "appendonly.aof.manifest", given=b"y\n")
        self.assertEqual((1, before), (code, base.read_bytes()))
        self.assertIn("The file may be intact", output)

    def test_recovery_from_stale_locks_of_a_failed_host(self):
        server = self.saved("a", appendonly="yes")
        folder = server.folder / "appendonlydir"
        for path in folder.iterdir():
            file = open(path, "rb")
            self.addCleanup(file.close)
            fcntl.flock(file, fcntl.LOCK_EX)
        holder = f"process {server.pid} on host {socket.gethostname()}"
        fix = re.search(f"{holder}.*Only if that server's machine is off.*remove the lock: (cp .*lock'?)", self.startup_error(server))
        subprocess.run(fix[1], shell=True, check=True)
        self.assertIn("another server is writing to the file", self.startup_error(server), "a lock held on this host is never stale")
        # Remove the manifest's comment lines, which identify the host.
        manifest = folder / "appendonly.aof.manifest"
        manifest.write_text("".join(line for line in manifest.read_text().splitlines(True) if not line.startswith("#")))
        server.start().ask("SET", "b", "1")
        server.terminate()
        self.assertEqual(2, server.start().ask("DBSIZE"))
        self.assertIn("is locked by another machine", server.log())


@beyond_redis
class SymlinkedRdb(FilesTest):
    def link(self, server):
        target = self.elsewhere / "real.rdb"
        (server.folder / "dump.rdb").unlink(missing_ok=True)
        (server.folder / "dump.rdb").symlink_to(os.path.relpath(target, server.folder))
        return target

    def is_link(self, server):
        return (server.folder / "dump.rdb").is_symlink()

    def save_in_background(self, server):
        server.ask("BGSAVE")
        wait_until(lambda: server.info("persistence")["rdb_bgsave_in_progress"] == "0", 30, "the save")

    def test_saves_follow_an_initially_dangling_symlink_even_after_a_restart(self):
        # The second case simulates a file system without extended attributes.
        for prefix in ([], under("setxattr:95", "getxattr:95")):
            with self.subTest(prefix=bool(prefix)):
                server = self.server(prefix=prefix)
                target = self.link(server)
                target.unlink(missing_ok=True)
                server.start().ask("SET", "a", "1")
                server.ask("SAVE")
                server.kill()
                server.start().ask("SET", "b", "1")
                self.save_in_background(server)
                self.assertEqual((True, ["a", "b"]), (self.is_link(server), self.keys_in(target)))
                self.assertEqual([target], list(self.elsewhere.glob("[!.]*")))

    def test_saves_follow_a_symlink_to_the_servers_own_moved_rdb(self):
        server = self.saved("a")
        try:
            os.setxattr(server.folder, "user.test", b"")
        except OSError:
            self.skipTest("this file system has no attributes")
        (server.folder / "dump.rdb").rename(self.elsewhere / "real.rdb")
        target = self.link(server)
        server.start().ask("SET", "b", "1")
        server.ask("SAVE")
        self.assertEqual((True, ["a", "b"]), (self.is_link(server), self.keys_in(target)))

    def test_symlinked_backup_is_not_overwritten(self):
        server = self.saved("a")
        shutil.copy2(server.folder / "dump.rdb", self.elsewhere / "real.rdb")
        target = self.link(server)
        server.start().ask("SET", "b", "1")
        server.ask("SAVE")
        self.assertEqual((False, ["a"]), (self.is_link(server), self.keys_in(target)))
        self.assertEqual(["a", "b"], self.keys_in(server.folder / "dump.rdb"))
        self.assertIn("the target is left unchanged", server.log())

    def test_full_sync_follows_the_symlink_and_backs_up_the_larger_dataset(self):
        primary, replica = self.server().start(), self.server()
        target = self.link(replica)
        primary.ask("SET", "theirs", "1")
        replica.start().ask("MSET", "a", "1", "b", "1")
        replica.ask("SAVE")
        follow(replica, primary)
        self.assertEqual((True, ["theirs"]), (self.is_link(replica), self.keys_in(target)))
        self.assertEqual([["a", "b"]], [self.keys_in(copy) for copy in self.elsewhere.glob("real.rdb.kept-*")])

    def test_saves_do_not_modify_an_aof_base_created_from_a_symlinked_rdb(self):
        server = self.server()
        self.link(server)
        server.start().ask("INCR", "n")
        server.ask("SAVE")
        server.terminate()
        server.options["appendonly"] = "yes"
        server.start().ask("INCR", "n")
        server.ask("SAVE")
        server.terminate()
        self.assertEqual(b"2", server.start().ask("GET", "n"))


@beyond_redis
@needs_mounts
class BindMountedRdb(FilesTest):
    def mounted(self, *keys, more="true", prefix=(), **options):
        server = self.server(**options)
        self.real = self.elsewhere / "real.rdb"
        shutil.copy(self.saved(*keys).folder / "dump.rdb", self.real)
        (server.folder / "dump.rdb").touch()
        server.prefix = [*after(f"{more.format(server.folder)} && mount --bind {self.real} {server.folder}/dump.rdb"), *prefix]
        return server

    def test_a_mounted_file_grows_and_shrinks(self):
        server = self.mounted("a", save="3600 1").start()
        server.ask("SET", "b", os.urandom(3_000_000))
        server.ask("BGSAVE")
        wait_until(lambda: "Background saving terminated with success" in server.log(), 30, "the save")
        self.assertEqual(["a", "b"], self.keys_in(self.real))
        server.ask("DEL", "b")
        self.assertEqual(0, server.terminate())
        self.assertEqual(["a"], self.keys_in(self.real))
        self.assertLess(self.real.stat().st_size, 1000)
        self.assertEqual({"dump.rdb", "server.log"}, set(os.listdir(server.folder)))

    def test_kill_while_overwriting_the_file_loses_no_data(self):
        server = self.mounted("a", prefix=under("ftruncate"), crash_log_enabled="no").start()
        server.ask("SET", "b", "1")
        with server.connect() as client:
            client.send(request_bytes("SAVE"))
            self.assertEqual(-signal.SIGSYS, server.wait())
        self.assertFalse(self.real.read_bytes().startswith(b"REDIS"))
        server.prefix = server.prefix[:server.prefix.index(sys.executable)]
        self.assertEqual(2, server.start().ask("DBSIZE"))
        self.assertEqual(["a", "b"], self.keys_in(self.real))

    def test_recovery_copy_is_loaded_if_the_rdb_is_truncated_and_deleted_otherwise(self):
        for is_cut in (True, False):
            with self.subTest(is_cut=is_cut):
                server = self.mounted("a")
                shutil.copy(self.saved("a", "b").folder / "dump.rdb", server.folder / "dump.rdb.whole")
                os.truncate(self.real, self.real.stat().st_size - 10 * is_cut)
                self.assertEqual(1 + is_cut, server.start().ask("DBSIZE"))
                self.assertEqual(is_cut, (server.folder / "dump.rdb.whole").exists())

    def test_rdb_is_unchanged_if_there_is_no_space_for_the_recovery_copy(self):
        server = self.mounted("a", more="mount -t tmpfs -o size=64k none {0} && touch {0}/dump.rdb").start()
        server.ask("SET", "b", os.urandom(200_000))
        with server.connect() as client:
            self.assertTrue(client.request("SAVE").startswith(b"-ERR"))
        self.assertIn("mounted as a single file", server.log())
        self.assertEqual(["a"], self.keys_in(self.real))

    def test_full_sync_works_with_a_mounted_rdb_on_primary_or_replica(self):
        for diskless in ("yes", "no"):
            with self.subTest(diskless=diskless):
                primary, plain = self.mounted("a", repl_diskless_sync=diskless).start(), self.server().start()
                follow(plain, primary)
                self.assertEqual(1, plain.ask("EXISTS", "a"))
                primary.stop()
        plain.ask("REPLICAOF", "NO", "ONE")
        replica = self.mounted("old").start()
        follow(replica, plain)
        replica.ask("SAVE")
        self.assertEqual(["a"], self.keys_in(self.real))


@beyond_redis
class DataDirectories(FilesTest):
    def test_an_own_backup_that_is_moved_back_is_kept_by_the_next_save(self):
        server = self.server().start()
        server.ask("SET", "precious", 1)
        server.ask("SAVE")
        backup = shutil.copy2(server.folder / "dump.rdb", server.folder / "backup")
        server.ask("FLUSHALL")
        server.ask("SAVE")
        os.rename(backup, server.folder / "dump.rdb")
        server.ask("SAVE")
        self.assertEqual([["precious"]], [self.keys_in(path) for path in server.folder.glob("dump.rdb.kept-*")])

    def test_doctor_notices_an_edit_that_ends_while_it_reads_the_file(self):
        config, slow = self.elsewhere / "server.conf", self.elsewhere / "slow.conf"
        server = self.server(arguments=[config], save="3600 1", dir=None)
        config.write_text(complete := f"dir {server.folder}\n")
        slow.write_text("hz 10\n" * 100_000)
        server.start()
        libc, in_open = ctypes.CDLL(None), 0x20
        events = libc.inotify_init()
        self.addCleanup(os.close, events)
        libc.inotify_add_watch(events, bytes(slow), in_open)
        config.write_text(f"dir {self.elsewhere}\ninclude {slow}\n")
        self.assertTrue(select.select([events], [], [], patience(10))[0], "the server did not read the edited file")
        config.write_text(complete)
        wait_until(lambda: "kDirectoryNotSaved" not in findings(server), 10, "the warning to end")

    def test_doctor_warns_while_a_restart_would_not_return_with_the_data(self):
        config = self.elsewhere / "server.conf"
        server = self.server(arguments=[config], save="3600 1", enable_protected_configs="yes", dir=None)
        config.write_text(f"dir {server.folder}\n")
        server.start().ask("CONFIG", "SET", "dir", self.elsewhere)
        wait_until(lambda: "kDirectoryNotSaved" in findings(server), 10, "the warning")
        server.ask("CONFIG", "REWRITE")
        wait_until(lambda: "kDirectoryNotSaved" not in findings(server), 10, "the warning to end")
        valid = config.read_text()
        config.write_text(valid + "requirepass two secrets\n")
        self.assertNotIn("secrets", wait_until(lambda: findings(server).get("kWouldNotStart"), 10, "the warning")["text"])
        config.write_text(valid)
        wait_until(lambda: "kWouldNotStart" not in findings(server), 10, "the warning to end")

    @unittest.skipUnless(os.geteuid() == 0, "it needs root, to run the server as another user")
    def test_a_sticky_directory_of_another_user_holds_the_save_record(self):
        program = shutil.copy(server_binary(), self.elsewhere)
        self.elsewhere.chmod(0o755)
        server = self.server(binary=program, prefix=["setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups"])
        server.folder.chmod(0o1777)
        server.start().ask("SAVE")
        self.assertTrue(list(server.folder.glob(".*.record")))

    def unwritable(self, **options):
        server = self.server(**options)
        server.prefix = after(read_only(server.folder))
        return server.start()

    @needs_mounts
    def test_read_only_directories_fall_back_to_diskless_sync(self):
        primary, replica = self.unwritable(repl_diskless_sync="no"), self.unwritable()
        primary.ask("SET", "a", "1")
        follow(replica, primary)
        self.assertIn("'repl-diskless-load on-empty-db'", replica.log())
        other = self.server().start()
        other.ask("SET", "b", "1")
        follow(replica, other)
        wait_caught_up(other, replica)
        self.assertIn("'repl-diskless-load swapdb'", replica.log())
        self.assertEqual([("$", b"b")], replica.ask("KEYS", "*"))

    @needs_mounts
    def test_save_points_with_a_read_only_directory_log_a_warning(self):
        warning = "is not writable, but save points are configured"
        self.assertIn(warning, self.unwritable(save="3600 1").log())
        cache = self.unwritable()
        self.assertNotIn(warning, cache.log())
        cache.ask("CONFIG", "SET", "save", "3600 1")
        self.assertIn(warning, cache.log())
        cache.ask("CONFIG", "SET", "save", "")

    def test_sharing_an_rdb_file_with_another_server_logs_a_warning(self):
        def is_warned(**options):
            server = self.server(folder=self.elsewhere, **options)
            server.log_path = self.elsewhere / f"{server.port}.log"
            return server, "another server uses" in server.start().log()

        first, warned = is_warned()
        self.assertFalse(warned)
        self.assertFalse(is_warned(dbfilename="other.rdb")[1])
        second, warned = is_warned()
        self.assertTrue(warned)
        first.kill()
        second.kill()
        self.assertFalse(is_warned()[1])


if __name__ == "__main__":
    unittest.main()
