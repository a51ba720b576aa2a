#!/usr/bin/python3
"""Witnesses hold no data, and a replica group forms and takes in nodes without losing any."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, wait_until  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.groups import Group, ask_in  # noqa: E402
from testbed.sync import request, wait_finding, wait_info  # noqa: E402


class MembershipTest(unittest.TestCase):
    def wait_obstacle(self, server, text):
        wait_until(lambda: text in findings(server).get("kNotFormed", {}).get("text", ""), 30, f"'{text}' at {server.address}")

    def assert_refuses_to_start(self, server, text, **options):
        before = dict(server.options)
        server.options |= {name.replace("_", "-"): value for name, value in options.items()}
        self.assertEqual(1, server.launch().wait())
        self.assertIn(text, server.log())
        server.options = before


class Witness(MembershipTest):
    def test_a_witness_in_a_cluster_only_votes(self):
        servers = [Server(cluster_enabled="yes", sync_replication="yes", cluster_quorum="nodes", cluster_replicas=2, repl_diskless_sync_delay=0)
                   for _ in range(3)]
        witness, *data = servers = sorted(servers, key=lambda server: server.port)
        witness.options["cluster-witness"] = "yes"
        for server in servers:
            server.options["cluster-seeds"] = [each.address for each in servers]
            self.enterContext(server)
            self.addCleanup(server.kill)
        primary, replica = data
        wait_info(primary, sync_acceptors=3, sync_replicas_in_sync=1)
        wait_info(witness, ready=1, cluster_enabled=1)
        primary.ask("SET", "k", "v")
        witness_id, primary_id = witness.ask_text("CLUSTER", "MYID"), primary.ask_text("CLUSTER", "MYID")
        for server, command in ((witness, "ADDSLOTS 1"), (witness, "ADDSLOTSRANGE 1 2"), (witness, f"REPLICATE {primary_id}"),
                                (witness, f"SETSLOT 1 IMPORTING {primary_id}"), (witness, f"SETSLOT 1 NODE {witness_id}"),
                                (primary, f"SETSLOT 1 MIGRATING {witness_id}"), (primary, f"SETSLOT 1 NODE {witness_id}"),
                                (primary, f"MIGRATESLOTS SLOTSRANGE 1 2 NODE {witness_id}"), (replica, f"REPLICATE {witness_id}")):
            self.assertIn(b"is a witness", request(server, "CLUSTER", *command.split()), command)
        self.assertNotIn(witness.address, primary.ask_text("CLUSTER", "REBALANCE", "DRYRUN"))
        self.assertTrue(request(witness, "GET", "k").startswith(b"-MOVED"))
        self.assertLessEqual(findings(witness).keys(), findings(primary).keys())
        primary.ask("CONFIG", "SET", "min-sync-replicas", 1)  # A busy machine could otherwise get the replica removed.
        wait_info(primary, sync_replicas_in_sync=1)
        primary.kill()
        wait_until(lambda: request(replica, "GET", "k") == b"$1\r\nv\r\n", 30, "the failover")
        self.assertEqual(0, witness.ask("DBSIZE"))
        self.assert_refuses_to_start(primary, "belongs to a primary or a replica", cluster_witness="yes")


class Forming(MembershipTest):
    def give_file(self, server, value):
        with Server(folder=server.folder) as alone:
            ask_in(alone, 3, "SET", "k", value)
            alone.ask("SAVE")

    def test_seeds_keep_their_data_and_later_nodes_become_replicas(self):
        group = Group(data=2, witnesses=1)
        self.addCleanup(group.stop)
        other, keeper = sorted(group.data_nodes, key=lambda server: server.port)
        for server in group.servers:
            self.give_file(server, server.port)
        self.assert_refuses_to_start(group.witnesses[0], "the data files have keys")
        (group.witnesses[0].folder / "dump.rdb").unlink()
        for server in group.servers:
            server.start()
        self.wait_obstacle(keeper, "different datasets")
        self.assertTrue(request(keeper, "GET", "k").startswith(b"-READONLY"))
        other.kill()
        (other.folder / "dump.rdb").unlink()
        other.options["replicaof"] = [keeper.host, 1]
        other.start()
        self.assertIs(keeper, group.wait_healthy())
        self.assertIn("Ignoring 'replicaof'", other.log())

        late = group.add()
        self.give_file(late, "own")
        self.wait_obstacle(late.start(), "this node has keys")
        self.assertIn("lost only nodes.conf, keep their data files", late.ask_text("CLUSTER", "DOCTOR"))
        late.kill()
        (late.folder / "dump.rdb").unlink()
        late.start()
        group.wait_healthy()
        self.assertEqual(str(keeper.port).encode(), ask_in(late, 3, "GET", "k"))

        late_id = late.ask("CLUSTER", "MYID")
        for server in (keeper, other, *group.witnesses):
            request(server, "CLUSTER", "FORGET", late_id)
        wait_finding(late, "kRemovedFromCluster")
        self.assertIn(b"containing keys", request(keeper, "CLUSTER", "RESET"))
        late.ask("CLUSTER", "RESET", "HARD")
        self.wait_obstacle(late, "automatic joining is off")
        late.ask("CLUSTER", "BOOTSTRAP", "COMMIT")
        group.wait_healthy()

        self.assert_others_stay_out(keeper, group.options["cluster_seeds"])
        late.kill()
        self.assert_refuses_to_start(late, "configured for the group other", group_name="other")
        self.assert_refuses_to_start(late, "configured for a cluster", group_name=None, group_discovery_port=None, cluster_enabled="yes")

    def assert_others_stay_out(self, primary, seeds):
        with Server(group_name="other", cluster_seeds=seeds) as other, Server(cluster_enabled="yes", cluster_seeds=seeds, cluster_node_timeout=1000) as node:
            self.wait_obstacle(other, "do not have the group-name other")
            self.wait_obstacle(node, "these seeds have a group-name")
            node.ask("CLUSTER", "MEET", primary.host, primary.port)
            wait_until(lambda: "handshake" not in node.ask_text("CLUSTER", "NODES"), 30, "the handshake to end")
            self.assertEqual(1, len(node.ask_text("CLUSTER", "NODES").splitlines()))
            self.assertNotIn(f"port={node.port},", primary.ask_text("INFO", "cluster"))


if __name__ == "__main__":
    unittest.main()
