#!/usr/bin/python3
"""Checks that a group's members stay in sync under heavy load, and can resync partially from each other."""

import os
import sys
import threading
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import request_bytes, wait_until  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.sync import pause, resume, wait_finding, wait_info  # noqa: E402

MEGABYTE = b"x" * (1 << 20)


class WriteWindow(unittest.TestCase):
    def start(self, **options):
        self.group = self.enterContext(Group(save="", repl_ping_replica_period=3600, repl_timeout=7200, **options))
        self.primary = self.group.primary

    def test_a_flood_of_messages_waits_for_the_replicas(self):
        self.start(client_output_buffer_limit="replica 2mb 0 0")
        pause(*self.group.replicas)  # Without their votes, the primary cannot remove them.
        self.assertEqual(0, self.primary.ask("PUBLISH", "news", "A single message does not wait"))
        publisher = self.enterContext(self.primary.connect())
        sender = threading.Thread(target=publisher.send, args=(request_bytes("PUBLISH", "news", "x" * 1000) * 30_000,), daemon=True)
        sender.start()
        wait_info(self.primary, sync_throttled_clients=1)
        self.assertLess(int(self.primary.info()["sync_commit_lag_bytes"]), len(MEGABYTE))
        self.assertIn("ms behind", wait_finding(self.primary, "kWritersThrottled")["text"])
        resume(*self.group.replicas)
        self.assertTrue(b":0\r\n" * 30_000 == publisher.read_exactly(4 * 30_000))
        sender.join()
        wait_until(lambda: "kWritersThrottled" not in findings(self.primary), 10, "the notice to end")

    def test_a_member_that_lags_at_a_failover_resyncs_partially(self):
        # This backlog size also turns off the reserve for absent nodes. Nothing commits without both replicas.
        self.start(repl_backlog_size="64kb", min_sync_replicas=2)
        ahead, behind = self.group.replicas
        pause(behind)
        writer = self.enterContext(self.primary.connect())
        writer.send(request_bytes("EVAL", "for i = 1, 24 do redis.call('SET', i, ARGV[1]) end", 0, MEGABYTE))
        wait_until(lambda: "keys=24," in ahead.info().get("db0", ""), 30, "the writes to reach one replica")
        self.primary.kill()
        resume(behind)
        self.primary.start()
        self.group.wait_healthy()
        self.assertIs(ahead, self.group.primary)
        self.assertEqual(24, behind.ask("DBSIZE"))
        self.assertEqual("1", ahead.info()["sync_full"], "only the former primary, which has no files, needs a full sync")

    def test_a_primary_that_hands_over_resyncs_partially(self):
        self.start()
        for _ in range(3):
            self.group.primary.ask("SET", "key", MEGABYTE)
            successor = self.group.replicas[0]
            successor.ask("CONFIG", "RESETSTAT")
            successor.ask("CLUSTER", "FAILOVER")
            wait_info(successor, group_role="primary")
            self.group.wait_healthy()
            self.assertEqual("0", successor.info()["sync_full"])

    def test_a_replica_whose_final_save_fails_exits(self):
        self.start()
        self.primary.ask("SET", "key", "value")
        replica = self.group.replicas[0]
        replica.ask("CONFIG", "SET", "save", "3600 1000")
        (replica.folder / "dump.rdb").unlink(missing_ok=True)
        (replica.folder / "dump.rdb").mkdir()
        self.assertEqual(0, replica.terminate())
        self.assertIn("Error trying to save the DB. Exit anyway.", replica.log())

    def test_replicas_free_the_stream_once_it_is_committed(self):
        self.start(repl_backlog_size="64kb")
        for _ in range(24):
            self.primary.ask("SET", "key", MEGABYTE)
        for replica in self.group.replicas:
            self.assertLess(int(replica.info()["repl_backlog_histlen"]), 4 * len(MEGABYTE))


if __name__ == "__main__":
    unittest.main()
