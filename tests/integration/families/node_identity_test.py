#!/usr/bin/python3
"""Shard IDs, client addresses, node names and zones in a cluster of Skein and a newer Redis or Valkey."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Connection, server_binary, wait_until  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.families import for_each  # noqa: E402
from testbed.mixed import MixedCluster  # noqa: E402
from testbed.node_views import shard_id, wait_address, wait_shard_id, zone_of  # noqa: E402
from testbed.sync import wait_log  # noqa: E402
from testbed.tls import TlsCluster  # noqa: E402

SKEIN = server_binary()


class Mixed:
    def start(self, cluster):
        self.cluster = self.enterContext(cluster)
        self.addCleanup(lambda: [server.kill() for server in cluster.servers])
        return cluster

    def form(self, **options):
        """Returns the other program's primary of slot 0, Skein's primary of slot 5462, and then the other nodes."""
        return self.start(MixedCluster([self.release.binary, SKEIN] * 3, **options)).form().servers


@for_each(["redis-7.4", "redis-8.8", "valkey-8.1", "valkey-9.1"])
class ShardIdsAndNames(Mixed):
    def test_shard_ids_survive_failovers_and_a_change_of_program(self):
        servers = self.form()
        pairs = list(zip(servers[:2], servers[3:]))
        ids = [wait_shard_id(*pair) for pair in pairs]
        for _, replica in pairs:
            self.cluster.fail_over_to(replica)
        self.assertEqual(ids, [wait_shard_id(*pair) for pair in pairs])
        servers[0].terminate()
        servers[0].binary = SKEIN
        self.assertEqual(ids[0], shard_id(servers[0].start()))
        self.cluster.swap(servers[1], self.release.binary)
        self.assertEqual(ids, [wait_shard_id(replica, old) for old, replica in pairs])

    def wait_heartbeat(self, observer, sender):
        """Waits until a heartbeat with the name has arrived. It also carries the hostname, which CLUSTER NODES shows."""
        sender.ask("CONFIG", "SET", "cluster-announce-hostname", f"host-{sender.port}")
        wait_until(lambda: f"host-{sender.port}" in observer.ask_text("CLUSTER", "NODES"), 20, "a heartbeat")

    def test_each_program_logs_the_name_of_the_other(self):
        theirs, skein, _, skein_replica, their_replica, _ = self.form(cluster_node_timeout=3000,
                                                                      cluster_announce_human_nodename="cache")
        for failed, observer in ((skein_replica, theirs), (their_replica, skein)):
            node = own_id(failed)
            self.wait_heartbeat(observer, failed)
            failed.kill()
            wait_log(observer, f"{node} (cache)")


@for_each(["redis-7.4", "redis-8.8"])
class WithRedis(Mixed):
    def test_redis_is_not_sent_client_addresses(self):
        theirs, skein, _, other_skein, *_ = self.form()
        skein.ask("CONFIG", "SET", "cluster-announce-client-ipv4", "127.0.1.1", "cluster-announce-client-port", 0x1234)
        wait_address(self.enterContext(other_skein.connect()), own_id(skein), 5462, f"127.0.1.1:{0x1234}")
        self.cluster.fail_over_to(other_skein)
        wait_address(self.enterContext(theirs.connect()), own_id(skein), 5462, skein.address)
        self.assertNotRegex(theirs.log(), "nknown extension|nvalid .*packet")


@for_each(["valkey-9.1"])
class WithValkey(Mixed):
    """The two bytes of each port differ, so a wrong byte order shows."""

    def test_client_addresses_in_both_directions(self):
        valkey, skein, *_ = self.form(bind=["127.0.0.1", "::1"])
        for owner, slot, observer in ((valkey, 0, skein), (skein, 5462, valkey)):
            node, client = own_id(owner), self.enterContext(observer.connect())
            owner.ask("CONFIG", "SET", "cluster-announce-client-ipv4", "127.0.1.1", "cluster-announce-client-ipv6", "::1",
                      "cluster-announce-client-port", 0x1234)
            wait_address(client, node, slot, f"127.0.1.1:{0x1234}")
            wait_address(self.enterContext(Connection(observer.port, "::1")), node, slot, f"::1:{0x1234}")
            owner.ask("CONFIG", "SET", "cluster-announce-client-ipv4", "", "cluster-announce-client-port", 0)
            wait_address(client, node, slot, owner.address)

    def test_tls_ports_in_both_directions(self):
        cluster = self.start(TlsCluster([self.release.binary, SKEIN, SKEIN]))
        cluster.create(replicas=0)
        valkey, skein, _ = cluster.servers
        for owner, slot, observer in ((valkey, 0, skein), (skein, 5462, valkey)):
            owner.ask("CONFIG", "SET", "cluster-announce-client-tls-port", 0x1234)
            wait_address(self.enterContext(observer.connect()), own_id(owner), slot, f"127.0.0.1:{0x1234}", "tls-port")

    def test_zones_in_both_directions(self):
        valkey, skein, *_ = self.form()
        valkey.ask("CONFIG", "SET", "availability-zone", "east")
        skein.ask("CONFIG", "SET", "availability-zone", "west")
        at_skein, at_valkey = self.enterContext(skein.connect()), self.enterContext(valkey.connect())
        wait_until(lambda: zone_of(at_skein, own_id(valkey)) == "east", 10, "Skein to learn Valkey's zone")
        wait_until(lambda: zone_of(at_valkey, own_id(skein)) == "west", 10, "Valkey to learn Skein's zone")


if __name__ == "__main__":
    unittest.main()
