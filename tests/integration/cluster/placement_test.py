#!/usr/bin/python3
"""Hosts, zones and the exchange of replicas. Each exchange waits 30 s, so the class Interrupted is only in the deep suite."""

import json
import os
import signal
import sys
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import wait_until  # noqa: E402
from testbed.clusters import nodes, own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.metrics_port import get, open_metrics_port  # noqa: E402
from testbed.migration import MigrationTest  # noqa: E402
from testbed.servers import reference_binary  # noqa: E402
from testbed.shards import find_shards, healthy_roles  # noqa: E402
from testbed.sync import SyncTest, configure, request, wait_finding, wait_info, wait_log, wait_reply  # noqa: E402


class PlacementTest(SyncTest):
    def create(self, **options):
        """Starts three shards. The first has the key of the counting writer."""
        self.create_three_shards(cluster_node_timeout=10_000, **options)
        self.shards = [wait_until(lambda: healthy_roles(shard.servers, True), 30, "the roles") for shard in find_shards(self.servers)]
        self.shards.sort(key=lambda shard: request(shard.primary, "GET", "counter").startswith(b"-MOVED"))
        self.primary, self.replica = self.shards[0]

    def place(self, words, directive="cluster-host-name"):
        """Each word has the hosts or zones of one primary and its replica."""
        for shard, word in zip(self.shards, words.split()):
            for server, name in zip(shard, word):
                configure([server], directive, name)

    def wait_repaired(self):
        def hosts_with_data(primary, infos):
            return {server.options["cluster-host-name"] for server, info in infos.items()
                    if server is primary or (info.get("master_port") == str(primary.port) and info["ready"] == "1")}

        def is_repaired():
            infos = {server: server.info() for server in self.servers if "cluster-host-name" in server.options}
            return all(len(hosts_with_data(server, infos)) > 1 for server, info in infos.items() if info["role"] == "master")

        wait_until(is_repaired, 120, "each shard to be on two hosts")


class Hosts(PlacementTest):
    def test_hosts_and_zones_are_separate_facts_and_a_shard_on_one_host_is_repaired(self):
        self.create(cluster_replica_exchange="yes", min_sync_replicas=1)
        port = open_metrics_port(self.primary)

        def wait_locations(*expected):
            wait_until(lambda: {node["host"] + node["zone"] for node in json.loads(get(port, "/status.json").text)["nodes"]} == set(expected),
                       30, f"the locations {expected}")

        wait_locations("127.0.0.1")
        self.assertIn(b"at most 255", request(self.primary, "CONFIG", "SET", "cluster-host-name", "x" * 256))
        self.place("aa aa aa")
        wait_locations("a")
        self.assertEqual("notice", wait_finding(self.primary, "kSameHost")["severity"])
        self.assertNotIn("kShardOnOneHost", findings(self.primary))

        self.place("aa bb ca")
        self.place("11 11 21", "availability-zone")
        wait_locations("a1", "b1", "c2")
        wait_info(self.primary, cluster_replica_exchange_state="blocked")
        wait_until(lambda: "min-sync-replicas" in findings(self.primary)["kShardOnOneHost"]["cure"], 30, "the obstacle")
        wait_until(lambda: 'name="kShardOnOneHost",severity="warning"' in get(port, "/metrics").text, 30, "the alert's series")

        with self.counting():
            configure(self.servers, "min-sync-replicas", 0)
        before = int(self.primary.ask("GET", "counter"))
        self.wait_repaired()
        wait_until(lambda: "kShardOnOneHost" not in findings(self.primary), 30, "the warning to end")
        wait_finding(self.primary, "kShardInOneZone")
        self.primary.terminate()
        with self.counting() as counter:
            self.assertGreater(counter.values[0], before)


