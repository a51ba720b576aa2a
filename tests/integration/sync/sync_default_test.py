#!/usr/bin/python3
"""Clusters without a `sync-replication` line: the guarantee, and the rules of src/cluster/node/sync/README.md#the-default-mode."""

import os
import shutil
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed.clusters import own_id  # noqa: E402
from testbed.replication import link_is_up  # noqa: E402
from testbed.servers import reference_binary  # noqa: E402
from testbed.sync import OK, SyncTest, configure, pause, request, resume, wait_info, wait_log, wait_reply  # noqa: E402
from testbed.waiting import wait_until  # noqa: E402

SHORT_TIMEOUT = 1500


class DefaultTest(SyncTest):
    def launch(self, binaries, **options):
        super().launch(binaries, sync_replication=None, **options)

    def add_replica(self, binary=None, **options):
        """Adds a second replica to the shard, and waits for its first sync."""
        self.cluster.options["cluster_failback"] = None  # Redis lacks this directive.
        replica = self.cluster.launch(binary)
        replica.wait_ready()
        for name, value in options.items():
            configure([replica], name.replace("_", "-"), value)
        for server in self.servers[:-1]:
            server.ask("CLUSTER", "MEET", replica.host, replica.port)
        self.replicate(replica, self.primary)
        wait_until(lambda: link_is_up(replica), 30, "the new replica to sync")
        self.cluster.wait_agreed()
        return replica

    def break_link(self):
        """Keeps the replica from reconnecting, and waits until the primary continues without it."""
        self.replica.ask("CONFIG", "SET", "masteruser", "unknown", "masterauth", "wrong")
        self.primary.ask("CLIENT", "KILL", "TYPE", "replica")
        wait_reply(self.primary, "SET key new", OK)
        wait_log(self.replica, "the replicas in sync are: none")


class Guarantee(DefaultTest):
    def test_a_crashed_primary_is_replaced_before_the_node_timeout_without_a_lost_write(self):
        self.start(voters=2)
        with self.counting():
            self.wait_in_sync()
            self.primary.kill()
            wait_info(self.replica, role="master", sync_possible_losses=0)

    def test_the_last_replica_on_another_host_is_removed_without_a_question_to_the_third(self):
        self.start(voters=2)
        for server, host in zip(self.servers, "abac"):
            server.ask("CONFIG", "SET", "cluster-host-name", host)
        wait_info(self.primary, sync_guarantee="holds")
        pause(self.replica, self.voters[1])  # With `yes`, the write would wait for the third host's answer.
        self.assertEqual(OK, request(self.primary, "SET", "key", 1))
        self.assertEqual("replica-out", self.primary.info()["sync_guarantee"])
        resume(self.replica, self.voters[1])
        self.wait_in_sync()

    def test_turning_on_needs_no_full_sync_of_a_replica_that_lags_by_more_than_the_backlog(self):
        self.launch([None] * 2)
        self.servers[0].ask("CONFIG", "SET", "sync-replication", "no")
        self.form()
        wait_info(self.replica, master_link_status="up", sync_guarantee="turned-off")
        self.primary.ask("SET", "key", 1)
        pause(self.replica)
        for number in range(30):
            self.primary.ask("SET", number, "x" * 1_000_000)
        self.primary.ask("CONFIG", "SET", "sync-replication", "auto")
        wait_info(self.primary, sync_replication_state="pending")
        with self.counting():
            resume(self.replica)
            self.wait_in_sync()
        self.assertEqual("1", self.primary.info()["sync_full"])


class UnsuitableReplicas(DefaultTest):
    def test_a_writable_replica_turns_its_shard_off_until_it_is_read_only_again(self):
        self.start()
        self.replica.ask("CONFIG", "SET", "replica-read-only", "no")
        wait_info(self.primary, sync_replication_state="off")
        self.replica.ask("CONFIG", "SET", "replica-read-only", "yes")
        wait_info(self.primary, sync_replication_state="on", sync_replicas_in_sync=1)

    def test_an_asynchronous_replica_without_failover_delays_nothing_and_can_be_promoted_by_hand(self):
        self.start(voters=2)
        other = self.add_replica(sync_replication="no", cluster_replica_no_failover="yes")
        wait_info(other, ready=1, sync_replication_state="on")
        pause(other, *self.voters)
        self.assertEqual(OK, request(self.primary, "SET", "key", 1))
        resume(other, *self.voters)
        other.ask("CLUSTER", "FAILOVER")
        wait_reply(other, "INCR key", b":2")

    def test_a_redis_replica_without_failover_can_be_promoted_by_hand(self):
        self.start(voters=2)
        other = self.add_replica(reference_binary(), cluster_replica_no_failover="yes")
        wait_info(self.primary, sync_replication_state="on", sync_replicas_in_sync=1, connected_slaves=2)
        self.primary.ask("SET", "key", 1)
        other.ask("CLUSTER", "FAILOVER")
        wait_reply(other, "INCR key", b":2")

    def test_a_restarted_primary_serves_although_its_member_has_returned_as_redis(self):
        self.start(voters=2, appendonly="yes")
        self.primary.ask("SET", "key", 1)
        pause(self.primary, self.replica)
        self.primary.kill()
        self.replica.kill()
        self.replica.binary = reference_binary()
        del self.replica.options["cluster-failback"]
        self.replica.start()
        self.primary.start()
        wait_reply(self.primary, "INCR key", b":2")


