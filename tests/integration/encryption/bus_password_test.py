#!/usr/bin/python3
"""Tests the defaults that protect the cluster bus without cluster-secret: the password, protected mode, and TLS on TLS-only nodes.

Set SKEIN_PREVIOUS to the skein-server of 0.4.0 to test rolling upgrades from it.
"""

import contextlib
import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, bus, free_port, reference_binary, server_binary, wait_until  # noqa: E402
from testbed.clusters import nodes, own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.mounts import is_permitted  # noqa: E402
from testbed.releases import PREVIOUS  # noqa: E402
from testbed.shared_settings import apply, setting, sharing_cluster  # noqa: E402
from testbed.steady import roles  # noqa: E402
from testbed.sync import request, wait_log  # noqa: E402
from testbed.tls import Authority, TlsCluster, home, tls_server, usual  # noqa: E402
from testbed.waiting import patience  # noqa: E402

PASSWORD = "the-password"
ALONE = {"password": PASSWORD, "masterauth": None, "repl_diskless_sync_delay": 0}
REFUSAL = "an unknown node has not proved that it has this node's password"


def members(server):
    """Returns the nodes that have completed their handshake and are connected."""
    return {node for node, row in nodes(server).items() if "handshake" not in row["flags"] and row["link"] == "connected"}


def wait_joined(*servers):
    ids = set(map(own_id, servers))
    wait_until(lambda: all(members(server) == ids for server in servers), 30, "the nodes to know each other")


def wait_signed(servers):
    wait_until(lambda: all(server.info("stats").get("cluster_secret_signers") == str(len(servers) - 1) for server in servers), 30,
               "all nodes to sign")


def change_password(server, password):
    server.ask("CONFIG", "SET", "requirepass", password)
    server.password = server.options["requirepass"] = password


def upgrade_each_node(cluster):
    for server in cluster.servers:
        server.terminate()
        server.binary = server_binary()
        server.start()
        wait_joined(*cluster.servers)
        cluster.wait_agreed()


class BusCase(unittest.TestCase):
    def node(self, binary=None, **options):
        return self.enterContext(Server(binary, **({"cluster_enabled": "yes", "cluster_node_timeout": 3000} | ALONE | options)))

    def pair(self, **options):
        first, second = self.node(**options), self.node(**options)
        second.ask("CLUSTER", "MEET", first.host, first.port)
        wait_joined(first, second)
        return first, second

    def create(self, binaries=None, replicas=1, **options):
        cluster = self.enterContext(Cluster(binaries, **(ALONE | options)))
        cluster.create(replicas)
        cluster.wait_replicated()
        return cluster


