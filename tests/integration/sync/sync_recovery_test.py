#!/usr/bin/python3
"""Failovers, restarts and lost disks with synchronous replication."""

import os
import shutil
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import wait_until  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.sync import OK, SyncTest, configure, pause, request, resume, wait_finding, wait_info, wait_log, wait_reply  # noqa: E402


class PlannedChanges(SyncTest):
    def test_manual_failovers_cause_no_client_error(self):
        self.start(voters=2)
        with self.counting() as counter:
            for _ in range(3):
                self.fail_over()
                self.wait_in_sync()
                counter.wait_progress()
        self.assertEqual(([], 0), (counter.errors, counter.disconnects))

    def test_manual_failovers_with_a_minimum_cause_no_client_error(self):
        self.start(min_sync_replicas=1)
        with self.counting() as counter:
            self.fail_over()
            self.wait_in_sync()
        self.assertEqual(([], 0), (counter.errors, counter.disconnects))

    def test_a_rolling_restart_causes_no_client_error(self):
        self.create_three_shards(appendonly="yes")
        with self.counting() as counter:
            for server in self.servers:
                self.assertEqual(0, server.terminate())
                counter.wait_progress()
                server.start()
                wait_info(server, ready=1)
        self.assertEqual([], counter.errors)
        # A node closes its connections when it exits, but it must have answered every write that it executed.
        self.assertEqual(len(counter.values), counter.values[-1])
        self.wait_all_in_sync()


class WholeCluster(SyncTest):
    def restart_all(self):
        for server in self.servers:
            server.launch()
        for server in self.servers:
            server.wait_ready()
        self.wait_all_in_sync()

    def test_graceful_restart_with_rdb_files(self):
        self.create_three_shards(save=[3600, 1])
        with self.counting():
            for server in self.servers:
                server.process.terminate()
            self.assertEqual([0] * 6, [server.wait(30) for server in self.servers])
            self.restart_all()

    def test_crash_with_appendfsync_always(self):
        self.create_three_shards(appendonly="yes", appendfsync="always")
        with self.counting():
            pause(*self.servers)
            for server in self.servers:
                server.kill()
            self.restart_all()

    def test_an_idle_replica_with_appendfsync_always_acknowledges_pings(self):
        self.start(appendonly="yes", appendfsync="always", repl_ping_replica_period=1, min_sync_replicas=1)
        for _ in range(2):
            before = self.primary.info()
            goal = int(before["master_repl_offset"]) + 3 * len(b"*1\r\n$4\r\nPING\r\n")
            wait_until(lambda: int(self.primary.info()["sync_commit_offset"]) >= goal, 15, "three pings to commit")
            self.assertEqual(before["sync_record"], self.primary.info()["sync_record"])
            wait_reply(self.primary, "SET key 1", OK)


class LostDisks(SyncTest):
    def test_a_primary_returns_at_once_with_only_nodes_conf(self):
        self.start(voters=2, appendonly="yes")
        with self.counting():
            killed = self.kill_primary(pause_replica=True)
            shutil.rmtree(killed.folder / "appendonlydir")
            killed.start()
            self.assertRegex(request(killed, "GET", "counter"), b"^-")
            resume(self.replica)
            self.wait_in_sync()
        self.assertIs(killed, self.replica)

    def test_a_cache_continues_without_a_member_after_the_timeout(self):
        self.start(voters=2)
        primary, replica = self.primary, self.replica
        primary.ask("SET", "key", 1)
        self.kill_primary(pause_replica=True).start()
        wait_info(primary, recovery_state="waiting-for-member")
        self.assertRegex(wait_finding(primary, "kSyncNoPrimary")["cure"], f"Bring back {replica.address}.*sync-recovery-timeout")
        primary.ask("CONFIG", "SET", "sync-recovery-timeout", 2000)
        wait_reply(primary, "SET key 2", OK)
        wait_log(primary, "sync-recovery-timeout has passed")
        resume(replica)
        self.wait_in_sync()
        wait_reply(primary, "GET key", b"$1\r\n2\r\n")

    def test_a_primary_returns_without_nodes_conf(self):
        self.start(voters=2)
        with self.counting() as counter:
            old_id = own_id(self.primary)
            killed = self.kill_primary()
            wait_info(self.replica, role="master")
            for path in killed.folder.glob("nodes.conf*"):
                path.unlink()
            killed.start()
            counter.wait_progress()
            others = self.replica, *self.voters
            for server in others:
                server.ask("CLUSTER", "FORGET", old_id)
            for server in others:
                killed.ask("CLUSTER", "MEET", server.host, server.port)
            self.replicate(killed, self.replica)
            self.wait_in_sync()
            self.kill_primary()
            wait_info(killed, role="master")

    def test_a_primary_is_restored_from_a_replica_that_may_not_fail_over(self):
        self.start(voters=2, cluster_replica_no_failover="yes")
        with self.counting() as counter:
            killed = self.kill_primary()
            self.assertIn("CLUSTER FAILOVER FORCE", wait_finding(self.replica, "kSyncNoPrimary")["cure"])
            killed.start()
            counter.wait_progress()
            self.wait_in_sync()
            self.assertIs(killed, self.primary)
            self.kill_primary()
            self.replica.ask("CLUSTER", "FAILOVER", "FORCE")


