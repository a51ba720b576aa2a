#!/usr/bin/python3
"""Restarts under Sentinel that include the Sentinels, a flawed replica, or nodes without persistence."""

import os
import re
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from sentinel_stop_test import Stopped  # noqa: E402
from sentinel_test import OURS  # noqa: E402
from testbed import wait_until  # noqa: E402
from testbed.replication import wait_caught_up  # noqa: E402
from testbed.sync import OK, wait_reply  # noqa: E402


class Restarts(Stopped, unittest.TestCase):
    sentinels_of = [OURS] * 3
    options = {"repl_diskless_sync_delay": 0, "enable_debug_command": "yes"}
    after = "sentinel down-after-milliseconds shop 2000\nsentinel failover-timeout shop 600000\n"

    def test_a_sentinel_that_stops_during_the_handover_does_not_block_the_failover(self):
        self.primary.signal(signal.SIGTERM)
        while not (asked := re.search(r"Asking the Sentinel at \S+:(\d+)", self.primary.log())):  # A pause would miss the failover.
            self.assertTrue(self.primary.running(), self.primary.log())
        self.assertEqual(0, next(each for each in self.sentinels if each.port == int(asked[1])).terminate())
        wait_until(self.heir, 30, "a new primary")

    def test_a_primary_that_could_not_log_in_to_its_replicas_keeps_its_role(self):
        self.primary.ask("CONFIG", "SET", "masteruser", "nobody", "masterauth", "wrong", "save", "3600 1")
        wait_until(lambda: "kCannotTakeOver" in self.sentinels[0].ask_text("SENTINEL", "DOCTOR"), 30, "the finding")
        self.assertIn("kCannotTakeOver", self.primary.ask_text("CLUSTER", "DOCTOR"))
        self.assertEqual(0, self.primary.terminate())
        self.assertIn("could not log in", self.primary.log())
        self.assertNotIn("Asking the Sentinel", self.primary.log())

    def test_a_replica_that_refuses_psync_to_the_primary_is_flawed(self):
        self.replicas[0].ask("ACL", "SETUSER", "default", "-psync")
        wait_until(lambda: "reason=login" in self.primary.ask_text("INFO", "replication"), 30, "the flaw")

    def test_a_cache_hands_over_to_the_replica_without_a_flaw(self):
        flawed, fit = sorted(self.replicas, key=lambda replica: replica.info()["run_id"])  # The lower ID would win a tie.
        flawed.ask("CONFIG", "SET", "maxmemory", 1000)
        self.assertEqual(0, self.primary.terminate())
        self.assertIs(fit, self.heir())

    def test_a_cache_does_not_return_with_deleted_keys(self):
        self.primary.ask("SET", "deleted", 1)
        self.primary.ask("DEBUG", "CHANGE-REPL-ID")
        self.primary.ask("CLIENT", "KILL", "TYPE", "replica")
        wait_until(lambda: all(b"deleted" in (each.folder / "dump.rdb").read_bytes() and self.link(each) == "up" for each in self.replicas), 20, "full syncs")
        self.primary.ask("DEL", "deleted")
        for replica in self.replicas:
            wait_caught_up(self.primary, replica)
        for server in (self.primary, *self.replicas):
            server.kill()
        for replica in self.replicas:
            self.assertEqual("1", replica.start().info()["dataset_outdated"])
        for sentinel in self.sentinels:
            sentinel.ask("SENTINEL", "SET", "shop", "failover-timeout", 4000)  # This limits the wait for a primary that may have data.
        promoted = wait_until(self.heir, 30, "a new primary")
        wait_reply(promoted, "SET other 1", OK)
        self.assertEqual(0, self.again(lambda: promoted.ask("EXISTS", "deleted")))
        self.assertIn(b"deleted", (promoted.folder / "dump.rdb").read_bytes())


if __name__ == "__main__":
    unittest.main()
