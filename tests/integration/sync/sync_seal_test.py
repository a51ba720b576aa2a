#!/usr/bin/python3
"""The seal file, which lets a shard restart without all of its members, and clean stops with synchronous replication."""

import os
import shutil
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import wait_until  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.shards import find_shards, healthy_roles  # noqa: E402
from testbed.sync import OK, SyncTest, configure, pause, request, resume, wait_finding, wait_info, wait_log, wait_reply  # noqa: E402

ALWAYS = {"appendonly": "yes", "appendfsync": "always"}


def seal_path(server):
    return server.options["dir"] / "nodes.conf.seal"


def sealed_offset(server):
    """Returns None if the seal has been erased."""
    fields = seal_path(server).read_bytes().rstrip(b"\0").split()
    return int(fields[3], 16) if fields else None


class SealTest(SyncTest):
    def start(self, voters=0, **options):
        super().start(voters, **options)
        acceptors = ",".join(sorted(own_id(server) for server in (self.primary, *self.voters)))
        wait_until(lambda: acceptors in (self.replica.folder / "nodes.conf").read_text(), 30, "all primaries to be acceptors")

    def start_sealed(self, voters=0):
        # The minimum keeps the replica in the in-sync set on a busy machine.
        self.start(voters, min_sync_replicas=1, repl_ping_replica_period=3600, **ALWAYS)
        self.write_sealed("first")

    def write_sealed(self, value):
        for server in (self.primary, self.replica):
            wait_info(server, sync_seal_state="always")
        wait_reply(self.primary, f"SET key {value}", OK)

    def crash_shard(self):
        pause(self.primary, self.replica)
        self.primary.kill()
        self.replica.kill()

    def restart(self, server):
        """Recovery waits one node timeout for a missing member, so this shortens it."""
        configure(self.voters, "cluster-node-timeout", 1500)
        server.options |= {"cluster-node-timeout": 1500, "min-sync-replicas": 0}
        server.start()

    def assert_serves(self, server, value):
        wait_reply(server, "SET other 1", OK)
        wait_reply(server, "GET key", f"${len(value)}\r\n{value}\r\n".encode())


class Restarts(SealTest):
    def test_a_primary_returns_alone_after_a_failover_and_two_crashes(self):
        self.start_sealed()
        self.fail_over()
        self.wait_in_sync()
        self.assertEqual(b"first", self.primary.ask("GET", "key"))
        self.primary.ask("BGREWRITEAOF")
        self.primary.wait_rewritten()
        self.crash_shard()
        self.primary.start()
        self.primary.kill()
        self.restart(self.primary)
        self.assert_serves(self.primary, "first")

    def test_a_replica_returns_alone_after_a_crash_under_load(self):
        self.start_sealed(voters=2)
        with self.counting():
            self.crash_shard()
            self.restart(self.replica)

    def test_a_replica_returns_alone_after_a_clean_stop(self):
        self.start(voters=2, save=[3600, 1], shutdown_timeout=600, min_sync_replicas=1)
        configure([self.primary], "save", "")  # A primary that saves a snapshot does not wait for its replica.
        self.primary.ask("SET", "key", "saved")
        # The minimum keeps the replica in the set until the primary has begun to stop too.
        self.assertEqual(0, self.replica.terminate())
        self.primary.process.terminate()
        wait_log(self.primary, "waits for a replica until")
        configure([self.primary], "min-sync-replicas", 0)
        wait_log(self.primary, "is not in sync (down)")
        self.assertNotIn(f"Removed {self.replica.address}", self.primary.log())
        self.send("SHUTDOWN NOW")
        self.assertEqual(0, self.primary.wait())
        self.restart(self.replica)
        self.assert_serves(self.replica, "saved")

    def test_a_primary_that_has_had_no_write_returns_last_without_a_warning(self):
        self.start(voters=2, save=[3600, 1], min_sync_replicas=1, repl_ping_replica_period=3600)
        self.primary.ask("SET", "key", "saved")
        for server in (self.primary, self.replica):
            self.assertEqual(0, server.terminate())
        self.assertIn("Handed over to", self.primary.log())
        self.restart(self.primary)
        self.assert_serves(self.primary, "saved")
        self.restart(self.replica)
        self.wait_in_sync()
        self.assertNotIn("kNewerDataDiscarded", findings(self.replica))
        self.assertEqual([], list(self.replica.folder.glob("*.kept-*")))

    def assert_waits_for_replica(self, value):
        wait_log(self.primary, "shard has no primary")
        self.assertIn(self.replica.address, wait_finding(self.primary, "kSyncNoPrimary")["cure"])
        self.assertRegex(request(self.primary, "GET", "key"), b"^-CLUSTERDOWN")
        self.restart(self.replica)
        self.wait_in_sync()
        self.assert_serves(self.primary, value)

    def test_an_older_aof_proves_nothing(self):
        self.start_sealed()
        aof = self.primary.folder / "appendonlydir"
        backup = shutil.copytree(aof, self.primary.folder / "backup")
        self.write_sealed("second")
        self.crash_shard()
        shutil.rmtree(aof)
        backup.rename(aof)
        self.restart(self.primary)
        self.assert_waits_for_replica("second")

    def test_a_corrupt_seal_is_reported_and_ignored(self):
        self.start_sealed()
        self.crash_shard()
        damaged = self.primary
        content = seal_path(damaged).read_bytes()
        seal_path(damaged).write_bytes(content.replace(content.split()[3], b"0" * 16))
        self.restart(damaged)
        wait_info(damaged, sync_seal_state="unreadable")
        self.assertIn("checksum", wait_finding(damaged, "kSyncSeal")["text"])
        self.assert_waits_for_replica("first")
        wait_info(damaged, sync_seal_state="always")


