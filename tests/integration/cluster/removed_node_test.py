#!/usr/bin/python3
"""Drained nodes report that they have been removed, also after a restart, and rejoin with the commands that DOCTOR gives."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, wait_until  # noqa: E402
from testbed.clusters import nodes, own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.migration import own_slots, wait_rebalanced  # noqa: E402
from testbed.shards import find_shards  # noqa: E402
from testbed.sync import wait_finding, wait_info  # noqa: E402

REMOVED = "kRemovedFromCluster"


class DrainedShard(unittest.TestCase):
    def test_it_says_how_to_rejoin(self):
        cluster = Cluster(count=6, sync_replication="yes", repl_diskless_sync_delay=0, **{"cluster-node-timeout": 15000})
        cluster.options["cluster-seeds"] = [f"127.0.0.1:{port}" for port in cluster.ports]
        servers = self.enterContext(cluster).servers
        for server in servers:
            wait_info(server, ready=1)
        cluster.wait_agreed()
        # The first seed is drained, because a joining node prefers it.
        primary = min(servers, key=lambda server: server.port)
        drained = next(shard.servers for shard in find_shards(servers) if primary in shard.servers)
        members = [server for server in servers if server not in drained]
        primary.ask("CLUSTER", "DRAIN", "FORCE")
        self.assertEqual("done", wait_rebalanced(primary)["state"])
        for server in drained:
            wait_finding(server, REMOVED)
            server.terminate()
        for server in drained:
            self.assertRegex(wait_finding(server.start(), REMOVED)["cure"], "CLUSTER RESET HARD.*CLUSTER BOOTSTRAP COMMIT")
            self.assertNotRegex(server.ask_text("CLUSTER", "DOCTOR"), "TAKEOVER|firewall|kStateFail")
            self.assertEqual("0", server.info()["cluster_doctor_critical"])
            self.assertIn("has been removed from the cluster", server.log())

        for server in sorted(drained, key=lambda server: server is primary):
            server.ask("CLUSTER", "RESET", "HARD")
            self.assertNotIn(primary.address, server.ask_text("CLUSTER", "BOOTSTRAP", "COMMIT"))
            members.append(server)
            wait_until(lambda: all(set(nodes(each)) == set(map(own_id, members)) for each in members), 30, "the node to join")
            wait_info(server, ready=1)
            self.assertNotIn(REMOVED, findings(server))
        cluster.wait_agreed()
        members[0].ask("CLUSTER", "REBALANCE")
        self.assertEqual("done", wait_rebalanced(members[0])["state"])
        self.assertTrue(any(map(own_slots, drained)))


if __name__ == "__main__":
    unittest.main()