class ReplicaMigration(MigrationTest):
    def test_a_synchronous_shard_gives_up_a_replica_only_if_its_writes_do_not_need_it(self):
        self.start(replicas=2, sync_replication="yes", min_sync_replicas=2, **{"cluster-node-timeout": 2000})
        for shard in find_shards(self.servers):
            wait_until(lambda: healthy_roles(shard.servers, True), 30, "all replicas to be in sync")
        orphan, *lost = find_shards(self.servers)[0].servers
        for server in lost:
            server.kill()
        alive = self.cluster.alive()
        wait_until(lambda: all(sum("fail" in row["flags"] for row in nodes(server).values()) == 2 for server in alive), 30, "the failures")

        def has_migrated():
            return any(server.info().get("master_port") == str(orphan.port) for server in alive)

        time.sleep(6)  # A migration would be due after five seconds.
        self.assertFalse(has_migrated())
        configure(alive, "min-sync-replicas", 1)
        wait_until(has_migrated, 30, "a replica to migrate")


class Interrupted(PlacementTest):
    def join(self, **options):
        self.cluster.options |= {"cluster_seeds": self.primary.address} | options
        return self.cluster.launch().wait_ready()

    def start_exchange(self, **options):
        """Returns when the first shard has no replica. The substitute's sync waits until finish_sync()."""
        self.create(cluster_replica_exchange="yes", **options)
        self.partner = self.shards[1]
        self.partner.primary.ask("CONFIG", "SET", "repl-diskless-sync-delay", 1000)
        self.place("aa bc ca")
        wait_until(lambda: self.replica.info()["master_port"] == str(self.partner.primary.port), 60, "the first move")
        wait_info(self.replica, ready=0)

    def finish_sync(self):
        self.partner.primary.ask("CONFIG", "SET", "repl-diskless-sync-delay", 0)

    def test_a_spare_keeps_two_copies_and_a_witness_stays_empty(self):
        self.create(cluster_replica_exchange="yes", min_sync_replicas=1, cluster_quorum="nodes")
        configure([self.join()], "cluster-host-name", "a")
        witness = self.join(cluster_witness="yes", cluster_replica_exchange="no")
        self.place("aa bb cc")
        with self.counting() as counter:
            self.wait_repaired()
        self.assertEqual([], counter.errors)
        self.assertEqual("master", witness.info()["role"])

    def test_a_primary_without_files_that_stops_gets_its_replica_back(self):
        self.start_exchange(shutdown_timeout=60)
        with self.counting():
            self.primary.signal(signal.SIGTERM)
            self.primary.wait(60)
            wait_log(self.replica, "because it has no replica and is shutting down")
            wait_info(self.replica, role="master")

    def test_the_partner_fails_over(self):
        self.start_exchange()
        with self.counting():
            self.partner.primary.kill()
            wait_info(self.partner.replica, role="master")
            self.partner.primary.start()
            self.wait_repaired()

    def test_slots_migrate(self):
        self.start_exchange()
        slot = self.primary.ask("CLUSTER", "KEYSLOT", "counter")
        with self.counting():
            self.primary.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", own_id(self.partner.primary))
            self.finish_sync()
            wait_until(lambda: request(self.primary, "GET", "counter").startswith(b"-MOVED"), 60, "the slot to move")
            self.wait_repaired()

    def test_the_partner_is_drained(self):
        self.start_exchange(cluster_quorum="nodes")
        with self.counting():
            wait_reply(self.partner.primary, "CLUSTER DRAIN DRYRUN", b"-ERR Replicas are being exchanged")
            self.finish_sync()
            self.wait_repaired()
            self.partner.primary.ask("CLUSTER", "DRAIN")
            wait_finding(self.partner.primary, "kRemovedFromCluster")
            wait_info(self.primary, sync_replicas_in_sync=1)

    def test_a_redis_node_holds_the_exchange_up(self):
        self.create(cluster_replica_exchange="yes")
        self.cluster.options = {"cluster_enabled": "yes"}
        redis = self.cluster.launch(reference_binary()).wait_ready()
        redis.ask("CLUSTER", "MEET", self.primary.host, self.primary.port)
        self.place("aa bc ca")
        wait_until(lambda: f"yes on {redis.address}" in wait_finding(self.primary, "kShardOnOneHost")["cure"], 30, "the obstacle")
        redis.kill()
        self.wait_repaired()


if __name__ == "__main__":
    unittest.main()