class ReplicaOutOfSync(SyncTest):
    def test_a_silent_replica_is_removed_and_rejoins(self):
        self.start(voters=2)
        with self.counting() as counter:
            pause(self.replica)
            counter.wait_progress()
            self.assertIn(self.replica.address, wait_finding(self.primary, "kSyncReplicaOut")["text"])
            wait_log(self.primary, f"Removed {self.replica.address}")
            resume(self.replica)
            self.wait_in_sync()
        self.assertEqual(([], 0), (counter.errors, counter.disconnects))
        wait_until(lambda: not any(name.startswith("kSync") for name in findings(self.primary)), 15, "no findings")

    def lose_the_only_member(self):
        """Leaves the key at 2 on a dead primary, and at 1 on its running replica."""
        self.start(voters=2, appendonly="yes")
        self.primary.ask("SET", "key", 1)
        self.primary.ask("WAIT", 1, 0)
        self.replica.wait_rewritten()
        self.assertEqual(0, self.replica.terminate())
        self.primary.ask("SET", "key", 2)
        latest = int(self.primary.info()["sync_record"])
        self.primary.kill()
        self.replica.start()
        # The restarted replica never had a link to the primary, so it needs the node timeout to find it down.
        configure([self.replica, *self.voters], "cluster-node-timeout", 2000)
        # Until the replica has the latest record, it considers itself a member and gives other advice.
        wait_until(lambda: int(self.replica.info()["sync_record"]) >= latest, 30, "the replica to learn the latest record")
        for server in (self.replica, self.voters[0]):
            self.assertRegex(wait_finding(server, "kSyncNoPrimary")["cure"], f"Bring back {self.primary.address}.*TAKEOVER.*lost")
        wait_log(self.replica, "shard has no primary")
        self.assertRegex(request(self.replica, "CLUSTER", "FAILOVER", "FORCE"), b"^-ERR .*not in the in-sync set")
        wait_info(self.replica, role="slave", sync_replication_state="no-primary")

    def test_the_shard_stays_down_until_its_only_member_returns(self):
        self.lose_the_only_member()
        self.primary.start()
        self.wait_in_sync()
        wait_reply(self.primary, "GET key", b"$1\r\n2\r\n")

    def test_takeover_accepts_the_loss(self):
        self.lose_the_only_member()
        self.replica.ask("CLUSTER", "FAILOVER", "TAKEOVER")
        wait_log(self.replica, "TAKEOVER overrides synchronous replication")
        wait_reply(self.replica, "SET other 1", OK)
        self.primary.start()
        self.wait_in_sync()
        wait_reply(self.primary, "GET key", b"$1\r\n1\r\n")
        self.assertEqual(2, self.replica.ask("DBSIZE"))

    def test_a_deposed_primary_acknowledges_nothing(self):
        self.start(voters=2)
        client = self.send()
        client.ask("SET", "key", 1)
        self.wait_in_sync()
        pause(self.primary)
        self.replica.ask("CLUSTER", "FAILOVER", "FORCE")
        wait_reply(self.replica, "SET key 2", OK)
        client.send(b"SET key 3\r\nQUIT\r\n")
        resume(self.primary)
        self.assertRegex(client.read_until_closed(), b"^(-|$)")
        self.wait_in_sync()
        self.assertEqual(b"2", self.primary.ask("GET", "key"))


if __name__ == "__main__":
    unittest.main()
