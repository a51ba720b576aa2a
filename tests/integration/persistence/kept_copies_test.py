"""Tests that the server keeps a data file under another name when it may hold the only copy of some data."""

import os
import pathlib
import resource
import shutil
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, reference_binary, wait_until  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.replication import follow, wait_link_up  # noqa: E402

# Ignore SIGXFSZ so that a write beyond the file size limit fails instead of killing the server.
IGNORE_LIMIT = ["sh", "-c", "trap '' XFSZ; exec \"$@\"", "sh"]


def copies(server, name="dump.rdb"):
    return sorted(each.name for each in server.folder.rglob(f"{name}.kept-*"))


def is_kept(server, value, kind=""):
    return any(value in each.read_bytes() for each in server.folder.rglob(f"*.kept-*[0-9]{kind}*"))


def losses(server):
    return set(findings(server)) & {"kNewerDataDiscarded", "kTailDiscarded", "kRestoreOverridden"}


class Kept(unittest.TestCase):
    def start(self, keys=0, names="key", **options):
        server = Server(enable_debug_command="yes", enable_protected_configs="yes", repl_diskless_sync_delay=0, **options).start()
        self.addCleanup(server.stop)
        return self.fill(server, keys, names)

    @staticmethod
    def fill(server, keys, prefix="key"):
        with server.connect() as client:
            for number in range(keys):
                client.ask("SET", f"{prefix}{number}", "value")
        return server

    def again(self, server, **options):
        """Shuts the server down gracefully if it is running, then restarts it in the same directory."""
        server.terminate()
        server.options |= {name.replace("_", "-"): value for name, value in options.items()}
        return server.start()

    def background(self, server):
        server.ask("BGSAVE")
        wait_until(lambda: server.info("persistence")["rdb_bgsave_in_progress"] == "0", 30, "BGSAVE to finish")

    def rewrite(self, server):
        server.ask("BGREWRITEAOF")
        server.wait_rewritten()

    def keys_in(self, folder, binary=None, **options):
        """Starts a server on a temporary copy of `folder` and returns the number of keys that it loads."""
        place = pathlib.Path(shutil.copytree(folder, folder.parent / f"{folder.name}-looked-into"))
        server = Server(binary=binary, folder=place, **options).start()
        try:
            return server.ask("DBSIZE")
        finally:
            server.kill()
            shutil.rmtree(place)


