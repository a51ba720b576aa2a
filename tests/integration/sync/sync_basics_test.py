#!/usr/bin/python3
"""The basics of synchronous replication: a held write, a fast failover, and invalid input."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.sync import OK, SyncTest, pause, request, resume, wait_info, wait_log  # noqa: E402


class InACluster(SyncTest):
    def test_a_write_waits_for_the_replica(self):
        self.start(min_sync_replicas=1, repl_ping_replica_period=3600, repl_timeout=7200)
        for server in self.servers:
            wait_info(server, sync_node0=f"id={own_id(self.primary)},addr={self.primary.address},state=primary",
                      sync_node1=f"id={own_id(self.replica)},addr={self.replica.address},state=in-sync")
        wait_log(self.primary, f"the replicas in sync are: {self.replica.address}")
        pause(self.replica)
        client = self.send("SET key 1")
        self.assert_held(client)
        resume(self.replica)
        self.assertEqual(OK, client.read_reply())
        self.assertEqual(1, self.replica.ask("DBSIZE"))

    def test_a_killed_primary_is_replaced_before_the_node_timeout(self):
        self.start(voters=2)
        with self.counting() as counter:
            for _ in range(2):
                killed = self.kill_primary()
                wait_info(self.replica, role="master")
                counter.wait_progress()
                killed.start()
                self.wait_in_sync()
                self.assertIs(killed, self.replica)

    def test_invalid_tokens_are_refused(self):
        self.start()
        for token in ("", "1", "-", "1-", "-1", "a-b", "1-2-3", "1--2", " 1-2", "1-2\0", f"{2 ** 64}-1", "9" * 100_000):
            self.assertRegex(request(self.primary, "REPLCONF", "sync-token", token), b"^-ERR .* malformed", token[:30])
        self.assertRegex(request(self.primary, "REPLCONF", "sync-token"), b"^-ERR syntax")
        with self.primary.connect() as client:
            client.ask("REPLCONF", "sync-token", "1-2")
            self.assertRegex(client.request("PSYNC", "?", -1), b"^-NOMASTERLINK")
        self.assertEqual(b"+PONG\r\n", self.send("REPLCONF ACK 9 SACK 9", "REPLCONF ACK 9 SACK x", "REPLCONF ACK 9 SACK 9 RECV x", "PING").read_reply())
        self.assertEqual(1, self.primary.ask("INCR", "key"))


class OutsideACluster(unittest.TestCase):
    def test_the_server_does_not_start(self):
        server = Server(sync_replication="yes").launch()
        self.addCleanup(server.stop)
        self.assertEqual(1, server.wait())
        self.assertIn("sync-replication requires cluster mode", server.log())

    def test_auto_is_accepted_and_replicates_asynchronously(self):
        with Server(sync_replication="auto", repl_diskless_sync_delay=0) as primary, Server(replicaof=[primary.host, primary.port]) as replica:
            for value in "no", "auto":
                self.assertEqual(OK, request(primary, "CONFIG", "SET", "sync-replication", value))
            wait_info(replica, master_link_status="up")
            pause(replica)
            self.assertEqual(1, primary.ask("INCR", "key"))
            self.assertNotIn("sync_replicas_in_sync", primary.info())

    def test_config_set_and_tokens_are_refused(self):
        with Server(min_sync_replicas=1) as server, server.connect() as client:
            self.assertRegex(client.request("CONFIG", "SET", "sync-replication", "yes"), b"^-ERR .*requires cluster mode")
            self.assertEqual(b"auto", client.ask("CONFIG", "GET", "sync-replication")[1][1])
            self.assertEqual(1, client.ask("INCR", "key"))
            client.ask("REPLCONF", "sync-token", "1-2")
            self.assertRegex(client.request("PSYNC", "?", -1), b"^-NOMASTERLINK")


if __name__ == "__main__":
    unittest.main()
