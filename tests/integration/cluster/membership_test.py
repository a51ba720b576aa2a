#!/usr/bin/python3
"""Adding, removing and replacing the nodes of a cluster."""

import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, wait_until  # noqa: E402
from testbed.clusters import info, nodes, own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.sync import pause, resume  # noqa: E402

LIBRARY = "#!lua name=app\nredis.register_function('hit', function(keys) return redis.call('INCR', keys[1]) end)"
QUICK = {"cluster-node-timeout": 2000, "repl-diskless-sync-delay": 0}


def reply(server, *words):
    with server.connect() as client:
        return client.request(*words)


def replicate(replica, primary):
    wait_until(lambda: reply(replica, "CLUSTER", "REPLICATE", own_id(primary)) == b"+OK\r\n", 15, "REPLICATE")


def meet(server, other):
    """Repeats MEET if the handshake times out, which happens when a busy machine stalls a node for the node timeout."""
    other_id = own_id(other)

    def has_met():
        known = nodes(server)
        if len(known) == 1:
            server.ask("CLUSTER", "MEET", other.host, other.port)
        return other_id in known

    wait_until(has_met, 30, "the handshake")


def wait_synced(replica):
    wait_until(lambda: replica.info("replication").get("master_link_status") == "up", 15, "the full sync")


class Membership(unittest.TestCase):
    def form(self, ranges, spares, **options):
        """Starts a primary for each slot range, and `spares` primaries without slots."""
        self.cluster = self.enterContext(Cluster(count=len(ranges) + spares, **(QUICK | options)))
        servers = self.cluster.servers
        for epoch, server in enumerate(servers, 1):
            server.ask("CLUSTER", "SET-CONFIG-EPOCH", epoch)
        for server, slots in zip(servers, ranges):
            server.ask("CLUSTER", "ADDSLOTSRANGE", *slots)
        for server in servers[1:]:
            meet(server, servers[0])
        self.cluster.wait_agreed()
        return list(servers)


class LostPrimary(Membership):
    RANGES = [(3300, 3319), (0, 3299), (3320, 16383)]  # The key "b" is in slot 3300.

    def test_forget_before_the_failover_does_not_prevent_it(self):
        primary, *voters, replica = self.form(self.RANGES, 1)
        primary.ask("SET", "b", "kept")
        replicate(replica, primary)
        wait_synced(replica)
        self.cluster.wait_agreed()
        gone = own_id(primary)
        primary.kill()
        for voter in voters:
            self.assertEqual(b"+OK\r\n", reply(voter, "CLUSTER", "FORGET", gone))
        wait_until(lambda: b"kept" in reply(replica, "GET", "b"), 15, "the failover")
        wait_until(lambda: all(gone not in nodes(voter) for voter in voters), 15, "FORGET to take effect")

    def test_an_empty_node_takes_its_first_slot_while_the_cluster_is_down(self):
        primary, other, third, spare = self.form(self.RANGES, 1)
        primary.kill()
        wait_until(lambda: info(spare)["cluster_state"] == "fail", 15, "the failure")
        third.signal(signal.SIGSTOP)  # Without this voter the spare cannot get a write lease.
        with spare.connect() as client:
            client.ask("MULTI")
            client.ask("CLUSTER", "DELSLOTS", 3300)
            client.ask("CLUSTER", "ADDSLOTS", 3300)
            client.ask("CLUSTER", "BUMPEPOCH")
            self.assertEqual(3, len(client.ask("EXEC")))
        third.signal(signal.SIGCONT)
        wait_until(lambda: all(nodes(server)[own_id(spare)]["slots"] for server in (other, third)), 15, "the claim")
        self.cluster.cli("--cluster", "fix", other.address, "--cluster-fix-with-unreachable-masters", given="yes\n")
        wait_until(lambda: reply(spare, "SET", "b", 1) == b"+OK\r\n", 15, "the slot to be served")