class Saves(Kept):
    def replaced_dump(self, save):
        """Replaces a running server's RDB file with a backup of 300 keys, calls `save`, and returns the server."""
        backup = self.start(300)
        backup.ask("SAVE")
        server = self.start(1)
        server.ask("SAVE")
        shutil.copy(backup.folder / "dump.rdb", server.folder / "dump.rdb")
        save(server)
        self.assertEqual(len(copies(server)), 1, server.log())
        return server

    def test_save_keeps_a_backup_that_was_copied_over_the_rdb(self):
        def end(server):
            server.ask("CONFIG", "SET", "save", "3600 1000000")
            server.terminate()
        for save in (lambda server: server.ask("SAVE"), self.background, end):
            server = self.replaced_dump(save)
            name = copies(server)[0]
            for binary in (None, reference_binary()):
                self.assertEqual(self.keys_in(server.folder, binary, dbfilename=name), 300)
            self.assertIn(f"'dbfilename {name}'", server.log())
            self.assertEqual(self.keys_in(server.folder), 1)

    def test_info_names_the_last_copy_until_it_is_deleted(self):
        server = self.replaced_dump(self.background)
        found = server.info("persistence")
        self.assertEqual((found["kept_copies"], found["kept_copy"]), ("1", str(server.folder / copies(server)[0])))
        self.assertIn(found["kept_copy"], server.ask_text("CLUSTER", "DOCTOR"))
        (server.folder / copies(server)[0]).unlink()
        self.assertEqual(server.info("persistence")["kept_copies"], "0")

    def test_save_keeps_an_rdb_whose_keys_have_all_expired(self):
        server = self.start()
        server.ask("SET", "key", "value", "PX", 500)
        server.ask("SAVE")
        wait_until(lambda: server.ask("EXISTS", "key") == 0, 10, "the key to expire")
        server.kill()
        server.start()
        server.ask("SAVE")
        self.assertEqual(len(copies(server)), 1)

    def test_save_keeps_an_existing_file_at_a_new_dbfilename(self):
        server = self.start(1)
        (server.folder / "other.rdb").write_text("precious")
        server.ask("CONFIG", "SET", "dbfilename", "other.rdb")
        server.ask("SAVE")
        self.assertEqual([(server.folder / each).read_text() for each in copies(server, "other.rdb")], ["precious"])

    def test_server_keeps_no_copy_of_its_own_rdb_files(self):
        server = self.start(10, save="3600 1000000")
        for _ in range(2):
            self.background(server)
            server.ask("SAVE")
            server.ask("DEBUG", "RELOAD")
            server.ask("CONFIG", "SET", "dbfilename", "second.rdb")
            self.background(server)
            server.ask("CONFIG", "SET", "dbfilename", "dump.rdb")
            server.ask("SAVE")
            server.ask("FLUSHALL")
            self.fill(server, 5)
        for stop in (server.kill, server.terminate):
            stop()
            server.start()
            server.ask("SAVE")
        self.assertEqual(copies(server) + copies(server, "second.rdb"), [])

    def test_server_with_aof_keeps_no_copy_of_its_own_files(self):
        server = self.start(100, appendonly="yes")
        server.ask("SAVE")
        self.again(server)
        server.ask("FLUSHALL")
        server.ask("SAVE")
        self.again(server)
        server.ask("CONFIG", "SET", "appendonly", "no")
        server.ask("CONFIG", "SET", "appendonly", "yes")
        server.wait_rewritten()
        self.rewrite(server)
        self.background(server)
        self.assertEqual(copies(server) + copies(server, "appendonly.aof"), [])


class FullDisks(Kept):
    """The disk is too full to write the manifest of a kept AOF copy."""

    @staticmethod
    def limit(server, size=resource.RLIM_INFINITY):
        resource.prlimit(server.pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))

    def assert_old_data_stays(self, server):
        wait_until(lambda: "AOF rewrite finished successfully" in server.log(), 60, "the AOF rewrite")
        name = next(each for each in copies(server, "appendonly.aof") if each.endswith(".manifest")).removesuffix(".manifest")
        self.assertEqual(self.keys_in(server.folder, appendonly="yes", appendfilename=name), 100)

    def test_aof_replaced_by_a_full_sync_is_kept_once_space_is_available(self):
        replica = self.start(100, "old", appendonly="yes", repl_diskless_load="swapdb", prefix=IGNORE_LIMIT)
        self.limit(replica, 10)
        follow(replica, self.start(10, "new"))
        self.limit(replica)
        self.assert_old_data_stays(replica)

    def test_old_aof_is_kept_when_enabling_the_aof_is_retried(self):
        server = self.start(100, "old", appendonly="yes", prefix=IGNORE_LIMIT)
        self.again(server, appendonly="no")
        self.limit(server, 10)
        for wanted in ("yes", "no"):
            server.ask("CONFIG", "SET", "appendonly", wanted)
        self.limit(server)
        server.ask("CONFIG", "SET", "appendonly", "yes")
        self.assert_old_data_stays(server)


