#!/usr/bin/python3
"""The versions in a cluster node's replication IDs and files, and the copy of data that a recovery has missed."""

import itertools
import os
import pathlib
import re
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, beyond_redis, deep, server_binary, wait_until  # noqa: E402
from testbed.clusters import info, own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.replication import wait_caught_up, wait_link_up  # noqa: E402
from testbed.sync import wait_reply  # noqa: E402

MARKER = "5ce1"


def replid(server):
    return server.info("replication")["master_replid"]


def generation(server):
    """The digits sort like the generations. An unversioned ID has none."""
    return replid(server)[10:34] if replid(server).startswith(MARKER) else None


def idle_offset(server):
    return int(re.search(r" recoveries \S*\+(\d+),", (server.folder / "nodes.conf").read_text())[1])


class DatasetVersions(unittest.TestCase):
    def start_primary(self, **options):
        """The cluster has one asynchronous shard, so no failover happens by itself."""
        cluster = Cluster(count=2, **{"cluster-node-timeout": 15000, "repl-diskless-sync-delay": 0, "enable-debug-command": "local",
                                      "sync_replication": "no", **options})
        self.addCleanup(cluster.stop)
        self.cluster = cluster
        self.primary, self.replica = cluster.start().servers
        self.primary.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        self.primary.ask("CLUSTER", "MEET", self.replica.host, self.replica.port)
        cluster.wait_agreed()
        self.write("old")

    def add_replica(self):
        self.replica.ask("CLUSTER", "REPLICATE", own_id(self.primary))
        self.wait_synced()
        self.replica.wait_rewritten()
        wait_until(lambda: " slave " in (self.primary.folder / "nodes.conf").read_text(), 20, "the primary to save its replica")

    def wait_synced(self):
        wait_until(lambda: replid(self.replica) == replid(self.primary), 20, "the replica to take the primary's ID")
        wait_link_up(self.replica)
        wait_caught_up(self.primary, self.replica)

    def write(self, value):
        wait_until(lambda: info(self.primary)["cluster_state"] == "ok", 30, "the primary to serve")
        self.primary.ask("SET", "key", value)

    def restart_primary(self):
        self.primary.kill()
        self.primary.start()

    def restart_without_newest_replica(self):
        """Only the frozen self.replica has the last write. Returns a second replica, which syncs after the restart."""
        self.start_primary(**{"repl-ping-replica-period": 1, "cluster-failback": "no"})
        self.add_replica()
        other = self.cluster.launch().wait_ready()
        self.addCleanup(lambda: [server.kill() for server in self.cluster.servers])
        for server in (self.primary, self.replica):
            other.ask("CLUSTER", "MEET", server.host, server.port)
        self.cluster.wait_agreed()
        other.ask("CLUSTER", "REPLICATE", own_id(self.primary))
        wait_link_up(other)
        self.primary.ask("CONFIG", "SET", "repl-ping-replica-period", 3600)
        self.primary.ask("DEBUG", "SET-ACTIVE-EXPIRE", 0)
        self.primary.ask("SET", "expired", 1, "PX", 1)
        wait_caught_up(self.primary, other)
        for server in (other, self.primary):
            server.ask("SAVE")
        other.kill()
        self.write("newer")
        self.wait_synced()
        self.replica.signal(signal.SIGSTOP)
        self.restart_primary()
        other.start()
        wait_link_up(other)
        wait_until(lambda: other.ask("DBSIZE") == 1, 20, "the key to expire")
        return other

    def check_late_replica_wins(self):
        self.replica.signal(signal.SIGCONT)
        self.primary, self.replica = self.replica, self.primary
        self.wait_synced()
        self.assertEqual("newer", self.primary.ask_text("GET", "key"))
        self.assertNotIn("kNewerDataDiscarded", findings(self.replica))

    def check_kept_copy(self, value):
        self.wait_synced()
        copy = pathlib.Path(self.replica.info()["kept_copy"])
        self.assertRegex(self.replica.log(), f"continued from older data.*{copy.name}")
        self.assertIn(copy.name, findings(self.replica)["kNewerDataDiscarded"]["text"])
        reader = Server(server_binary(), dbfilename=copy.name) if copy.exists() else Server(server_binary(), appendonly="yes", appendfilename=copy.name)
        self.addCleanup(reader.stop)
        for file in list(copy.parent.glob(copy.name + "*")):
            os.renames(file, reader.folder / file.relative_to(self.replica.folder))
        reader.start()
        self.assertEqual(value, reader.ask_text("GET", "key"))
        self.assertNotIn("kNewerDataDiscarded", findings(self.replica))

    @beyond_redis
    def test_a_late_replica_keeps_data_that_was_only_in_memory(self):
        self.start_primary()
        self.add_replica()
        self.primary.ask("SAVE")
        self.write("newer")
        self.wait_synced()
        self.replica.signal(signal.SIGSTOP)
        for _ in range(2):
            self.restart_primary()
            self.write("after the restart")
            self.primary.ask("SET", "one more key", 1)
            self.primary.ask("SAVE")
        self.replica.signal(signal.SIGCONT)
        self.check_kept_copy("newer")

    @beyond_redis
    def test_a_primary_that_stopped_last_reports_a_loss_only_if_it_had_more_writes(self):
        for appendonly, writes in ("no", False), ("yes", False), ("no", True), ("yes", True):
            with self.subTest(appendonly=appendonly, writes=writes):
                self.start_primary(appendonly=appendonly, appendfsync="always", save="3600 1", cluster_failback="no", shutdown_timeout=0)
                self.add_replica()
                self.write("replicated")
                self.wait_synced()
                self.replica.signal(signal.SIGTERM)
                self.replica.wait()
                if writes:
                    self.write("newer")
                # Any other replica keeps the pings going.
                with Server(replicaof=[self.primary.host, self.primary.port]) as other:
                    wait_link_up(other)
                    offset = self.primary.info("replication")["master_repl_offset"]
                    self.primary.ask("CONFIG", "SET", "repl-ping-replica-period", 1)
                    wait_until(lambda: self.primary.info("replication")["master_repl_offset"] != offset, 20, "a ping")
                self.primary.signal(signal.SIGTERM)
                self.primary.wait()
                self.primary, self.replica = self.replica.start(), self.primary
                self.primary.ask("CLUSTER", "FAILOVER", "TAKEOVER")
                self.write("after the restart")
                self.replica.start()
                self.wait_synced()
                self.assertEqual(writes, "kNewerDataDiscarded" in findings(self.replica))

    @beyond_redis
    def test_a_sync_and_an_expiry_leave_the_recovery_open(self):
        self.restart_without_newest_replica()
        self.assertEqual("open", self.primary.info("everything")["recovery_state"])
        self.check_late_replica_wins()

    @beyond_redis
    @deep
    def test_files_from_an_open_recovery_do_not_outrank_the_late_replica(self):
        self.restart_without_newest_replica()
        self.primary.ask("SAVE")
        offset = self.primary.info("replication")["master_repl_offset"]
        wait_until(lambda: idle_offset(self.primary) >= int(offset), 20, "nodes.conf to record that no client has written")
        self.restart_primary()
        self.check_late_replica_wins()

    @beyond_redis
    def test_a_primary_that_has_only_resynced_partially_knows_the_recovery(self):
        other = self.restart_without_newest_replica()
        self.assertEqual("0", self.primary.info("stats")["sync_full"])
        self.primary.ask("SET", "one more key", 1)
        other.ask("CLUSTER", "FAILOVER")
        wait_until(lambda: self.primary.info("replication")["role"] == "slave", 20, "the failover")
        self.primary.kill()
        self.primary = other
        self.replica.signal(signal.SIGCONT)
        self.check_kept_copy("newer")

    @beyond_redis
    def test_an_edited_aof_has_no_version_and_the_late_replica_keeps_a_copy(self):
        self.start_primary(appendonly="yes")
        self.add_replica()
        self.write("newer")
        self.wait_synced()
        self.replica.terminate()
        self.primary.ask("CONFIG", "SET", "shutdown-timeout", 0)
        self.primary.terminate()
        [aof] = self.primary.folder.glob("appendonlydir/*.incr.aof")
        aof.write_bytes(aof.read_bytes().replace(b"$5\r\nnewer", b"$6\r\nedited"))
        self.primary.start()
        self.write("after the restart")
        self.assertRegex((self.primary.folder / "nodes.conf").read_text(), f" recoveries (?!{MARKER})")
        self.replica.start()
        self.check_kept_copy("newer")

    @beyond_redis
    def test_a_placed_dump_is_served_only_if_the_rest_of_the_shard_is_empty(self):
        for mode, mistake in itertools.product(("no", "auto"), (["FLUSHALL"], ["SET", "key", "wrong"])):
            with self.subTest(mode=mode, mistake=mistake):
                self.start_primary(save="3600 1", cluster_failback="no", shutdown_timeout=0, sync_replication=mode)
                self.add_replica()
                self.cluster.settle()
                self.primary.ask("SAVE")
                dump = self.primary.folder / "dump.rdb"
                backup = dump.read_bytes()
                self.primary.ask(*mistake)
                self.wait_synced()
                self.replica.terminate()
                self.primary.terminate()
                dump.write_bytes(backup)
                self.replica.start()
                self.primary.start()
                if mistake != ["FLUSHALL"]:
                    wait_until(lambda: "kRestoreOverridden" in findings(self.primary), 30, "the warning")
                    # Follow its advice.
                    [copy] = self.primary.folder.glob("dump.rdb.kept-*-placed")
                    self.assertEqual(backup, copy.read_bytes())
                    self.primary, self.replica = self.replica, self.primary
                    self.replica.terminate()
                    dump.unlink()
                    self.primary.terminate()
                    copy.rename(self.primary.folder / "dump.rdb")
                    self.primary.start()
                    self.replica.start()
                self.wait_synced()
                wait_reply(self.primary, "GET key", b"$3\r\nold")
                self.assertEqual(1, self.replica.ask("DBSIZE"))
                self.assertEqual(["0", "0"], [server.info()["kept_copies"] for server in self.cluster.servers])

    @beyond_redis
    def test_ordinary_syncs_keep_no_copy(self):
        self.start_primary()
        self.add_replica()
        before = generation(self.primary)
        self.primary.ask("SAVE")
        self.restart_primary()
        self.write("after the restart")
        self.wait_synced()
        self.assertGreater(generation(self.primary), before)
        self.assertEqual("0", self.primary.info("stats")["sync_full"])

        self.replica.ask("SAVE")
        self.replica.kill()
        self.write("while the replica is down")
        self.primary.ask("DEBUG", "CHANGE-REPL-ID")
        self.replica.start()
        self.wait_synced()
        self.assertEqual("1", self.primary.info("stats")["sync_full"])
        self.assertEqual("0", self.replica.info("persistence")["kept_copies"])

    @beyond_redis
    def test_writes_without_a_backlog_are_ordered(self):
        self.start_primary()
        self.primary.ask("SAVE")
        saved = generation(self.primary)
        self.write("newer")
        self.add_replica()
        synced = generation(self.primary)
        self.assertGreater(synced, saved)
        self.replica.kill()
        self.primary.ask("CONFIG", "SET", "repl-backlog-ttl", 1)
        wait_until(lambda: generation(self.primary) > synced, 20, "the backlog to be freed")
        self.restart_primary()
        self.assertEqual(saved, generation(self.primary))
        self.assertEqual("0", self.primary.info("replication")["repl_backlog_active"])

    @beyond_redis
    def test_synchronous_generations(self):
        self.start_primary(appendonly="yes", **{"shutdown-timeout": 0})
        self.add_replica()
        before = generation(self.primary)
        for server in (self.replica, self.primary):
            server.options["sync-replication"] = "yes"
            server.ask("CONFIG", "SET", "sync-replication", "yes")
        wait_until(lambda: self.primary.info("everything")["sync_replicas_in_sync"] == "1", 20, "the replica to be in sync")
        self.assertGreater(generation(self.primary), before)
        self.assertEqual("1", self.primary.info("stats")["sync_full"])
        loaded = replid(self.primary)
        [aof] = self.primary.folder.glob("appendonlydir/*.incr.aof")
        wait_until(lambda: loaded.encode() in aof.read_bytes(), 20, "the AOF to record the ID without a write")

        # The restarted primary waits for its member, and changes nothing meanwhile.
        self.primary.ask("DEBUG", "SET-ACTIVE-EXPIRE", 0)
        self.primary.ask("SET", "expired", 1, "PX", 1)
        self.primary.signal(signal.SIGSTOP)
        self.replica.kill()
        self.restart_primary()
        wait_until(lambda: int(self.primary.info("server")["uptime_in_seconds"]) >= 2, 20, "several expiry cycles")
        self.assertEqual("0", self.primary.info("stats")["expired_keys"])
        self.assertEqual(loaded[10:34], generation(self.primary))
        self.replica.start()
        wait_until(lambda: self.primary.info("stats")["expired_keys"] == "1", 30, "the key to expire after the recovery")
        self.wait_synced()

        self.replica.ask("CONFIG", "SET", "replica-read-only", "no")
        self.replica.wait_rewritten()
        self.primary.kill()
        self.replica.terminate()
        self.replica.start()
        self.assertIsNone(generation(self.replica), "a replica that may have diverged has no version")


if __name__ == "__main__":
    unittest.main()
