#!/usr/bin/python3
"""Running replication becomes a replica group and goes back, as in docs/guide/migrating.md."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import reference_binary, server_binary, wait_until  # noqa: E402
from testbed.groups import DEFAULTS, NAME, Group  # noqa: E402
from testbed.resp import texts  # noqa: E402
from testbed.sentinels import Sentinel, all_say  # noqa: E402
from testbed.sync import Counter, request, wait_info  # noqa: E402


class Adoption(unittest.TestCase):
    def prepare(self, **shape):
        """Creates servers that have only their address on the command line, and the rest in a file."""
        self.group = Group(**shape)
        self.addCleanup(self.group.stop)
        self.seeds = self.group.options["cluster_seeds"]
        for server in self.group.servers:
            server.arguments = [server.folder / "server.conf"]
            server.options = {name: server.options[name] for name in ("port", "bind", "dir", "cluster-witness")}
        return self.group.servers

    def start(self, server, binary, primary=None):
        lines = ["repl-diskless-sync-delay 0", "save 3600 1", "shutdown-timeout 1"]
        if binary == server_binary():
            lines += [f"{name.replace('_', '-')} {value}" for name, value in DEFAULTS.items()]
        if primary:
            lines.append(f"replicaof {primary.host} {primary.port}")
        server.terminate()
        server.arguments[0].write_text("\n".join(lines) + "\n")
        server.binary = binary
        server.start()
        if primary:
            wait_info(server, master_link_status="up")

    def start_counter(self):
        counter = Counter(self.group.data_nodes)
        self.addCleanup(counter.stop)
        counter.wait_progress()
        return counter

    def assert_nothing_lost(self, counter, primary):
        counter.wait_progress()
        counter.stop()
        self.assertEqual(sorted(set(counter.values)), counter.values)
        self.assertGreaterEqual(int(primary.ask("GET", "counter")), counter.values[-1])

    def bootstrap(self, server, how="COMMIT"):
        return request(server, "CLUSTER", "BOOTSTRAP", "SEEDS", *self.seeds, how).decode()

    def test_clients_notice_neither_adoption_nor_dissolving(self):
        primary, replica, witness = self.prepare(data=2, witnesses=1)
        for server in self.group.servers:
            self.start(server, server_binary())
        counter = self.start_counter()
        self.assertIn("more than one seed is a primary", self.bootstrap(primary))
        replica.ask("REPLICAOF", primary.host, 1)
        self.assertIn("do not replicate from the primary", self.bootstrap(primary))
        self.assertIn(b"not in a replica group", request(primary, "CLUSTER", "DISSOLVE"))
        self.assertIn(b"chooses this node's role", request(witness, "REPLICAOF", primary.host, primary.port))
        self.start(replica, server_binary(), primary)
        self.assertIn(f"{witness.address} is a witness", self.bootstrap(primary, "DRYRUN"))
        for receiver in (witness, primary):
            self.assertIn(f"{primary.address} is the primary", self.bootstrap(receiver))
            self.assertIs(primary, self.group.wait_healthy())
            self.assertIn(b"chooses this node's role", request(replica, "REPLICAOF", "NO", "ONE"))
            self.assertIn(b"to the group's primary", request(replica, "CLUSTER", "DISSOLVE"))
            if receiver is witness:
                primary.ask("CLUSTER", "DISSOLVE")
                wait_info(replica, master_link_status="up")
            counter.wait_progress()
        self.assertEqual(([], 0, "1"), (counter.errors, counter.disconnects, primary.info()["sync_full"]))

        # After this failover, both configuration files give the wrong role.
        replica.ask("CLUSTER", "FAILOVER")
        primary, replica = replica, primary
        wait_until(lambda: self.group.wait_healthy() is primary, 30, "the failover")
        witness.kill()
        wait_info(primary, sync_acceptors_reachable=2)
        self.assertIn(b"are not up", request(primary, "CLUSTER", "DISSOLVE"))
        witness.start()
        wait_info(primary, sync_acceptors_reachable=3)
        primary.ask("CLUSTER", "DISSOLVE")
        for server in (replica, primary):
            server.terminate()
            server.start()
        wait_info(replica, master_link_status="up", master_port=primary.port)
        self.assert_nothing_lost(counter, primary)
        for server in (replica, primary):
            server.ask("CONFIG", "REWRITE")
            self.assertEqual(server is replica, "replicaof" in server.arguments[0].read_text())
            self.assertNotIn("groupReplicaOf", (server.folder / "nodes.conf").read_text())

    def start_sentinels(self, primary, ports=(None,) * 3):
        text = f"sentinel monitor {NAME} {primary.host} {primary.port} 2\nsentinel down-after-milliseconds {NAME} 600000\n"
        sentinels = [self.enterContext(Sentinel(reference_binary(), text, NAME, port=port)) for port in ports]
        wait_until(lambda: all_say(sentinels, num_slaves="2"), 30, "the Sentinels to find the replicas")
        return sentinels

    def replace_servers(self, binary, primary, sentinels):
        """Replaces each server as in the migration guide, and returns the new primary."""
        replicas = [server for server in self.group.servers if server is not primary]
        for replica in replicas:
            self.start(replica, binary, primary)
        # Only a Skein Sentinel fails over without losing writes.
        sentinels[0].terminate()
        sentinels[0].binary = server_binary()
        sentinels[0].start()
        wait_until(lambda: request(sentinels[0], "SENTINEL", "FAILOVER", NAME) == b"+OK\r\n", 30, "a failover to start")
        promoted = wait_until(lambda: next((each for each in replicas if all_say(sentinels, port=str(each.port))), None), 60, "the failover")
        self.start(primary, binary, promoted)
        for replica in set(replicas) - {promoted}:
            wait_info(replica, master_link_status="up", master_port=promoted.port)
        return promoted

    def test_from_redis_with_sentinels_and_back(self):
        servers = self.prepare()
        for server in servers:
            self.start(server, reference_binary(), None if server is servers[0] else servers[0])
        counter = self.start_counter()
        sentinels = self.start_sentinels(servers[0])
        primary = self.replace_servers(server_binary(), servers[0], sentinels)

        full_syncs = primary.info()["sync_full"]
        self.assertIn("have agreed", self.bootstrap(servers[0]))
        self.assertIs(primary, self.group.wait_healthy())
        self.assertEqual(full_syncs, primary.info()["sync_full"])
        for server, sentinel in zip(servers, sentinels):
            sentinel.terminate()
            server.ask("CONFIG", "SET", "group-discovery-port", sentinel.port, "cluster-seeds", " ".join(self.seeds))
            server.ask("CONFIG", "REWRITE")
        primary.kill()
        counter.wait_progress()
        primary.start()
        primary = self.group.wait_healthy()
        for former in sentinels:
            self.assertEqual([primary.host, str(primary.port)], texts(former.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", NAME)))

        for server in servers:
            server.ask("CONFIG", "SET", "group-discovery-port", 0)
        sentinels = self.start_sentinels(primary, [sentinel.port for sentinel in sentinels])
        primary.ask("CLUSTER", "DISSOLVE")
        for server in servers:
            server.ask("CONFIG", "REWRITE")
        primary = self.replace_servers(reference_binary(), primary, sentinels)
        self.assertNotIn("skein_version", primary.info())
        self.assert_nothing_lost(counter, primary)


if __name__ == "__main__":
    unittest.main()
