#!/usr/bin/python3
"""Nodes with an AOF that are back before any node has marked them FAIL."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import server_binary, wait_until  # noqa: E402
from testbed.mixed import MixedCluster, is_primary  # noqa: E402
from testbed.replication import link_is_up, replica_offset  # noqa: E402


def serves(server):
    with server.connect() as client:
        return client.request("GET", "b")[:1] == b"$"


class QuickRestart(unittest.TestCase):
    def start(self, **options):
        options |= {"appendonly": "yes", "cluster-node-timeout": 15000, "repl-ping-replica-period": 1}
        self.cluster = self.enterContext(MixedCluster([server_binary()] * 6, **options)).form()
        self.primary, self.replica = self.cluster.servers[0], self.cluster.servers[3]
        self.write("first")

    def write(self, *values):
        with self.primary.connect() as client:
            for value in values:
                client.ask("SET", "b", value)
            self.assertEqual(1, client.ask("WAIT", 1, 10000))

    def wait_for_a_ping(self):
        before = replica_offset(self.replica)
        wait_until(lambda: replica_offset(self.replica) > before, 10, "a ping in the replication stream")

    def start_and_find_owner(self):
        self.primary.start()
        return wait_until(lambda: next(filter(serves, (self.primary, self.replica)), None), 20, "the shard to serve")

    def check_role_is_kept(self, value):
        self.primary.kill()
        self.assertIs(self.primary, self.start_and_find_owner())
        self.assertEqual(value, self.primary.ask("GET", "b"))
        self.cluster.settle()

    def test_a_killed_primary_that_has_all_writes_keeps_its_role(self):
        self.start(sync_replication="no")  # A synchronous shard replaces it at once.
        for _ in range(3):
            self.wait_for_a_ping()
        self.check_role_is_kept(b"first")

        # The AOF ends with commands that no checksum record covers.
        self.write("second")
        self.write("third", "fourth")
        self.check_role_is_kept(b"fourth")

        # A replica that has restarted does not know where the last write was.
        for _ in range(3):
            self.wait_for_a_ping()
        self.replica.terminate()
        self.replica.start()
        self.cluster.settle()
        for _ in range(2):
            self.wait_for_a_ping()
        self.check_role_is_kept(b"fourth")

    def test_a_primary_whose_aof_lacks_the_last_write_is_replaced(self):
        self.start(sync_replication="no")
        self.write("second", "third", "last")
        self.primary.kill()
        # A power cut loses what was not fsynced, and can leave half a command.
        aof, = self.primary.folder.glob("appendonlydir/*.incr.aof")
        os.truncate(aof, aof.read_bytes().index(b"last"))
        self.assertIs(self.replica, self.start_and_find_owner())
        self.assertEqual(b"last", self.replica.ask("GET", "b"))

    def test_a_replica_takes_over_as_soon_as_replication_is_up(self):
        self.start()
        for _ in range(4):
            self.replica.terminate()
            self.replica.start()
            wait_until(lambda: link_is_up(self.replica), 10, "the replication link")
            self.replica.ask("CLUSTER", "FAILOVER")
            wait_until(lambda: is_primary(self.replica), 10, "the failover")
            self.assertEqual(b"first", self.replica.ask("GET", "b"))
            self.cluster.settle()
            self.primary, self.replica = self.replica, self.primary


if __name__ == "__main__":
    unittest.main()
