#!/usr/bin/python3
"""Tests cluster edge cases: rollback to Redis, address changes, DOCTOR findings, failed saves, SORT and slot state after a crash."""

import concurrent.futures
import os
import pathlib
import shutil
import sys
import tempfile
import threading
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from heir_test import has_slots, key_of  # noqa: E402
from testbed import Cluster, Server, free_port, reference_binary, server_binary, wait_until  # noqa: E402
from testbed.clusters import nodes, own_id, told  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.mounts import after, needs_mounts  # noqa: E402
from testbed.replication import wait_caught_up, wait_link_up  # noqa: E402

OURS, STOCK = server_binary(), reference_binary()


class ClusterTest(unittest.TestCase):
    def make(self, primaries, replicas=(), **options):
        """Creates a cluster in which all replicas belong to the first primary."""
        cluster = Cluster(primaries, **({"repl-diskless-sync-delay": 0} | options)).start()
        self.addCleanup(cluster.stop)
        cluster.create(0)
        first = cluster.servers[0]
        first.ask("SET", key_of(first), "kept")
        for binary in replicas:
            replica = cluster.launch(binary).wait_ready()
            replica.ask("CLUSTER", "MEET", first.host, first.port)
            cluster.wait_agreed()
            wait_until(lambda replica=replica: own_id(first) in nodes(replica), 20, "the primary to be known")
            replica.ask("CLUSTER", "REPLICATE", own_id(first))
            wait_link_up(replica)
        cluster.settle()
        return cluster


class RollbackToRedis(ClusterTest):
    def test_other_shards_serve_during_failover_to_a_redis_replica(self):
        cluster = self.make([OURS, STOCK, OURS], [STOCK])
        primary, *others, replica = cluster.servers
        over = threading.Event()

        def answers(server):
            key, seen = key_of(server), set()
            with server.connect() as client:
                while not over.wait(0.001):
                    seen.add(client.request("SET", key, "x"))
            return seen

        with concurrent.futures.ThreadPoolExecutor() as pool:
            writers = [pool.submit(answers, server) for server in others]
            try:
                replica.ask("CLUSTER", "FAILOVER")
                wait_until(lambda: has_slots(replica), 20, "the replica to take over")
                cluster.wait_agreed()
            finally:
                over.set()
            self.assertEqual([{b"+OK\r\n"}] * 2, [writer.result() for writer in writers])
        self.assertNotIn("Cluster state changed: fail", others[0].log() + others[1].log())
        self.assertEqual(["slave"], nodes(others[0])[own_id(primary)]["flags"])

    def test_shutdown_hands_over_to_a_redis_replica(self):
        primary, *_, replica = self.make([OURS] * 3, [STOCK]).servers
        primary.terminate()
        self.assertTrue(has_slots(replica))
        self.assertNotIn("this node keeps its role", primary.log())

    def test_packets_of_a_node_restarted_as_redis_server_are_accepted_at_once(self):
        cluster = self.make([OURS] * 3, [OURS])
        member = cluster.servers[3]
        member.terminate()
        member.binary = STOCK
        member.start()

        def has_answered(server):
            line = next(line for line in told(server, "NODES").splitlines() if line.startswith(own_id(member)))
            return line.split()[4] == "0" and line.split()[7] == "connected"

        wait_until(lambda: all(map(has_answered, cluster.servers[:3])), 20, "the node's PONGs to be accepted")
        for server in cluster.servers[:3]:
            self.assertNotIn("kPacketDropped", server.log())


