"""Tests replies and graceful shutdown when the disk is too full for AOF writes."""

import os
import resource
import select
import signal
import sys
import threading
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from append_only_test import answer, kill_written  # noqa: E402
from testbed import Server, beyond_redis, wait_until  # noqa: E402
from testbed.replication import follow, wait_caught_up  # noqa: E402
from testbed.resp import Closed, request_bytes  # noqa: E402

SMALL = 1000
LARGE = 20_000


class Writer(threading.Thread):
    """Writes unique keys until a write is refused or its connection is closed. Records the acknowledged keys."""

    def __init__(self, server, name):
        super().__init__(daemon=True)
        self.client = server.connect(timeout=60)
        self.name = name
        self.acknowledged = []
        self.last = None

    def run(self):
        for number in range(100_000):
            try:
                self.last = self.client.request("SET", f"{self.name}:{number}", os.urandom(SMALL))
            except Closed:
                self.last = b"closed"
            if self.last != b"+OK\r\n":
                break
            self.acknowledged.append(f"{self.name}:{number}")
        self.client.close()


class FullDiskTest(unittest.TestCase):
    def server(self, policy, **options):
        server = Server(appendonly="yes", appendfsync=policy, auto_aof_rewrite_percentage=0,
                        prefix=["sh", "-c", "trap '' XFSZ; exec \"$@\"", "sh"], **options)
        self.addCleanup(server.stop)
        return server.start()

    def limit_file_size(self, server, size=resource.RLIM_INFINITY):
        resource.prlimit(server.pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))

    def has_aof_write_error(self, server):
        return server.info("persistence")["aof_last_write_status"] == "err"

    def unwritten(self, server):
        return int(server.info("persistence")["aof_unwritten_acknowledged_bytes"])

    def start_with_full_disk(self, policy, has_room_for_base=False):
        """Returns a server that failed to append one write to its AOF, and the client that sent the write."""
        server = self.server(policy)
        self.populate(server, has_room_for_base)
        return server, self.fill_up(server)

    def start_with_unwritten_acknowledged_write(self):
        """Returns a promoted replica whose AOF lacks a write that its former primary has acknowledged."""
        primary = self.enterContext(Server(repl_diskless_sync_delay=0))
        server = self.server("everysec", replica_ignore_disk_write_errors="yes")
        follow(server, primary)
        server.wait_rewritten()
        self.populate(primary)
        wait_caught_up(primary, server)
        wait_until(lambda: server.info("persistence")["aof_buffer_length"] == "0", 10, "the AOF to be written")
        self.assertEqual(self.fill_up(server, primary).read_reply(), b"+OK\r\n")
        server.ask("REPLICAOF", "NO", "ONE")
        self.assertGreater(self.unwritten(server), LARGE)
        return server

    def populate(self, server, has_room_for_base=False):
        server.ask("MSET", "before", "1", "changed", "old")
        for number in range(100):
            server.ask("SET", "key" if has_room_for_base else f"key:{number}", os.urandom(SMALL))

    def fill_up(self, server, primary=None):
        """Limits the file size, sends a write that exceeds the limit, and returns the client that sent it."""
        self.limit_file_size(server, int(server.info("persistence")["aof_current_size"]) + 200)
        client = (primary or server).connect(timeout=60)
        self.addCleanup(client.close)
        client.send(request_bytes("SET", "changed", os.urandom(LARGE)))
        wait_until(lambda: self.has_aof_write_error(server), 20, "the disk to be full")
        return client

    def assert_recovers_with(self, server, *keys):
        """Lifts the file size limit, then checks that writes resume and that `keys` survive a crash."""
        self.limit_file_size(server)
        wait_until(lambda: answer(server, "SET", "again", "1") == b"+OK\r\n", 20, "writes to resume")
        self.assertEqual(self.unwritten(server), 0)
        kill_written(server)
        server.start()
        wait_until(lambda: server.info("persistence")["loading"] == "0", 60, "the data to be loaded")
        self.assertEqual(server.ask("EXISTS", "again", *keys), 1 + len(keys))

    @beyond_redis
    def test_a_kill_on_a_full_disk_loses_no_acknowledged_write(self):
        for policy in ("everysec", "no"):
            with self.subTest(policy):
                server = self.server(policy, loglevel="verbose")
                server.ask("SET", "before", "1")
                writers = [Writer(server, f"writer{number}") for number in range(40)]
                self.limit_file_size(server, 1_000_000)
                for writer in writers:
                    writer.start()
                for writer in writers:
                    writer.join(60)
                self.assertEqual({writer.last.split()[0] for writer in writers} - {b"-MISCONF"}, {b"closed"})
                self.assertEqual(server.ask("EXISTS", "before"), 1)
                if "Slow AOF fsync" in server.log():  # Replies may then precede their AOF writes.
                    self.assert_recovers_with(server)
                else:
                    self.assertEqual(self.unwritten(server), 0)
                server.kill()
                server.start()
                keys = [key for writer in writers for key in writer.acknowledged]
                wait_until(lambda: server.info("persistence")["loading"] == "0", 60, "the data to be loaded")
                self.assertEqual(server.ask("EXISTS", *keys), len(keys))

    @beyond_redis
    def test_waitaof_counts_no_server_before_its_first_aof_rewrite_finishes(self):
        primary, replica = (Server(repl_diskless_sync_delay=0).start() for _ in range(2))
        for server in (primary, replica):
            self.addCleanup(server.stop)
        with primary.connect() as client:
            client.ask("SET", "key", "1")
            follow(replica, primary)
            self.assertEqual(client.request("WAITAOF", 0, 1, 200), b"*2\r\n:0\r\n:0\r\n", "a replica without an AOF must not be counted")
            for server in (primary, replica):
                server.ask("CONFIG", "SET", "rdb-key-save-delay", 1_500_000, "appendonly", "yes")
            kept = client.ask("WAITAOF", 1, 1, 100)
            for server, (_, count) in zip((primary, replica), kept):
                self.assertTrue(count == 0 or "AOF rewrite finished" in server.log())
            self.assertEqual(client.request("WAITAOF", 1, 1, 0), b"*2\r\n:1\r\n:1\r\n")
            self.assertIn("AOF rewrite finished", primary.log())

    @beyond_redis
    def test_appendfsync_always_hides_the_failed_write_and_disconnects_the_writer(self):
        server, writer = self.start_with_full_disk("always")
        with server.connect() as other:
            self.assertEqual(other.ask("GET", "before"), b"1")
            self.assertIn(b"This command would read a change that is not in the AOF yet", other.request("GET", "changed"))
            self.assertTrue(other.request("SET", "new", "1").startswith(b"-MISCONF"))

            def transaction(*words):
                return [other.request(*each) for each in (["MULTI"], words, ["EXEC"])][-1]
            self.assertEqual(transaction("GET", "before"), b"*1\r\n$1\r\n1\r\n")
            self.assertTrue(transaction("GET", "changed").startswith(b"-EXECABORT"))
            self.assertTrue(transaction("SET", "new", "1").startswith(b"-EXECABORT"))
            self.assertEqual(other.request("PUBLISH", "channel", "message"), b":0\r\n")
            self.assertEqual(other.request("PING")[:8], b"-MISCONF")
        self.assertEqual(writer.read_until_closed(), b"")
        self.assertIn("executed but not acknowledged, and may not be durable", server.log())
        self.assertEqual(self.unwritten(server), 0)
        self.assert_recovers_with(server, "changed")

    @beyond_redis
    def test_key_that_expires_during_an_aof_error_reads_as_nil(self):
        server = self.server("always")
        server.ask("SET", "expires", "1", "PX", 1500)
        self.fill_up(server).close()
        wait_until(lambda: server.info("stats")["expired_keys"] == "1", 20, "the key to expire")
        self.assertEqual(answer(server, "GET", "expires"), b"$-1\r\n")

    @beyond_redis
    def test_everysec_serves_reads_and_holds_the_reply_until_the_disk_recovers(self):
        for first_policy in "always", "everysec":
            with self.subTest(first_policy):
                server, writer = self.start_with_full_disk(first_policy)
                server.ask("CONFIG", "SET", "appendfsync", "everysec")
                self.assertEqual(server.ask("STRLEN", "changed"), LARGE)
                self.assertEqual(select.select([writer.socket], [], [], 0)[0], [], "the write was acknowledged")
                self.limit_file_size(server)
                self.assertEqual(writer.read_reply(), b"+OK\r\n")
                self.assert_recovers_with(server, "changed")

    @beyond_redis
    def test_disabling_the_aof_releases_the_pending_reply(self):
        server, writer = self.start_with_full_disk("always")
        server.ask("CONFIG", "SET", "appendonly", "no")
        self.assertEqual(writer.read_reply(), b"+OK\r\n")
        self.assertEqual(writer.request("SET", "more", "1"), b"+OK\r\n")

    @beyond_redis
    def test_shutdown_is_refused_if_it_would_lose_acknowledged_writes(self):
        server = self.start_with_unwritten_acknowledged_write()
        writer = self.enterContext(server.connect())
        reply = answer(server, "SHUTDOWN")
        self.assertRegex(reply, rb"-ERR Errors trying to SHUTDOWN. Check logs. .*File too large.* lacks \d+ bytes .*NOSAVE")
        for number in range(2, 5):
            server.signal((signal.SIGTERM, signal.SIGINT)[number % 2])
            wait_until(lambda number=number: server.log().count(", can't exit") == number, 20, "the signal to be refused")
            # The server logs the refusal before it finishes cancelling the shutdown. Wait for a reply so that the next signal starts a new
            # shutdown instead of counting as a repeated signal.
            self.assertEqual(writer.request("STRLEN", "changed"), b":%d\r\n" % LARGE)
        self.limit_file_size(server)
        self.assertEqual(server.terminate(), 0)
        server.start()
        self.assertEqual(server.ask("STRLEN", "changed"), LARGE)

    @beyond_redis
    def test_shutdown_succeeds_if_forced_or_no_acknowledged_write_is_lost(self):
        for name, policy, words, kept in (("a new base file fits", "everysec", [], LARGE),
                                          ("the write was not acknowledged", "always", [], 3),
                                          ("nor was it with everysec", "everysec", [], 3),
                                          ("NOSAVE was given", None, ["NOSAVE"], 3),
                                          ("forced", None, ["FORCE"], 3)):
            with self.subTest(name):
                if policy:
                    server, _ = self.start_with_full_disk(policy, has_room_for_base=kept == LARGE)
                else:
                    server = self.start_with_unwritten_acknowledged_write()
                with server.connect() as client:
                    client.send(request_bytes("SHUTDOWN", *words))
                    self.assertEqual(client.read_until_closed(), b"")
                self.assertEqual(server.wait(), 0, server.log())
                server.start()
                self.assertEqual(server.ask("STRLEN", "changed"), kept)

    @beyond_redis
    def test_replica_shuts_down_despite_an_aof_write_error(self):
        primary = Server(repl_diskless_sync_delay=0).start()
        self.addCleanup(primary.stop)
        replica = self.server("everysec", replica_ignore_disk_write_errors="yes")
        follow(replica, primary)
        replica.wait_rewritten()
        self.limit_file_size(replica, 10)
        primary.ask("SET", "key", "1")
        wait_caught_up(primary, replica)
        wait_until(lambda: self.has_aof_write_error(replica), 20, "the disk to be full")
        self.assertEqual(replica.terminate(), 0)


if __name__ == "__main__":
    unittest.main()
