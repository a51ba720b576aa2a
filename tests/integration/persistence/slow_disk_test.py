"""Tests the AOF on a disk where a slow fsync blocks concurrent writes."""

import contextlib
import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from append_only_test import Counter, kill_written  # noqa: E402
from testbed import Server, wait_until  # noqa: E402
from testbed.replication import follow  # noqa: E402
from testbed.resp import request_bytes  # noqa: E402

RECORDER = os.environ.get("SKEIN_DISK_RECORDER")


@unittest.skipUnless(RECORDER, "needs the recorder that the build makes")
class SlowDiskTest(unittest.TestCase):
    def server(self, policy, sync_seconds, rename_seconds=0, waits=True, appendonly="yes"):
        words = ["env", f"LD_PRELOAD={RECORDER}", f"DISK_SYNC_MICROS={int(sync_seconds * 1e6)}",
                 f"DISK_RENAME_MICROS={int(rename_seconds * 1e6)}"] + ["DISK_WRITES_WAIT=1"] * waits
        server = Server(prefix=words, appendonly=appendonly, appendfsync=policy, enable_debug_command="yes").start()
        self.addCleanup(server.stop)
        return server

    def primary(self, key):
        server = Server(repl_diskless_sync_delay=0).start()
        self.addCleanup(server.stop)
        server.ask("SET", key, "1")
        return server

    def test_a_full_sync_while_a_rewrite_waits_for_the_disk(self):
        first, second = self.primary("old"), self.primary("new")
        replica = self.server("everysec", 1, waits=False)

        def is_aof_idle():
            found = replica.info("persistence")
            return [found[f"aof_{name}"] for name in ("rewrite_in_progress", "rewrite_scheduled", "pending_bio_fsync")] == ["0"] * 3
        follow(replica, first)
        wait_until(is_aof_idle, 30, "the first AOF rewrite")
        first.ask("SET", "more", "1")
        wait_until(lambda: self.aof_state(replica)[0], 30, "an fsync to start")
        replica.ask("BGREWRITEAOF")
        follow(replica, second)
        wait_until(is_aof_idle, 30, "the AOF rewrite after the second full sync")
        replica.ask("REPLICAOF", "NO", "ONE")
        replica.ask("SET", "acknowledged", "1")
        kill_written(replica)
        replica.prefix = []
        replica.start()
        wait_until(lambda: replica.ask("EXISTS", "new", "acknowledged") == 2, 30, "the acknowledged writes to be loaded")

    def test_rewrite_waiting_for_fsync_is_reported_as_in_progress(self):
        server = self.server("everysec", 1, waits=False)
        server.ask("SET", "key", "1")
        wait_until(lambda: self.aof_state(server)[0], 30, "an fsync to start")
        server.ask("BGREWRITEAOF")
        wait_until(lambda: server.info("persistence")["aof_rewrite_in_progress"] == "0", 60, "the rewrite to finish")
        self.assertEqual("1", server.info("persistence")["aof_rewrites"])

    def test_full_sync_while_the_previous_base_file_is_being_renamed(self):
        first, second = self.primary("old"), self.primary("new")
        for number in range(1000):
            second.ask("SET", f"new{number}", "1")
        replica = self.server("everysec", 0, rename_seconds=1)
        follow(replica, first)
        wait_until(lambda: "AOF rewrite terminated with success" in replica.log(), 30, "the first AOF rewrite")
        replica.ask("CONFIG", "SET", "rdb-key-save-delay", "20000")
        follow(replica, second)
        wait_until(lambda: replica.log().count("append only file rewriting started") == 2, 30, "the second rewrite to start")
        replica.ask("REPLICAOF", "NO", "ONE")
        replica.terminate()
        replica.prefix = []
        replica.start()
        self.assertEqual(replica.ask("DBSIZE"), 1001)

    def test_transaction_that_reads_only_durable_data_does_not_wait(self):
        server = self.server("always", 1)
        server.ask("SET", "old", "1")
        with server.connect() as writer, server.connect() as reader, server.connect() as other:
            writer.send(request_bytes("SET", "new", "1"))
            wait_until(lambda: self.aof_state(server)[1] > 0, 10, "the write to enter the AOF buffer")
            other.send(b"".join(request_bytes(*words) for words in (["MULTI"], ["GET", "new"], ["EXEC"])))
            reader.ask("MULTI")
            reader.ask("GET", "old")
            self.assertEqual(reader.ask("EXEC"), [("$", b"1")])
            self.assertGreater(self.aof_state(server)[1], 0)
            self.assertEqual([other.read_reply() for _ in range(3)][2], b"*1\r\n$1\r\n1\r\n")
            self.assertEqual(self.aof_state(server)[1], 0, "a transaction that reads the new key must wait for the fsync")

    def aof_state(self, server):
        found = server.info("persistence")
        return found["aof_pending_bio_fsync"] == "1", int(found["aof_buffer_length"])

    def test_replies_are_sent_while_fsync_blocks_aof_writes(self):
        self.assert_replies_during_fsync(self.server("everysec", 1))

    def test_replies_are_sent_during_the_fsync_that_starts_a_rewrite(self):
        server = self.server("no", 1)
        server.ask("SET", "key", "value")
        server.ask("BGREWRITEAOF")
        self.assert_replies_during_fsync(server)

    def assert_replies_during_fsync(self, server):
        writer = Counter(server, "writer", 1)
        writer.start()

        def replies_continue():
            """Returns whether the writer still gets replies while its writes accumulate in the AOF buffer."""
            acknowledged = writer.acknowledged
            return self.aof_state(server)[1] > 10_000 and writer.acknowledged > acknowledged
        wait_until(replies_continue, 30, "replies during an fsync")
        self.assertGreater(int(server.info("persistence")["aof_slow_syncs"]), 0)
        wait_until(lambda: self.aof_state(server)[1] < 1000, 30, "the AOF buffer to drain")
        server.kill()
        writer.join()

    def test_large_reply_waiting_for_fsync_is_unaffected_by_later_writes(self):
        server = self.server("always", 0.5, waits=False)
        size = 100_000
        with contextlib.ExitStack() as stack:
            writer, reader, other, quiet = (stack.enter_context(server.connect(timeout=30)) for _ in range(4))
            writer.ask("SET", "large", b"a" * size)
            for client, requests in (
                    (writer, [["SETRANGE", "large", "0", "b"]]),
                    (reader, [["GET", "large"]]),
                    (other, [["SETRANGE", "large", "50000", "X" * 1000], ["DEL", "large"], ["SET", "more", "z" * size]])):
                client.send(b"".join(request_bytes(*words) for words in requests))
                quiet.ask("PING")  # The server answers this after it has processed the requests above.
            shown = reader.read_reply()
            self.assertTrue(shown == b"$%d\r\nb%s\r\n" % (size, b"a" * (size - 1)), "GET must return the value that it read")
        server.kill()

    def test_replies_pause_when_fsync_takes_longer_than_two_seconds(self):
        server = self.server("everysec", 6)
        writer = Counter(server, "writer", 1)
        writer.start()

        def replies_are_paused():
            """An unblocked writer would get hundreds of replies during these 200 INFO calls."""
            acknowledged = writer.acknowledged
            looks = [self.aof_state(server) for _ in range(200)]
            return all(syncs and waiting > 10_000 for syncs, waiting in looks) and writer.acknowledged == acknowledged
        wait_until(replies_are_paused, 30, "replies to pause")
        acknowledged = writer.acknowledged
        wait_until(lambda: writer.acknowledged > acknowledged, 30, "replies to resume after the fsync")
        server.kill()
        writer.join()

    def test_hung_disk_does_not_block_clients_or_shutdown_nosave_forever(self):
        server = self.server("always", 300)
        with server.connect(timeout=60) as client, server.connect(timeout=60) as other:
            client.send(request_bytes("SET", "key", "1"))
            self.assertEqual(client.read_until_closed(), b"")
            self.assertIn(b"-MISCONF Errors writing to the AOF file: the disk has not answered", other.request("SET", "key", "2"))
            self.assertEqual(other.ask("DBSIZE"), 1)
            other.send(request_bytes("SHUTDOWN", "NOSAVE"))
            self.assertEqual(other.read_until_closed(), b"")
        self.assertEqual(server.wait(20), 0)

    def test_replica_with_a_hung_disk_exits_instead_of_buffering_forever(self):
        primary = self.primary("key")
        replica = self.server("everysec", 20, appendonly="no")
        follow(replica, primary)
        replica.ask("CONFIG", "SET", "appendonly", "yes")
        wait_until(lambda: "rewrite finished successfully" in replica.log(), 60, "the first AOF rewrite")
        for number in range(8):
            primary.ask("SET", f"large:{number}", os.urandom(10_000_000))
        wait_until(lambda: primary.ask("SET", "more", "1") and not replica.running(), 60, "the replica to exit")
        self.assertEqual(replica.wait(), 1)
        self.assertIn("cannot persist its primary's writes: the disk has not answered", replica.log())

    def test_shutdown_waits_until_acknowledged_writes_are_in_the_aof(self):
        server = self.server("everysec", 12)
        with server.connect(timeout=60) as client:
            number = 0
            while client.request("SET", f"key:{number}", "1") == b"+OK\r\n":
                number += 1
            self.assertEqual(client.ask("GET", f"key:{number - 1}"), b"1")
        self.assertGreater(int(server.info("persistence")["aof_unwritten_acknowledged_bytes"]), 0)
        self.assertEqual(server.terminate(100), 0)
        server.prefix = []
        server.start()
        self.assertEqual(server.ask("DBSIZE"), number)


if __name__ == "__main__":
    unittest.main()