class Admission(BusCase):
    def test_a_node_without_the_password_joins_only_by_a_members_meet(self):
        for binary, password in ((None, "another"), (None, None), (reference_binary(), PASSWORD)):
            with self.subTest(binary=binary, password=password):
                first, second = self.pair()
                outsider = self.node(binary, password=password)
                outsider.ask("CLUSTER", "MEET", first.host, first.port)
                wait_log(first, REFUSAL)
                if binary is None:
                    wait_until(lambda node=outsider: "password" in findings(node).get("kShutOut", {}).get("text", ""), 20, "the finding")
                    wait_log(outsider, "Check that both nodes have the same password")
                    self.assertEqual(1, first.log().count(REFUSAL))
                self.assertEqual(2, len(nodes(first)))
                first.ask("CLUSTER", "MEET", outsider.host, outsider.port)
                wait_joined(first, second, outsider)

    def test_keys_and_seeds_close_the_bus_of_a_single_node(self):
        with_keys = self.node()
        with_keys.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        wait_until(lambda: request(with_keys, "SET", "key", 1) == b"+OK\r\n", 15, "the node to accept writes")
        for server in (with_keys, self.node(cluster_seeds=f"127.0.0.1:{free_port()}")):
            with bus.BusSocket(server) as peer, contextlib.suppress(ConnectionResetError):
                peer.send(bus.packet(bus.PING, "a" * 40, marked=False))
                self.assertIsNone(peer.receive())
            wait_log(server, REFUSAL)

    def test_the_exceptions_admit_anybody_and_get_a_notice(self):
        for options, text in (({"cluster_secret_mode": "accept"}, "is accept"), ({"masteruser": "default"}, "has no authentication")):
            first, second = self.pair(bind="0.0.0.0", **options)
            self.assertIn(text, findings(first)["kOpenBus"]["text"])
            outsider = self.node(reference_binary(), password=None)
            outsider.ask("CLUSTER", "MEET", first.host, first.port)
            wait_joined(first, second, outsider)

    def test_doctor_names_the_members_that_cannot_sign(self):
        first, second = self.pair(bind="0.0.0.0")
        wait_until(lambda: "kOpenBus" not in findings(first), 15, "the bus to be closed")
        redis = self.node(reference_binary())
        first.ask("CLUSTER", "MEET", redis.host, redis.port)
        wait_joined(first, second, redis)
        found = findings(first)
        self.assertIn(redis.address, found["kOpenBus"]["text"])
        self.assertNotIn(second.address, found["kOpenBus"]["text"])
        self.assertFalse([name for name in found if "Secret" in name])

    def test_an_unknown_peer_gets_no_signature(self):
        for server, reply_bytes in ((self.pair()[0], 24), (self.node(), 24 + bus.HEADER)):
            with bus.BusSocket(server) as peer:
                peer.send(b"SkA1" + b"\xff" * 4 + bytes(16) + bus.packet(bus.PING, "a" * 40))
                peer.socket.settimeout(patience(20))
                reply = b"".join(iter(lambda link=peer: link.socket.recv(4096), b""))
            self.assertEqual(reply_bytes > 24, b"RCmb" in reply)
            self.assertGreaterEqual(len(reply), reply_bytes)
            self.assertFalse(any(reply[reply.find(b"RCmb"):][2225:2246]))

    def test_a_group_refuses_a_node_with_its_seeds_and_another_password(self):
        group = self.enterContext(Group(**ALONE))
        outsider = group.add(password="another").start()
        wait_log(group.primary, REFUSAL)
        wait_until(lambda: "kShutOut" in findings(outsider), 20, "the finding")
        self.assertEqual("2", group.primary.info("replication")["connected_slaves"])
        change_password(outsider, PASSWORD)
        group.wait_healthy()

    @unittest.skipUnless(is_permitted("--net"), "namespaces are not permitted here")
    def test_protected_mode_refuses_other_hosts(self):
        """The test runs itself again in a private network, which has addresses that do not count as loopback."""
        here, there = "192.0.2.1", "192.0.2.2"
        if "SKEIN_PRIVATE_NETWORK" not in os.environ:
            setup = f'ip link set lo up && ip addr add {here}/32 dev lo && ip addr add {there}/32 dev lo && SKEIN_PRIVATE_NETWORK=1 exec "$@"'
            subprocess.run(["unshare", "--net", "sh", "-c", setup, "-", sys.executable, __file__, "-k", "protected_mode"],
                           check=True, timeout=patience(120))
            return
        member = self.node(password=None, bind=["127.0.0.1", here], bind_source_addr=here, cluster_announce_ip=here)
        member.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        wait_until(lambda: request(member, "SET", "key", 1) == b"+OK\r\n", 15, "the node to accept writes")
        remote = self.node(password=None, bind=["127.0.0.1", there], bind_source_addr=there, cluster_announce_ip=there)
        remote.ask("CLUSTER", "MEET", here, member.port)
        wait_log(member, "protected mode refuses unknown nodes")
        self.assertEqual(1, len(nodes(member)))
        for server in (member, remote):
            change_password(server, PASSWORD)
        wait_until(lambda: remote.ask("CLUSTER", "MEET", here, member.port) and len(members(member)) == 2, 20, "the node to join")


