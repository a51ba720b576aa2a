#!/usr/bin/python3
"""Readiness in INFO, the health check and the systemd status line, and rolling updates that rely on it."""

import contextlib
import os
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, free_ports, wait_until  # noqa: E402
from testbed.clusters import have_agreed, info  # noqa: E402
from testbed.ports import deaf_port  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402
from testbed.tls import tls_server  # noqa: E402


def health_check(*arguments):
    done = subprocess.run(["sh", REPOSITORY / "packaging/container/skein-healthcheck", *map(str, arguments)],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    return done.returncode, done.stdout.strip()


def readiness(server):
    with contextlib.suppress(ConnectionRefusedError):
        fields = server.info("server")
        return "ready" if fields["ready"] == "1" else fields["not_ready_reason"]
    return None


class Roles(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-")))
        self.systemd = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK))
        self.systemd.bind(str(self.directory / "notify"))
        self.status = ""

    def start(self, make=Server, **options):
        return self.enterContext(make(prefix=["env", f"NOTIFY_SOCKET={self.directory}/notify"], supervised="systemd", **options))

    def last_status(self):
        with contextlib.suppress(BlockingIOError):
            while True:
                self.status = self.systemd.recv(4096).decode()
        return self.status

    def expect(self, server, state, status):
        wait_until(lambda: self.last_status().startswith(f"STATUS={status}"), 15, f"the status {status}")
        wait_until(lambda: readiness(server) == state, 15, f"INFO to say {state}")
        expected = (0, "ready") if state == "ready" else (1, f"not ready: {state}")
        wait_until(lambda: health_check(server.pid) == expected, 15, f"the health check to say {state}")

    def test_a_server_with_tls_only_a_password_and_no_title(self):
        server = self.start(tls_server, password="secret", set_proc_title="no", enable_debug_command="yes")
        self.expect(server, "ready", "Ready: a primary")
        server.ask("DEBUG", "POPULATE", "30000")
        server.ask("SAVE")
        server.signal(signal.SIGSTOP)
        self.assertEqual((1, "The server does not respond"), health_check("--live", server.pid))
        server.kill()
        self.assertEqual((1, "No server is running"), health_check(server.pid))
        server.options |= {"key-load-delay": 2000, "loading-process-events-interval-bytes": 1024}
        server.launch()
        self.expect(server, "loading", "Waiting: data are being loaded")
        self.assertEqual((0, "loading"), health_check("--live", server.pid))

    def test_wrong_arguments(self):
        for arguments in ["--alive"], ["1", "2"], [""]:
            self.assertEqual(2, health_check(*arguments)[0])

    def test_a_replica(self):
        primary = Server(password="secret", repl_diskless_sync_delay=1000)
        self.addCleanup(primary.stop)
        replica = self.start(replicaof=[primary.host, primary.port], masterauth="secret")
        syncing = replica, "syncing", "Waiting: a replica, not in sync"
        alone = replica, "ready", "Ready, but not safe to restart: a replica whose primary is down"
        self.expect(*syncing)
        primary.start().ask("SET", "k", "v")
        wait_until(lambda: primary.info("replication")["connected_slaves"] == "1")
        self.expect(*syncing)
        primary.ask("CONFIG", "SET", "repl-diskless-sync-delay", "0")
        self.expect(replica, "ready", "Ready: a replica, in sync")
        replica.ask("CONFIG", "SET", "masterauth", "wrong")
        primary.ask("CLIENT", "KILL", "TYPE", "replica")
        self.expect(*syncing)
        primary.signal(signal.SIGSTOP)
        self.expect(*alone)
        primary.kill()
        replica.ask("SAVE")
        replica.kill()
        replica.start()
        self.expect(*alone)

    def test_a_sentinel(self):
        (self.directory / "sentinel.conf").touch()
        self.expect(self.start(arguments=[str(self.directory / "sentinel.conf"), "--sentinel"]), "ready", "Ready: a Sentinel")

    def test_a_cluster_node(self):
        node = self.start(cluster_enabled="yes")
        self.expect(node, "ready", "Ready: a primary")
        seeds = [node.address, f"127.0.0.1:{free_ports(1)[0]}"]
        node.ask("CONFIG", "SET", "cluster-seeds", " ".join(seeds))
        self.expect(node, "joining", "Waiting: joining the cluster")
        node.ask("CONFIG", "SET", "cluster-seeds", node.address)
        self.expect(node, "ready", "Ready: a primary")
        self.assertEqual("ok", info(node)["cluster_state"])


