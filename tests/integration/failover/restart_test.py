#!/usr/bin/python3
"""Tests a killed primary that restarts from its last RDB file, and restarts of a whole cluster.

The replica has writes that the primary did not save. If the restarted primary then writes as many bytes as it lost, the offsets
match but the data differs, so a full sync is required.
"""

import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, beyond_redis, deep, server_binary, wait_until  # noqa: E402
from testbed.clusters import info, own_id  # noqa: E402
from testbed.replication import digest, follow, wait_caught_up, wait_link_up  # noqa: E402
from testbed.resp import Closed  # noqa: E402

OPTIONS = {"enable-debug-command": "yes", "repl-diskless-sync-delay": 0}


def write(server, name, value, count=50):
    with server.connect() as client:
        for number in range(count):
            client.ask("SET", f"{name}:{number:03}", value)


def accepts_writes(server):
    with server.connect() as client:
        return client.request("SET", "after:000", "new") == b"+OK\r\n"


def has_slot_of(server, key):
    with server.connect() as client:
        return client.request("GET", key)[:1] == b"$"


def primary_port(server):
    """Returns the port of the server's primary, or "down" if the replication link is down."""
    fields = server.info("replication")
    return fields.get("master_port") if fields.get("master_link_status", "up") == "up" else "down"