class Operations(BusCase):
    def test_requirepass_alone_replicates_and_changes_without_a_failover(self):
        cluster = self.create()
        wait_signed(cluster.servers)
        before = roles(cluster.servers[0])
        self.assertEqual("", setting(cluster.servers[0], "masterauth"))
        for server in cluster.servers:
            change_password(server, "new")
            wait_joined(*cluster.servers)
            cluster.wait_agreed()
        wait_signed(cluster.servers)
        for server in cluster.servers:
            server.ask("CLIENT", "KILL", "TYPE", "master")
        cluster.wait_replicated()
        self.assertEqual(before, roles(cluster.servers[0]))

    def test_a_group_accepts_writes_throughout_a_password_change(self):
        group = self.enterContext(Group(min_sync_replicas=1, **ALONE))
        primary = group.primary
        for password in ("new", "newer"):
            for server in group.servers:
                change_password(server, password)
                primary.ask("SET", "key", server.port)
        self.assertIs(primary, group.wait_healthy())

    def test_an_unset_masterauth_follows_each_change_of_the_shared_password(self):
        servers = self.enterContext(sharing_cluster(password=PASSWORD, masterauth=None)).servers
        self.assertEqual("", setting(servers[0], "masterauth"))
        for password in ("new", "newer"):
            apply(servers[0], "CONFIG", "SET", "requirepass", password)
            servers[0].password = password
            self.assertEqual(password, setting(servers[0], "masterauth"))

    def test_a_node_that_lost_its_nodes_conf_joins_again(self):
        group = self.enterContext(Group(**ALONE))
        group.primary.ask("SET", "key", 1)
        lost = group.replicas[0]
        lost.kill()
        for file in lost.folder.glob("nodes.conf*"):
            file.unlink()
        lost.start()
        wait_until(lambda: request(lost, "DBSIZE") == b":1\r\n", 30, "the node to join")

    def test_redis_cli_and_resize_add_nodes(self):
        cluster = self.create([server_binary()] * 3, replicas=0)
        added, resized = cluster.launch().wait_ready(), cluster.launch().wait_ready()
        cluster.cli("--cluster", "add-node", added.address, cluster.servers[0].address)
        wait_joined(*cluster.servers[:4])
        subprocess.run([server_binary(), "--resize", ",".join(server.address for server in cluster.servers), "5", "--requirepass", PASSWORD],
                       check=True, capture_output=True, timeout=patience(120))
        wait_joined(*cluster.servers)
        self.assertTrue(nodes(resized)[own_id(resized)]["slots"])

    def test_a_mixed_cluster_is_created_with_a_redis_node_first(self):
        self.create([reference_binary(), server_binary()] * 2, replicas=0)

    def test_a_replica_logs_once_why_its_implied_password_is_outdated(self):
        primary = self.enterContext(Server(**ALONE))
        primary.ask("ACL", "SETUSER", "default", ">new", f"<{PASSWORD}")
        primary.password = "new"
        replica = self.enterContext(Server(replicaof=[primary.host, primary.port], **ALONE))
        wait_until(lambda: replica.log().count("Unable to AUTH") > 1, 15, "two attempts")
        self.assertEqual(1, replica.log().count("Set requirepass or masterauth"))
        replica.ask("CONFIG", "SET", "masterauth", "new")
        wait_until(lambda: replica.info("replication")["master_link_status"] == "up", 15, "the replica to sync")

    def test_a_replica_with_a_password_follows_a_primary_without_one(self):
        for binary in (None, reference_binary()):
            with Server(binary, repl_diskless_sync_delay=0) as primary, Server(replicaof=[primary.host, primary.port], **ALONE) as replica:
                wait_until(lambda: replica.info("replication")["master_link_status"] == "up", 15, "the replica to sync")
                self.assertNotIn("cmdstat_auth", primary.info("commandstats"))

    @unittest.skipUnless(PREVIOUS, "SKEIN_PREVIOUS is not set")
    def test_from_the_previous_release_with_a_password(self):
        group = self.enterContext(Group(binary=PREVIOUS, password=PASSWORD, cluster_node_timeout=6000))
        for binary in (server_binary(), PREVIOUS):
            for server in group.servers:
                server.terminate()
                server.binary = binary
                server.start()
                group.wait_healthy().ask("SET", "key", server.port)
                self.assertFalse({"kShutOut", "kCallRefused"} & {name for each in group.servers for name in findings(each)})

    @unittest.skipUnless(PREVIOUS, "SKEIN_PREVIOUS is not set")
    def test_from_the_previous_release_in_a_cluster(self):
        cluster = self.create([PREVIOUS] * 3, replicas=0)
        upgrade_each_node(cluster)
        wait_signed(cluster.servers)
        old = cluster.launch(PREVIOUS).wait_ready()
        cluster.servers[0].ask("CLUSTER", "MEET", old.host, old.port)
        wait_joined(*cluster.servers)


