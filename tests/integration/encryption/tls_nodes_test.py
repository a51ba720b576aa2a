#!/usr/bin/python3
"""Tests TLS between Skein and Redis replicas, Sentinels and cluster nodes, and switching a live cluster to TLS and back."""

import contextlib
import logging
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from redis.cluster import RedisCluster  # noqa: E402

from testbed import Cluster, Connection, Server, bus, free_port, redis_cli, reference_binary, server_binary, wait_until  # noqa: E402
from testbed.backups import run_tool  # noqa: E402
from testbed.clusters import nodes, own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.packages import node_packages  # noqa: E402
from testbed.sentinels import Sentinel, all_say  # noqa: E402
from testbed.steady import unharmed  # noqa: E402
from testbed.tls import Authority, TlsCluster, home, openssl, tls_server, usual  # noqa: E402
from testbed.waiting import patience  # noqa: E402

logging.getLogger("redis.cluster").disabled = True  # it logs each MOVED that it follows
SKEIN, REDIS = server_binary(), reference_binary()


def is_linked(replica):
    return replica.info("replication").get("master_link_status") == "up"


def plain_bus_answers(server):
    with bus.BusSocket(server) as untrusted, contextlib.suppress(ConnectionResetError):
        untrusted.send(bus.packet(bus.PING, "a" * 40))
        return untrusted.receive() is not None
    return False