class WithoutDisks(unittest.TestCase):
    """No node is marked FAIL during these tests, and a replaced node never returns."""

    def form(self, shards, replicas):
        self.cluster = Cluster(count=shards * (1 + replicas), **{
            "cluster-node-timeout": 120000, "cluster-shards": shards, "cluster-replicas": replicas, "repl-diskless-sync-delay": 0, "shutdown-timeout": 120})
        self.cluster.options["cluster-seeds"] = [f"127.0.0.1:{port}" for port in self.cluster.ports]
        servers = self.enterContext(self.cluster).servers
        wait_until(lambda: all(readiness(server) == "ready" for server in servers), 30, "all nodes to be ready")
        # Every replica has synced. It may be reconnecting, because its shard turns synchronous replication on.
        links = [link for link in (server.info("replication") for server in servers) if link["role"] == "slave"]
        self.assertEqual(shards * replicas, sum(link.get("master_link_down_since_seconds") != "-1" for link in links), links)
        primary = min(servers, key=lambda server: server.port)
        primary.ask("SET", "b", "kept")
        return primary, [server for server in servers if server.info("replication").get("master_port") == str(primary.port)]

    def add_node(self, port=None):
        return self.cluster.launch(port=port or free_ports(1)[0]).wait_ready()

    def assert_hands_over(self, primary, successor):
        primary.ask("CONFIG", "SET", "repl-diskless-sync-delay", "1000")
        self.assertEqual(0, primary.terminate(30))
        self.assertIn("A replica owns the slots of this node now", primary.log())
        wait_until(lambda: info(successor)["cluster_state"] == "ok")
        self.assertEqual(b"kept", successor.ask("GET", "b"))

    def test_the_primary_hands_over_to_a_node_that_is_still_joining(self):
        primary, (replica,) = self.form(3, 1)
        replica.terminate()
        new = self.add_node()
        self.assert_hands_over(primary, new)

    def test_the_primary_hands_over_to_a_spare_before_its_replica_is_marked_fail(self):
        primary, (replica,) = self.form(1, 1)
        spare = self.add_node()
        wait_until(lambda: readiness(spare) == "ready" and have_agreed(self.cluster.servers), 30, "the spare to join")
        replica.kill()
        wait_until(lambda: primary.info("replication")["connected_slaves"] == "0")
        self.assert_hands_over(primary, spare)

    def test_an_empty_primary_without_seeds_is_not_used_and_not_waited_for(self):
        primary, _ = self.form(1, 0)
        del self.cluster.options["cluster-seeds"]
        other = self.add_node()
        other.ask("CLUSTER", "MEET", primary.host, str(primary.port))
        self.cluster.wait_agreed()
        self.assertEqual(0, primary.terminate())
        self.assertEqual(("master", 0), (other.info("replication")["role"], other.ask("DBSIZE")))

    def test_the_wait_for_a_replica_that_cannot_connect_can_be_aborted_and_ends(self):
        primary, (replica,) = self.form(1, 1)
        replica.ask("CONFIG", "SET", "masteruser", "nobody", "masterauth", "wrong")
        primary.ask("CLIENT", "KILL", "TYPE", "replica")
        primary.signal(signal.SIGTERM)
        wait_until(lambda: readiness(primary) == "stopping")
        primary.ask("SHUTDOWN", "ABORT")
        primary.ask("SET", "b", "again")
        self.assertEqual("ready", readiness(primary))
        self.assertEqual(0, primary.terminate())

    def test_a_replica_that_reaches_its_primary_only_on_the_bus_is_not_ready(self):
        primary, (replica,) = self.form(1, 1)
        wait_until(lambda: replica.ask("DBSIZE") == 1)
        # A replica stays ready while it reconnects for the start of synchronous replication.
        wait_until(lambda: f"addr={replica.address},state=in-sync" in str(replica.info()), 30, "the replica to be in sync")
        primary.ask("CONFIG", "SET", "cluster-announce-port", deaf_port())
        wait_until(lambda: "Connection refused" in replica.log(), 15, "a failed attempt to replicate")
        # A replica stays ready for a few seconds after its shard has turned synchronous, because it reconnects then.
        wait_until(lambda: readiness(replica) == "syncing", 15, "the replica not to be ready")
        primary.kill()
        wait_until(lambda: readiness(replica) == "ready", 15, "the replica to find its primary down")

    def test_every_node_is_replaced_when_the_previous_one_is_ready(self):
        self.form(3, 1)
        for old in list(self.cluster.servers):
            old.terminate()
            new = self.add_node(old.port)
            wait_until(lambda: readiness(new) == "ready", 30, "the new node to be ready")
            self.assertEqual("up", new.info("replication").get("master_link_status"))
        self.assertEqual("kept\n", self.cluster.cli("-c", "-p", new.port, "get", "b"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
