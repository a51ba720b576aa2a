#!/usr/bin/python3
"""Tests that a standalone primary that has crashed recovers the later writes of its replicas."""

import os
import re
import shutil
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, deep, free_port, reference_binary, wait_until  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.releases import PREVIOUS  # noqa: E402
from testbed.replication import OPTIONS, syncs, wait_caught_up, wait_link_down, wait_same_data  # noqa: E402
from testbed.tls import tls_server  # noqa: E402

SAVES = {"save": "3600 1000000"}
AOF = {"appendonly": "yes"}
WAITS = "was not shut down cleanly"
COPIES = "Copying its dataset"


def state(server):
    return server.info("persistence").get("crash_recovery")


def wait_serving(server):
    wait_until(lambda: server.info("persistence")["loading"] == "0", 30, "the recovery to end")


def copies(server):
    return list(server.folder.rglob("*.kept-*"))


class Pair(unittest.TestCase):
    def start(self, make=Server, **options):
        server = make(**(OPTIONS | options))
        self.addCleanup(server.stop)
        return server.start()

    def replica_of(self, primary, **options):
        replica = self.start(replicaof=[primary.host, primary.port], **options)
        wait_caught_up(primary, replica)
        return replica

    def pair(self, **options):
        primary = self.start(**options)
        return primary, self.replica_of(primary)

    def write(self, primary, prefix, *replicas, count=10):
        """Writes keys, and waits until these replicas have them."""
        primary.ask("MSET", *(word for number in range(count) for word in (f"{prefix}{number}", os.urandom(1000))))
        wait_caught_up(primary, *replicas)

    def crash(self, primary):
        primary.kill()
        wait_serving(primary.launch())

    def assert_keys(self, count, primary, *replicas):
        wait_same_data(primary, *replicas)
        self.assertEqual(count, primary.ask("DBSIZE"))

    def crash_into_slow_copy(self, primary, replica):
        """The copy takes minutes, until rdb-key-save-delay is reset and the copy is started again."""
        replica.ask("CONFIG", "SET", "rdb-key-save-delay", 20_000_000)
        primary.kill()
        primary.launch()
        wait_until(lambda: state(primary) == "copying", 20, "the copy")
        wait_until(lambda: replica.info("persistence")["rdb_bgsave_in_progress"] == "1", 20, "the snapshot")
        replica.ask("CONFIG", "SET", "rdb-key-save-delay", 0)