class Replicas(unittest.TestCase):
    def start(self, binary=SKEIN, **options):
        server = tls_server(binary, tls_replication="yes", repl_diskless_sync_delay=0, enable_debug_command="yes", **options)
        self.addCleanup(server.stop)
        return server.start()

    def test_full_sync_and_stream_in_each_direction(self):
        for kinds, diskless in (((SKEIN, SKEIN), "yes"), ((SKEIN, REDIS), "no"), ((SKEIN, REDIS), "yes"), ((REDIS, SKEIN), "yes")):
            with self.subTest((kinds, diskless)):
                primary, replica = self.start(kinds[0], repl_diskless_sync=diskless), self.start(kinds[1])
                for number in range(20):
                    primary.ask("SET", f"before:{number}", os.urandom(500_000))
                replica.ask("REPLICAOF", primary.host, primary.port)
                wait_until(lambda each=replica: is_linked(each), 20, "the link")
                with primary.connect() as client:
                    for number in range(300):
                        client.ask("SET", f"after:{number}", os.urandom(number * number))
                    self.assertEqual(1, client.ask("WAIT", 1, int(patience(10_000))))
                self.assertEqual(primary.ask("DEBUG", "DIGEST"), replica.ask("DEBUG", "DIGEST"))
                self.assertIn(f"port={replica.port},", primary.info("replication")["slave0"])

    def test_replica_logs_why_its_tls_handshake_failed(self):
        for of_primary, of_replica, reason in (
                ({}, {"identity": home().issue().trusting(Authority("elsewhere")), "tls_auth_clients": "no"}, "issued by 'CN=home'"),
                ({}, dict(zip(("tls_client_cert_file", "tls_client_key_file"), Authority("elsewhere").issue().directives.values())),
                 "alert unknown ca"),
                ({"identity": home().issue(hosts="IP:192.0.2.1")}, {"tls_verify_host": "yes"}, "IP address mismatch")):
            with self.subTest(reason):
                primary = self.start(**of_primary)
                replica = self.start(replicaof=[primary.host, primary.port], **of_replica)
                wait_until(lambda each=replica, text=reason: text in each.log(), 15, reason)
                self.assertFalse(is_linked(replica))

    def test_an_address_is_verified_only_with_tls_verify_host_yes(self):
        for hosts, verifies in (("IP:192.0.2.1", "no"), ("IP:127.0.0.1", "yes")):
            primary = self.start(identity=home().issue(hosts=hosts))
            replica = self.start(replicaof=[primary.host, primary.port], tls_verify_host=verifies)
            wait_until(lambda each=replica: is_linked(each), 20, "the link")

    def test_a_name_is_verified_if_more_than_ten_cas_are_trusted(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        cas = [ca.certificate.read_text() for ca in (home(), *(Authority(f"public{i}") for i in range(10)))]
        (folder / "ten").write_text("".join(cas[:10]))
        (folder / "eleven").write_text("".join(cas))
        (folder / "hashed").mkdir()
        for number, text in enumerate(cas):
            (folder / f"hashed/{number}.pem").write_text(text)
        openssl("rehash", folder / "hashed")
        other, named = self.start(), self.start(identity=home().issue(hosts="DNS:localhost"))
        many = {"tls_ca_cert_file": folder / "eleven"}
        for host, primary, options, is_accepted in (
                ("localhost", other, many, False), ("localhost", other, {"tls_ca_cert_dir": folder / "hashed"}, False),
                ("localhost", named, many, True), ("127.0.0.1", named, many, True), ("localhost", other, many | {"tls_verify_host": "no"}, True),
                ("localhost", other, {"tls_ca_cert_file": folder / "ten"}, True)):
            with self.subTest((host, options)):
                replica = self.start(replicaof=[host, primary.port], **options)
                wait_until(lambda: is_linked(replica) or "set tls-verify-host no" in replica.log(), 20, "the handshake")
                self.assertEqual(is_accepted, is_linked(replica))
        port = free_port()
        lines = [f"{name} {value}" for name, value in (usual().directives | {"tls-ca-cert-file": folder / "eleven"}).items()]
        lines += ["tls-replication yes", "sentinel resolve-hostnames yes", f"sentinel monitor shop localhost {other.port} 2"]
        sentinel = self.enterContext(Sentinel(SKEIN, "\n".join([f"port {port}", *lines, ""]), port=port))
        wait_until(lambda: "set tls-verify-host no" in sentinel.log(), 20, "the Sentinel's refusal")

    def test_a_tool_uses_plaintext_only_for_a_port_that_its_configuration_names(self):
        words = [word for name, value in usual().directives.items() for word in (f"--{name}", value)] + ["--tls-replication", "yes"]
        with tls_server(host="127.0.63.79", port=6379, repl_diskless_sync_delay=0) as server:
            run_tool("--backup", server.address, server.folder / "backup", *words)
        with Server(host="127.0.63.79", port=6379, repl_diskless_sync_delay=0) as server:
            run_tool("--backup", server.address, server.folder / "backup", *words, "--port", 6379)

    def test_mixed_skein_and_redis_sentinels_fail_over(self):
        primary = self.start()
        replica = self.start(replicaof=[primary.host, primary.port])
        wait_until(lambda: is_linked(replica), 20, "the link")
        sentinels = []
        for binary in (SKEIN, SKEIN, REDIS):
            port = free_port()
            lines = [f"{name} {value}" for name, value in usual().directives.items()]
            lines += ["port 0", f"tls-port {port}", "tls-replication yes", f"sentinel monitor shop 127.0.0.1 {primary.port} 2",
                      "sentinel down-after-milliseconds shop 3000", "sentinel failover-timeout shop 5000"]
            sentinels.append(Sentinel(binary, "\n".join(lines) + "\n", port=port))
            sentinels[-1].tls = usual().context()
            self.addCleanup(sentinels[-1].stop)
            sentinels[-1].start()
        wait_until(lambda: all_say(sentinels, num_other_sentinels="2", num_slaves="1"), 30, "Sentinel discovery")
        primary.kill()
        wait_until(lambda: all_say(sentinels, port=str(replica.port)), 60, "the failover")
        self.assertEqual("master", replica.info("replication")["role"])


class MixedWithRedis(unittest.TestCase):
    def test_mixed_cluster_serves_clients_reshards_and_fails_over(self):
        with TlsCluster([SKEIN, REDIS, SKEIN, REDIS, SKEIN, REDIS]) as cluster:
            cluster.create()
            cluster.settle()
            first, second = cluster.servers[:2]
            script = pathlib.Path(__file__).resolve().parents[1] / "clients" / "ioredis_session.js"
            files = " ".join(str(path) for path in usual().directives.values())
            done = subprocess.run(["node", str(script), first.address], text=True, capture_output=True, check=False,
                                  env=os.environ | {"NODE_PATH": str(node_packages()), "TLS_FILES": files}, timeout=patience(90))
            self.assertEqual("ok\n", done.stdout, done.stderr)
            client = RedisCluster(first.host, first.port, ssl=True, ssl_certfile=usual().certificate, ssl_keyfile=usual().key,
                                  ssl_ca_certs=usual().trusted)
            self.addCleanup(client.close)
            for number in range(2000):
                client.set(f"k{number}", number)
            for source, target in ((first, second), (second, first)):
                cluster.cli("--cluster", "reshard", first.address, "--cluster-from", own_id(source), "--cluster-to",
                            own_id(target), "--cluster-slots", 60, "--cluster-yes")
                cluster.wait_agreed()
            self.assertFalse(plain_bus_answers(first))
            gone, written = own_id(first), int(first.info("replication")["master_repl_offset"])
            replica = next(server for server in cluster.servers if nodes(first)[own_id(server)]["master"] == gone)
            wait_until(lambda: int(replica.info("replication")["master_repl_offset"]) >= written, 15, "the replica to catch up")
            first.kill()
            wait_until(lambda: not nodes(second)[gone]["slots"], 60, "the failover")
            first.start()
            cluster.settle()
            self.assertEqual([b"%d" % number for number in range(2000)], [client.get(f"k{number}") for number in range(2000)])


class Misconfiguration(unittest.TestCase):
    @staticmethod
    def node(options):
        port = free_port()
        shared = {"tls_port": port, "tls_share_port": "yes"} if "tls_cluster" in options else {}
        return Server(port=port, cluster_enabled="yes", **options, **shared)

    def test_doctor_on_a_joining_node_reports_why_it_is_rejected(self):
        secret = {"cluster_secret": "the-secret-of-the-bus"}
        tls = usual().directives | {"tls_cluster": "yes"}
        untrusted = Authority("elsewhere").issue().trusting(home()).directives | {"tls_cluster": "yes"}
        for ours, theirs, reason in (({}, tls, "accepts only TLS"), (tls, {}, "check that its port uses TLS"), (untrusted, tls, "unknown ca"),
                                     ({}, secret, "this node has none"), (secret, {}, "so it probably has none"),
                                     ({"cluster_secret": "a-mistyped-secret"}, secret, "rejects this node's cluster-secret")):
            with self.subTest(reason), self.node(ours) as newcomer, self.node(theirs) as member:
                newcomer.ask("CLUSTER", "MEET", member.host, member.port)
                wait_until(lambda text=reason: text in findings(newcomer).get("kShutOut", {}).get("text", ""), 20, reason)
                self.assertEqual("kShutOut", next(iter(findings(newcomer))))
                self.assertFalse({"kShutOut", "kCallRefused"} & set(findings(member)))

    def test_doctor_blames_the_one_seed_that_has_another_secret(self):
        ports = [free_port() for _ in range(3)]
        seeds = [f"127.0.0.1:{port}" for port in ports]
        first, _, odd = (self.enterContext(Server(port=port, cluster_enabled="yes", cluster_seeds=seeds, cluster_secret=secret * 32))
                         for port, secret in zip(ports, "aab", strict=True))
        wait_until(lambda: "kShutOut" in findings(odd), 20, "the finding on the misconfigured node")
        wait_until(lambda: "kCallRefused" in findings(first), 20, "the finding on another node")


class SwitchingToTls(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(**usual().directives)
        self.addCleanup(self.cluster.stop)
        self.cluster.start().create()
        self.cluster.settle()
        self.servers = self.cluster.servers

    def test_tls_clients_get_tls_ports_and_plaintext_clients_get_plaintext_ports(self):
        tls_ports = [free_port() for _ in self.servers]
        for server, port in zip(self.servers, tls_ports):
            server.ask("CONFIG", "SET", "tls-port", port)
        first = self.servers[0]
        with first.connect() as plain, Connection(tls_ports[0], tls=usual().context()) as encrypted:
            for client, ports in ((encrypted, tls_ports), (plain, [server.port for server in self.servers])):
                wait_until(lambda c=client, p=ports: all(f":{port}@" in c.ask_text("CLUSTER", "NODES") for port in p), 20, "NODES")
                self.assertTrue(all(b":%d\r\n" % port in client.request("CLUSTER", "SLOTS") for port in ports[:3]))
                self.assertEqual(b"-MOVED 12182 127.0.0.1:%d\r\n" % ports[2], client.request("GET", "foo"))
            self.assertIn(b"$4\r\nport\r\n:%d\r\n$8\r\ntls-port\r\n:%d\r\n" % (self.servers[1].port, tls_ports[1]),
                          plain.request("CLUSTER", "SHARDS"))
        # MIGRATE to a TLS port works while the bus is plaintext, including inside a transaction.
        first.ask("MSET", "{b}1", "x", "{b}2", "y")
        self.servers[1].ask("CLUSTER", "SETSLOT", 3300, "IMPORTING", own_id(first))
        with first.connect() as client:
            client.ask("MULTI")
            client.ask("MIGRATE", "127.0.0.1", tls_ports[1], "{b}1", 0, 5000)
            self.assertEqual([("+", b"OK")], client.ask("EXEC"))
        self.assertEqual(b"OK", first.ask("MIGRATE", "127.0.0.1", tls_ports[1], "{b}2", 0, 5000))
        self.assertEqual(2, self.servers[1].ask("CLUSTER", "COUNTKEYSINSLOT", 3300))
        self.servers[2].ask("CONFIG", "SET", "cluster-announce-tls-port", 443)
        with Connection(tls_ports[0], tls=usual().context()) as encrypted:
            wait_until(lambda: encrypted.request("GET", "foo") == b"-MOVED 12182 127.0.0.1:443\r\n", 20, "the announced port")

    def config_set_all(self, write_on, *words):
        for server in self.servers:
            server.ask("CONFIG", "SET", *(server.port if word == "own" else word for word in words))
            write_on()
        self.cluster.wait_replicated()

    def test_node_with_tls_cluster_off_connects_with_tls_when_peers_require_it(self):
        self.config_set_all(lambda: None, "tls-port", "own", "tls-share-port", "yes", "tls-cluster-accept-plain", "yes")
        late, away = self.servers[2], self.servers[5]
        away.kill()
        for server in self.servers[:5]:
            server.ask("CONFIG", "SET", "tls-cluster", "yes")
        wait_until(lambda: away.address in findings(late)["kPlainBusAccepted"]["cure"], 30, "DOCTOR to name the killed node")
        for server in self.servers[:5]:
            server.ask("CONFIG", "SET", "tls-cluster-accept-plain", "no")
        late.ask("CONFIG", "SET", "tls-cluster", "no")
        wait_until(lambda: "accepts only TLS, and this node has tls-cluster no" in late.log(), 20, "the refusal")
        changed = time.time() * 1000
        wait_until(lambda: sum(int(line.split()[5]) > changed for line in late.ask_text("CLUSTER", "NODES").splitlines()) == 4,
                   20, "the answers to its pings")
        self.assertEqual(b"OK", late.ask("SET", "foo", "v"))
        self.assertNotIn("kShutOut", findings(late))

    def test_switch_to_tls_and_back_under_write_load(self):
        def count_partial_syncs():
            return sum(int(server.info("stats")["sync_partial_ok"]) for server in self.servers)

        self.cluster.settle()
        syncs, partial_syncs = [server.info("stats")["sync_full"] for server in self.servers], count_partial_syncs()
        with unharmed(self, self.cluster) as write_on:
            self.config_set_all(write_on, "tls-port", "own", "tls-share-port", "yes", "tls-cluster-accept-plain", "yes")
            self.config_set_all(write_on, "tls-cluster", "yes", "tls-replication", "yes")
            wait_until(lambda: all("safe now" in findings(server)["kPlainBusAccepted"]["cure"] for server in self.servers),
                       20, "the last plaintext link to close")
            self.config_set_all(write_on, "tls-cluster-accept-plain", "no")
            self.assertFalse(plain_bus_answers(self.servers[0]))
            wait_until(lambda: all(row["link"] == "connected" for server in self.servers for row in nodes(server).values()),
                       20, "all bus links to connect")
            self.assertEqual("OK\n", redis_cli(*usual().cli_words, "-c", "-p", self.servers[0].port, "set", "foo", "v"))
            self.config_set_all(write_on, "tls-cluster-accept-plain", "yes")
            self.config_set_all(write_on, "tls-cluster", "no", "tls-replication", "no")
            self.config_set_all(write_on, "tls-port", "0")
            self.assertTrue(plain_bus_answers(self.servers[0]))
        self.assertEqual(syncs, [server.info("stats")["sync_full"] for server in self.servers])
        self.assertEqual(partial_syncs + 6, count_partial_syncs())


if __name__ == "__main__":
    unittest.main()