class AofReplacedWhileRunning(Kept):
    """An operator replaces the AOF files of a running server."""

    def assert_kept(self, server, keys):
        names = [each.removesuffix(".manifest") for each in copies(server, "appendonly.aof") if each.endswith(".manifest")]
        self.assertEqual(len(names), 1, server.log())
        self.assertIn(f"'appendfilename {names[0]}'", server.log())
        self.assertEqual(self.keys_in(server.folder, appendonly="yes", appendfilename=names[0]), keys)

    def emptied(self):
        """Returns a server with 100 keys in its AOF, and a backup of its AOF directory."""
        server = self.start(100, appendonly="yes", save="")
        self.rewrite(server)
        backup = shutil.copytree(server.folder / "appendonlydir", server.folder / "backup")
        return server, backup

    def test_edited_incremental_aof_is_kept(self):
        server = self.start(100, appendonly="yes", save="")
        server.ask("FLUSHALL")
        file = next(server.folder.glob("appendonlydir/*.incr.aof"))
        edited = file.with_suffix(".edited")
        edited.write_bytes(file.read_bytes().replace(b"*1\r\n$8\r\nFLUSHALL\r\n", b""))
        edited.rename(file)
        wait_until(lambda: "AOF rewrite finished successfully" in server.log(), 30, "an AOF rewrite")
        self.assert_kept(server, 100)
        self.again(server)
        self.assertEqual(server.ask("DBSIZE"), 0)

    def test_backup_written_into_the_open_aof_is_loaded(self):
        """Like redis-server, Skein loads the backup and the writes that were appended after it."""
        server = self.start(100, appendonly="yes", save="")
        file = next(server.folder.glob("appendonlydir/*.incr.aof"))
        backup = file.read_bytes()
        server.ask("FLUSHALL")
        self.fill(server, 200, "new")
        file.write_bytes(backup)
        self.fill(server, 3, "later")
        self.again(server)
        self.assertEqual((server.ask("DBSIZE"), server.ask("EXISTS", "key99", "later2")), (103, 2), server.log())

    def test_slowly_restored_backup_is_kept(self):
        """The server rewrites its AOF before the last file of the backup arrives."""
        server, backup = self.emptied()
        server.ask("FLUSHALL")
        self.fill(server, 5)
        folder = server.folder / "appendonlydir"
        files = sorted(backup.glob("appendonly.aof.*"))
        shutil.rmtree(folder)
        folder.mkdir()
        for file in files[:-1]:
            file.rename(folder / file.name)
        wait_until(lambda: server.log().count("AOF rewrite finished successfully") > 1, 30, "an AOF rewrite")
        files[-1].rename(folder / files[-1].name)
        self.again(server)
        self.assertEqual(server.ask("DBSIZE"), 5, server.log())
        self.assert_kept(server, 100)

    def test_restored_aof_directory_is_kept(self):
        def wait_for_base(server):
            wait_until(lambda: server.log().count("AOF rewrite finished successfully") > 2, 30, "an AOF rewrite")
        for wait in (wait_for_base, lambda server: None):
            server, backup = self.emptied()
            server.ask("FLUSHALL")
            self.rewrite(server)
            self.fill(server, 5)
            shutil.rmtree(server.folder / "appendonlydir")
            backup.rename(server.folder / "appendonlydir")
            wait(server)
            self.again(server)
            self.assertEqual(server.ask("DBSIZE"), 5, server.log())
            self.assert_kept(server, 100)


