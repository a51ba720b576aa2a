#!/usr/bin/python3
"""skein-server --resize. The slower cases are in kubernetes/resize_checks.py."""

import contextlib
import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, server_binary, wait_until  # noqa: E402
from testbed.clusters import nodes  # noqa: E402
from testbed.migration import MigrationTest, Router, own_slots  # noqa: E402
from testbed.shards import find_shards  # noqa: E402
from testbed.waiting import patience  # noqa: E402
from testbed.writers import ClusterWriter  # noqa: E402


def addresses(servers):
    return ",".join(server.address for server in servers)


def run_resize(*words):
    return subprocess.run([server_binary(), "--resize", *map(str, words)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=patience(200))


class SlowWriter(ClusterWriter):
    def _nth(self, number):
        self._stop.wait(0.02)  # The delay only saves CPU time.
        return super()._nth(number)


class ResizeTest(MigrationTest):
    def start(self, **options):
        super().start(**{"sync_replication": "yes", "cluster_quorum": "nodes", "cluster-node-timeout": 5000} | options)
        wait_until(lambda: all(server.info()["ready"] == "1" for server in self.servers), 30, "all nodes to be ready")

    def resize(self, staying, shards, leaving=()):
        done = run_resize(addresses(staying), shards, "--remove", addresses(leaving), "--stall-timeout", 60)
        self.assertEqual(0, done.returncode, done.stdout)
        for server in staying:
            listed = [row["address"] for row in nodes(server).values() if "handshake" not in row["flags"]]
            self.assertCountEqual([each.address for each in staying], listed, done.stdout)
        self.assertEqual([len(staying) // shards] * shards, [len(shard.servers) for shard in find_shards(staying)])
        self.assertLessEqual({len(own_slots(server)) for server in staying}, {0, 16384 // shards, 16384 // shards + 1})
        for server in leaving:
            if server.running():
                self.assertEqual((1, 0), (len(nodes(server)), server.ask("DBSIZE")))
        return done.stdout

    def assert_refused(self, reason, *words):
        done = run_resize(*words)
        self.assertEqual(1, done.returncode, done.stdout)
        self.assertRegex(done.stdout, reason)

    @contextlib.contextmanager
    def losing_no_write(self, staying):
        writer = SlowWriter(staying, "key").start()
        try:
            wait_until(lambda: len(writer.acknowledged) > 20, 30, "some writes")
            yield
        finally:
            writer.stop()
        with Router(staying) as router:
            self.assertEqual([], [key for _, key in writer.acknowledged if router.ask("GET", key) != b"x"])


class Resizing(ResizeTest):
    def test_removes_the_primaries_of_two_shards_and_adds_them_again(self):
        self.start()
        leaving, staying = self.servers[:2], self.servers[2:]
        self.assert_refused("no node that is listed", addresses(staying), 2, "--stall-timeout", 1)
        self.assert_refused("is unlisted", addresses(self.primaries), 3, "--stall-timeout", 1)
        with self.losing_no_write(self.servers[::-1]):
            self.assertRegex(self.resize(staying, 2, leaving), "(?s)Draining.*Failing over.*to remove it")
            self.resize(self.servers, 3)
        self.assertNotRegex(self.resize(self.servers, 3), "Rebalancing|Resetting|Making")

    def test_new_replicas_go_to_another_zone(self):
        self.start(replicas=0)
        for _ in range(3):
            self.cluster.launch().wait_ready()
        servers = self.cluster.servers
        # Pairing the nodes in the order of their addresses would put each shard into one zone.
        for group in (servers[:3], servers[3:]):
            for server, zone in zip(sorted(group, key=lambda each: each.address), "abc"):
                server.ask("CONFIG", "SET", "availability-zone", zone, "cluster-host-name", server.port)
        for server in servers[3:]:
            self.source.ask("CLUSTER", "MEET", server.host, server.port)
        self.cluster.wait_agreed()
        self.resize(servers, 3)
        self.assertEqual([2] * 3, [len({server.info()["availability_zone"] for server in shard.servers}) for shard in find_shards(servers)])


class BadInput(ResizeTest):
    def test_gets_a_clear_error(self):
        with Server(password="secret") as server:
            address = server.address
            for reason, *words in [("number of shards", address), ("number of shards", address, 0), ("cannot form 2 shards", address, 2),
                                   ("listed twice", address, 1, "--remove", address), ("--remove: 1 required", address, 1, "--remove"),
                                   ("number of seconds", address, 1, "--stall-timeout", "soon"), ("NOAUTH", address, 1),
                                   ("WRONGPASS", address, 1, "--requirepass", "wrong"),
                                   ("cluster support disabled", address, 1, "--requirepass", "secret")]:
                with self.subTest(reason):
                    self.assert_refused(reason, *words)


if __name__ == "__main__":
    unittest.main()
