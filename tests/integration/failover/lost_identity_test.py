#!/usr/bin/python3
"""A node restarts with its keys but without nodes.conf. Following DOCTOR returns it to the cluster and loses nothing."""

import os
import re
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, wait_until  # noqa: E402
from testbed.clusters import nodes, own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.shards import find_shards  # noqa: E402
from testbed.sync import request, wait_finding, wait_reply  # noqa: E402


class LostIdentity(unittest.TestCase):
    def lose_identity(self, replicas):
        """Returns the fix that the node itself suggests."""
        self.cluster = self.enterContext(Cluster(count=3 + 3 * replicas, repl_diskless_sync_delay=0))
        self.cluster.create(replicas=replicas)
        self.cluster.settle()
        *self.others, self.lone = self.cluster.servers
        self.keys = [shard.tag for shard in find_shards(self.cluster.servers)]
        self.assert_each_key(b"+OK\r\n", "SET", "v")
        wait_reply(self.lone, "DBSIZE", b":1\r\n")
        self.lone.ask("SAVE")
        self.old_id = own_id(self.lone)
        self.restart_without("nodes.conf*")
        wait_finding(self.others[0], "kAddressUnknown")
        self.assertIn("follow its own CLUSTER DOCTOR", findings(self.others[0])["kAddressUnknown"]["cure"])
        cure = findings(self.lone)["kSlotsWithoutOwner"]["cure"]
        self.assertRegex(cure, "^if it was in a cluster, do not assign slots")
        return cure

    def restart_without(self, *patterns):
        self.lone.kill()
        for pattern in patterns:
            for path in self.lone.folder.glob(pattern):
                path.unlink()
        self.lone.start()

    def assert_each_key(self, reply, command, *arguments):
        wait_until(lambda: all(any(request(server, command, key, *arguments) == reply for server in self.cluster.servers)
                               for key in self.keys), 30, f"{command} in every shard")

    def test_a_replica_rejoins_empty(self):
        command = re.search("--cluster add-node .*? --cluster-slave", self.lose_identity(replicas=1))[0]
        self.restart_without("nodes.conf*", "dump.rdb")
        self.cluster.cli(*re.sub("<.*>", self.others[0].address, command).split())
        wait_reply(self.lone, "DBSIZE", b":1\r\n")
        self.assert_each_key(b"$1\r\nv\r\n", "GET")

    def test_the_only_copy_rejoins_with_its_keys(self):
        self.assertRegex(self.lose_identity(replicas=0), "no other copy, CLUSTER FORGET its old ID .* then CLUSTER MEET")
        for server in self.others:
            request(server, "CLUSTER", "FORGET", self.old_id)
            wait_until(lambda: self.old_id not in nodes(server), 30, "the old ID to be forgotten")
        self.others[0].ask("CLUSTER", "MEET", self.lone.host, self.lone.port)
        for server in self.cluster.servers:
            wait_until(lambda: findings(server)["kSlotsWithoutOwner"]["cure"].startswith("redis-cli --cluster fix"), 30, "the next step")
            # The remaining slots are empty, and redis-cli takes long to assign thousands of them.
            server.ask("CONFIG", "SET", "cluster-require-full-coverage", "no")
        self.assert_each_key(b"$1\r\nv\r\n", "GET")


if __name__ == "__main__":
    unittest.main()