class FullSyncs(Kept):
    def test_rdb_with_more_keys_than_the_primary_is_kept(self):
        for way in ("disabled", "swapdb"):
            replica = self.start(100, "old", repl_diskless_load=way)
            replica.ask("SAVE")
            follow(replica, self.start(10, "new"))
            self.assertEqual(len(copies(replica)), 1, replica.log())
            self.assertEqual(self.keys_in(replica.folder, reference_binary(), dbfilename=copies(replica)[0]), 100)
            self.assertIn("replacing this node's 100 keys", replica.log())
            replica.ask("SAVE")
            self.assertEqual(self.keys_in(replica.folder), 10)

    def test_at_most_two_copies_are_kept(self):
        replica = self.start(100)
        replica.ask("SAVE")
        for keys in (10, 50, 9, 30, 8):
            follow(replica, self.start(keys))
        self.assertEqual([self.keys_in(replica.folder, dbfilename=each) for each in copies(replica)], [100, 30])

    def test_key_counts_decide_only_for_data_that_was_never_replicated(self):
        replica = self.start(10)
        replica.ask("SAVE")
        follow(replica, self.start(10))
        self.assertEqual(losses(replica), {"kTailDiscarded"})
        follow(replica, self.start(11))
        self.assertEqual([self.keys_in(replica.folder, dbfilename=each) for each in copies(replica) if not each.endswith("-tail")], [10])

    def test_replica_that_missed_several_replication_ids_keeps_no_copy(self):
        primary, replica, successor = self.start(10), self.start(), self.start(save="3600 1")
        follow(replica, primary)
        replica.kill()
        primary.ask("CONFIG", "SET", "repl-backlog-ttl", 1)
        wait_until(lambda: primary.info()["repl_backlog_active"] == "0", 20, "the backlog to be freed")
        follow(successor, primary)
        successor.ask("REPLICAOF", "NO", "ONE")
        successor.ask("DEL", "key1")
        follow(replica.start(), self.again(successor))
        self.assertEqual((9, [], set()), (replica.ask("DBSIZE"), copies(replica), losses(replica)))

    def test_a_replica_that_missed_two_restarts_from_an_aof_keeps_no_copy(self):
        primary, replica = self.start(10, appendonly="yes"), self.start()
        follow(replica, primary)
        replica.kill()
        for key in ("key1", "key2"):
            primary.ask("DEL", key)
            self.assertEqual(0, primary.terminate())
            primary.start()
        follow(replica.start(), primary)
        self.assertEqual((8, [], set()), (replica.ask("DBSIZE"), copies(replica), losses(replica)))

    def test_a_crash_just_after_a_promotion_leaves_no_copy_on_the_other_replica(self):
        primary, replica = self.start(10), self.start()
        successor = self.start(appendonly="yes", appendfsync="always", hz=1, dynamic_hz="no")
        follow(successor, primary)
        successor.wait_rewritten()
        follow(replica, primary)
        primary.ask("DEL", "key1")
        self.assertEqual(2, primary.ask("WAIT", 2, 0))
        replica.ask("REPLICAOF", "NO", "ONE")
        with successor.connect() as client:
            client.ask("REPLICAOF", "NO", "ONE")
            client.ask("DEL", "key2")
        successor.kill()
        follow(replica, successor.start())
        self.assertEqual((8, [], set()), (replica.ask("DBSIZE"), copies(replica), losses(replica)))

    def test_a_primary_that_restarts_with_old_values_leaves_a_copy_on_its_replica(self):
        primary, replica = self.start(3), self.start()
        follow(replica, primary)
        primary.ask("SAVE")
        primary.ask("SET", "key1", "precious")
        wait_until(lambda: replica.ask("GET", "key1") == b"precious", 20, "the write")
        primary.kill()
        primary.start()
        wait_until(lambda: losses(replica) == {"kNewerDataDiscarded"}, 20, "the warning")
        self.assertTrue(is_kept(replica, b"precious"))

    def test_an_earlier_state_of_the_same_data_is_not_kept(self):
        primary = self.start(100, save="3600 1000000")
        replica = self.start()
        follow(replica, primary)
        replica.ask("SAVE")
        replica.kill()
        primary.ask("DEL", *(f"key{number}" for number in range(50)))
        self.again(primary)
        replica.start()
        follow(replica, primary)
        self.assertIn("full resync", (replica.log() + primary.log()).lower())
        self.assertEqual((replica.ask("DBSIZE"), copies(replica)), (50, []))

    def test_replaced_aof_is_kept(self):
        replica = self.start(100, "old", appendonly="yes")
        follow(replica, self.start(10, "new"))
        replica.wait_rewritten()
        name = next(each for each in copies(replica, "appendonly.aof") if each.endswith(".manifest")).removesuffix(".manifest")
        self.assertIn(f"'appendfilename {name}'", replica.log())
        for binary in (None, reference_binary()):
            self.assertEqual(self.keys_in(replica.folder, binary, appendonly="yes", appendfilename=name), 100)
        self.assertEqual(self.keys_in(replica.folder, appendonly="yes"), 10)

    def killed_before_the_base(self, **options):
        replica = self.start(100, "old", appendonly="yes", **options)
        replica.ask("CONFIG", "SET", "rdb-key-save-delay", "1000000")
        follow(replica, self.start(10, "new"))
        self.assertEqual(replica.ask("EXISTS", "new1"), 1)
        replica.kill()
        replica.start()
        return replica

    def test_crash_before_the_aof_rewrite_does_not_restore_pre_sync_data(self):
        replica = self.killed_before_the_base()
        self.assertEqual((replica.ask("DBSIZE"), replica.ask("EXISTS", "new1")), (10, 1), replica.log())
        replica.ask("SET", "more", "1")
        self.again(replica)
        self.assertEqual(replica.ask("DBSIZE"), 11)

    def test_rdb_saved_after_disabling_the_aof_is_loaded(self):
        for way in ("disabled", "swapdb"):
            replica = self.start(100, "old", appendonly="yes", repl_diskless_load=way)
            replica.ask("CONFIG", "SET", "rdb-key-save-delay", "1000000")
            follow(replica, self.start(10, "new"))
            for words in (["appendonly", "no"], ["rdb-key-save-delay", "0"]):
                replica.ask("CONFIG", "SET", *words)
            replica.ask("REPLICAOF", "NO", "ONE")
            self.fill(replica, 20, "more")
            replica.ask("SAVE")
            replica.kill()
            # Simulate all of these steps happening within one tick of the file timestamp clock.
            dump = (replica.folder / "dump.rdb").stat().st_mtime_ns
            os.utime(next(replica.folder.glob("appendonlydir/*.lock")), ns=(dump, dump))
            for _ in range(2):
                replica.start()
                self.assertEqual(replica.ask("DBSIZE"), 30, replica.log())
                replica.kill()

    def test_crash_after_diskless_load_restarts_empty_and_keeps_the_old_aof(self):
        replica = self.killed_before_the_base(repl_diskless_load="swapdb")
        self.assertEqual(replica.ask("DBSIZE"), 0)
        self.assertEqual(len([each for each in copies(replica, "appendonly.aof") if each.endswith(".manifest")]), 1)
        replica.ask("SET", "more", "1")
        self.again(replica)
        self.assertEqual(replica.ask("DBSIZE"), 1)


