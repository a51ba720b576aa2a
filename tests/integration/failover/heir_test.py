#!/usr/bin/python3
"""Tests replicas and blocked clients when a shard's primary changes.

If a new primary fails before the other replica has synced with it, that replica still has all keys and is promoted. If
primaries restart empty, the data on their replicas survives. When a primary is demoted, clients blocked in WAIT get an error,
and paused commands are checked again and redirected.
"""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, deep, reference_binary, request_bytes, server_binary, wait_until  # noqa: E402
from testbed.clusters import nodes, own_id  # noqa: E402
from testbed.replication import wait_caught_up, wait_link_up  # noqa: E402

UNBLOCKED = b"-UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)\r\n"


def has_slots(server):
    return bool(nodes(server)[own_id(server)]["slots"])


def read(server, key):
    with server.connect() as client:
        return client.request("GET", key)


def healths(server):
    """Returns the `health` field of each node in CLUSTER SHARDS."""
    found = []
    for _, shard in server.ask("CLUSTER", "SHARDS"):
        for _, node in shard[3][1]:
            words = [word for _, word in node]
            found.append(words[words.index(b"health") + 1].decode())
    return found


def key_of(server):
    """Returns a key in the server's first slot range."""
    words = nodes(server)[own_id(server)]["slots"][0].split("-")
    for number in range(10000):
        if int(words[0]) <= server.ask("CLUSTER", "KEYSLOT", f"k{number}") <= int(words[-1]):
            return f"k{number}"
    raise AssertionError("no key")


class LostData(unittest.TestCase):
    """Each test has three primaries without persistence, each with one replica."""

    def make(self, replica_binary=None, **options):
        binaries = [server_binary()] * 3 + [replica_binary or server_binary()] * 3
        cluster = Cluster(binaries, **{"cluster-node-timeout": 2000, "repl-diskless-sync-delay": 0}, **options).start()
        self.addCleanup(cluster.stop)
        cluster.create()
        cluster.settle()
        self.keys = [key_of(server) for server in cluster.servers[:3]]
        for key, server in zip(self.keys, cluster.servers):
            server.ask("SET", key, "kept")
        for replica in cluster.servers[3:]:
            master = nodes(replica)[own_id(replica)]["master"]
            wait_caught_up(next(server for server in cluster.servers[:3] if own_id(server) == master), replica)
        return cluster

    def restart_empty(self, cluster, count):
        for server in cluster.servers[:count]:
            server.kill()
        for server in cluster.servers[:count]:
            server.start()

    def check_kept(self, cluster):
        cluster.wait_agreed(timeout=60)
        owners = [server for server in cluster.servers if has_slots(server)]
        for key in self.keys:
            self.assertIn(b"$4\r\nkept\r\n", [read(server, key) for server in owners], key)
        return owners

    def test_data_survives_when_all_primaries_restart_empty(self):
        cluster = self.make()
        self.restart_empty(cluster, 3)
        self.assertEqual(cluster.servers[3:], self.check_kept(cluster))

    @unittest.skipUnless(reference_binary(), "no redis-server here")
    def test_data_survives_with_redis_replicas(self):
        cluster = self.make(reference_binary())
        self.restart_empty(cluster, 2)
        self.check_kept(cluster)

    def test_data_survives_with_cluster_replica_no_failover(self):
        cluster = self.make(**{"cluster-replica-no-failover": "yes"})
        self.restart_empty(cluster, 3)
        self.assertEqual(cluster.servers[:3], self.check_kept(cluster))


