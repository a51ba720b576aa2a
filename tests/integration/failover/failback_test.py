#!/usr/bin/python3
"""Six nodes on three hosts: after a restart the primaries are spread again, unless the node was marked FAIL."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, wait_until  # noqa: E402
from testbed.clusters import nodes, own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.mixed import is_primary  # noqa: E402
from testbed.replication import link_is_up  # noqa: E402
from testbed.writers import ClusterWriter  # noqa: E402

HOSTS = ("127.0.1.1", "127.0.1.2", "127.0.1.3")


class Failback(unittest.TestCase):
    def create(self, hosts=HOSTS, node_timeout=15000):
        options = {"cluster-node-timeout": node_timeout, "protected-mode": "no", "appendonly": "yes",
                   "repl-diskless-sync-delay": 0}
        self.cluster = self.enterContext(Cluster(hosts=hosts, **options))
        self.cluster.create()
        self.cluster.settle()
        for primary, key in zip(self.cluster.servers, "bca"):
            with primary.connect() as client:
                client.ask("SET", key, 1)
                self.assertEqual(1, client.ask("WAIT", 1, 10000))
        return self.cluster.servers

    def restart(self, server):
        server.terminate()
        server.start()
        self.cluster.settle()

    def test_a_rolling_restart_leaves_one_primary_on_each_host(self):
        servers = self.create()
        writer = ClusterWriter(servers, "written").start()
        try:
            for host in HOSTS:
                for server in sorted((server for server in servers if server.host == host), key=is_primary):
                    self.restart(server)
            wait_until(lambda: sorted(server.host for server in servers if is_primary(server)) == list(HOSTS), 20,
                       "one primary on each host")
        finally:
            writer.stop()
        self.cluster.wait_agreed()
        kept = {key for server in filter(is_primary, servers) for _, key in server.ask("KEYS", "written*")}
        self.assertTrue(writer.acknowledged)
        self.assertEqual([], [key for _, key in writer.acknowledged if key not in kept])
        self.assertNotIn("kMajorityOnOneHost", findings(servers[0]))

    def test_a_node_that_was_marked_fail_stays_a_replica(self):
        first, second = self.create(node_timeout=3000)[:2]
        node = own_id(first)
        first.terminate()
        self.assertIn("handedOverTo", (first.folder / "nodes.conf").read_text())
        wait_until(lambda: "fail" in nodes(second)[node]["flags"], 20, "FAIL")
        first.start()
        wait_until(lambda: "[kNoFailback]" in first.log() and link_is_up(first), 20, "the node to learn of FAIL")
        self.assertEqual("none", first.info("cluster")["cluster_failback_state"])
        self.assertEqual("warning", findings(second)["kMajorityOnOneHost"]["severity"])
        first.ask("CONFIG", "SET", "cluster-failback", "yes")
        wait_until(lambda: first.info("cluster")["cluster_failback_state"] == "waiting", 10, "a planned failback")

    def test_zones_stand_for_hosts(self):
        servers = self.create(hosts=("127.0.0.1",))
        self.restart(servers[0])
        wait_until(lambda: servers[0].info("cluster")["cluster_failback_state"] == "balanced", 10, "no need to move")
        for server, zone in zip(servers, "abcbbb"):
            server.ask("CONFIG", "SET", "availability-zone", zone * 300)
        wait_until(lambda: is_primary(servers[0]), 20, "the failback")
        wait_until(lambda: "handedOverTo" not in (servers[0].folder / "nodes.conf").read_text(), 10, "a new nodes.conf")


if __name__ == "__main__":
    unittest.main()
