#!/usr/bin/python3
"""Tests that a replica does not count as in sync before it completes its first full sync.

This applies to shutdown, WAIT, min-replicas-to-write, FAILOVER and the shutdown handover in a cluster.
A node that has started or joined as a replica also refuses reads of keys until then.
"""

import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, wait_until  # noqa: E402
from testbed.clusters import nodes, own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.replication import link_is_up, wait_link_up  # noqa: E402

# This delay outlasts every test, so a full sync starts only if the server skips the delay.
NEVER = 600


def replica_state(primary):
    """Returns the state of the only replica from INFO, or None if there is no replica."""
    for field in primary.info("replication").get("slave0", "").split(","):
        if field.startswith("state="):
            return field.removeprefix("state=")
    return None


class FirstSync(unittest.TestCase):
    def start_pair(self, **options):
        primary = Server(**options).start()
        self.addCleanup(primary.stop)
        replica = Server().start()
        self.addCleanup(replica.stop)
        return primary, replica

    def wait_for_state(self, primary, state):
        wait_until(lambda: replica_state(primary) == state, 20, f"the replica to be at {state}")

    def test_primary_completes_the_full_sync_before_shutting_down(self):
        primary, replica = self.start_pair(repl_diskless_sync_delay=NEVER, shutdown_timeout=60)
        primary.ask("SET", "kept", "1")
        replica.ask("REPLICAOF", primary.host, primary.port)
        self.wait_for_state(primary, "wait_bgsave")
        self.assertEqual(0, primary.terminate(60))
        self.assertEqual(b"1", replica.ask("GET", "kept"))
        log = primary.log()
        self.assertIn("1 replicas have not completed a full sync. Syncing them now", log)
        self.assertIn("1 of 1 replicas are in sync when shutting down.", log)

    def test_a_killed_link_is_down_from_the_moment_of_the_kill(self):
        """The age of a replica's data decides whether it may be promoted."""
        with Server(repl_diskless_sync_delay=0) as primary, Server(enable_debug_command="yes") as replica:
            replica.ask("REPLICAOF", primary.host, primary.port)
            wait_link_up(replica)
            primary.ask("ACL", "SETUSER", "default", "-psync", "-sync")
            with replica.connect() as client:
                for command in ("MULTI", "CLIENT KILL TYPE master", "DEBUG SLEEP 2", "EXEC"):
                    client.ask(*command.split())
            wait_until(lambda: not link_is_up(replica), 10, "the link to close")
            self.assertGreaterEqual(int(replica.info("replication")["master_link_down_since_seconds"]), 2)

    def test_shutdown_abort_during_the_full_sync_resumes_writes(self):
        primary, replica = self.start_pair(repl_diskless_sync_delay=NEVER, shutdown_timeout=60, rdb_key_save_delay=1_000_000)
        for number in range(30):
            primary.ask("SET", f"k{number}", "1")
        replica.ask("REPLICAOF", primary.host, primary.port)
        self.wait_for_state(primary, "wait_bgsave")
        primary.signal(signal.SIGTERM)
        wait_until(lambda: "shutdown_in_milliseconds" in primary.info("server"), 10, "the shutdown to start")
        self.assertEqual(b"OK", primary.ask("SHUTDOWN", "ABORT"))
        self.assertEqual(b"OK", primary.ask("SET", "after", "1"))

    def test_shutdown_times_out_and_logs_the_incomplete_full_sync(self):
        primary, replica = self.start_pair(repl_diskless_sync_delay=NEVER, shutdown_timeout=1)
        primary.ask("SET", "kept", "1")
        replica.ask("REPLICAOF", primary.host, primary.port)
        self.wait_for_state(primary, "wait_bgsave")
        replica.signal(signal.SIGSTOP)
        self.addCleanup(replica.signal, signal.SIGCONT)
        self.assertEqual(0, primary.terminate(60))
        self.assertIn("has not completed its full sync", primary.log())
        self.assertIn("0 of 1 replicas are in sync when shutting down.", primary.log())

    def test_empty_primary_shuts_down_without_waiting(self):
        primary, replica = self.start_pair(repl_diskless_sync_delay=NEVER, shutdown_timeout=60)
        replica.ask("REPLICAOF", primary.host, primary.port)
        self.wait_for_state(primary, "wait_bgsave")
        self.assertEqual(0, primary.terminate(60))
        self.assertNotIn("Waiting for replicas", primary.log())

    def test_replica_is_not_counted_until_it_has_loaded_the_rdb(self):
        primary, replica = self.start_pair(repl_diskless_sync="no", rdb_key_save_delay=20_000)
        for number in range(100):
            primary.ask("SET", f"k{number}", "1")
        replica.ask("REPLICAOF", primary.host, primary.port)
        self.wait_for_state(primary, "wait_bgsave")
        wait_until(lambda: replica.info("replication")["master_sync_in_progress"] == "1", 10, "the full sync to start")
        replica.signal(signal.SIGSTOP)
        self.addCleanup(replica.signal, signal.SIGCONT)
        self.wait_for_state(primary, "online")
        self.assertEqual("1", primary.info("replication")["connected_slaves"])
        self.assertEqual(0, primary.ask("WAIT", 1, 100))
        self.assertEqual(b"OK", primary.ask("FAILOVER"))
        wait_until(lambda: primary.info("replication")["master_failover_state"] == "waiting-for-sync", 10, "FAILOVER")
        self.assertEqual(b"OK", primary.ask("FAILOVER", "ABORT"))
        primary.ask("CONFIG", "SET", "min-replicas-to-write", 1)
        self.assertEqual("0", primary.info("replication")["min_slaves_good_slaves"])
        with primary.connect() as client:
            self.assertTrue(client.request("SET", "k", "1").startswith(b"-NOREPLICAS"))
            replica.signal(signal.SIGCONT)
            wait_until(lambda: client.request("SET", "k", "1") == b"+OK\r\n", 20, "writes with a replica")
        self.assertTrue(link_is_up(replica))
        self.assertEqual(1, primary.ask("WAIT", 1, 20_000))

    def test_replica_is_counted_after_a_partial_resync(self):
        primary, replica = self.start_pair(repl_diskless_sync_delay=0, min_replicas_to_write=1)
        replica.ask("REPLICAOF", primary.host, primary.port)
        wait_link_up(replica)
        with primary.connect() as client:
            wait_until(lambda: client.request("SET", "k", "1") == b"+OK\r\n", 20, "writes with a replica")
            primary.ask("CONFIG", "SET", "repl-diskless-sync-delay", NEVER)
            client.request("CLIENT", "KILL", "TYPE", "replica")
            wait_until(lambda: client.request("SET", "k", "2") == b"+OK\r\n", 20, "writes with the replica again")
        self.assertEqual("1", primary.info("stats")["sync_full"])


