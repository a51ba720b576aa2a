#!/usr/bin/python3
"""skein-server --resize in the states that failed upgrades and rollbacks leave behind. Needs no Kubernetes."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from slots.resize_test import ResizeTest, addresses  # noqa: E402
from testbed.clusters import Cluster, nodes  # noqa: E402
from testbed.migration import fill, own_slots, wait_rebalanced  # noqa: E402


class Recovery(ResizeTest):
    def test_refuses_a_drain_that_does_not_fit_until_there_is_memory(self):
        self.start()
        leaving = [self.source, self.replica_of[self.source]]
        staying = [server for server in self.servers if server not in leaving]
        slots = own_slots(self.source)
        fill(self.source, 2)
        self.target.ask("CONFIG", "SET", "maxmemory", 1)
        self.assert_refused("(?s)Problem:.*maxmemory.*no progress", addresses(staying), 2, "--remove", addresses(leaving), "--stall-timeout", 5)
        self.assertEqual(slots, own_slots(self.source))
        self.target.ask("CONFIG", "SET", "maxmemory", 0)
        self.resize(staying, 2, leaving)
        self.assertEqual(2 * len(slots), sum(server.ask("DBSIZE") for server in staying if own_slots(server)))

    def test_reverses_a_running_and_a_finished_drain(self):
        self.start()
        with self.losing_no_write(self.servers):
            fill(self.source, 1, own_slots(self.source)[::50])
            self.source.ask("CONFIG", "SET", "rdb-key-save-delay", 50000)
            self.source.ask("CLUSTER", "DRAIN")
            self.assertIn("Stopping the drain", self.resize(self.servers, 3))
            self.source.ask("CONFIG", "SET", "rdb-key-save-delay", 0)
            self.target.ask("CLUSTER", "DRAIN")
            self.assertEqual("done", wait_rebalanced(self.target)["state"])
            self.resize(self.servers, 3)

    def test_reuses_the_files_of_removed_nodes_and_forgets_dead_ones(self):
        self.start(appendonly="yes", cluster_replicas=0)
        replicas = self.servers[3:]
        with self.losing_no_write(self.servers):
            replicas[0].kill()
            self.resize(self.primaries, 3, replicas)
            for server in replicas[1:]:
                server.kill()
                self.assertEqual([], own_slots(server.start()))
            replicas[0].start()
            self.resize(self.servers, 3)

    def test_regroups_the_same_nodes_and_shrinks_to_one_shard(self):
        self.start()
        with self.losing_no_write(self.servers[3:]):
            self.resize(self.servers, 2)
            self.resize(self.servers, 3)
            self.resize(self.servers[3:], 1, self.servers[:3])

    def test_leaves_a_node_of_another_cluster_alone(self):
        self.start(replicas=0, sync_replication="no", cluster_quorum="primaries")
        with Cluster() as other:
            other.create()
            self.assert_refused("another cluster", addresses(self.servers), 3, "--remove", other.servers[-1].address, "--stall-timeout", 1)
            self.assert_refused("the same slots", addresses([*self.servers, other.servers[0]]), 4, "--stall-timeout", 1)
            self.assertEqual({6}, {len(nodes(server)) for server in other.servers})
        self.cluster.launch().wait_ready()
        self.resize(self.servers, 4)


if __name__ == "__main__":
    unittest.main()
