#!/usr/bin/python3
"""Tests that CLUSTER DOCTOR on a standalone server reports the conditions that make it refuse or delay clients."""

import json
import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, wait_until  # noqa: E402
from testbed.replication import follow, wait_caught_up, wait_link_up  # noqa: E402


def findings(server):
    return [found["name"] for found in json.loads(server.ask("CLUSTER", "DOCTOR", "JSON"))["findings"]]


class Doctor(unittest.TestCase):
    def setUp(self):
        self.server = Server(repl_diskless_sync_delay=0, enable_debug_command="yes").start()
        self.addCleanup(self.server.stop)

    def expect(self, *names):
        wait_until(lambda: findings(self.server) == list(names), 20, f"the findings {names}")
        self.assertEqual(str(len(names)), self.server.info("cluster")["cluster_doctor_findings"])

    def test_healthy_server_has_no_findings(self):
        self.expect()
        self.assertIn("Nothing is wrong", self.server.ask_text("CLUSTER", "DOCTOR"))

    def test_maxmemory_reached(self):
        self.server.ask("SET", "k", "v" * 1_000_000)
        self.server.ask("CONFIG", "SET", "maxmemory", "1000000")
        with self.server.connect() as client:
            self.assertTrue(client.request("SET", "l", "v").startswith(b"-OOM"))
        self.expect("kMemoryFull")
        self.server.ask("CONFIG", "SET", "maxmemory", "0")
        self.expect()

    def test_failing_snapshots(self):
        (self.server.folder / "dump.rdb").mkdir()
        self.server.ask("CONFIG", "SET", "save", "3600 1")
        self.server.ask("BGSAVE")
        self.expect("kSnapshotsFail")
        with self.server.connect() as client:
            self.assertTrue(client.request("SET", "l", "v").startswith(b"-MISCONF"))
        self.server.ask("CONFIG", "SET", "stop-writes-on-bgsave-error", "no")
        self.expect("kLastSnapshotFailed")
        with self.server.connect() as client:
            self.assertTrue(client.request("SHUTDOWN").startswith(b"-ERR Errors trying to SHUTDOWN"))
        self.expect("kLastSnapshotFailed", "kEndRefused")
        (self.server.folder / "dump.rdb").rmdir()

    def test_client_pause(self):
        self.server.ask("CLIENT", "PAUSE", 60_000, "WRITE")
        self.expect("kPaused")
        self.server.ask("CLIENT", "UNPAUSE")
        self.expect()

    def test_too_few_replicas_and_primary_link_down(self):
        self.server.ask("CONFIG", "SET", "min-replicas-to-write", 1)
        self.expect("kTooFewReplicas")
        replica = Server(replica_serve_stale_data="no").start()
        self.addCleanup(replica.stop)
        replica.ask("REPLICAOF", self.server.host, self.server.port)
        wait_link_up(replica)
        self.expect()
        self.assertEqual([], findings(replica))
        self.server.signal(signal.SIGKILL)
        self.server.wait()
        wait_until(lambda: findings(replica) == ["kPrimaryLinkDown", "kStaleReadsRefused"], 20, "the replica to report the lost link")

    def test_failed_replicated_writes_are_reported_until_a_full_sync(self):
        replica = self.enterContext(Server(replica_read_only="no"))
        follow(replica, self.server)
        replica.ask("SET", "n", "its own text")
        for _ in range(2):
            self.server.ask("INCR", "n")
        wait_caught_up(self.server, replica)
        self.assertEqual(["kWritesLacking"], findings(replica))
        self.assertEqual("2", replica.info("replication")["master_writes_lacking"])
        self.server.ask("DEBUG", "CHANGE-REPL-ID")
        self.server.ask("CLIENT", "KILL", "TYPE", "replica")
        wait_until(lambda: "master_writes_lacking" not in replica.info("replication"), 20, "a full sync")
        wait_link_up(replica)
        self.assertEqual("2", replica.ask_text("GET", "n"))
        self.assertEqual([], findings(replica))


if __name__ == "__main__":
    unittest.main()