class ReadsBeforeTheFirstSync(unittest.TestCase):
    def start(self, **options):
        server = Server(**options).start()
        self.addCleanup(server.stop)
        return server

    def assert_refuses_reads(self, client):
        for command in ("GET key", "EXISTS key", "SCAN 0", "KEYS *", "RANDOMKEY", "XREAD STREAMS key 0"):
            self.assertTrue(client.request(*command.split()).startswith(b"-LOADING "), command)
        self.assertTrue(client.request("EVAL_RO", "return redis.call('GET', KEYS[1])", 1, "key").startswith(b"-LOADING "))
        self.assertEqual(b"PONG", client.ask("PING"))

    def test_a_new_replica_refuses_reads_until_it_has_synced(self):
        primary = self.start(repl_diskless_sync_delay=NEVER)
        primary.ask("SET", "key", "value")
        replica = self.start(replicaof=[primary.host, primary.port], save="3600 1")
        # The empty snapshot that it saves at shutdown is no data either.
        replica.terminate()
        with replica.start().connect() as client:
            self.assert_refuses_reads(client)
            self.assertEqual(0, client.ask("DBSIZE"))
        self.assertEqual(("0", "1"), (replica.info()["loading"], replica.info()["awaits_first_sync"]))
        for read_only, error in (("no", b"-LOADING"), ("yes", b"-READONLY")):
            replica.ask("CONFIG", "SET", "replica-read-only", read_only)
            with replica.connect() as client:
                self.assertTrue(client.request("INCR", "key").startswith(error))
        replica.ask("CONFIG", "SET", "replica-serve-stale-data", "no")
        with replica.connect() as client:
            self.assertTrue(client.request("GET", "key").startswith(b"-MASTERDOWN"))
        replica.ask("CONFIG", "SET", "replica-serve-stale-data", "yes")
        primary.ask("CONFIG", "SET", "repl-diskless-sync-delay", 0)
        wait_link_up(replica)
        self.assertEqual(b"value", replica.ask("GET", "key"))
        primary.kill()
        replica.terminate()
        self.assertEqual(b"value", replica.start().ask("GET", "key"))

    def test_a_promotion_allows_reads_and_a_later_replicaof_does_not_stop_them(self):
        primary = self.start(repl_diskless_sync_delay=NEVER, shutdown_timeout=0)
        replica = self.start(replicaof=[primary.host, primary.port], masteruser="nobody", masterauth="wrong")
        wait_until(lambda: "get LOADING" in str(findings(replica)), 20, "the finding")
        for target in (["NO", "ONE"], [primary.host, primary.port]):
            replica.ask("REPLICAOF", *target)
            self.assertIsNone(replica.ask("GET", "key"))

    def test_a_cluster_node_that_becomes_a_replica(self):
        with Cluster(count=2, repl_diskless_sync_delay=NEVER, shutdown_timeout=0) as cluster:
            primary, replica = cluster.servers
            primary.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
            primary.ask("CLUSTER", "MEET", replica.host, replica.port)
            for server in cluster.servers:
                wait_until(lambda server=server: "cluster_state:ok" in server.ask_text("CLUSTER", "INFO"), 20)
            primary.ask("SET", "key", "value")
            replica.ask("CLUSTER", "REPLICATE", own_id(primary))
            with replica.connect() as client:
                self.assertTrue(client.request("GET", "key").startswith(b"-MOVED"))
                client.ask("READONLY")
                self.assert_refuses_reads(client)
                primary.ask("CONFIG", "SET", "repl-diskless-sync-delay", 0)
                wait_link_up(replica)
                self.assertEqual(b"value", client.ask("GET", "key"))


