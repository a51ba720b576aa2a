#!/usr/bin/python3
"""A primary that is killed and comes back with the data of its last snapshot, and a cluster of which all members restart.

The primary's replica has seen more than was saved. Should the primary then write as many bytes as were
lost, offsets are equal and data are not: only a full sync is right.
"""

import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, beyond_redis, server_binary, wait_until  # noqa: E402
from testbed.clusters import info, own_id  # noqa: E402
from testbed.replication import digest, follow, wait_caught_up, wait_link_up  # noqa: E402
from testbed.resp import Closed  # noqa: E402

OPTIONS = {"enable-debug-command": "yes", "repl-diskless-sync-delay": 0}


def write(server, name, value, count=50):
    with server.connect() as client:
        for number in range(count):
            client.ask("SET", f"{name}:{number:03}", value)


def takes_writes(server):
    with server.connect() as client:
        return client.request("SET", "after:000", "new") == b"+OK\r\n"


def has_slot_of(server, key):
    with server.connect() as client:
        return client.request("GET", key)[:1] == b"$"


def info_of_primary(server):
    """Its port; "down" where the link to it is."""
    facts = server.info("replication")
    return facts.get("master_port") if facts.get("master_link_status", "up") == "up" else "down"


class KilledPrimary(unittest.TestCase):
    def kill_and_restart(self, primary, replica):
        write(primary, "saved", "1")
        wait_caught_up(primary, replica)
        primary.ask("SAVE")
        write(primary, "after", "old")
        wait_caught_up(primary, replica)
        # It must not ask before the primary has written as much again.
        replica.signal(signal.SIGSTOP)
        primary.signal(signal.SIGKILL)
        primary.process.wait(10)
        primary.start()

    def check_equal(self, primary, replica):
        wait_until(lambda: takes_writes(primary), 20, "the primary to take writes")
        write(primary, "after", "new")
        replica.signal(signal.SIGCONT)
        wait_link_up(replica)
        wait_caught_up(primary, replica)
        wait_until(lambda: digest(primary) == digest(replica), 5, "the same data on both")
        self.assertEqual(b"new", replica_value(replica))
        self.assertEqual(("1", "0"), (primary.info("stats")["sync_full"], primary.info("stats")["sync_partial_ok"]))

    def test_outside_the_cluster(self):
        with Server(server_binary(), **OPTIONS) as primary, Server(server_binary(), **OPTIONS) as replica:
            follow(replica, primary)
            self.kill_and_restart(primary, replica)
            self.check_equal(primary, replica)

    def test_in_the_cluster(self):
        options = OPTIONS | {"cluster-enabled": "yes", "cluster-node-timeout": 60000}
        with Server(server_binary(), **options) as primary, Server(server_binary(), **options) as replica:
            primary.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
            replica.ask("CLUSTER", "MEET", primary.host, primary.port)
            wait_until(lambda: info(replica)["cluster_known_nodes"] == "2" and info(replica)["cluster_state"] == "ok",
                       20, "the nodes to know each other")
            wait_until(lambda: own_id(primary) in replica.ask_text("CLUSTER", "NODES"), 10, "the primary's name")
            replica.ask("CLUSTER", "REPLICATE", own_id(primary))
            wait_link_up(replica)
            self.kill_and_restart(primary, replica)
            self.check_equal(primary, replica)

    def test_its_replica_takes_over_with_what_was_not_saved(self):
        """Restarted at once, as by systemd, before anybody has called it failed."""
        options = OPTIONS | {"cluster-node-timeout": 15000, "save": "3600 1"}
        with Cluster(**options) as cluster:
            cluster.create(replicas=1)
            cluster.wait_replicated()
            primary = next(server for server in cluster.servers if has_slot_of(server, "a"))
            replica = next(server for server in cluster.servers if info_of_primary(server) == str(primary.port))
            primary.ask("SET", "a", "saved")
            wait_caught_up(primary, replica)
            primary.ask("SAVE")
            # Handed over and back: the histories of both have other names than in that save.
            for server, other in ((replica, primary), (primary, replica)):
                server.ask("CLUSTER", "FAILOVER")
                wait_until(lambda: has_slot_of(server, "a"), 20, "the takeover")
                wait_until(lambda: info_of_primary(other) == str(server.port), 20, "the other one to follow")
            # A primary that is killed before it knows who follows it is the subject of caution_test.cc.
            wait_until(lambda: f"slave {own_id(primary)}" in (primary.folder / "nodes.conf").read_text(), 10,
                       "the primary to have saved who follows it")
            primary.ask("SET", "a", "kept")
            wait_caught_up(primary, replica)
            primary.signal(signal.SIGKILL)
            primary.process.wait(10)
            primary.start()
            wait_until(lambda: has_slot_of(replica, "a"), 10, "the replica to take over")
            self.assertEqual(b"kept", replica.ask("GET", "a"))
            self.assertIn("loaded older data than its replica", primary.log())

    @beyond_redis
    def test_a_replica_that_missed_a_restart_does_not_take_over_at_the_next(self):
        with Cluster(**OPTIONS | {"cluster-node-timeout": 60000}) as cluster:
            cluster.create(replicas=1)
            cluster.wait_replicated()
            primary = next(server for server in cluster.servers if has_slot_of(server, "a"))
            replica = next(server for server in cluster.servers if info_of_primary(server) == str(primary.port))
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

    def test_one_that_has_saved_all_goes_on(self):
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

    def test_what_expired_meanwhile_goes_on_its_replicas(self):
        with Server(server_binary(), save="900 1", **OPTIONS) as primary, Server(server_binary(), **OPTIONS) as replica:
            follow(replica, primary)
            primary.ask("DEBUG", "SET-ACTIVE-EXPIRE", "0")
            with primary.connect() as client:
                for number in range(200):
                    client.request("SELECT", number % 16)
                    client.request("SET", number, "v", "PX", "50")
                client.request("SET", "stays", "1")
            wait_caught_up(primary, replica)
            wait_until(lambda: primary.ask("EXISTS", "0") == 0, 5, "the last to expire")
            primary.signal(signal.SIGTERM)
            primary.process.wait(10)
            primary.start()
            wait_link_up(replica)
            wait_caught_up(primary, replica)
            self.assertEqual(digest(primary), digest(replica))
            self.assertEqual(("0", "1"), (primary.info("stats")["sync_full"], primary.info("stats")["sync_partial_ok"]))