class KilledPrimary(unittest.TestCase):
    def kill_and_restart(self, primary, replica):
        write(primary, "saved", "1")
        wait_caught_up(primary, replica)
        primary.ask("SAVE")
        write(primary, "after", "old")
        wait_caught_up(primary, replica)
        # The replica must not send PSYNC before the restarted primary has reached the same offset again.
        replica.signal(signal.SIGSTOP)
        primary.signal(signal.SIGKILL)
        primary.process.wait(10)
        primary.start()

    def check_equal(self, primary, replica):
        wait_until(lambda: accepts_writes(primary), 20, "the primary to accept writes")
        write(primary, "after", "new")
        replica.signal(signal.SIGCONT)
        wait_link_up(replica)
        wait_caught_up(primary, replica)
        wait_until(lambda: digest(primary) == digest(replica), 5, "the same data on both")
        self.assertEqual(b"new", replica_value(replica))
        self.assertEqual(("1", "0"), (primary.info("stats")["sync_full"], primary.info("stats")["sync_partial_ok"]))

    def test_lost_writes_force_a_full_sync_in_standalone_mode(self):
        with Server(server_binary(), **OPTIONS) as primary, Server(server_binary(), **OPTIONS) as replica:
            follow(replica, primary)
            self.kill_and_restart(primary, replica)
            self.check_equal(primary, replica)

    def test_lost_writes_force_a_full_sync_in_cluster_mode(self):
        options = OPTIONS | {"cluster-enabled": "yes", "cluster-node-timeout": 60000, "sync-replication": "no"}
        with Server(server_binary(), **options) as primary, Server(server_binary(), **options) as replica:
            primary.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
            replica.ask("CLUSTER", "MEET", primary.host, primary.port)
            wait_until(lambda: info(replica)["cluster_known_nodes"] == "2" and info(replica)["cluster_state"] == "ok",
                       20, "the nodes to know each other")
            wait_until(lambda: own_id(primary) in replica.ask_text("CLUSTER", "NODES"), 10, "the primary's node ID")
            replica.ask("CLUSTER", "REPLICATE", own_id(primary))
            wait_link_up(replica)
            self.kill_and_restart(primary, replica)
            self.check_equal(primary, replica)

    def test_replica_with_unsaved_writes_is_promoted(self):
        """The primary restarts immediately, as under systemd, before any node has marked it as failed."""
        options = OPTIONS | {"cluster-node-timeout": 15000, "save": "3600 1", "sync-replication": "no"}
        with Cluster(**options) as cluster:
            cluster.create(replicas=1)
            cluster.settle()
            primary = next(server for server in cluster.servers if has_slot_of(server, "a"))
            replica = next(server for server in cluster.servers if primary_port(server) == str(primary.port))
            primary.ask("SET", "a", "saved")
            wait_caught_up(primary, replica)
            primary.ask("SAVE")
            # Fail over and back, so that the replication IDs of both nodes differ from the one in the RDB file.
            for server, other in ((replica, primary), (primary, replica)):
                server.ask("CLUSTER", "FAILOVER")
                wait_until(lambda: has_slot_of(server, "a"), 20, "the manual failover")
                wait_until(lambda: primary_port(other) == str(server.port), 20, "the old primary to become a replica")
            # caution_test.cc covers a primary that is killed before it knows its replicas.
            wait_until(lambda: f"slave {own_id(primary)}" in (primary.folder / "nodes.conf").read_text(), 10,
                       "the primary to save its replica in nodes.conf")
            primary.ask("SET", "a", "kept")
            wait_caught_up(primary, replica)
            primary.signal(signal.SIGKILL)
            primary.process.wait(10)
            primary.start()
            wait_until(lambda: has_slot_of(replica, "a"), 10, "the replica to take over")
            self.assertEqual(b"kept", replica.ask("GET", "a"))
            self.assertIn("loaded older data than its replica", primary.log())

    @beyond_redis
    @deep
    def test_a_replica_that_missed_a_restart_does_not_take_over_at_the_next(self):
        with Cluster(**OPTIONS | {"cluster-node-timeout": 60000, "sync-replication": "no"}) as cluster:
            cluster.create(replicas=1)
            cluster.settle()
            primary = next(server for server in cluster.servers if has_slot_of(server, "a"))
            replica = next(server for server in cluster.servers if primary_port(server) == str(primary.port))
            nodes_conf = primary.folder / "nodes.conf"
            wait_until(lambda: f"slave {own_id(primary)}" in nodes_conf.read_text(), 10, "the replica to be saved")
            primary.ask("SET", "a", "saved")
            primary.ask("SAVE")
            primary.ask("SET", "a", "a higher offset" * 100)
            wait_caught_up(primary, replica)
            replica.signal(signal.SIGSTOP)
            primary.kill()
            primary.start()
            wait_until(lambda: has_slot_of(primary, "a"), 20, "the primary to serve without its replica")
            self.assertEqual("inactive", primary.info("everything")["restart_guard_state"])
            primary.ask("SET", "a", "newest")
            primary.ask("SAVE")
            primary.ask("CLUSTER", "SAVECONFIG")
            primary.kill()
            replica.signal(signal.SIGCONT)
            primary.start()
            wait_until(lambda: has_slot_of(primary, "a") or has_slot_of(replica, "a"), 20, "the shard to serve")
            self.assertEqual("newest", cluster.cli("-c", "-p", primary.port, "GET", "a").strip())

            # Once it has resynced, the replica protects the shard's writes again.
            primary.ask("SET", "a", "unsaved")
            wait_caught_up(primary, replica)
            primary.kill()
            primary.start()
            wait_until(lambda: has_slot_of(replica, "a"), 20, "the replica to take over")
            self.assertEqual(b"unsaved", replica.ask("GET", "a"))

    def test_primary_that_saved_all_writes_allows_a_partial_resync(self):
        with Server(server_binary(), **OPTIONS) as primary, Server(server_binary(), **OPTIONS) as replica:
            follow(replica, primary)
            write(primary, "saved", "1")
            wait_caught_up(primary, replica)
            primary.ask("SAVE")
            primary.signal(signal.SIGKILL)
            primary.process.wait(10)
            primary.start()
            wait_link_up(replica)
            write(primary, "after", "new")
            wait_caught_up(primary, replica)
            self.assertEqual(digest(primary), digest(replica))
            self.assertEqual(("0", "1"), (primary.info("stats")["sync_full"], primary.info("stats")["sync_partial_ok"]))

    def test_keys_that_expire_across_a_restart_are_deleted_on_the_replica(self):
        with Server(server_binary(), save="900 1", **OPTIONS) as primary, Server(server_binary(), **OPTIONS) as replica:
            follow(replica, primary)
            primary.ask("DEBUG", "SET-ACTIVE-EXPIRE", "0")
            with primary.connect() as client:
                for number in range(200):
                    client.request("SELECT", number % 16)
                    client.request("SET", number, "v", "PX", "50")
                client.request("SET", "stays", "1")
            wait_caught_up(primary, replica)
            wait_until(lambda: primary.ask("EXISTS", "0") == 0, 5, "the key to expire")
            primary.signal(signal.SIGTERM)
            primary.process.wait(10)
            primary.start()
            wait_link_up(replica)
            wait_caught_up(primary, replica)
            self.assertEqual(digest(primary), digest(replica))
            self.assertEqual(("0", "1"), (primary.info("stats")["sync_full"], primary.info("stats")["sync_partial_ok"]))