class UnloadedFiles(Kept):
    def told(self, first, then, prepare=lambda server: None):
        """Restarts a server with options under which it loads no data. Returns the log line that lists the ignored files."""
        server = self.start(100, **first)
        prepare(server)
        server.terminate()
        server.log_path.write_text("")
        for name in first:
            server.options.pop(name.replace("_", "-"))
        self.again(server, **then)
        self.assertEqual(server.ask("DBSIZE"), 0)
        return next((line for line in server.log().splitlines() if "Starting with an empty dataset" in line), "")

    def test_empty_start_logs_the_ignored_data_files(self):
        on = {"appendonly": "yes"}
        self.assertIn("appendonlydir/appendonly.aof.manifest", self.told(on, {}))
        self.assertIn("appendonlydir/appendonly.aof.manifest", self.told(on, on | {"appendfilename": "redis.aof"}))
        self.assertIn("appendonlydir/appendonly.aof.manifest", self.told(on, on | {"appenddirname": "aof"}))
        self.assertIn("dump.rdb", self.told({}, {"dbfilename": "redis.rdb"}, lambda server: server.ask("SAVE")))

    def test_rdb_backup_next_to_an_empty_aof_is_logged_and_kept(self):
        backup = self.start(100)
        backup.ask("SAVE")
        server = self.start(appendonly="yes")
        server.terminate()
        shutil.copy(backup.folder / "dump.rdb", server.folder)
        server.start()
        self.assertIn("dump.rdb", next(line for line in server.log().splitlines() if "Starting with an empty dataset" in line))
        server.ask("SAVE")
        self.assertEqual(len(copies(server)), 1)

    def test_rdb_backup_next_to_a_nonempty_aof_is_logged(self):
        told = "with the AOF off, but with 'appendonly yes'"
        backup = self.start(100)
        backup.ask("SAVE")
        server = self.start(5, appendonly="yes")
        for stop in (lambda: server.ask("SAVE"), lambda: None):
            stop()
            self.again(server)
            self.assertNotIn(told, server.log())
        server.terminate()
        shutil.copy(backup.folder / "dump.rdb", server.folder)
        server.start()
        self.assertEqual(server.ask("DBSIZE"), 5)
        self.assertIn(f"{server.folder}/dump.rdb was not loaded. It was copied here", server.log())
        self.assertIn(told, server.log())
        # Following the advice in the log line loads the backup.
        server.kill()
        shutil.rmtree(server.folder / "appendonlydir")
        server.start()
        self.assertEqual(server.ask("DBSIZE"), 100)

    def test_unloaded_aof_is_kept_when_a_new_one_is_created(self):
        for words in (["CONFIG", "SET", "appendonly", "yes"], ["BGREWRITEAOF"]):
            server = self.start(100, appendonly="yes")
            self.again(server, appendonly="no")
            server.ask("SET", "key", "value")
            server.ask(*words)
            wait_until(lambda found=server: "AOF rewrite finished successfully" in found.log(), 30, "the AOF rewrite")
            name = next(each for each in copies(server, "appendonly.aof") if each.endswith(".manifest")).removesuffix(".manifest")
            self.assertEqual(self.keys_in(server.folder, appendonly="yes", appendfilename=name), 100)
            self.assertEqual(self.keys_in(server.folder, appendonly="yes"), 1)

    def test_data_files_without_keys_are_ignored_without_a_warning(self):
        server = self.start(appendonly="yes")
        server.ask("SAVE")
        self.again(server, appendonly="no", dbfilename="other.rdb")
        self.assertNotIn("Starting with an empty dataset", server.log())