class InACluster(unittest.TestCase):
    def test_the_replica_gets_the_data_and_then_the_slots(self):
        cluster = Cluster(count=4, cluster_node_timeout=60_000, repl_diskless_sync_delay=NEVER,
                          shutdown_timeout=60).start()
        self.addCleanup(cluster.stop)
        *primaries, replica = cluster.servers
        cluster.servers = primaries
        cluster.create(replicas=0)
        cluster.servers = [*primaries, replica]
        first = primaries[0]
        key = next(key for key in (f"k{number}" for number in range(1000))
                   if first.ask("CLUSTER", "KEYSLOT", key) < 5000)
        first.ask("SET", key, "1")
        replica.ask("CLUSTER", "MEET", first.host, first.port)
        wait_until(lambda: len(nodes(replica)) == 4, 20, "the new node to know the others")
        wait_until(lambda: replica.ask("CLUSTER", "REPLICATE", own_id(first)) == b"OK", 20, "CLUSTER REPLICATE to succeed")
        wait_until(lambda: replica_state(first) == "wait_bgsave", 20, "the replica to request a full sync")
        # A primary does not vote for a replica that it does not know yet.
        wait_until(lambda: all(nodes(voter).get(own_id(replica), {}).get("master") == own_id(first) for voter in primaries),
                   20, "the voters to know the replica")
        self.assertEqual(0, first.terminate(60))
        self.assertIn("A replica owns the slots of this node now.", first.log())
        self.assertEqual(b"1", replica.ask("GET", key))


if __name__ == "__main__":
    unittest.main()
