#!/usr/bin/python3
"""A node that is promoted the moment it has joined and synced must not take the cluster down."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import server_binary, wait_until  # noqa: E402
from testbed.clusters import info, nodes, own_id  # noqa: E402
from testbed.mixed import MixedCluster, is_primary  # noqa: E402
from testbed.replication import link_is_up  # noqa: E402
from testbed.servers import reference_binary  # noqa: E402


class PromotedAtOnce(unittest.TestCase):
    def check(self, binary):
        cluster = self.enterContext(MixedCluster([binary] * 3)).form()
        for primary in list(cluster.servers):
            before = {server: server.log().count("Cluster state changed: fail") for server in cluster.servers
                      if server.binary == server_binary()}
            new = cluster.launch(server_binary()).wait_ready()
            new.ask("CLUSTER", "MEET", primary.host, primary.port)
            wait_until(lambda: own_id(primary) in nodes(new), 10, "the handshake")
            new.ask("CLUSTER", "REPLICATE", own_id(primary))
            wait_until(lambda: link_is_up(new), 10, "the full sync")
            new.ask("CLUSTER", "FAILOVER")
            wait_until(lambda: is_primary(new), 10, "the failover")
            self.assertEqual("ok", info(new)["cluster_state"])
            for voter in filter(is_primary, cluster.servers):
                self.assertIn(own_id(new), nodes(voter))
            cluster.settle()
            self.assertEqual(before, {server: server.log().count("Cluster state changed: fail") for server in before})

    def test_among_skein_nodes(self):
        self.check(server_binary())

    def test_among_redis_nodes(self):
        self.check(reference_binary())


if __name__ == "__main__":
    unittest.main()