class Recovers(Pair):
    def test_without_a_snapshot_and_again_after_each_kind_of_save(self):
        primary = self.start(repl_diskless_load="swapdb", **SAVES)
        replica = self.replica_of(primary)
        below = self.replica_of(replica)
        primary.ask("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('one', function() return 1 end)")
        # This is more than the replica buffers at once.
        self.write(primary, "first", replica, below, count=3000)
        self.crash(primary)
        self.assertEqual(1, primary.ask("FCALL", "one", 0))
        self.write(primary, "after the copy", replica, below)
        self.crash(primary)
        primary.ask("SAVE")
        primary.ask("RENAME", "first0", "renamed")
        wait_caught_up(primary, replica, below)
        self.crash(primary)
        self.write(primary, "last", replica, below)
        self.assertEqual([3020] * 3, [each.ask("DBSIZE") for each in (primary, replica, below)])
        self.assertEqual(1, len({each.ask("DEBUG", "DIGEST") for each in (primary, replica, below)}))
        self.assertEqual(0, syncs(primary)[0], "the replica continues without a full sync")
        self.assertEqual([], copies(primary) + copies(replica) + copies(below))

    def test_from_a_snapshot_that_predates_the_replica_and_in_the_right_database(self):
        primary = self.start(**SAVES)
        self.write(primary, "old")
        primary.ask("SAVE")
        replica = self.replica_of(primary)
        with primary.connect() as client:
            client.ask("SELECT", 5)
            client.ask("SET", "other", 1, "EX", 100000)
        wait_caught_up(primary, replica)
        self.crash(primary)
        self.write(primary, "new", replica)
        self.assert_keys(20, primary, replica)
        self.assertIn("db5", primary.info("keyspace"))
        self.assertEqual([], copies(primary) + copies(replica))

    def test_a_complete_aof_needs_no_copy(self):
        primary, replica = self.pair(**AOF)
        self.write(primary, "key", replica)
        wait_until(lambda: primary.ask("WAITAOF", 1, 0, 0) and primary.info()["aof_buffer_length"] == "0")
        self.crash(primary)
        self.assert_keys(10, primary, replica)
        self.assertNotIn(COPIES, primary.log())

    def test_an_aof_that_has_lost_its_end(self):
        for policy in ("everysec", "always"):
            with self.subTest(policy):
                primary, replica = self.pair(appendfsync=policy, **AOF)
                self.write(primary, "synced", replica)
                last = max(primary.folder.rglob("*.incr.aof"))
                wait_until(lambda last=last: re.search(rb"synced9.*#SKEIN:\d", last.read_bytes(), re.DOTALL), 20, "a checksum record")
                size = last.stat().st_size
                self.write(primary, "lost", replica)
                primary.kill()
                os.truncate(last, size)
                wait_serving(primary.launch())
                if policy == "everysec":
                    primary.wait_rewritten()
                primary.ask("SET", "only in the new AOF", 1)
                self.assert_keys(21, primary, replica)
                replica.kill()
                self.crash(primary)
                self.assertEqual(21, primary.ask("DBSIZE"))

    def test_from_the_replica_that_has_most(self):
        primary, behind = self.pair(**SAVES)
        ahead = self.replica_of(primary)
        self.write(primary, "both", behind, ahead)
        behind.ask("CONFIG", "SET", "masterauth", "wrong", "masteruser", "nobody")
        behind.ask("CLIENT", "KILL", "TYPE", "master")
        wait_link_down(behind)
        self.write(primary, "one", ahead)
        primary.kill()
        ahead.signal(signal.SIGSTOP)
        behind.ask("CONFIG", "SET", "masterauth", "", "masteruser", "")
        primary.launch()
        wait_until(lambda: "-LOADING" in behind.log(), 20, "the offer of the replica that is behind")
        ahead.signal(signal.SIGCONT)
        wait_serving(primary)
        self.assert_keys(20, primary, behind, ahead)
        self.assertEqual(1, primary.log().count(COPIES))

    def test_with_a_group_name_outside_a_group(self):
        primary, replica = self.pair(group_name="main", group_discovery_port=0, cluster_port=free_port(), **SAVES)
        self.write(primary, "key", replica)
        self.crash(primary)
        self.assert_keys(10, primary, replica)

    def test_the_files_are_kept_if_the_replica_has_fewer_keys(self):
        for options in (SAVES, AOF | {"appendfsync": "always"}):
            with self.subTest(options):
                primary, replica = self.pair(**options)
                self.write(primary, "precious", replica)
                primary.ask("SAVE")
                sizes = {file: file.stat().st_size for file in primary.folder.rglob("*.incr.aof")}
                primary.ask("FLUSHDB")
                wait_caught_up(primary, replica)
                primary.kill()
                for file, size in sizes.items():
                    os.truncate(file, size)
                wait_serving(primary.launch())
                self.assert_keys(0, primary, replica)
                self.assertIn("has only 0 keys", findings(primary)["kNewerDataDiscarded"]["text"])
                self.assertIn("To return to it", primary.log())
                self.assertTrue(any(b"precious9" in file.read_bytes() for file in copies(primary)))

    def test_with_tls_and_a_replication_user(self):
        options = {"make": tls_server, "password": "secret", "tls_replication": "yes"}
        primary = self.start(user=["copier", "on", ">pass", "+psync", "+replconf", "+ping"], **options, **SAVES)
        replica = self.replica_of(primary, masteruser="copier", masterauth="pass", **options)
        self.write(primary, "key", replica, count=2000)
        self.crash(primary)
        wait_caught_up(primary, replica)
        self.assertEqual(2000, primary.ask("DBSIZE"))


class Interrupted(Pair):
    def test_a_crash_or_a_shutdown_during_the_wait_or_the_copy(self):
        primary, replica = self.pair(**SAVES)
        self.write(primary, "key", replica)
        replica.signal(signal.SIGSTOP)
        for stop in (primary.kill, primary.kill, primary.terminate):
            stop()
            primary.launch()
            wait_until(lambda: state(primary) == "waiting-for-replicas", 20, "the wait")
        replica.signal(signal.SIGCONT)
        self.crash_into_slow_copy(primary, replica)
        with primary.connect() as client:
            for command in (["GET", "key1"], ["SET", "key1", 1], ["REPLICAOF", "NO", "ONE"], ["PSYNC", "?", -1]):
                self.assertTrue(client.request(*command).startswith(b"-LOADING"), command)
            self.assertTrue(client.request("REPLCONF", "recovery-data", "REDIS").startswith(b"-ERR"))
        self.assertIn(replica.address, findings(primary)["kLoading"]["text"])
        self.assertIsNotNone(replica.ask("GET", "key1"))
        with primary.connect() as client:
            client.send(b"SHUTDOWN\r\n")
            self.assertEqual(0, primary.wait())
        self.crash_into_slow_copy(primary, replica)
        self.crash(primary)
        self.assert_keys(10, primary, replica)

    def test_another_replica_is_copied_if_the_first_dies(self):
        primary, first = self.pair(**SAVES)
        second = self.replica_of(primary)
        self.write(primary, "key", first, second)
        second.signal(signal.SIGSTOP)
        self.crash_into_slow_copy(primary, first)
        second.signal(signal.SIGCONT)
        first.kill()
        wait_serving(primary)
        self.assert_keys(10, primary, second)

    @deep
    def test_the_primary_serves_if_its_replica_freezes_during_the_copy(self):
        primary, replica = self.pair(**SAVES)
        self.write(primary, "key", replica)
        self.crash_into_slow_copy(primary, replica)
        replica.signal(signal.SIGSTOP)
        wait_serving(primary)
        self.assertIn(f"Serving without the later writes of replica {replica.address}", primary.log())
        replica.signal(signal.SIGCONT)
        self.assert_keys(0, primary, replica)
        self.assertTrue(copies(replica))

    def test_a_late_replica_keeps_a_copy_and_other_clients_cannot_offer_data(self):
        primary = self.start(password="secret", user=["monitor", "on", ">pass", "+replconf"], **SAVES)
        replica = self.replica_of(primary, password="secret")
        self.write(primary, "key", replica)
        offer = ["REPLCONF", "recovery-offer", primary.info()["master_replid"] + ":99999:99999:0"]
        replica.signal(signal.SIGSTOP)
        primary.kill()
        primary.launch()
        wait_until(lambda: state(primary), 20, "the wait")
        with primary.connect() as client:
            client.ask("AUTH", "monitor", "pass")
            self.assertTrue(client.request(*offer).startswith(b"-NOPERM"))
            client.ask("RESET")
            self.assertTrue(client.request(*offer).startswith(b"-NOAUTH"))
        wait_serving(primary)
        self.assertIn("Serving without waiting any longer for 1 replica", primary.log())
        self.assertEqual(b"OK", primary.ask(*offer))
        replica.signal(signal.SIGCONT)
        self.assert_keys(0, primary, replica)
        self.assertIn("kNewerDataDiscarded", findings(replica))


