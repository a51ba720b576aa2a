#!/usr/bin/python3
"""Tests that messages and keyspace events reach all nodes over the cluster bus, and that a PUBLISH flood causes no failover."""

import os
import signal
import sys
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, wait_until  # noqa: E402
from testbed.clusters import info, nodes  # noqa: E402
from testbed.resp import parse_reply  # noqa: E402

MEGABYTE = 1024 * 1024


def next_event(client, but=()):
    """Returns the channel and payload of the next message, skipping events for the keys in `but`."""
    while True:
        _, parts = parse_reply(client.read_reply())
        channel, text = parts[-2][1].decode(), parts[-1][1].decode()
        if channel.partition(":")[2] not in but:
            return channel, text


class NewCluster(unittest.TestCase):
    """Two of the three nodes learn of each other only through gossip from the third."""

    def test_messages_reach_all_nodes_as_soon_as_the_cluster_has_formed(self):
        for _ in range(4):
            with Cluster(count=3) as cluster:
                first, *others = cluster.servers
                for server, (low, high) in zip(cluster.servers, ((0, 5460), (5461, 10922), (10923, 16383))):
                    server.ask("CLUSTER", "ADDSLOTSRANGE", low, high)
                for server in others:
                    first.ask("CLUSTER", "MEET", server.host, server.port)
                subscribers = [server.connect() for server in cluster.servers]
                for client in subscribers:
                    self.addCleanup(client.close)
                    client.request("SUBSCRIBE", "news")

                def complete(server):
                    state = info(server)
                    return (state["cluster_state"], state["cluster_known_nodes"], state["cluster_size"]) == ("ok", "3", "3")

                wait_until(lambda: all(complete(server) for server in cluster.servers), 40, "the cluster to form")
                for server in cluster.servers:
                    server.ask("PUBLISH", "news", str(server.port))
                expected = {("news", str(server.port)) for server in cluster.servers}
                for client in subscribers:
                    self.assertEqual(expected, {next_event(client) for _ in cluster.servers})


class Messages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(**{"notify-cluster-wide": "yes", "notify-keyspace-events": "KA"}))
        cls.cluster.create(replicas=1)
        cls.cluster.settle()

    def primaries(self):
        return [server for server in self.cluster.servers if server.info("replication")["role"] == "master"]

    def keys_of(self, server, count):
        """Returns `count` key names in slots that the server owns."""
        keys = (f"key:{number}" for number in range(1_000_000))
        with server.connect() as client:
            return [key for key, _ in zip((key for key in keys if not client.request("GET", key).startswith(b"-")), range(count))]

    def subscriber(self, server, pattern):
        client = server.connect()
        self.addCleanup(client.close)
        client.request("PSUBSCRIBE", pattern)
        return client

    def wait_for_event(self, client, key, server):
        """Writes the key on `server` until the client receives its keyspace event."""
        client.socket.settimeout(0.2)

        def received():
            server.ask("SET", key, "x")
            try:
                return next_event(client)[0].partition(":")[2] == key
            except TimeoutError:
                return False

        wait_until(received, 10, "a key event of another node")
        self.drain(client)

    def drain(self, client):
        """Discards the client's remaining messages."""
        client.socket.settimeout(0.2)
        try:
            while True:
                next_event(client)
        except TimeoutError:
            client.socket.settimeout(10)

    def test_events_of_all_primaries_are_delivered_once_on_any_node(self):
        primaries = self.primaries()
        keys, probes = {}, {}
        for server in primaries:
            *mine, probes[server] = self.keys_of(server, 21)
            keys |= dict.fromkeys(mine, server)
        on_replica = next(server for server in self.cluster.servers if server not in primaries)
        subscribers = [self.subscriber(server, "__keyspace@0__:key:*") for server in (*primaries, on_replica)]
        for client in subscribers:
            for server in primaries:
                self.wait_for_event(client, probes[server], server)
        for key, server in keys.items():
            server.ask("SET", key, "1")
        for key, server in keys.items():
            server.ask("DEL", key)
        expected = sorted((f"__keyspace@0__:{key}", what) for key in keys for what in ("set", "del"))
        for client in subscribers:
            received = [next_event(client, probes.values()) for _ in expected]
            self.assertEqual(expected, sorted(received))
            for key in keys:  # Each key's events arrive in order.
                self.assertEqual(["set", "del"], [what for channel, what in received if channel.endswith(f":{key}")])
            with self.assertRaises(TimeoutError):  # No event arrives twice.
                client.socket.settimeout(0.3)
                next_event(client, probes.values())

    def test_a_transactions_messages_and_events_keep_their_order(self):
        publisher, other = self.primaries()[:2]
        key, probe = self.keys_of(publisher, 2)
        client = self.subscriber(other, "*")
        self.wait_for_event(client, probe, publisher)
        with publisher.connect() as caller:
            for words in (["MULTI"], ["SET", key, "1"], ["PUBLISH", "news", "between"], ["DEL", key], ["EXEC"]):
                caller.request(*words)
        self.assertEqual([(f"__keyspace@0__:{key}", "set"), ("news", "between"), (f"__keyspace@0__:{key}", "del")],
                         [next_event(client, [probe]) for _ in range(3)])

    def test_a_publish_flood_to_a_suspended_node_causes_no_failover(self):
        publisher, stopped = self.primaries()[:2]

        def flags():
            return [{node: row["flags"] for node, row in nodes(server).items()} for server in self.cluster.servers]

        before = flags()
        epoch = info(publisher)["cluster_current_epoch"]
        memory = int(publisher.info("memory")["used_memory"])
        message = "x" * 100_000
        most = 0
        os.kill(stopped.pid, signal.SIGSTOP)
        goes_on_at = time.monotonic() + 1
        try:
            with publisher.connect() as client:
                for number in range(2000):
                    client.request("PUBLISH", "flood", message)
                    if number % 100 == 0:
                        most = max(most, int(publisher.info("memory")["used_memory"]))
                    if goes_on_at is not None and time.monotonic() > goes_on_at:
                        os.kill(stopped.pid, signal.SIGCONT)
                        goes_on_at = None
        finally:
            os.kill(stopped.pid, signal.SIGCONT)
        self.assertLess(most - memory, 300 * MEGABYTE)
        with stopped.connect() as client:
            self.assertEqual(b"+PONG\r\n", client.request("PING"))
        wait_until(lambda: int(publisher.info("memory")["used_memory"]) - memory < 10 * MEGABYTE, 10, "the send buffers to drain")
        wait_until(lambda: flags() == before, 10, "the node flags to return to their previous values")
        self.assertEqual(epoch, info(publisher)["cluster_current_epoch"])


if __name__ == "__main__":
    unittest.main()