class Teardown(unittest.TestCase):
    def test_each_node_is_flushed_and_reset_in_turn(self):
        """The last primary has lost its replica and the other voters by then."""
        for kind in "SOFT", "HARD":
            with self.subTest(kind), Cluster(repl_diskless_sync_delay=0, cluster_node_timeout=600_000) as cluster:
                cluster.create()
                cluster.settle()
                first, second, last, *replicas = cluster.servers
                last.ask("SET", "a", 1)
                for server in first, second:
                    server.ask("FLUSHALL")
                for server in first, second, *replicas:
                    server.ask("CLUSTER", "RESET", kind)
                last.ask("FLUSHALL")
                last.ask("CLUSTER", "RESET", kind)


class DiscardedData(Membership):
    def synced_replica(self, **options):
        self.primary, replica = self.form([(0, 16383)], 1, **options)
        self.primary.ask("SET", "b", 1)
        self.primary.ask("FUNCTION", "LOAD", LIBRARY)
        replicate(replica, self.primary)
        wait_synced(replica)
        return replica

    def assert_empty_after_a_crash(self, server):
        server.kill()
        server.start()
        self.assertEqual([0, [], []], [server.ask("DBSIZE"), server.ask("FUNCTION", "LIST"), server.ask("CLUSTER", "SLOTS")])

    def test_reset_of_a_replica_survives_a_crash(self):
        for options in ({}, {"save": "3600 1"}, {"appendonly": "yes"},
                        {"appendonly": "yes", "appendfsync": "always", "rename-command": ["FLUSHALL", ""]}):
            with self.subTest(options):
                replica = self.synced_replica(**options)
                replica.wait_rewritten()
                replica.ask("CLUSTER", "RESET")
                self.assert_empty_after_a_crash(replica)

    def test_reset_during_the_aof_rewrite_after_a_full_sync(self):
        for load in ("disabled", "swapdb"):
            with self.subTest(load):
                primary, replica = self.form([(0, 16383)], 1, appendonly="yes", **{"repl-diskless-load": load})
                primary.ask("SET", "b", 1)
                replica.ask("CONFIG", "SET", "rdb-key-save-delay", 3_000_000)
                replicate(replica, primary)
                wait_synced(replica)
                replica.ask("CLUSTER", "RESET")
                self.assert_empty_after_a_crash(replica)

    def test_reset_leaves_a_backup_that_was_put_there(self):
        replica = self.synced_replica()
        self.primary.ask("SET", "only in the backup", 1)
        self.primary.ask("SAVE")
        backup = (self.primary.folder / "dump.rdb").read_bytes()
        (self.primary.folder / "dump.rdb").rename(replica.folder / "dump.rdb")
        replica.ask("CLUSTER", "RESET")
        self.assertEqual(backup, (replica.folder / "dump.rdb").read_bytes())

    def test_keys_of_a_lost_slot_leave_the_rdb_file(self):
        loser, winner = self.form([(0, 8000), (8001, 16383)], 0, save="3600 1")
        loser.ask("SET", "{b}stale", 1)
        loser.ask("SAVE")
        winner.ask("CLUSTER", "SETSLOT", 3300, "NODE", own_id(winner))
        wait_until(lambda: b"{b}stale" not in (loser.folder / "dump.rdb").read_bytes(), 15, "a new snapshot")