class Running(SealTest):
    def test_the_seal_covers_each_acknowledged_write_or_is_erased(self):
        self.start_sealed()
        for name, off, on in (("appendfsync", "everysec", "always"), ("appendonly", "no", "yes"), ("sync-seal-writes", "no", "yes")):
            configure(self.servers, name, off)
            wait_reply(self.primary, "SET key 1", OK)
            self.assertEqual([None, None], [sealed_offset(server) for server in self.servers], name)
            configure(self.servers, name, on)
            self.write_sealed(2)
            offset = int(self.primary.info()["master_repl_offset"])
            self.assertEqual([offset, offset], [sealed_offset(server) for server in self.servers], name)

    def test_writes_continue_while_the_seal_cannot_be_written(self):
        self.start_sealed()
        for server in self.servers:
            seal_path(server).unlink()
            seal_path(server).mkdir()
        wait_reply(self.primary, "SET key 1", OK)
        for server in self.servers:
            wait_info(server, sync_seal_state="failed")
            wait_log(server, "Cannot write the seal file")
            self.assertIn("nodes.conf.seal", wait_finding(server, "kSyncSeal")["text"])
            seal_path(server).rmdir()
        self.write_sealed(2)
        self.assertNotIn("kSyncSeal", findings(self.primary))

    def test_the_seal_follows_nodes_conf_into_another_directory(self):
        self.start(min_sync_replicas=1, enable_protected_configs="yes", **ALWAYS)
        self.write_sealed(1)
        moved = self.primary.folder / "moved"
        moved.mkdir()
        self.primary.ask("CONFIG", "SET", "dir", moved)
        self.primary.wait_rewritten()
        wait_until((moved / "nodes.conf.seal").exists, 30, "the seal in the new directory")
        self.assertIsNone(sealed_offset(self.primary))


class Handovers(SyncTest):
    def test_former_primaries_wait_until_no_shard_needs_their_votes(self):
        self.create_three_shards(shutdown_timeout=600)
        shards = find_shards(self.servers)
        busy, *leaving = (healthy_roles(shard.servers, True) for shard in shards)
        pause(busy.primary)
        for roles in leaving:
            roles.primary.process.terminate()
            self.assertIn(busy.primary.address, wait_finding(roles.primary, "kSyncStillAcceptor")["text"])
        resume(busy.primary)
        self.assertEqual([0, 0], [roles.primary.wait(30) for roles in leaving])
        busy.replica.kill()
        wait_reply(busy.primary, f"SET {shards[0].tag} 1", OK)

    def test_a_former_primary_neither_expires_nor_evicts_keys_while_it_waits(self):
        """Such a deletion is not in the new primary's stream. It would cause a full sync, and a warning about lost writes."""
        self.create_three_shards(shutdown_timeout=600, appendonly="yes", enable_debug_command="yes", maxmemory_policy="allkeys-random")
        shards = find_shards(self.servers)
        busy, leaving = (healthy_roles(shard.servers, True) for shard in shards[:2])
        former = leaving.primary
        for server in leaving:
            server.wait_rewritten()
        former.ask("DEBUG", "SET-ACTIVE-EXPIRE", 0)
        former.ask("SET", f"{shards[1].tag}expiring", 1, "PX", 1)
        former.ask("SET", f"{shards[1].tag}lasting", 1)
        pause(busy.primary)
        former.process.terminate()
        wait_finding(former, "kSyncStillAcceptor")
        former.ask("DEBUG", "SET-ACTIVE-EXPIRE", 1)
        uptime = int(former.info()["uptime_in_seconds"])
        wait_until(lambda: int(former.info()["uptime_in_seconds"]) > uptime + 1, what="several expiry cycles")
        former.ask("CONFIG", "SET", "maxmemory", 1)
        self.assertEqual(["0", "0"], [former.info()[field] for field in ("expired_keys", "evicted_keys")])
        resume(busy.primary)
        self.assertEqual(0, former.wait(30))
        former.start()
        self.wait_all_in_sync()
        self.assertEqual("0", leaving.replica.info()["sync_full"])
        self.assertNotIn("kNewerDataDiscarded", findings(former))

    def test_a_replica_that_died_before_activation_does_not_block_a_handover(self):
        self.launch([None] * 2, sync_replication="no", shutdown_timeout=600)
        self.form()
        configure([self.replica], "sync-replication", "yes")
        wait_info(self.replica, sync_unready_nodes=1)
        wait_reply(self.primary, "SET key 1", OK)
        self.replica.kill()
        configure([self.primary], "sync-replication", "yes")
        fresh = self.cluster.launch()
        fresh.wait_ready()
        configure([fresh], "sync-replication", "yes")
        fresh.ask("CLUSTER", "MEET", self.primary.host, self.primary.port)
        self.replicate(fresh, self.primary)
        wait_info(fresh, master_link_status="up")
        self.assertEqual(0, self.primary.terminate())
        self.assertIn("Handed over to", self.primary.log())
        wait_reply(fresh, "GET key", b"$1\r\n1\r\n")


if __name__ == "__main__":
    unittest.main()
