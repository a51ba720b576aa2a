#!/usr/bin/python3
"""Which node continues an asynchronous shard when the copies of its data differ."""

import os
import re
import shutil
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, deep, reference_binary, server_binary, wait_until  # noqa: E402
from testbed.clusters import nodes, own_id  # noqa: E402
from testbed.node_views import shards_entry  # noqa: E402
from testbed.replication import wait_caught_up  # noqa: E402
from testbed.sync import OK, pause, request, resume, wait_finding, wait_info, wait_log, wait_reply  # noqa: E402

OLDER = reference_binary()


class ShardTest(unittest.TestCase):
    def start(self, binaries, sync_replication="no", **options):
        """Starts a shard that has the key `b`, and two more primaries. Returns the shard's nodes, primary first."""
        primary, *replicas = [binary or server_binary() for binary in binaries]
        self.cluster = Cluster([primary, server_binary(), server_binary()], cluster_node_timeout=2000,
                               repl_diskless_sync_delay=0, cluster_allow_replica_migration="no", sync_replication=sync_replication, **options)
        self.addCleanup(self.cluster.stop)
        self.cluster.start().create(replicas=0)
        first, *self.voters = self.cluster.servers
        shard = [first]
        for binary in replicas:
            shard.append(self.cluster.launch(binary).wait_ready())
            for member in self.cluster.servers[:-1]:
                shard[-1].ask("CLUSTER", "MEET", member.host, member.port)
            wait_reply(shard[-1], f"CLUSTER REPLICATE {own_id(first)}", OK)
        self.cluster.settle()
        self.write("old", *shard)
        return shard

    def write(self, value, primary, *replicas):
        wait_reply(primary, f"SET b {value}", OK)
        wait_caught_up(primary, *replicas)

    def block_syncs(self, replica):
        replica.ask("CONFIG", "SET", "masteruser", "unknown", "masterauth", "wrong")
        replica.ask("CLIENT", "KILL", "TYPE", "master")

    def assert_serves_new_value(self, *servers):
        def read():
            return [reply for server in servers if (reply := request(server, "GET", "b")).startswith(b"$")]
        self.assertEqual([b"$3\r\nnew\r\n"], wait_until(read, 30, "the shard to serve"))


class Elections(ShardTest):
    @deep
    def test_a_replaced_primary_waits_for_its_successor(self):
        old, new = self.start([None, None])
        pause(old)
        self.write("new", new)
        pause(new)
        resume(old)
        wait_log(old, "has not been in sync with its master")
        self.assertIn("will not fail over automatically", wait_finding(old, "kPrimaryLinkDown")["text"])
        resume(new)
        self.assert_serves_new_value(old, new)

    def test_a_dump_without_an_offset_does_not_overwrite_a_running_replica(self):
        primary, replica = self.start([None, None])
        self.write("new", primary, replica)
        # The replica's cluster module learns of the first sync with its next tick or bus packet.
        offset = int(primary.info()["master_repl_offset"])
        wait_until(lambda: shards_entry(self.voters[0], own_id(replica))["replication-offset"] >= offset, 30, "the replica to announce its offset")
        primary.ask("CLUSTER", "SAVECONFIG")
        with Server() as standalone:
            standalone.ask("SET", "b", "old")
            standalone.ask("SAVE")
            primary.kill()
            shutil.copy(standalone.folder / "dump.rdb", primary.folder)
        primary.start()
        self.assert_serves_new_value(primary, replica)

    def test_a_backup_on_a_new_volume_beats_a_flushed_replica(self):
        self.restore_after_a_flush(*self.start([None, None]))

    def test_it_does_so_with_the_default_replication_too(self):
        self.restore_after_a_flush(*self.start([None, None], sync_replication=None))

    def restore_after_a_flush(self, primary, replica):
        self.write("new", primary, replica)
        primary.ask("SAVE")
        primary.ask("CLUSTER", "SAVECONFIG")
        volume = primary.options["dir"] = primary.folder / "new"
        volume.mkdir()
        for name in ("dump.rdb", "nodes.conf"):
            shutil.copy(primary.folder / name, volume)
        primary.ask("FLUSHALL")
        wait_caught_up(primary, replica)
        replica.ask("CONFIG", "SET", "cluster-replica-no-failover", "yes")
        primary.kill()
        primary.start()
        self.assert_serves_new_value(primary)
        wait_reply(replica, "DBSIZE", b":1\r\n")

    def test_doctor_names_the_command_if_a_successor_is_missing_after_a_full_stop(self):
        old, new = self.start([None, None], save=[3600, 1])
        self.write("new", old, new)
        self.assertEqual(0, old.terminate())
        for voter in self.voters:
            wait_until(lambda: nodes(voter)[own_id(new)]["slots"], 20, "the handover")
        for server in (*self.voters, new):
            self.assertEqual(0, server.terminate())
        for server in (old, *self.voters):
            server.start()
        for server in (old, *self.voters):
            wait_until(lambda: re.search(f"-p {old.port} CLUSTER FAILOVER FORCE", wait_finding(server, "kFailedPrimary")["cure"]),
                       20, "the advice")
        old.ask("CLUSTER", "FAILOVER", "FORCE")
        self.assert_serves_new_value(old)


class MixedShards(ShardTest):
    """The Redis replica keeps these shards asynchronous."""

    def test_the_newest_history_beats_a_higher_offset(self):
        old, new, other = self.start([None, OLDER, None], sync_replication=None, cluster_replica_validity_factor=0)
        for server in (old, new, other):
            self.block_syncs(server)
        old.ask("SET", "b", "x" * 50000)
        new.ask("CLUSTER", "FAILOVER", "FORCE")
        for server in (old, other):
            wait_info(server, master_port=new.port)
        other.ask("CONFIG", "SET", "masteruser", "", "masterauth", "")
        self.write("new", new, other)
        new.kill()
        self.assert_serves_new_value(old, other)

    def test_offsets_decide_against_an_older_server(self):
        primary, older, lagging = self.start([None, OLDER, None], sync_replication=None)
        for successor, former in ((older, primary), (primary, older)):
            successor.ask("CLUSTER", "FAILOVER")
            self.write("old", successor, former, lagging)
            self.cluster.settle()
        self.block_syncs(lagging)
        self.write("new", primary, older)
        primary.kill()
        wait_log(lagging, "rank #1")
        wait_until(lambda: any(request(server, "SET", "b", "new") == OK for server in (older, lagging)), 30, "a failover")


if __name__ == "__main__":
    unittest.main()
