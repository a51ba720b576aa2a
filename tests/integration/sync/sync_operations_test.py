#!/usr/bin/python3
"""Turning synchronous replication on and off, upgrading to it, and changing a cluster that uses it.

Set SKEIN_PREVIOUS to the skein-server of 0.4.0 to test a rolling upgrade from it.
"""

import itertools
import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import reference_binary, server_binary, wait_until  # noqa: E402
from testbed.clusters import own_id, unless_loading  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.replication import wait_caught_up  # noqa: E402
from testbed.shards import healthy_roles  # noqa: E402
from testbed.slots import slot_of  # noqa: E402
from testbed.sync import OK, SyncTest, configure, pause, request, resume, wait_finding, wait_info, wait_log, wait_reply  # noqa: E402
from testbed.tls import TlsCluster  # noqa: E402

WITHOUT_NEW_DIRECTIVES = {"sync_replication": None, "cluster_failback": None, "cluster_node_timeout": 60_000}


class Switching(SyncTest):
    def test_on_and_off_under_a_writer(self):
        self.launch([None] * 4, sync_replication="no")
        self.form()
        self.assertEqual("off", self.primary.info()["sync_replication_state"])
        with self.counting() as counter:
            for _ in range(2):
                configure([self.primary, self.replica], "sync-replication", "yes")
                wait_info(self.primary, sync_replication_state="partial", sync_unready_nodes=2)
                self.assertIn(self.voters[0].address, wait_finding(self.primary, "kSyncNotActive")["text"])
                configure(self.voters, "sync-replication", "yes")
                self.wait_in_sync()
                counter.wait_progress()
                configure(self.servers, "sync-replication", "no")
                for server in self.servers:
                    wait_info(server, sync_replication_state="off")
                counter.wait_progress()
            pause(self.replica, *self.voters)
        self.assertEqual(([], 0), (counter.errors, counter.disconnects))
        self.assertEqual("1", self.primary.info()["sync_full"])

    def test_a_primary_without_replicas_holds_nothing(self):
        self.launch([None])
        self.primary = self.servers[0]
        self.primary.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        wait_info(self.primary, sync_replication_state="on")
        for appendonly in ("no", "yes"):
            configure(self.servers, "appendonly", appendonly)
            blocked = self.send("BLPOP list 0", "PING")
            wait_info(self.primary, blocked_clients=1)
            self.assertEqual(1, self.primary.ask("RPUSH", "list", "value"))
            self.assertIn(b"value", blocked.read_reply())
            self.assertEqual(b"+PONG\r\n", blocked.read_reply())
            self.primary.ask("SET", "key", 1, "PX", 1)
            wait_reply(self.primary, "GET key", b"$-1\r\n")


class MixedRestarts(SyncTest):
    """Restarts in a shard that has one node of each release. The roles alternate, so each release recovers in each role."""

    def write(self):
        self.value += 1
        wait_reply(self.primary, f"SET key {self.value}", OK)
        wait_caught_up(self.primary, self.replica)

    def check(self):
        def roles():
            return healthy_roles((self.primary, self.replica), self.is_synchronous)

        self.primary, self.replica = wait_until(lambda: unless_loading(roles), 60, "the shard to recover")
        self.cluster.wait_agreed()
        self.assertEqual(str(self.value), self.primary.ask_text("GET", "key"))

    def restart(self, is_empty, with_replica):
        """The primary crashes, and only its replica has the last write."""
        self.write()
        self.primary.ask("SAVE")
        self.write()
        self.replica.ask("SAVE")
        self.check()  # On a busy machine, the writes can have removed the replica as stalled.
        crashed = [self.replica, self.primary] if with_replica else [self.primary]
        for server in crashed:
            server.ask("CLUSTER", "SAVECONFIG")
        pause(*crashed)
        for server in crashed:
            server.kill()
        if is_empty:
            (self.primary.folder / "dump.rdb").unlink()
        for server in crashed:
            server.start()
        self.check()

    def run_restarts(self, is_synchronous):
        if not os.environ.get("SKEIN_PREVIOUS"):
            self.skipTest("SKEIN_PREVIOUS is not set")
        self.value, self.is_synchronous = 0, is_synchronous
        self.launch([os.environ["SKEIN_PREVIOUS"], None] * 2, sync_replication="yes" if is_synchronous else "no", cluster_node_timeout=5000)
        self.form()
        self.write()
        self.check()
        for is_empty, with_replica, _ in itertools.product((False, True), repeat=3):
            self.restart(is_empty, with_replica)
        # Each release must also read the files of the other.
        for _ in range(2):
            self.primary.binary, self.replica.binary = self.replica.binary, self.primary.binary
            self.restart(is_empty=False, with_replica=True)

    def test_from_the_previous_release(self):
        self.run_restarts(False)

    def test_from_the_previous_release_with_sync_on(self):
        self.run_restarts(True)