@needs_mounts
class NewAddresses(unittest.TestCase):
    def setUp(self):
        self.hosts = pathlib.Path(tempfile.mkdtemp(prefix="skein-test-")) / "hosts"
        self.addCleanup(shutil.rmtree, self.hosts.parent)
        self.cluster = Cluster(count=0)
        self.addCleanup(self.cluster.stop)
        port = free_port([f"127.0.{net}.{number}" for net in (2, 3) for number in (1, 2, 3)])
        self.servers = self.cluster.servers = [
            Server(port=port, prefix=after(f"mount --bind {self.hosts} /etc/hosts"), cluster_enabled="yes",
                   cluster_node_timeout=3000, cluster_announce_hostname=f"pod-{number}.test") for number in range(3)]
        self.start_at("127.0.2.1", "127.0.2.2", "127.0.2.3")
        self.cluster.create(0)
        wait_until(lambda: all((each.folder / "nodes.conf").read_text().count(".test") == 3 for each in self.servers), 30, "the hostnames to be saved")
        for server in self.servers:
            server.terminate()

    def start_at(self, *addresses):
        self.hosts.write_text("".join(f"{address} pod-{number}.test\n" for number, address in enumerate(addresses)))
        for server, address in zip(self.servers, addresses):
            server.host = server.options["bind"] = server.options["bind-source-addr"] = address
            server.start()

    def wait_found(self, servers):
        def found(server):
            return {row["address"] for row in nodes(server).values() if row["link"] == "connected" and row["flags"] == ["master"]}

        wait_until(lambda: all(found(server) == {each.address for each in servers} for server in servers), 40, "all nodes to reconnect")

    def test_nodes_reconnect_by_hostname_after_all_addresses_change(self):
        self.start_at("127.0.3.1", "127.0.3.2", "127.0.3.3")
        self.wait_found(self.servers)
        self.cluster.wait_agreed()

    def test_nodes_reconnect_after_swapping_addresses(self):
        self.start_at("127.0.2.2", "127.0.2.3", "127.0.2.1")
        self.wait_found(self.servers)

    def test_unknown_node_at_a_known_hostname_is_not_accepted(self):
        (self.servers[2].folder / "nodes.conf").unlink()
        self.start_at("127.0.3.1", "127.0.3.2", "127.0.3.3")
        self.wait_found(self.servers[:2])
        wait_until(lambda: "cluster_stats_messages_ping_received" in told(self.servers[2], "INFO"), 20, "a PING to the unknown node")
        self.assertEqual((3, 1), (len(nodes(self.servers[0])), len(nodes(self.servers[2]))))
        self.assertIn("127.0.2.3", told(self.servers[0], "NODES"))


class Doctor(ClusterTest):
    def test_initial_full_sync_causes_no_finding(self):
        cluster = Cluster(**{"repl-diskless-sync-delay": 5}).start()
        self.addCleanup(cluster.stop)
        cluster.create()
        seen = set()

        def is_replicated():
            seen.update(name for server in cluster.servers for name in findings(server))
            return all(server.info("replication").get("master_link_status", "up") == "up" for server in cluster.servers)

        wait_until(is_replicated, 30, "the initial full syncs")
        is_replicated()
        self.assertEqual(set(), seen)

    def test_restart_guard_is_reported_without_redundant_findings(self):
        cluster = self.make([OURS] * 3, [OURS], sync_replication="no")
        primary = cluster.servers[0]
        for server in cluster.servers[:3]:
            server.kill()
        primary.start()
        found = wait_until(lambda: (found := findings(primary)) and "kHoldingBack" in found and found, 20, "the restart guard")
        self.assertIn("restarted with missing data", found["kStateFail"]["text"])
        self.assertFalse({"kReplicasNotInSync", "kNoWriteLease"} & set(found))