class WholeCluster(unittest.TestCase):
    """When all nodes stop at once, each primary hands over to a replica that also exits, so no node knows the election result."""

    def restart_all(self, cluster, by):
        for server in cluster.servers:
            server.signal(by)
        for server in cluster.servers:
            server.process.wait(30)
        for server in cluster.servers:
            server.launch()
        for server in cluster.servers:
            server.wait_ready()

    def test_cluster_accepts_writes_long_before_the_node_timeout(self):
        with Cluster(**{"cluster-node-timeout": 600_000, "repl-diskless-sync-delay": 0, "save": ""}) as cluster:
            cluster.create(replicas=1)
            cluster.settle()
            for by in (signal.SIGTERM, signal.SIGTERM, signal.SIGKILL):
                self.restart_all(cluster, by)
                for key in "abc":  # These keys belong to three different shards.
                    wait_until(lambda: self.was_written(cluster, key), 40, f"{key} to be written after {by.name}")

    def test_leftover_rdb_file_on_a_replica_does_not_block_writes(self):
        """A full sync leaves an RDB file even if saving is disabled, so the replica restarts with more data than its primary."""
        with Cluster(**{"cluster-node-timeout": 600_000, "repl-diskless-sync-delay": 0, "save": ""}) as cluster:
            cluster.create(replicas=1)
            cluster.settle()
            wait_until(lambda: self.was_written(cluster, "a"), 40, "a to be written")
            primary = next(server for server in cluster.servers if has_slot_of(server, "a"))
            replica = next(server for server in cluster.servers if primary_port(server) == str(primary.port))
            wait_caught_up(primary, replica)
            replica.ask("SAVE")
            self.restart_all(cluster, signal.SIGKILL)
            wait_until(lambda: self.was_written(cluster, "{a}2"), 40, "the shard to accept writes")
            self.assertEqual(b"1", replica.ask("GET", "a"))

    def test_no_write_is_acknowledged_after_the_final_save(self):
        """The handover fails. A client that was paused for it must not get OK between the final save and the exit."""
        with Cluster(**OPTIONS | {"cluster-node-timeout": 15000, "save": "3600 1"}) as cluster:
            cluster.create(replicas=1)
            cluster.settle()
            primary = next(server for server in cluster.servers if has_slot_of(server, "a"))
            replica = next(server for server in cluster.servers if primary_port(server) == str(primary.port))
            replica.signal(signal.SIGSTOP)
            with primary.connect() as client:
                primary.signal(signal.SIGTERM)
                wait_until(lambda: "Handing over to replica" in primary.log(), 10, "the handover to start")
                client.socket.settimeout(60)
                try:
                    answer = client.request("SET", "a", "late")
                except (OSError, Closed):
                    answer = b""
            primary.process.wait(60)
            primary.start()
            wait_until(lambda: has_slot_of(primary, "a"), 60, "the primary to serve")
            if answer == b"+OK\r\n":
                self.assertEqual(b"late", primary.ask("GET", "a"))

    def was_written(self, cluster, key):
        """Tries SET on each node and returns whether one accepted it. A node that pauses writes does not reply."""
        for server in cluster.servers:
            with server.connect() as client:
                client.socket.settimeout(0.5)
                try:
                    if client.request("SET", key, "1") == b"+OK\r\n":
                        return True
                except TimeoutError:
                    pass
        return False


def replica_value(replica):
    with replica.connect() as client:
        client.request("READONLY")
        return client.ask("GET", "after:007")


if __name__ == "__main__":
    unittest.main()
