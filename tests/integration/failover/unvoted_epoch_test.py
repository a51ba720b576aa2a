#!/usr/bin/python3
"""A config epoch that a primary takes without votes does not override the election of its replica."""

import contextlib
import os
import pathlib
import re
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, beyond_redis, request_bytes, wait_until  # noqa: E402
from testbed.clusters import info, nodes, own_id  # noqa: E402
from testbed.replication import wait_caught_up  # noqa: E402
from testbed.shards import find_shards  # noqa: E402


@contextlib.contextmanager
def frozen(servers):
    with contextlib.ExitStack() as stack:
        for server in servers:
            server.signal(signal.SIGSTOP)
            stack.callback(server.signal, signal.SIGCONT)
        yield


class UnvotedEpochs(unittest.TestCase):
    def start_cluster(self, primaries, node_timeout, **options):
        """Only the first primary gets a replica, so no other shard can fail over."""
        self.cluster = Cluster(count=primaries, **{"cluster-node-timeout": node_timeout, "repl-diskless-sync-delay": 0}, **options)
        self.addCleanup(self.cluster.stop)
        self.cluster.start().create(replicas=0)
        self.primary, self.other = self.cluster.servers[:2]
        self.key = find_shards(self.cluster.servers)[0].tag
        self.replica = self.cluster.launch()
        self.replica.wait_ready()
        for server in self.cluster.servers[:-1]:
            self.replica.ask("CLUSTER", "MEET", server.host, server.port)
        self.cluster.wait_agreed()
        self.replica.ask("CLUSTER", "REPLICATE", own_id(self.primary))
        self.primary.ask("SET", self.key, "old")
        wait_caught_up(self.primary, self.replica)
        self.cluster.settle()

    @beyond_redis
    def test_a_primary_with_the_epoch_of_its_successor_becomes_a_replica(self):
        self.start_cluster(3, 3000)
        successor = own_id(self.replica)
        self.primary.ask("SAVE")
        self.primary.kill()
        wait_until(lambda: all(nodes(server)[successor]["slots"] for server in self.cluster.alive()), 60, "the failover")
        with self.replica.connect() as client:
            wait_until(lambda: client.request("SET", self.key, "new") == b"+OK\r\n", 30, "a write on the new primary")

        # This is the file of a primary that dies between CLUSTER BUMPEPOCH and its next heartbeat.
        path = pathlib.Path(self.primary.folder) / "nodes.conf"
        epoch = info(self.replica)["cluster_my_epoch"]
        text, changes = re.subn(r"(myself,master - \d+ \d+|currentEpoch) \d+", rf"\1 {epoch}", path.read_text())
        self.assertEqual(2, changes)
        path.write_text(text)

        with frozen([self.replica]):
            self.primary.start()
            wait_until(lambda: nodes(self.primary)[own_id(self.primary)]["master"] == successor, 30,
                       "the old primary to become a replica")
        self.cluster.wait_agreed()
        self.assertEqual("new", self.cluster.cli("-c", "-p", self.other.port, "GET", self.key).strip())

    def send_after_unknown_epoch(self, client, command):
        epoch = self.other.ask_text("CLUSTER", "BUMPEPOCH").split()[1]
        wait_until(lambda: info(self.primary)["cluster_current_epoch"] == epoch, 30, "the new epoch to arrive")
        client.send(request_bytes(*command))
        wait_until(lambda: f"to acknowledge epoch {epoch} " in self.primary.log(), 10, "the command to wait")
        self.assertIn(f"to acknowledge epoch {epoch} ", self.primary.ask_text("CLUSTER", "DOCTOR"))
        self.assertEqual("1", self.primary.info("everything")["cluster_epoch_wait"])
        return epoch

    def assert_waits_for_voters(self, *command):
        with self.primary.connect() as client:
            with frozen(self.cluster.servers[2:]):
                epoch = self.send_after_unknown_epoch(client, command)
                self.primary.ask("SET", self.key, "writes continue")
                self.assertLess(int(info(self.primary)["cluster_my_epoch"]), int(epoch))
            self.assertRegex(client.read_reply(), rb"^\+(OK|BUMPED)")
        self.assertEqual("0", self.primary.info("everything")["cluster_epoch_wait"])
        self.assertGreater(int(info(self.primary)["cluster_my_epoch"]), int(epoch))

    @beyond_redis
    def test_a_new_epoch_waits_while_only_a_minority_knows_the_current_one(self):
        # A synchronous primary could not write while its replica and most voters are frozen.
        self.start_cluster(5, 30000, sync_replication="no")
        self.assert_waits_for_voters("CLUSTER", "BUMPEPOCH")
        self.cluster.wait_agreed()
        self.primary.ask("CLUSTER", "SETSLOT", 4000, "IMPORTING", own_id(self.other))
        self.assert_waits_for_voters("CLUSTER", "SETSLOT", 4000, "NODE", own_id(self.primary))

    @beyond_redis
    def test_a_waiting_command_fails_when_the_lease_expires(self):
        self.start_cluster(5, 30000)
        before = info(self.primary)["cluster_my_epoch"]
        with self.primary.connect() as client, frozen(self.cluster.servers[2:]):
            self.send_after_unknown_epoch(client, ("CLUSTER", "BUMPEPOCH"))
            self.primary.ask("CONFIG", "SET", "cluster-node-timeout", 1000)
            self.assertRegex(client.read_reply(), rb"^-CLUSTERDOWN The command was not executed")
            self.assertEqual(before, info(self.primary)["cluster_my_epoch"])
            # An operator can still repair a cluster that is down.
            self.assertRegex(client.request("CLUSTER", "BUMPEPOCH"), rb"^\+BUMPED")


if __name__ == "__main__":
    unittest.main()