class WholeCluster(unittest.TestCase):
    """Stopped all at once, each primary hands over to a replica that ends, too: nobody knows any more who was elected."""

    def restart_all(self, cluster, by):
        for server in cluster.servers:
            server.signal(by)
        for server in cluster.servers:
            server.process.wait(30)
        for server in cluster.servers:
            server.launch()
        for server in cluster.servers:
            server.wait_ready()

    def test_takes_writes_long_before_the_node_timeout(self):
        with Cluster(**{"cluster-node-timeout": 600_000, "repl-diskless-sync-delay": 0, "save": ""}) as cluster:
            cluster.create(replicas=1)
            cluster.wait_replicated()
            for by in (signal.SIGTERM, signal.SIGTERM, signal.SIGKILL):
                self.restart_all(cluster, by)
                for key in "abc":  # of three shards
                    wait_until(lambda: self.was_written(cluster, key), 40, f"{key} to be written after {by.name}")

    def test_replicas_that_have_the_file_of_their_last_full_sync_keep_nobody_waiting(self):
        """Also where nothing is saved a full sync leaves a dump, and the replica then starts with more than its primary."""
        with Cluster(**{"cluster-node-timeout": 600_000, "repl-diskless-sync-delay": 0, "save": ""}) as cluster:
            cluster.create(replicas=1)
            cluster.wait_replicated()
            wait_until(lambda: self.was_written(cluster, "a"), 40, "a to be written")
            primary = next(server for server in cluster.servers if has_slot_of(server, "a"))
            replica = next(server for server in cluster.servers if info_of_primary(server) == str(primary.port))
            wait_caught_up(primary, replica)
            replica.ask("SAVE")
            self.restart_all(cluster, signal.SIGKILL)
            wait_until(lambda: self.was_written(cluster, "{a}2"), 40, "the shard to take writes")
            self.assertEqual(b"1", replica.ask("GET", "a"))

    def test_nothing_is_acknowledged_behind_the_last_save(self):
        """The replica does not take over: whoever has waited for that must not be told OK between the save and the exit."""
        with Cluster(**OPTIONS | {"cluster-node-timeout": 15000, "save": "3600 1"}) as cluster:
            cluster.create(replicas=1)
            cluster.wait_replicated()
            primary = next(server for server in cluster.servers if has_slot_of(server, "a"))
            replica = next(server for server in cluster.servers if info_of_primary(server) == str(primary.port))
            replica.signal(signal.SIGSTOP)
            with primary.connect() as client:
                primary.signal(signal.SIGTERM)
                wait_until(lambda: "Handing over to replica" in primary.log(), 10, "the offer")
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
        """At whichever node has its slot; one that lets writers wait does not answer."""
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