class PrimaryChanges(unittest.TestCase):
    def make(self, shards, replicas, timeout=3000):
        cluster = Cluster([server_binary()] * (shards * (1 + replicas)), **{"cluster-node-timeout": timeout,
                                                                          "repl-diskless-sync-delay": 0}).start()
        self.addCleanup(cluster.stop)
        cluster.create(replicas=replicas)
        cluster.settle()
        rows = nodes(cluster.servers[0])
        first = cluster.servers[0]
        mine = [server for server in cluster.servers if rows[own_id(server)]["master"] == own_id(first)]
        return cluster, first, mine

    @deep
    def test_replica_is_promoted_if_the_new_primary_fails_before_they_sync(self):
        cluster, first, (candidate, other) = self.make(3, 2)
        key = key_of(first)
        first.ask("SET", key, "kept")
        for replica in (candidate, other):
            wait_caught_up(first, replica)
        other.ask("CONFIG", "SET", "cluster-replica-no-failover", "yes")
        # `other` lacks this password, so it cannot sync with the new primary.
        candidate.ask("CONFIG", "SET", "requirepass", "secret")
        first.kill()
        wait_until(lambda: any(row["slots"] and candidate.address == row["address"] for row in nodes(other).values()), 20,
                   "the candidate to be promoted")
        other.ask("CONFIG", "SET", "cluster-replica-no-failover", "no")
        wait_until(lambda: "NOAUTH" in other.log() or "Unable to AUTH" in other.log(), 20, "authentication to fail")
        # Client libraries expect the health value "fail", not "failed".
        wait_until(lambda: "fail" in healths(other) and "failed" not in healths(other))
        candidate.kill()
        wait_until(lambda: has_slots(other), 20, "the other replica to be promoted")
        wait_until(lambda: read(other, key) == b"$4\r\nkept\r\n", 10, "the promoted replica to serve the key")

    def test_replica_switches_primary_while_loading_a_full_sync(self):
        cluster, first, (candidate, late) = self.make(3, 2)
        key = key_of(first)
        with first.connect() as client:
            client.request("MULTI")
            for number in range(2000):
                client.request("SET", key + f"{{{key}}}{number}", "x" * 100)
            client.request("EXEC")
        wait_caught_up(first, candidate)
        late.ask("CLUSTER", "RESET", "HARD")
        late.ask("CONFIG", "SET", "key-load-delay", "2000")
        late.ask("CLUSTER", "MEET", first.host, first.port)
        # The node may also learn its own former ID from gossip.
        wait_until(lambda: set(map(own_id, cluster.servers)) <= set(nodes(late)), 20, "the reset node to discover all nodes")
        wait_until(lambda: late.ask("CLUSTER", "REPLICATE", own_id(first)) == b"OK", 20, "CLUSTER REPLICATE to succeed")
        wait_until(lambda: late.info("persistence")["loading"] == "1", 20, "loading to start")
        candidate.ask("CLUSTER", "FAILOVER", "TAKEOVER")
        wait_until(lambda: nodes(late)[own_id(late)]["master"] == own_id(candidate), 20, "the replica to learn of the failover")
        first.kill()
        wait_until(lambda: late.info("replication")["master_port"] == str(candidate.port), 30, "the replica to switch primary")
        wait_link_up(late)

    def test_demotion_unblocks_wait_and_redirects_paused_writes(self):
        cluster, first, (replica,) = self.make(3, 1)
        key = key_of(first)
        with first.connect() as writer, first.connect() as waiter, first.connect() as paused:
            writer.ask("SET", key, "1")
            writer.send(request_bytes("WAIT", 2, 0) + request_bytes("GET", key))
            waiter.send(request_bytes("WAIT", 5, 60000))
            wait_until(lambda: first.info("clients")["blocked_clients"] == "2")
            first.ask("CLIENT", "PAUSE", 100000, "WRITE")
            paused.send(request_bytes("SET", key, "2") + request_bytes("PING"))
            wait_until(lambda: first.info("clients")["blocked_clients"] == "3")
            replica.ask("CLUSTER", "FAILOVER")
            wait_until(lambda: has_slots(replica), 20, "the replica to take over")
            for client in (writer, waiter):
                self.assertEqual(UNBLOCKED, client.read_until_closed())
            first.ask("CLIENT", "UNPAUSE")
            self.assertTrue(paused.read_reply().startswith(b"-MOVED "))
            self.assertEqual(b"+PONG\r\n", paused.read_reply())
        wait_link_up(first)
        self.assertEqual(b"$1\r\n1\r\n", read(replica, key))


if __name__ == "__main__":
    unittest.main()