class ReplacedPrimary(Kept):
    def restart_replaced(self, **options):
        """Returns a primary that has restarted after a failover, and its successor, which has more keys."""
        old, new = self.start(1, **options), self.start()
        follow(new, old)
        new.ask("REPLICAOF", "NO", "ONE")
        self.fill(old, 1, "unreplicated").ask("SAVE")
        self.assertEqual("1", self.again(old).info()["keeps_copy_if_demoted"])
        return old, self.fill(new, 10)

    def test_its_writes_since_the_restart_are_kept(self):
        for options in ({}, {"appendonly": "yes", "repl_diskless_load": "swapdb"}):
            old, new = self.restart_replaced(**options)
            follow(self.fill(old, 1, "after the restart"), new)
            copy = old.info()["kept_copy"]
            self.assertRegex(old.log(), f"writes may be lost.*{copy}")
            self.assertIn(copy, findings(old)["kNewerDataDiscarded"]["text"])
            self.assertTrue(is_kept(old, b"after the restart"))

    def test_it_responds_while_it_writes_the_copy(self):
        old, new = self.restart_replaced()
        old.ask("CONFIG", "SET", "rdb-key-save-delay", 600_000_000)
        self.fill(old, 1, "after the restart").ask("REPLICAOF", new.host, new.port)
        wait_until(lambda: old.info()["rdb_bgsave_in_progress"] == "1", 30, "the save to start")
        self.assertEqual(3, old.ask("DBSIZE"))
        old.ask("CONFIG", "SET", "save", "3600 1")
        self.assertEqual(3, self.again(old).ask("DBSIZE"), "a shutdown must not complete the sync")

    def test_what_it_had_not_replicated_at_a_clean_stop_is_no_tail(self):
        old, new = self.restart_replaced(save="3600 1")
        follow(old, new)
        self.assertEqual({"kNewerDataDiscarded"}, losses(old))
        self.assertTrue(is_kept(old, b"unreplicated"))

    def test_messages_after_a_restart_are_not_lost_writes(self):
        old, new, replica = self.start(1, save="3600 1"), self.start(), self.start()
        follow(new, old)
        follow(replica, old)
        new.ask("REPLICAOF", "NO", "ONE")
        self.again(old)
        wait_until(lambda: old.info()["sync_partial_ok"] == "1", 20, "the replica to reconnect")
        old.ask("PUBLISH", "__sentinel__:hello", "message")
        wait_until(lambda: "cmdstat_publish" in replica.info("commandstats"), 20, "the message")
        for server in replica, old:
            follow(server, new)
            self.assertEqual(([], set()), (copies(server), losses(server)))

    def test_a_replica_that_has_copied_it_keeps_a_copy_only_after_a_write(self):
        for writes, is_demoted in (0, False), (0, True), (1, False):
            with self.subTest(writes=writes, is_demoted=is_demoted):
                old, new, late = self.start(3, save="3600 1"), self.start(), self.start()
                follow(new, old)
                new.ask("REPLICAOF", "NO", "ONE")
                self.fill(self.again(old), writes, "late").ask("PUBLISH", "__sentinel__:hello", "message")
                for server in old, new:
                    server.ask("CONFIG", "SET", "repl-diskless-sync-delay", 600)
                late.ask("REPLICAOF", old.host, old.port)
                wait_until(lambda: old.info()["connected_slaves"] == "1", 20, "the sync request")
                if is_demoted:
                    old.ask("REPLICAOF", new.host, new.port)
                old.ask("CONFIG", "SET", "repl-diskless-sync-delay", 0)
                wait_link_up(late)
                late.ask("REPLICAOF", new.host, new.port)
                self.fill(new, 5).ask("CONFIG", "SET", "repl-diskless-sync-delay", 0)
                wait_link_up(late)
                self.assertEqual(writes, len(copies(late)))

    def test_a_later_failover_keeps_no_copy(self):
        old, new = self.restart_replaced()
        follow(new, old)
        new.ask("REPLICAOF", "NO", "ONE")
        follow(self.fill(old, 3), self.fill(new, 10))
        self.assertEqual([], copies(old))