class NewShard(Membership):
    def join(self, library=LIBRARY, **options):
        self.old, = self.form([(0, 16383)], 0, password="secret", appendonly="yes", rdbcompression="no")
        self.old.ask("FUNCTION", "LOAD", library)
        self.old.ask("ACL", "SETUSER", "sync", "on", ">secret", "+psync", "+replconf", "+ping")
        self.cluster.options |= {"cluster-seeds": self.old.address, "cluster-replicas": 0} | options
        self.new = self.cluster.launch().wait_ready()
        self.cluster.wait_agreed()

    def move_slot(self):
        self.new.ask("CLUSTER", "SETSLOT", 3300, "IMPORTING", own_id(self.old))
        for server in (self.new, self.old):
            server.ask("CLUSTER", "SETSLOT", 3300, "NODE", own_id(self.new))

    def wait_callable(self):
        wait_until(lambda: reply(self.new, "FCALL", "hit", 1, "b").startswith(b":"), 15, "FCALL to work")

    def test_libraries_reach_the_primary_its_replica_and_its_aof(self):
        self.join()
        replica = self.cluster.launch().wait_ready()
        replicate(replica, self.new)
        wait_synced(replica)
        self.move_slot()
        self.wait_callable()
        wait_until(lambda: replica.ask("FUNCTION", "LIST"), 15, "the library at the replica")
        for server in (replica, self.old, self.new):
            server.kill()
        # FUNCTION LIST would be refused, because a restarted synchronous primary cannot confirm its role alone.
        self.assertEqual("1", self.new.start().info("memory")["number_of_libraries"])

    def test_a_refused_copy_is_reported_and_retried(self):
        self.join(masteruser="sync")
        self.move_slot()
        wait_until(lambda: "NOPERM" in self.new.log() and "kNoFunctions" in findings(self.new), 15, "the report")
        self.old.ask("ACL", "SETUSER", "sync", "+function|dump")
        self.wait_callable()
        wait_until(lambda: "kNoFunctions" not in findings(self.new), 15, "the finding to end")

    def test_the_size_of_a_copy_is_limited(self):
        self.join(LIBRARY + "\n--" + "x" * 2**21, **{"proto-max-bulk-len": "1mb"})
        self.move_slot()
        wait_until(lambda: "Could not copy the function libraries" in self.new.log(), 15, "the refusal")
        self.new.ask("CONFIG", "SET", "proto-max-bulk-len", "4mb")
        self.wait_callable()


class SourceNat(Membership):
    def test_doctor_names_the_setting_that_fixes_it(self):
        """To its peers, a node that connects from an address where it does not listen is behind source NAT."""
        first, hidden = self.form([(0, 8000), (8001, 16383)], 0)
        hidden.terminate()
        hidden.options["bind-source-addr"] = "127.0.0.6"
        hidden.start()
        cure = wait_until(lambda: findings(first).get("kSourceNat"), 15, "the finding")["cure"]
        self.assertIn("CONFIG SET cluster-announce-ip 127.0.0.1", cure)
        self.assertNotIn("kDuplicateId", first.log())
        hidden.ask("CONFIG", "SET", "cluster-announce-ip", "127.0.0.1")
        wait_until(lambda: "kSourceNat" not in findings(first), 15, "the finding to end")
        self.cluster.wait_agreed()


class FormerStandalone(unittest.TestCase):
    def write_in_database_1(self, **options):
        server = self.enterContext(Server(appendonly="yes", **options))
        with server.connect() as client:
            client.ask("SELECT", 1)
            client.ask("SET", "b", 1)
            client.ask("MOVE", "b", 0)
        return server

    def test_a_rewritten_aof_loads_without_database_1(self):
        for preamble, setting in (("yes", {"cluster-enabled": "yes"}), ("no", {"cluster-enabled": "yes"}), ("yes", {"databases": 1})):
            with self.subTest(preamble=preamble, setting=setting):
                server = self.write_in_database_1(aof_use_rdb_preamble=preamble, cluster_require_full_coverage="no")
                server.ask("BGREWRITEAOF")
                server.wait_rewritten()
                server.terminate()
                server.options |= setting
                server.start()
                wait_until(lambda: reply(server, "SET", "{b}new", 1) == b"+OK\r\n", 15, "a write")
                server.terminate()
                self.assertEqual(2, server.start().ask("DBSIZE"))

    def test_a_write_in_database_1_is_still_refused(self):
        server = self.write_in_database_1()
        server.terminate()
        server.options["cluster-enabled"] = "yes"
        self.assertEqual(1, server.launch().wait())
        self.assertIn("SELECT is not allowed in cluster mode", server.log())


class ManyMeets(unittest.TestCase):
    def test_a_stalled_node_keeps_forty_meets_from_one_host(self):
        with Cluster(count=41, **{"cluster-node-timeout": 600_000}) as cluster:
            first, *others = cluster.servers
            pause(first)
            for server in others:
                server.ask("CLUSTER", "MEET", first.host, first.port)
                wait_until(lambda: "cluster_stats_messages_meet_sent" in info(server), 15, "the MEET to be sent")
                pause(server)
            resume(first)
            wait_until(lambda: info(first).get("cluster_stats_messages_meet_received") == "40", 15, "all MEETs to arrive")
            known = len(nodes(first))
            for server in cluster.servers:
                server.kill()
        self.assertEqual(41, known)


if __name__ == "__main__":
    unittest.main()
