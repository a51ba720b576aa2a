#!/usr/bin/python3
"""CLUSTER MYSHARDID, and the addresses, names and zones that nodes announce for clients."""

import os
import re
import socket
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Connection, free_port, reference_binary, server_binary, wait_until  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.migration import MigrationTest, fill  # noqa: E402
from testbed.mixed import MixedCluster  # noqa: E402
from testbed.node_views import shard_id, wait_address, wait_shard_id, zone_of  # noqa: E402
from testbed.sync import request, wait_log  # noqa: E402
from testbed.tls import TlsCluster  # noqa: E402


def has_ipv6():
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        return False
    return True


class ShardIds(unittest.TestCase):
    def form(self, binaries, **options):
        self.cluster = self.enterContext(MixedCluster(binaries, **options))
        self.addCleanup(lambda: [server.kill() for server in self.cluster.servers])
        return self.cluster.form().servers

    def test_the_id_belongs_to_the_shard(self):
        first, second, third, *replicas = self.form([server_binary()] * 6, cluster_failback="no",
                                                    cluster_allow_replica_migration="no")
        ids = [wait_shard_id(*pair) for pair in zip((first, second, third), replicas)]
        self.assertEqual(3, len({each for each in ids if re.fullmatch("[0-9a-f]{40}", each)}))

        self.cluster.fail_over_to(replicas[0])
        self.assertEqual(ids[0], wait_shard_id(replicas[0], first))
        # Each node restarts while the other is down, so it can only have the ID from its own file.
        first.terminate()
        replicas[0].terminate()
        for server in (first, replicas[0]):
            self.assertEqual(ids[0], shard_id(server.start()))
            server.kill()
        replicas[0].start()
        first.start()
        self.cluster.settle()

        replicas[1].ask("CLUSTER", "REPLICATE", own_id(third))
        self.assertEqual(ids[2], wait_shard_id(third, replicas[1], replicas[2]))
        self.assertEqual(ids[1], shard_id(second))
        self.cluster.settle()
        first.ask("CLUSTER", "RESET", "SOFT")
        self.assertNotIn(shard_id(first), ids)

    def test_a_rolling_upgrade_from_redis_7_0(self):
        skein, redis = server_binary(), reference_binary()
        first, second, _, replica, *_ = self.form([redis, skein, redis, skein, redis, redis])
        replica.ask("CONFIG", "SET", "cluster-announce-client-ipv4", "127.0.1.1", "cluster-announce-human-nodename", "new")
        before = shard_id(replica)
        self.cluster.fail_over_to(replica)
        wait_address(self.enterContext(second.connect()), own_id(replica), 0, f"127.0.1.1:{replica.port}")
        # Redis 7.0 logs a warning for each bus extension that it does not know.
        self.assertEqual([], [server.address for server in self.cluster.servers if "unknown extension" in server.log()])
        self.cluster.swap(first, skein)
        self.assertEqual(before, wait_shard_id(replica, first))
        self.cluster.swap(first, redis)
        self.cluster.fail_over_to(first)
        self.assertEqual(before, shard_id(replica))


class ClientAddresses(MigrationTest):
    def test_clients_get_the_announced_address_and_nodes_do_not_use_it(self):
        port = free_port()  # Nothing listens here.
        self.start()
        node, client = own_id(self.source), self.enterContext(self.target.connect())
        for name, value, address in (("port", port, f"127.0.0.1:{port}"), ("ipv4", "127.0.1.1", f"127.0.1.1:{port}")):
            self.source.ask("CONFIG", "SET", f"cluster-announce-client-{name}", value)
            wait_address(client, node, 0, address)
        self.source.ask("CONFIG", "SET", "availability-zone", "west")
        wait_until(lambda: zone_of(client, node) == "west", 20, "the zone")

        replica = self.replica_of[self.source]
        replica.kill()
        replica.start()
        fill(self.target, 20, [6000])
        self.migrate(6000, 6000, self.target, self.source)
        wait_until(lambda: request(replica, "DBSIZE") == b":20\r\n", 30, "the keys to reach the replica")
        self.assertNotIn("127.0.1.1", (self.target.folder / "nodes.conf").read_text())

        for name, value in (("ipv4", "::1"), ("ipv4", "localhost"), ("ipv6", "127.0.0.1"), ("port", 65536), ("tls-port", -1)):
            self.assertRegex(request(self.source, "CONFIG", "SET", f"cluster-announce-client-{name}", value), b"^-ERR CONFIG SET")
        self.source.ask("CONFIG", "SET", "cluster-announce-client-ipv4", "", "cluster-announce-client-port", 0,
                        "availability-zone", "")
        wait_address(client, node, 0, self.source.address)
        wait_until(lambda: zone_of(client, node) is None, 20, "the zone to be removed")

    def test_tls_clients_get_the_tls_port(self):
        self.start(replicas=0, kind=TlsCluster)
        plain, tls = free_port(), free_port()
        self.source.ask("CONFIG", "SET", "cluster-announce-client-port", plain, "cluster-announce-client-tls-port", tls)
        wait_address(self.enterContext(self.target.connect()), own_id(self.source), 0, f"127.0.0.1:{tls}", "tls-port")

    def test_ipv6_clients_and_the_name_in_the_log(self):
        self.start(replicas=0, bind=["127.0.0.1", "-::1"], cluster_node_timeout=2000)
        node = own_id(self.source)
        self.source.ask("CONFIG", "SET", "cluster-announce-client-ipv4", "127.0.1.1", "cluster-announce-client-ipv6", "::1",
                        "cluster-announce-human-nodename", "cache-0")
        for server in self.primaries[1:]:
            wait_address(self.enterContext(server.connect()), node, 0, f"127.0.1.1:{self.source.port}")
        if has_ipv6():
            wait_address(self.enterContext(Connection(self.target.port, "::1")), node, 0, f"::1:{self.source.port}")
        self.source.kill()
        wait_log(self.target, f"{node} (cache-0)")


if __name__ == "__main__":
    unittest.main()
