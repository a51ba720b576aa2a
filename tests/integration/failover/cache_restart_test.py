#!/usr/bin/python3
"""Without persistence, the file of an old full sync is served only if an operator promotes its node."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, settle, wait_until  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.replication import wait_caught_up  # noqa: E402
from testbed.sync import OK, request, wait_info, wait_reply  # noqa: E402

KEPT, GONE = b":1\r\n", b":0\r\n"


class CacheRestart(unittest.TestCase):
    sync_replication = "no"

    def setUp(self):
        cluster = self.enterContext(Cluster(count=2, cluster_node_timeout=5000, repl_diskless_sync_delay=0, shutdown_timeout=2,
                                            sync_replication=self.sync_replication))
        self.primary, self.replica = self.servers = cluster.servers
        self.primary.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        self.primary.ask("CLUSTER", "MEET", self.replica.host, self.replica.port)
        wait_reply(self.primary, "SET k synced", OK)
        wait_reply(self.replica, f"CLUSTER REPLICATE {own_id(self.primary)}", OK)
        cluster.settle()
        wait_until(lambda: "slave" in (self.primary.folder / "nodes.conf").read_text(), 20, "the primary to save its replica")

    def write(self, *words):
        self.primary.ask(*words)
        wait_caught_up(self.primary, self.replica)

    def restart(self, *servers):
        for server in self.servers:
            server.kill()
        for server in servers or self.servers:
            server.start()

    def served(self):
        def ask():
            return {request(server, "EXISTS", "k") for server in self.servers if server.running()} & {KEPT, GONE}

        return wait_until(ask, 40, "the shard to serve").pop()

    def test_deleted_keys_stay_deleted_after_a_crash(self):
        self.restart_replica()
        self.write("DEL", "k")
        self.restart()
        self.assertEqual(GONE, self.served())
        wait_reply(self.replica, "DBSIZE", GONE)
        self.assertEqual([], list(self.replica.folder.glob("*.kept-*")))

    def test_deleted_keys_stay_deleted_after_a_stop_with_a_handover(self):
        self.write("DEL", "k")
        for server in self.servers:
            self.assertEqual(0, server.terminate())
        self.restart()
        self.assertEqual(GONE, self.served())

    def test_a_file_that_is_still_current_is_served(self):
        self.restart()
        self.assertEqual(KEPT, self.served())

    def test_a_file_from_save_is_served(self):
        self.write("SET", "other", 1)
        self.replica.ask("SAVE")
        self.write("SET", "other", 2)
        self.restart()
        self.assertEqual(KEPT, self.served())

    def test_a_promoted_replica_keeps_its_file_but_does_not_serve_it(self):
        self.write("SET", "other", 1)
        self.replica.ask("CLUSTER", "FAILOVER")
        wait_info(self.primary, master_link_status="up")
        wait_until(lambda: "slave" in self.replica.ask_text("CLUSTER", "NODES"), 20, "the new roles")
        for server in self.servers:
            self.assertEqual(0, server.terminate())
        self.restart()
        self.assertEqual(GONE, self.served())
        self.assertIn(b"synced", (self.replica.folder / "dump.rdb").read_bytes())

    def test_an_operator_can_promote_the_file(self):
        self.write("SET", "other", 1)
        self.restart(self.replica)
        self.replica.ask("CLUSTER", "FAILOVER", "TAKEOVER")
        self.assertEqual(KEPT, self.served())

    def restart_replica(self):
        self.replica.kill()
        wait_info(self.replica.start(), master_link_status="up")
        self.assertEqual("1", self.primary.info()["sync_full"])

    def test_a_replica_that_has_resynced_counts_again(self):
        self.write("SET", "other", 1)
        self.restart_replica()
        self.primary.kill()
        self.primary.start()
        self.assertEqual(KEPT, self.served())


class WithTheDefaultReplication(CacheRestart):
    sync_replication = None

    def restart_replica(self):
        super().restart_replica()
        settle(self.servers)


if __name__ == "__main__":
    unittest.main()
