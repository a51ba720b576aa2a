#!/usr/bin/python3
"""Tests cluster-replace-by-hostname on real servers. The simulator covers the other patterns of loss."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import server_binary, wait_until  # noqa: E402
from testbed.debian import run  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.sync import pause, request, resume, wait_finding, wait_info, wait_log  # noqa: E402


class Replacement(unittest.TestCase):
    def test_the_last_replica_takes_over_and_the_replaced_nodes_give_way(self):
        group = self.enterContext(Group(cluster_node_timeout=2000, cluster_replace_by_hostname="yes", cluster_announce_hostname="localhost"))
        survivor, replaced = group.replicas[0], [group.primary, group.replicas[1]]
        group.primary.ask("SET", "key", "kept")
        pause(*replaced)
        wait_finding(survivor, "kReplacementWaiting")
        wait_log(survivor, "The automatic repair is waiting")
        self.assertIn("has not been replaced", survivor.info()["cluster_replacement_wait"])

        new = [group.add(host="127.0.0.2", port=old.port) for old in replaced]
        seeds = [server.address for server in [survivor, *new]]
        survivor.ask("CONFIG", "SET", "cluster-seeds", " ".join(seeds))
        for server in new:
            server.options["cluster-seeds"] = seeds
            server.start()
        group.wait_healthy(without=replaced)
        wait_info(survivor, role="master", cluster_replacement_takeovers=1)

        resume(*replaced)
        for old in replaced:
            wait_log(old, "A new node has replaced this one")
            wait_until(lambda old=old: "db0" not in old.info(), 30, "the data to be discarded")
            self.assertRegex(request(old, "SET", "key", "lost"), b"^-")
        self.assertEqual(b"kept", survivor.ask("GET", "key"))

    def test_it_needs_a_hostname_and_seeds(self):
        for option in ("--cluster-announce-hostname", "a"), ("--cluster-seeds", "127.0.0.1:1"):
            with self.assertRaisesRegex(AssertionError, "requires cluster-announce-hostname and cluster-seeds"):
                run(server_binary(), "--check-config", "--group-name", "g", "--cluster-replace-by-hostname", "yes", *option)


if __name__ == "__main__":
    unittest.main(verbosity=2)
