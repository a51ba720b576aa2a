#!/usr/bin/python3
"""A firewall blocks the bus connections that a primary opens, and lets those of its peers through.

The test runs in a network namespace of its own, so its firewall rule affects nothing else.
"""

import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, server_binary, wait_until  # noqa: E402
from testbed.clusters import NODE_TIMEOUT  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.namespaces import run_on_hosts  # noqa: E402
from testbed.ports import BUS_OFFSET  # noqa: E402
from testbed.servers import reference_binary  # noqa: E402
from testbed.steady import unharmed  # noqa: E402

HOSTS = tuple(f"127.0.1.{number}" for number in range(1, 7))


class OutboundConnectionsBlocked(unittest.TestCase):
    def check(self, peers):
        options = {"protected-mode": "no", "repl-diskless-sync-delay": 0}
        with Cluster([server_binary()] + [peers] * 5, hosts=HOSTS, **options) as cluster:
            cluster.create()
            cluster.settle()
            primary = cluster.servers[0]
            rule = ["OUTPUT", "-s", primary.host, "-p", "tcp", "--dport", str(primary.port + BUS_OFFSET), "-j", "DROP"]

            def field(name):
                return int(primary.info("cluster")[name])

            with unharmed(self, cluster) as write_on:
                lapses = field("cluster_write_lease_lapses")
                subprocess.run(["iptables", "-A", *rule], check=True)
                wait_until(lambda: "[kBusPortClosed]" in primary.log(), 20, "the cause in the log")
                self.assertIn("kBusPortClosed", findings(primary))
                self.assertGreater(field("cluster_inbound_only_peers"), 0)
                wait_until(lambda: field("cluster_write_lease_left_ms") > NODE_TIMEOUT * 0.8, 10, "a renewed lease")
                write_on()
                subprocess.run(["iptables", "-D", *rule], check=True)
                wait_until(lambda: field("cluster_inbound_only_peers") == 0, 20, "the node's own links to work")
                self.assertEqual(lapses, field("cluster_write_lease_lapses"))

    def test_among_skein_nodes(self):
        self.check(server_binary())

    def test_among_redis_nodes(self):
        self.check(reference_binary())


if __name__ == "__main__":
    sys.exit(run_on_hosts(0, lambda namespaces: unittest.main() if namespaces else 0))