class Upgrades(SyncTest):
    def upgrade(self, server):
        self.assertEqual(0, server.terminate())
        server.binary = server_binary()
        server.start()
        self.cluster.settle()

    def upgrade_from(self, binary):
        self.launch([binary] * 4, save=[3600, 1], **WITHOUT_NEW_DIRECTIVES)
        self.form()
        with self.counting() as counter:
            self.upgrade(self.replica)
            self.fail_over()
            # The setting is accepted too early. It takes effect only if the old nodes know the protocol.
            knows_protocol = "sync_replication_state" in self.replica.info()
            state, text = ("partial", "but not the whole cluster") if knows_protocol else ("pending", "does not protect this shard yet")
            configure([self.primary], "sync-replication", "yes")
            wait_info(self.primary, sync_replication_state=state, sync_unready_nodes=3)
            self.assertRegex(wait_finding(self.primary, "kSyncNotActive")["text"], f"{text}.*{self.replica.address}")
            wait_log(self.primary, text)
            counter.wait_progress()
            for server in (self.replica, *self.voters):
                self.upgrade(server)
            configure(self.servers, "sync-replication", "yes")
            self.wait_in_sync()
            self.assertNotIn("kSyncNotActive", findings(self.primary))
            self.kill_primary()

    def test_from_redis(self):
        self.upgrade_from(reference_binary())

    @unittest.skipUnless(os.environ.get("SKEIN_PREVIOUS"), "SKEIN_PREVIOUS is not set")
    def test_from_the_previous_release(self):
        self.upgrade_from(os.environ["SKEIN_PREVIOUS"])

    @unittest.skipUnless(os.environ.get("SKEIN_PREVIOUS"), "SKEIN_PREVIOUS is not set")
    def test_from_the_previous_release_with_sync_on(self):
        self.launch([os.environ["SKEIN_PREVIOUS"]] * 4, save=[3600, 1], cluster_node_timeout=60_000)
        self.form()
        self.wait_in_sync()
        with self.counting() as counter:
            # Each failover changes the shard record, with old and new nodes as its proposers and voters.
            for server in (self.replica, self.voters[0], self.voters[1], self.primary):
                self.upgrade(server)
                self.wait_in_sync()
                self.fail_over()
                self.wait_in_sync()
                counter.wait_progress()
                wait_info(self.primary, sync_read_lease="held")
            self.kill_primary()

    @unittest.skipUnless(os.environ.get("SKEIN_PREVIOUS"), "SKEIN_PREVIOUS is not set")
    def test_from_the_previous_release_with_default_settings(self):
        """The shard turns on when its own nodes are upgraded, and off when its replica is downgraded."""
        self.launch([os.environ["SKEIN_PREVIOUS"]] * 4, save=[3600, 1], **WITHOUT_NEW_DIRECTIVES)
        self.form()
        with self.counting() as counter:
            self.upgrade(self.replica)
            self.fail_over()
            self.cluster.settle()
            self.assertEqual("off", self.primary.info()["sync_replication_state"])
            self.upgrade(self.replica)
            self.wait_in_sync()
            counter.wait_progress()
            # The voters still run the previous release, and the node timeout is longer than the wait for the failover.
            self.primary.kill()
            wait_info(self.replica, role="master")
            counter.wait_progress()
            self.primary.start()
            self.wait_in_sync()

            self.assertEqual(0, self.replica.terminate())
            self.replica.binary = os.environ["SKEIN_PREVIOUS"]
            self.replica.start()
            for server in self.primary, self.replica:
                wait_info(server, sync_replication_state="off")
            self.cluster.settle()
            self.fail_over()
            counter.wait_progress()

            for server in self.primary, *self.voters:
                self.upgrade(server)
            self.wait_in_sync()

    def test_a_member_returns_as_redis(self):
        """It keeps its node ID, but it can no longer acknowledge writes or grant the read lease."""
        self.start(voters=2, cluster_node_timeout=60_000)
        member, options = self.replica, self.replica.options
        with self.counting() as counter:
            member.ask("CLUSTER", "SAVECONFIG")
            member.kill()
            member.binary = reference_binary()
            member.options = options | {"sync-replication": None, "cluster-failback": None}
            wait_info(member.start(), master_link_status="up")
            wait_info(self.primary, sync_replication_state="partial", sync_replicas_in_sync=0, sync_read_lease="not-needed")
            wait_until(lambda: f"id={own_id(member)},addr={member.address},state=unsupported" in self.primary.info().values(), 30, "the new state")
            counter.wait_progress()
            member.kill()
            member.binary, member.options = server_binary(), options
            member.start()
            self.wait_in_sync()
            self.fail_over()

    def test_a_redis_replica_joins_later(self):
        self.start()
        with self.counting():
            self.cluster.options |= WITHOUT_NEW_DIRECTIVES
            redis = self.cluster.launch(reference_binary()).wait_ready()
            redis.ask("CLUSTER", "MEET", self.primary.host, self.primary.port)
            self.replicate(redis, self.primary)
            wait_info(redis, master_link_status="up")
            wait_info(self.primary, sync_replication_state="partial", sync_replicas_in_sync=1,
                      sync_node2=f"id={own_id(redis)},addr={redis.address},state=unsupported")
            self.assertIn(redis.address, wait_finding(self.primary, "kSyncNotActive")["text"])


