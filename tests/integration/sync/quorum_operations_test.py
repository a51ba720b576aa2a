#!/usr/bin/python3
"""Operating a cluster with `cluster-quorum nodes`: joining, slot commands, overrides and Redis nodes."""

import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import reference_binary, server_binary, wait_until  # noqa: E402
from testbed.clusters import nodes, own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.shards import healthy_roles  # noqa: E402
from testbed.slots import slot_of  # noqa: E402
from testbed.sync import OK, SyncTest, configure, has_input, pause, request, resume, wait_finding, wait_info, wait_reply  # noqa: E402

UNCONFIGURED = {"sync_replication": None, "cluster_quorum": None, "cluster_failback": None}


class NodeQuorum(SyncTest):
    def start_voting(self, voters=1):
        self.start(voters, cluster_quorum="nodes")
        for server in self.servers:
            wait_info(server, sync_quorum="nodes", sync_acceptors_reachable=len(self.servers))

    def add_unconfigured(self, binary=None):
        self.cluster.options |= UNCONFIGURED
        members = list(self.servers)
        server = self.cluster.launch(binary).wait_ready()
        for member in members:
            server.ask("CLUSTER", "MEET", member.host, member.port)
        return server

    def test_it_needs_synchronous_replication(self):
        refused = subprocess.run([server_binary(), "--check-config", "-"], input="cluster-enabled yes\ncluster-quorum nodes\n",
                                 capture_output=True, text=True, timeout=30)
        self.assertEqual(1, refused.returncode)
        self.assertIn("requires sync-replication yes", refused.stdout + refused.stderr)
        self.launch([None], cluster_quorum="nodes")
        self.assertIn(b"requires sync-replication yes", request(self.servers[0], "CONFIG", "SET", "sync-replication", "no"))
        self.assertEqual(OK, request(self.servers[0], "CONFIG", "SET", "sync-replication", "no", "cluster-quorum", "primaries"))

    def test_a_node_without_the_settings_votes_and_follows_the_cluster_as_a_primary(self):
        self.start_voting(voters=0)
        wait_finding(self.primary, "kTooFewAcceptors")
        added = self.add_unconfigured()
        self.replicate(added, self.primary)
        wait_info(added, sync_acceptors_reachable=3, sync_replicas_in_sync=2, sync_replication_state="on")
        self.assertEqual("notice", findings(added)["kQuorumPending"]["severity"])
        self.assertFalse({"kTooFewAcceptors", "kTooFewPrimaries"} & set(findings(self.primary)))
        with self.counting() as counter:
            added.ask("CLUSTER", "FAILOVER")
            wait_info(added, role="master", connected_slaves=2, sync_replicas_in_sync=2)
            counter.wait_progress()
            added.kill()

    def test_an_older_server_joins_only_after_the_switch_back(self):
        self.start_voting()
        older = self.add_unconfigured(reference_binary())
        self.primary.ask("CLUSTER", "MEET", older.host, older.port)
        self.assertIn(older.address, wait_finding(self.primary, "kQuorumUnsupported")["text"])
        self.assertNotIn(own_id(older), nodes(self.primary))
        saved = self.replica.folder / "nodes.conf"
        wait_until(lambda: "syncRecords v2," in saved.read_text(), 30, "the claim to be saved")
        configure(self.servers[:3], "cluster-quorum", "primaries")
        wait_until(lambda: "v2," not in saved.read_text(), 30, "the old format")
        older.kill()
        older.start().ask("CLUSTER", "MEET", self.primary.host, self.primary.port)
        wait_until(lambda: own_id(older) in nodes(self.primary), 30, "the older server to join")

    def test_slot_commands_wait_for_the_record(self):
        self.start_voting()
        others = (self.replica, *self.voters)
        for commands in (["CLUSTER DELSLOTS 16383"], ["MULTI", "CLUSTER ADDSLOTS 16383", "CLUSTER BUMPEPOCH", "EXEC"]):
            pause(*others)
            client = self.send(*commands)
            wait_finding(self.primary, "kSyncNoQuorum")
            self.assertFalse(has_input(client))
            self.assertEqual(["1-16382"], nodes(self.primary)[own_id(self.primary)]["slots"])
            resume(*others)
            self.assertEqual(OK, client.socket.recv(len(OK)))
        self.kill_primary()
        wait_info(self.replica, role="master")
        self.assertEqual(["1-16383"], nodes(self.replica)[own_id(self.replica)]["slots"])

    def test_redis_cli_reshards_to_a_new_node_and_fixes_a_slot(self):
        self.start_voting(voters=0)
        key = next(key for key in map(str, range(1_000_000)) if slot_of(key) == 1)
        for name in (key, "{a}1"):
            self.primary.ask("SET", name, 1)
        added = self.add_unconfigured()
        self.cluster.wait_agreed()
        self.cluster.cli("--cluster", "reshard", self.primary.address, "--cluster-from", own_id(self.primary), "--cluster-to", own_id(added),
                         "--cluster-slots", 20, "--cluster-yes")
        wait_info(added, sync_quorum="nodes", sync_replication_state="on")
        self.assertEqual(b"1", added.ask("GET", key))
        # The importer has more keys than the owner, so `fix` gives it the slot before it moves the owner's key.
        added.ask("CLUSTER", "SETSLOT", slot_of("a"), "IMPORTING", own_id(self.primary))
        with added.connect() as client:
            for name in ("{a}2", "{a}3"):
                self.assertEqual([OK, OK], [client.request("ASKING"), client.request("SET", name, 1)])
        self.cluster.cli("--cluster", "fix", self.primary.address, "--cluster-yes")
        wait_reply(added, "EXISTS {a}1 {a}2 {a}3", b":3")

    def test_a_primary_without_both_peers_stops_until_takeover(self):
        self.start_voting()
        for server in (self.replica, *self.voters):
            server.kill()
        self.primary.ask("CONFIG", "SET", "cluster-node-timeout", 500, "cluster-require-full-coverage", "no")
        self.assertIn("TAKEOVER on this node", wait_finding(self.primary, "kCutOff")["cure"])
        self.assertNotIn("kMinority", findings(self.primary))
        for command in ("SET a 1", "CLUSTER BUMPEPOCH", "CLUSTER DELSLOTS 5"):
            self.assertRegex(request(self.primary, *command.split()), b"^-CLUSTERDOWN")
        self.primary.ask("CLUSTER", "FAILOVER", "TAKEOVER")
        wait_reply(self.primary, "SET a 1", OK)
        for server in (self.replica, *self.voters):
            server.start()
        wait_info(self.primary, sync_acceptors_reachable=3, sync_replicas_in_sync=1)

    def test_takeover_by_a_writable_replica_survives_failovers_on_the_old_side(self):
        self.start(cluster_quorum="nodes", cluster_node_timeout=3000, appendonly="yes")
        old_side = list(self.servers)
        remote = self.cluster.launch().wait_ready()
        remote.ask("CONFIG", "SET", "replica-read-only", "no")
        remote.ask("CLUSTER", "MEET", self.primary.host, self.primary.port)
        self.replicate(remote, self.primary)
        wait_info(remote, master_link_status="up", sync_acceptors_reachable=3)
        wait_reply(self.primary, "SET a before", OK)
        for server in old_side:
            pause(server)
        # These pings are never answered, which must not make the old side look like an older release later.
        wait_until(lambda: sum(line.split()[4] != "0" for line in remote.ask_text("CLUSTER", "NODES").splitlines()) == 2, 10, "two pings")
        for server in old_side:
            server.kill()
        remote.ask("CLUSTER", "FAILOVER", "TAKEOVER")
        wait_reply(remote, "SET a new", OK)
        pause(remote)
        for server in old_side:
            server.start()
        for _ in range(3):
            successor = wait_until(lambda: healthy_roles(old_side, True), 30, "the old side to recover").replica
            successor.ask("CLUSTER", "FAILOVER")
            wait_reply(successor, "SET a old", OK)
        resume(remote)
        for server in old_side:
            wait_info(server, master_port=remote.port, master_link_status="up")
        wait_reply(remote, "GET a", b"$3\r\nnew\r\n")

    def test_writes_continue_after_half_of_the_primaries_are_forgotten(self):
        self.start_voting(voters=3)
        configure(self.servers, "cluster-require-full-coverage", "no")
        lost = [own_id(server) for server in self.voters[:2]]
        for server in self.voters[:2]:
            server.kill()
        for server in self.cluster.alive():
            for node in lost:
                server.ask("CLUSTER", "FORGET", node)
        wait_info(self.primary, sync_acceptors=3)
        with self.counting():
            self.replica.kill()


if __name__ == "__main__":
    unittest.main()