@unittest.skipUnless(PREVIOUS, "SKEIN_PREVIOUS is not set")
class OlderNodes(BusCase):
    def test_from_the_previous_release_a_node_joins_a_group(self):
        for options in ({}, {"password": PASSWORD}, {"password": PASSWORD, "cluster_secret": "s" * 32}):
            with self.subTest(options), Group(**options) as group:
                group.primary.ask("SET", "key", 1)
                old = group.add(binary=PREVIOUS).start()
                if list(options) == ["password"]:
                    wait_log(group.primary, REFUSAL)
                    for server in group.servers[:3]:
                        server.ask("CONFIG", "SET", "cluster-secret-mode", "accept")
                wait_until(lambda node=old: request(node, "DBSIZE") == b":1\r\n", 30, "the node to join")
                self.assertNotIn("kQuorumUnsupported", findings(group.wait_healthy()))

    def test_from_the_previous_release_nodes_form_and_join_a_cluster(self):
        ports = [free_port() for _ in range(3)]
        options = {"password": None, "cluster_seeds": [f"127.0.0.1:{port}" for port in ports], "cluster_replicas": 0,
                   "sync_replication": "yes", "cluster_quorum": "nodes"}
        servers = [self.node(binary, port=port, **options) for binary, port in zip((None, None, PREVIOUS), ports, strict=True)]
        wait_until(lambda: all(server.info().get("sync_quorum") == "nodes" for server in servers), 30, "the nodes to vote")
        wait_joined(*servers, self.node(PREVIOUS, **options))

    def test_from_the_previous_release_a_copied_node_is_detected(self):
        member = self.enterContext(Group()).primary
        twin = Server(PREVIOUS, group_name=member.options["group-name"])
        self.addCleanup(twin.stop)
        (twin.folder / "nodes.conf").write_bytes((member.folder / "nodes.conf").read_bytes())
        self.assertEqual(1, twin.launch().wait())
        self.assertIn("was copied from a node that is running", twin.log())

    def test_from_the_previous_release_a_primary_returns_without_its_data(self):
        group = self.enterContext(Group(binary=PREVIOUS, password=PASSWORD, cluster_node_timeout=6000))
        old = group.primary
        for server in group.replicas:
            server.terminate()
            server.binary = server_binary()
            server.start()
            group.wait_healthy()
        old.ask("SET", "key", 1)
        old.kill()
        old.start()
        self.assertEqual(b"1", group.wait_healthy().ask("GET", "key"))
        self.assertFalse([server.address for server in group.servers if REFUSAL in server.log()])