class Membership(SyncTest):
    def reshard(self, source, target):
        self.cluster.cli("--cluster", "reshard", source.address, "--cluster-from", own_id(source), "--cluster-to", own_id(target),
                         "--cluster-slots", 2, "--cluster-yes")
        self.cluster.wait_agreed()

    def test_adding_and_removing_a_shard_with_redis_cli(self):
        self.start(voters=2, cluster_node_timeout=60_000)
        moving = next(key for key in map(str, range(1_000_000)) if slot_of(key) == len(self.voters))
        self.primary.ask("SET", moving, 1)
        with self.counting() as counter:
            added = []
            for _ in range(2):
                role = ["--cluster-slave", "--cluster-master-id", own_id(added[0])] if added else []
                added.append(self.cluster.launch().wait_ready())
                self.cluster.cli("--cluster", "add-node", added[-1].address, self.primary.address, *role)
                self.cluster.wait_agreed()
            self.cluster.settle()
            self.reshard(self.primary, added[0])
            wait_until(lambda: healthy_roles(added, True), 30, "the new shard to be in sync")
            self.assertEqual(2, added[0].ask("INCR", moving))
            self.reshard(added[0], self.primary)
            for server in reversed(added):
                self.cluster.wait_replicated()
                self.cluster.cli("--cluster", "del-node", self.primary.address, own_id(server))
                server.kill()
            self.wait_in_sync()
            self.assertEqual(([], 0), (counter.errors, counter.disconnects))
            self.kill_primary()
        self.assertEqual(b"2", self.replica.ask("GET", moving))

    def test_a_writable_replica_leaves_and_returns_with_a_full_sync(self):
        self.start()
        self.primary.ask("SET", "key", 1)
        with self.counting():
            configure([self.replica], "replica-read-only", "no")
            self.replica.ask("FLUSHALL")
            self.assertRegex(request(self.replica, "CLUSTER", "FAILOVER", "FORCE"), b"^-ERR .*not in the in-sync set")
            wait_info(self.replica, ready=1, sync_node1=f"id={own_id(self.replica)},addr={self.replica.address},state=diverged")
            wait_info(self.primary, sync_replicas_in_sync=0)
            self.assertIn("diverged", wait_finding(self.replica, "kSyncReplicaOut")["text"])
            configure([self.replica], "replica-read-only", "yes")
            self.wait_in_sync()
            self.fail_over()
        self.assertEqual(b"1", self.primary.ask("GET", "key"))

    def test_a_forgotten_replica_says_how_to_add_it_again(self):
        self.start(voters=2)
        for server in (self.primary, *self.voters):
            server.ask("CLUSTER", "FORGET", own_id(self.replica))
        wait_info(self.replica, sync_node1=f"id={own_id(self.replica)},addr={self.replica.address},state=forgotten")
        meet = f"CLUSTER MEET {self.replica.host} {self.replica.port}"
        self.assertIn(f"{meet} on {self.primary.address}", wait_finding(self.replica, "kSyncReplicaOut")["cure"])
        self.primary.ask(*meet.split())
        wait_info(self.primary, sync_replicas_in_sync=1)

    def test_takeover_is_not_advised_for_a_shard_without_nodes(self):
        self.start(voters=2)
        pause(self.replica)
        self.primary.kill()
        self.replica.kill()
        advice = wait_finding(self.voters[0], "kSyncNoPrimary")["cure"]
        self.assertIn("nothing to promote", advice)
        self.assertNotIn("TAKEOVER", advice)

    def test_a_replica_is_not_ready_until_it_is_a_member(self):
        self.start(voters=2)
        pause(*self.voters)
        self.replica.kill()
        self.replica.start()
        wait_info(self.replica, master_link_status="up", ready=0, not_ready_reason="syncing")
        resume(*self.voters)
        wait_info(self.replica, ready=1)
        wait_info(self.primary, sync_replicas_in_sync=1)
        self.assertEqual(OK, request(self.primary, "SET", "key", 1))


class Security(SyncTest):
    def test_tls_and_a_replication_user_with_minimal_permissions(self):
        self.start(voters=2, kind=TlsCluster, user=["replicator", "on", ">secret", "+psync", "+replconf", "+ping"],
                   masteruser="replicator", masterauth="secret")
        self.assertIn("user=replicator", self.primary.ask_text("CLIENT", "LIST", "TYPE", "replica"))
        client = self.send()
        client.ask("SET", "key", 0)  # This also reads the TLS session tickets, which would look like a reply.
        self.wait_in_sync()
        pause(*self.voters)
        self.replica.ask("CLIENT", "PAUSE", 600_000, "WRITE")  # The replica still grants the read lease.
        client.send(b"SET key 1\r\n")
        self.assert_held(client)
        self.replica.ask("CLIENT", "UNPAUSE")
        self.assertEqual(OK, client.read_reply())
        resume(*self.voters)
        self.assertEqual([], self.primary.ask("ACL", "LOG"))
        with self.counting():
            self.kill_primary()


if __name__ == "__main__":
    unittest.main()