class FullDisk(ClusterTest):
    def shard(self):
        """Returns the primary, a replica that cannot save but would win the election by node ID, and a healthy replica."""
        cluster = self.make([OURS] * 3, [OURS] * 2, **{"cluster-node-timeout": 2000, "repl-ping-replica-period": 3600})
        primary, (failing, healthy) = cluster.servers[0], sorted(cluster.servers[3:], key=own_id)
        wait_caught_up(primary, failing, healthy)
        (failing.folder / "dump.rdb").unlink()
        (failing.folder / "dump.rdb").mkdir()
        failing.ask("CONFIG", "SET", "save", "3600 1", "replica-ignore-disk-write-errors", "yes")
        self.addCleanup(failing.kill)
        failing.ask("BGSAVE")
        wait_until(lambda: "kSnapshotsFail" in findings(failing), 20, "the save to fail")
        return primary, failing, healthy

    def test_a_healthy_replica_is_elected_first(self):
        primary, failing, healthy = self.shard()
        primary.kill()
        wait_until(lambda: has_slots(failing) or has_slots(healthy), 30, "a replica to be promoted")
        self.assertTrue(has_slots(healthy))

    def test_shutdown_hands_over_to_the_healthy_replica(self):
        primary, failing, healthy = self.shard()

        def last_pong_time():
            return next(line for line in told(primary, "NODES").splitlines() if line.startswith(own_id(failing))).split()[5]

        for _ in range(2):
            before = int(last_pong_time())
            wait_until(lambda before=before: int(last_pong_time()) > before + 500, 20, "another PONG from the failing replica")
        primary.terminate()
        self.assertTrue(has_slots(healthy))


class Sorting(ClusterTest):
    def test_sort_accepts_only_patterns_in_the_keys_slot(self):
        cluster = self.make([OURS] * 3, [STOCK], **{"enable-debug-command": "yes"})
        primary, other, _, replica = cluster.servers
        tag = "{" + key_of(primary) + "}"
        primary.ask("RPUSH", tag, *range(3000))
        primary.ask("MSET", *(word for number in range(3000) for word in (f"{tag}w{number}", -number)))
        command = ("SORT", tag, "BY", f"{tag}w*", "GET", f"{tag}w*", "GET", "#")
        self.assertEqual([b"-2999", b"2999"], [word for _, word in primary.ask(*command, "LIMIT", 0, 1)])
        self.assertEqual(6000, primary.ask(*command, "STORE", f"{tag}sorted"))
        wait_caught_up(primary, replica)
        self.assertEqual(primary.ask("DEBUG", "DIGEST"), replica.ask("DEBUG", "DIGEST"))
        with primary.connect() as client:
            for pattern in ("w*", "*" + tag, "{*}", tag[:-1] + "*}", "{}" + tag + "*", "{other}*"):
                for option in ("BY", "GET"):
                    self.assertIn(b"denied in Cluster mode", client.request("SORT", tag, option, pattern), pattern)
            slot = client.ask("CLUSTER", "KEYSLOT", tag)
            client.ask("CLUSTER", "SETSLOT", slot, "MIGRATING", own_id(other))
            self.assertTrue(client.request(*command).startswith(b"-TRYAGAIN"))
            self.assertEqual(1, len(client.ask("SORT", tag, "GET", "#", "LIMIT", 0, 1)))


class SlotStatePersistence(ClusterTest):
    def test_each_setslot_step_survives_a_kill(self):
        source, target, _ = self.make([OURS] * 3).servers
        first = int(nodes(source)[own_id(source)]["slots"][0].split("-")[1]) - 200
        for slot in range(first, first + 200, 40):
            with source.connect() as client:
                for given in range(slot, slot + 39):
                    client.ask("CLUSTER", "SETSLOT", given, "MIGRATING", own_id(target))
                    client.ask("CLUSTER", "SETSLOT", given, "NODE", own_id(target))
                    client.ask("CLUSTER", "SETSLOT", given - 1000, "MIGRATING", own_id(target))
                    client.ask("CLUSTER", "SETSLOT", given - 1000, "STABLE")
                client.ask("CLUSTER", "SETSLOT", slot + 39, "MIGRATING", own_id(target))
                before = next(line for line in client.ask_text("CLUSTER", "NODES").splitlines() if "myself" in line).split()[8:]
                source.kill()
            source.start()
            self.assertEqual(before, nodes(source)[own_id(source)]["slots"])


if __name__ == "__main__":
    unittest.main()