class SecondFault(DefaultTest):
    def test_an_outdated_replica_is_elected_when_its_primary_has_failed(self):
        self.start(voters=2)
        self.primary.ask("SET", "key", "old")
        self.break_link()
        configure(self.servers, "cluster-node-timeout", SHORT_TIMEOUT)
        self.primary.kill()
        wait_info(self.replica, role="master", sync_possible_losses=1)
        wait_reply(self.replica, "GET key", b"$3\r\nold")

    def test_force_promotes_an_outdated_replica(self):
        self.start(voters=2)
        self.primary.ask("SET", "key", "old")
        self.break_link()
        self.primary.kill()
        self.replica.ask("CLUSTER", "FAILOVER", "FORCE")
        wait_reply(self.replica, "GET key", b"$3\r\nold")

    def test_a_restarted_primary_stops_waiting_for_its_replica(self):
        self.start(voters=2, appendonly="yes")
        self.primary.ask("SET", "key", 1)
        pause(self.primary, self.replica)
        self.primary.kill()
        self.replica.kill()
        configure(self.voters, "cluster-node-timeout", SHORT_TIMEOUT)
        self.primary.options["cluster-node-timeout"] = SHORT_TIMEOUT
        self.primary.start()
        wait_info(self.primary, recovery_state="waiting-for-member")
        wait_reply(self.primary, "INCR key", b":2")
        self.assertEqual("1", self.primary.info()["sync_possible_losses"])

    def test_a_late_replica_restores_its_data_until_a_client_writes(self):
        self.start(voters=2)
        self.primary.ask("SET", "key", "kept")
        self.replica.ask("SAVE")
        pause(self.primary, self.replica)
        self.primary.kill()
        self.replica.kill()
        configure(self.voters, "cluster-node-timeout", SHORT_TIMEOUT)
        self.primary.options["cluster-node-timeout"] = SHORT_TIMEOUT
        self.primary.start()
        wait_reply(self.primary, "EXISTS key", b":0")
        self.assertEqual("open", self.primary.info()["recovery_state"])
        self.replica.start()
        wait_reply(self.replica, "GET key", b"$4\r\nkept")
        wait_info(self.replica, sync_replicas_in_sync=1)

    def test_the_remaining_primaries_replace_forgotten_voters(self):
        self.start(voters=2, cluster_require_full_coverage="no")
        forgotten = [own_id(voter) for voter in self.voters]
        for voter in self.voters:
            voter.kill()
        for server in self.primary, self.replica:
            server.ask("CONFIG", "SET", "cluster-node-timeout", SHORT_TIMEOUT)
            for node in forgotten:
                server.ask("CLUSTER", "FORGET", node)
        wait_info(self.primary, sync_acceptors=1, sync_replicas_in_sync=1)
        self.replica.kill()
        wait_reply(self.primary, "SET key 1", OK)
        self.assertEqual("0", self.primary.info()["sync_possible_losses"])

    def test_a_placed_file_beats_the_emptied_replica(self):
        self.start(save="3600 1")
        self.primary.ask("SET", "key", "restored")
        self.primary.ask("SAVE")
        dump, backup = self.primary.folder / "dump.rdb", self.primary.folder / "backup"
        shutil.copy(dump, backup)
        self.primary.ask("FLUSHALL")
        pause(self.primary)  # It would otherwise remove the replica.
        self.replica.terminate()
        self.primary.kill()
        backup.replace(dump)
        self.replica.start()
        self.primary.start()
        wait_reply(self.primary, "GET key", b"$8\r\nrestored")


if __name__ == "__main__":
    unittest.main()
