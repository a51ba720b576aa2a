#!/usr/bin/python3
"""Tests what DOCTOR, the dashboard and --check-config say that a deployment survives, and the notices for unsafe settings."""

import json
import os
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, server_binary, wait_until  # noqa: E402
from testbed.clusters import Cluster, told  # noqa: E402
from testbed.debian import run  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.metrics_port import get, open_metrics_port  # noqa: E402
from testbed.sync import configure  # noqa: E402


def wait_survival(server, text):
    wait_until(lambda: text in told(server, "DOCTOR"), 30, text)


def place(servers, hosts):
    for server, host in zip(servers, hosts, strict=True):
        server.ask("CONFIG", "SET", "cluster-host-name", host)


class Survival(unittest.TestCase):
    def test_a_group_follows_its_placement_and_settings(self):
        group = self.enterContext(Group(data=2, witnesses=1, appendonly="no"))
        primary, _, witness = nodes = [group.primary, *group.replicas, *group.witnesses]
        for hosts, text in (("aaa", "all its running nodes are on that host"), ("aab", "no replica on another host"),
                            ("abb", "cluster-witness yes"), ("abc", "This group survives the loss of any one host, with every")):
            place(nodes, hosts)
            wait_survival(primary, text)
        wait_survival(primary, "appendonly yes would")
        self.assertEqual("notice", findings(primary)["kNoAof"]["severity"])
        self.assertNotIn("kNoAof", findings(witness))

        primary.ask("CONFIG", "SET", "appendonly", "yes", "min-sync-replicas", 1)
        self.assertNotIn("kNoAof", findings(primary))
        sentences = json.loads(told(primary, "DOCTOR", "JSON"))["survival"]
        self.assertRegex(sentences, "lower min-sync-replicas.*appendfsync always would")
        self.assertEqual(sentences, json.loads(get(open_metrics_port(primary), "/status.json").text)["survival"])
        group.crash(nodes[1:])
        primary.ask("CONFIG", "SET", "cluster-node-timeout", 500)
        wait_survival(primary, "is not serving")

    def test_a_replica_that_cannot_sync_does_not_count(self):
        group = self.enterContext(Group(data=3, min_sync_replicas=1))
        primary, broken = group.primary, group.replicas[0]
        place([primary, *group.replicas], "abc")
        wait_survival(primary, "This group survives the loss of any one host, with every acknowledged write. ")
        broken.ask("CONFIG", "SET", "masteruser", "missing", "masterauth", "wrong")
        broken.ask("CLIENT", "KILL", "TYPE", "master")
        wait_survival(primary, "too few replicas would remain")

    def test_a_cluster_needs_synchronous_replication_and_spread_primaries(self):
        cluster = self.enterContext(Cluster(sync_replication="no"))
        cluster.create()
        nodes = sorted(cluster.servers, key=lambda server: server.info()["role"])
        place(nodes, "aabcde")
        wait_survival(nodes[0], "spread the primaries")
        place(nodes, "abcddd")
        wait_survival(nodes[0], "but can lose the latest writes (sync-replication yes")
        configure(nodes, "sync-replication", "yes")
        wait_survival(nodes[0], "This cluster survives the loss of any one host, with every acknowledged write, as long as")

    def test_check_config_says_what_the_file_shows(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        for options, pattern in {
            "": "only if Sentinel.*since the last snapshot",
            "--cluster-enabled yes --sync-replication no --appendonly yes --appendfsync no": "^If .*can lose the latest writes .sync-replication yes.*30 seconds",
            "--cluster-enabled yes": "^If .*every acknowledged write, as long as each primary has a replica in sync.*sync-replication yes and min-sync",
            "--cluster-enabled yes --min-sync-replicas 1": "as long as each primary has a replica in sync",
            "--cluster-enabled yes --replica-read-only no": "can lose the latest writes, because a replica that accepts writes",
            "--cluster-enabled yes --cluster-seeds 127.0.0.1:1 --cluster-replicas 0": "no replica",
            "--cluster-enabled yes --cluster-seeds 127.0.0.1:1 --cluster-replicas 1 --min-replicas-to-write 1": "too few replicas",
            "--group-name g --min-sync-replicas 2 --replica-priority 0": "at least 3 replicas.*Without cluster-seeds.*this file forbids",
            "--group-name g --appendonly yes --appendfsync always": "this group .* as long as each primary has a replica in sync.* A power loss on all hosts keeps",
            "--group-name g --min-sync-replicas 1": "this group .* every acknowledged write. A crash",
            "--cluster-enabled yes --appendonly yes": "power loss on the hosts of one shard, which may be only two, can lose the last second",
        }.items():
            self.assertRegex(run(server_binary(), "--check-config", *options.split(), cwd=folder), pattern)

    def test_an_open_bus_gets_a_notice_only_beside_a_password(self):
        client = self.enterContext(self.enterContext(Server(cluster_enabled="yes")).connect())
        for name, value, is_open in (("bind", "0.0.0.0", False), ("requirepass", "secret", True), ("bind", "127.0.0.1", False),
                                     ("bind", "0.0.0.0", True), ("cluster-secret", "x" * 32, False)):
            client.ask("CONFIG", "SET", name, value)
            self.assertEqual(is_open, "kOpenBus" in client.ask_text("CLUSTER", "DOCTOR"), (name, value))


if __name__ == "__main__":
    unittest.main(verbosity=2)
