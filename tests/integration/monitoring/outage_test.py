#!/usr/bin/python3
"""A shard that is down or has lost its quorum shows in DOCTOR, the metrics and the dashboard's data of every node."""

import json
import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import wait_until  # noqa: E402
from testbed.metrics_port import get, open_metrics_port, samples  # noqa: E402
from testbed.sync import SyncTest, wait_finding  # noqa: E402


class Outages(SyncTest):
    def wait_shown(self, servers, metric, flag, owners):
        for server in servers:
            port = server.options.get("metrics-port") or open_metrics_port(server)

            def is_shown():
                flagged = [node["address"] for node in json.loads(get(port, "/status.json").text)["nodes"] if node[flag]]
                return flagged == [owner.address for owner in owners] and samples(get(port, "/metrics").text)[metric] == len(owners)

            wait_until(is_shown, 30, f"{metric} to be {len(owners)} at {server.address}")

    def test_a_shard_that_waits_for_a_member(self):
        self.start(voters=2)
        self.kill_primary(pause_replica=True)
        self.replica.kill()
        running = [self.primary.start(), *self.voters]
        self.wait_shown(running, "redis_cluster_shards_down", "is_shard_down", [self.primary])
        for server in running:
            self.assertRegex(wait_finding(server, "kShardDown")["cure"], f"{self.replica.address}.*TAKEOVER")
        self.replica.start()
        self.wait_shown(self.servers, "redis_cluster_shards_down", "is_shard_down", [])

    def test_a_shard_without_a_quorum(self):
        self.start(voters=2)
        for voter in self.voters:
            voter.kill()
        running = [self.primary, self.replica]
        self.wait_shown(running, "redis_cluster_shards_without_quorum", "lacks_quorum", [self.primary])
        for server in running:
            for voter in self.voters:
                self.assertIn(voter.address, wait_finding(server, "kSyncNoQuorum")["cure"])
        self.voters[0].start()
        self.wait_shown(running, "redis_cluster_shards_without_quorum", "lacks_quorum", [])


if __name__ == "__main__":
    unittest.main()