class DoesNotRecover(Pair):
    def assert_restarts_with(self, count, primary, replica):
        primary.start()
        self.assertNotIn(WAITS, primary.log())
        self.assert_keys(count, primary, replica)

    def test_after_a_shutdown(self):
        primary, replica = self.pair(**SAVES)
        self.write(primary, "saved", replica)
        primary.terminate()
        self.assert_restarts_with(10, primary, replica)
        self.write(primary, "discarded", replica)
        with primary.connect() as client:
            client.send(b"SHUTDOWN NOSAVE\r\n")
            primary.wait()
        self.assert_restarts_with(10, primary, replica)

    def pair_with_backup(self):
        primary, replica = self.pair(**SAVES)
        self.write(primary, "saved", replica)
        primary.ask("SAVE")
        shutil.copy(primary.folder / "dump.rdb", primary.folder / "backup")
        return primary, replica

    def test_with_a_placed_file(self):
        primary, replica = self.pair_with_backup()
        self.write(primary, "discarded", replica)
        primary.ask("SAVE")
        primary.kill()
        shutil.move(primary.folder / "backup", primary.folder / "dump.rdb")
        self.assert_restarts_with(10, primary, replica)

    def test_with_a_copy_of_the_last_snapshot_until_the_next_crash(self):
        primary, replica = self.pair_with_backup()
        primary.ask("FLUSHDB")
        wait_caught_up(primary, replica)
        primary.kill()
        shutil.move(primary.folder / "backup", primary.folder / "dump.rdb")
        self.assert_restarts_with(10, primary, replica)
        self.write(primary, "later", replica)
        self.crash(primary)
        self.assert_keys(20, primary, replica)

    def test_after_the_aof_was_moved_away(self):
        primary, replica = self.pair(**AOF)
        self.write(primary, "saved", replica)
        primary.ask("SAVE")
        primary.ask("FLUSHDB")
        wait_caught_up(primary, replica)
        primary.kill()
        shutil.move(primary.folder / "appendonlydir", primary.folder / "before")
        self.assert_restarts_with(10, primary, replica)

    def test_after_shutdown_nosave_during_the_recovery(self):
        primary, replica = self.pair(**SAVES)
        self.write(primary, "key", replica)
        self.crash_into_slow_copy(primary, replica)
        with primary.connect() as client:
            client.send(b"SHUTDOWN NOSAVE\r\n")
            primary.wait()
        primary.log_path.unlink()
        self.assert_restarts_with(0, primary, replica)

    def test_as_a_cache(self):
        primary, replica = self.pair()
        self.write(primary, "key", replica)
        primary.kill()
        self.assert_restarts_with(0, primary, replica)

    def test_from_redis_or_the_previous_release(self):
        for binary in filter(None, (reference_binary(), PREVIOUS)):
            with self.subTest(binary):
                primary = self.start(**SAVES)
                replica = self.replica_of(primary, binary=binary)
                self.write(primary, "key", replica)
                primary.kill()
                self.assert_restarts_with(0, primary, replica)

    def test_under_sentinel(self):
        primary, replica = self.pair(**SAVES)
        primary.ask("PUBLISH", "__sentinel__:hello", f"127.0.0.1,{replica.port},{'a' * 40},0,main,127.0.0.1,{primary.port},0")
        self.write(primary, "key", replica)
        primary.kill()
        self.assert_restarts_with(0, primary, replica)

    def test_from_a_writable_replica(self):
        primary = self.start(**SAVES)
        replica = self.replica_of(primary, replica_read_only="no")
        self.write(primary, "key", replica)
        replica.ask("SET", "local", 1)
        self.crash(primary)
        self.assert_keys(0, primary, replica)
        self.assertTrue(copies(replica))


if __name__ == "__main__":
    unittest.main()
