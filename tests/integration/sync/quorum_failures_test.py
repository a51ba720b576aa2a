#!/usr/bin/python3
"""The crashes that a cluster survives with `cluster-quorum nodes`, and switching the quorum under writes."""

import itertools
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from testbed import wait_until  # noqa: E402
from testbed.shards import find_shards, have_node_quorum  # noqa: E402
from testbed.sync import SyncTest, configure, pause, request, wait_info  # noqa: E402

HOSTS = ("127.0.0.1", "127.0.0.2", "127.0.0.3")


class QuorumFailures(SyncTest):
    def create(self, *shards, quorum="nodes"):
        """Each shard is a list of node numbers, with its primary first. Node n runs on host n % 3."""
        self.launch([None] * sum(map(len, shards)), hosts=HOSTS, cluster_quorum=quorum)
        for index, (primary, *_) in enumerate(shards):
            self.servers[primary].ask("CLUSTER", "SET-CONFIG-EPOCH", index + 1)
            self.servers[primary].ask("CLUSTER", "ADDSLOTSRANGE", 16384 * index // len(shards), 16384 * (index + 1) // len(shards) - 1)
        for one, other in itertools.combinations(self.servers, 2):
            one.ask("CLUSTER", "MEET", other.host, other.port)
        for primary, *replicas in shards:
            for replica in replicas:
                self.replicate(self.servers[replica], self.servers[primary])
        self.wait_all_in_sync()
        self.shards = find_shards(self.servers)
        self.writes = 0

    def write_to_every_shard(self):
        self.writes += 1
        for shard in self.shards:
            def increment():
                replies = (request(server, "INCR", shard.tag) for server in shard.servers if server.running())
                return next((reply for reply in replies if reply.startswith(b":")), None)

            self.assertEqual(b":%d\r\n" % self.writes, wait_until(increment, 30, f"a write to {shard.tag}"))

    def survive(self, victims):
        wait_until(lambda: have_node_quorum(self.servers), 30, "all nodes to vote")
        self.write_to_every_shard()
        pause(*victims)
        for server in victims:
            server.kill()
        self.write_to_every_shard()
        for server in victims:
            server.start()
        self.wait_all_in_sync()

    def survive_each_host(self):
        for host in HOSTS:
            self.survive([server for server in self.servers if server.host == host])

    def test_one_shard_survives_each_host(self):
        self.create([0, 1, 2])
        self.survive_each_host()

    def test_two_shards_survive_each_host(self):
        self.create([0, 1], [3, 2])
        self.survive_each_host()

    def test_three_shards_survive_a_host_with_two_primaries(self):
        self.create([0, 1], [3, 2], [4, 5])
        self.survive_each_host()

    def test_switching_in_both_directions_interrupts_no_client(self):
        self.create([0, 4], [1, 5], [2, 3], quorum="primaries")
        for quorum in ("nodes", "primaries", "nodes"):
            with self.counting() as counter:
                configure(self.servers, "cluster-quorum", quorum)
                for server in self.servers:
                    wait_info(server, sync_quorum=quorum)
            self.assertEqual(([], 0), (counter.errors, counter.disconnects))
        self.survive(self.servers[:2])


if __name__ == "__main__":
    unittest.main()