class Tails(Kept):
    def fail_over(self, old):
        new = self.start()
        follow(new, old)
        new.ask("REPLICAOF", "NO", "ONE")
        self.fill(old, 1, "unreplicated")
        return new

    def test_a_tail_is_kept_only_if_a_file_has_it_and_raises_no_alert(self):
        for file in ("aof", "rdb", None):
            with self.subTest(file):
                old = self.start(3, appendonly="yes" if file == "aof" else "no")
                new = self.fail_over(old)
                if file == "rdb":
                    old.ask("SAVE")
                if file == "aof":
                    [aof] = old.folder.glob("appendonlydir/*.incr.aof")
                    wait_until(lambda aof=aof: b"#SKEIN" in aof.read_bytes().partition(b"unreplicated")[2], 20, "the AOF to record its offset")
                if file:
                    old.kill()
                    old.start()
                follow(old, new)
                self.assertEqual(({"kTailDiscarded"}, "notice"), (losses(old), findings(old)["kTailDiscarded"]["severity"]))
                self.assertEqual(bool(file), is_kept(old, b"unreplicated", "-tail"))
                found = old.info()
                self.assertEqual(("0", "0", file and "1"), (found["rdb_saves"], found["kept_copies"], found.get("kept_tails")))

    def test_writes_without_a_history_are_a_tail_unless_a_replica_has_loaded_them(self):
        new = self.start(10)
        for restart in (None, "as a primary", "as a replica"):
            with self.subTest(restart):
                old = self.start(3, "unreplicated", appendonly="yes")
                if restart:
                    old.kill()
                    old.options["replicaof"] = [new.host, new.port] if restart == "as a replica" else None
                    old.start()
                follow(old, new)
                is_tail = restart != "as a replica"
                self.assertEqual(({"kTailDiscarded"} if is_tail else set(), is_tail), (losses(old), is_kept(old, b"unreplicated", "-tail")))

    def start_on_small_volume(self, megabytes):
        """The server has saved 1 MB."""
        mount = f'mkdir v && mount -t tmpfs -o size={int(megabytes * 1024)}k none v && exec "$@" --dir "$PWD/v"'
        if subprocess.run(["unshare", "-m", "true"], capture_output=True, check=False).returncode:
            self.skipTest("mounting a small volume needs root")
        server = self.start(prefix=["unshare", "-m", "sh", "-c", mount, "sh"], rdbcompression="no", save="3600 1000", shutdown_on_sigterm="nosave")
        server.ask("SET", "large", os.urandom(1 << 20))
        server.ask("SAVE")
        return server

    def test_a_tail_gives_way_when_space_is_short(self):
        for megabytes, tails in (2.5, None), (5.5, "1"):
            old = self.start_on_small_volume(megabytes)
            new = self.fail_over(old)
            old.ask("SAVE")
            follow(old, new)
            self.assertEqual(({"kTailDiscarded"}, tails), (losses(old), old.info().get("kept_tails")))
            old.ask("SAVE")
        new.ask("SET", "more", os.urandom(1 << 20))
        wait_until(lambda: old.ask("EXISTS", "more"), 20, "the write")
        old.ask("SAVE")
        wait_until(lambda: "kept_tails" not in old.info(), 20, "the copy to be deleted")

    def test_a_last_copy_stays_on_a_full_disk_and_the_replica_keeps_running(self):
        replica, primary = self.fill(self.start_on_small_volume(2.5), 1), self.start()
        replica.ask("SAVE")
        primary.ask("SET", "other", os.urandom(1 << 20))
        follow(replica, primary)
        self.background(replica)
        self.fill(primary, 3)
        wait_until(lambda: replica.ask("DBSIZE") == 4, 20, "the writes")
        self.assertIn("kDiskFull", findings(replica))
        os.unlink(f"/proc/{replica.pid}/root{replica.info()['kept_copy']}")
        self.background(replica)
        self.assertEqual("ok", replica.info()["rdb_last_bgsave_status"])