class TlsOnlyNodes(BusCase):
    def tls_node(self, binary=None, identity=None, **options):
        return self.enterContext(tls_server(binary, identity, cluster_enabled="yes", tls_replication="yes", **options))

    def wait_encrypted(self, servers):
        wait_until(lambda: all("safe now" in findings(server)["kPlainBusAccepted"]["cure"] for server in servers), 30, "only TLS links")

    def node_with_file(self, **more):
        """Returns a node that has not started, and its configuration file."""
        server = Server()
        self.addCleanup(server.stop)
        conf = server.folder / "skein.conf"
        lines = usual().directives | {"bind": server.host, "port": 0, "tls-port": server.port, "tls-replication": "yes", "cluster-enabled": "yes"}
        conf.write_text("".join(f"{name} {value}\n" for name, value in (lines | more).items()))
        server.options, server.arguments, server.tls = {}, [str(conf)], usual().context()
        return server, conf

    def test_only_an_explicit_value_is_written_and_forbids_plaintext(self):
        for by_reload in (False, True):
            server, conf = self.node_with_file()
            server.start().ask("CONFIG", "REWRITE")
            self.assertNotIn("tls-cluster", conf.read_text())
            if by_reload:
                conf.write_text(conf.read_text() + "tls-cluster yes\ntls-cluster-accept-plain yes\n")
            server.ask("CONFIG", *(["RELOAD"] if by_reload else ["SET", "tls-cluster", "yes"]))
            server.ask("CONFIG", "REWRITE")
            self.assertLessEqual({"tls-cluster yes", "tls-cluster-accept-plain yes"}, set(conf.read_text().splitlines()))
            plain = self.node(password=None)
            server.ask("CLUSTER", "MEET", plain.host, plain.port)
            wait_until(lambda node=server: "kShutOut" in findings(node), 20, "TLS to fail repeatedly")
            self.assertNotIn("tries plaintext next", server.log())

    def test_a_reload_does_not_choose_the_default_again(self):
        plain = f"port {free_port()}\n"
        for at_start, edited, expected in ((plain, "", "no"), ("", plain, "yes")):
            server, conf = self.node_with_file(**{"cluster-port": free_port()})
            text = conf.read_text()
            conf.write_text(text + at_start)
            server.start()
            conf.write_text(text + edited)
            server.ask("CONFIG", "RELOAD")
            self.assertEqual([expected] * 2, [setting(server, name) for name in ("tls-cluster", "tls-cluster-accept-plain")])

    def test_the_bus_uses_tls_and_the_last_step_survives_a_restart(self):
        server, _ = self.node_with_file()
        other = self.tls_node()
        server.start().ask("CLUSTER", "MEET", other.host, other.port)
        wait_joined(server, other)
        self.wait_encrypted([server, other])
        for name, expected in (("tls-cluster-accept-plain", ["yes", "no"]), ("tls-cluster", ["no", "no"])):
            server.ask("CONFIG", "SET", name, "no")
            server.ask("CONFIG", "REWRITE")
            server.terminate()
            server.start()
            self.assertEqual(expected, [setting(server, each) for each in ("tls-cluster", "tls-cluster-accept-plain")])

    def test_the_default_needs_a_certificate_for_clients(self):
        self.assertEqual("no", setting(self.tls_node(identity=home().issue(usage="serverAuth")), "tls-cluster"))
        self.assertEqual("no", setting(self.tls_node(tls_cluster="no"), "tls-cluster"))

    def test_members_that_cannot_use_tls_stay_connected(self):
        # The last one has a certificate that the new node trusts, but rejects that node's own.
        distrustful = usual().trusting(Authority("elsewhere")).directives | {"tls-port": free_port()}
        for other in (self.node(reference_binary(), password=None), self.node(password=None), self.node(password=None, **distrustful)):
            server = self.tls_node()
            server.ask("CLUSTER", "MEET", other.host, other.port)
            wait_joined(server, other)
            wait_log(server, "tries plaintext next")

    @unittest.skipUnless(PREVIOUS, "SKEIN_PREVIOUS is not set")
    def test_from_the_previous_release_with_tls(self):
        cluster = self.enterContext(TlsCluster([PREVIOUS] * 3, **{"tls-cluster": None}))
        cluster.create(0)
        upgrade_each_node(cluster)
        self.wait_encrypted(cluster.servers)


if __name__ == "__main__":
    unittest.main()