class PlacedFiles(Kept):
    def restore_after_flush(self, name, **options):
        """Returns a primary that has restarted from a backup, and its former replica, which is empty."""
        old, new = self.start(3, "precious", save="3600 1000", **options), self.start()
        follow(new, old)
        old.ask("SAVE")
        (shutil.copy if name == "dump.rdb" else shutil.copytree)(old.folder / name, old.folder / "backup")
        old.ask("FLUSHALL")
        wait_until(lambda: new.ask("DBSIZE") == 0, 20, "the flush")
        new.ask("REPLICAOF", "NO", "ONE")
        old.terminate()
        shutil.rmtree(old.folder / "appendonlydir", ignore_errors=True)
        (old.folder / "backup").rename(old.folder / name)
        return old, new

    def test_no_kind_of_sync_loses_a_backup(self):
        for name, appendonly in ("dump.rdb", "no"), ("dump.rdb", "yes"), ("appendonlydir", "yes"):
            for as_replica in (False, True):
                with self.subTest(name, appendonly=appendonly, as_replica=as_replica):
                    old, new = self.restore_after_flush(name, appendonly=appendonly)
                    if as_replica:
                        old.options["replicaof"] = [new.host, new.port]
                        old.start()
                    else:
                        follow(self.again(old.start()), new)
                    wait_until(lambda old=old: old.ask("DBSIZE") == 0, 20, "the sync")
                    self.assertIn("To finish the restore", old.log())
                    self.assertEqual({"kRestoreOverridden"}, losses(self.again(old)))
                    self.assertTrue(is_kept(old, b"precious", "-placed"))

    def test_removing_the_aof_places_the_servers_own_dump(self):
        old, new = self.start(3, "precious", save="", appendonly="yes"), self.start()
        follow(new, old)
        old.ask("SAVE")
        old.ask("FLUSHALL")
        wait_until(lambda: new.ask("DBSIZE") == 0, 20, "the flush")
        new.ask("REPLICAOF", "NO", "ONE")
        old.terminate()
        shutil.rmtree(old.folder / "appendonlydir")
        follow(old.start(), new)
        self.assertTrue(is_kept(old, b"precious", "-placed"))

    def test_a_restore_that_has_reached_a_replica_is_finished(self):
        old, new = self.restore_after_flush("dump.rdb")
        follow(new, old.start())
        old.ask("CONFIG", "SET", "shutdown-on-sigterm", "nosave")
        old.terminate()
        new.ask("REPLICAOF", "NO", "ONE")
        follow(old.start(), new)
        self.assertEqual((3, [], set()), (old.ask("DBSIZE"), copies(old), losses(old)))


if __name__ == "__main__":
    unittest.main()
