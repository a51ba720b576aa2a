#!/usr/bin/python3
"""Tests Skein in a mixed cluster with each version of Redis and Valkey, and with their command-line tools."""

import contextlib
import os
import re
import signal
import sys
import threading
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, parse_reply, server_binary, wait_until  # noqa: E402
from testbed.clusters import nodes, own_id  # noqa: E402
from testbed.common_data import fill_common, holds_field_expiries, read_key  # noqa: E402
from testbed.families import RELEASES, for_each, newer_than_reference  # noqa: E402
from testbed.mixed import MixedCluster, Redirected, is_primary  # noqa: E402
from testbed.replication import syncs  # noqa: E402
from testbed.slots import tag_of_slot  # noqa: E402

SKEIN = server_binary()
VALKEYS = [each for each in RELEASES if each.is_valkey]


class InOneCluster:
    """The second primary is Skein with a Redis or Valkey replica. The other two are Redis or Valkey with Skein replicas."""

    def form(self, binaries=None, **options):
        theirs = self.release.binary
        self.cluster = MixedCluster(binaries or [theirs, SKEIN, theirs, SKEIN, theirs, SKEIN], **options)
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        for server in self.cluster.servers:
            if server.binary == SKEIN:
                self.prepare(server)
        self.cluster.form()
        self.expiries = holds_field_expiries(self.release)
        self.wanted = {}
        return self.cluster.servers

    def prepare(self, skein):
        skein.ask("CONFIG", "SET", "rdb-format", self.release.family)
        if self.release.version < (7, 0):
            skein.ask("CONFIG", "SET", "oldest-peer", "6.2")

    def fill(self, prefix):
        with Redirected(self.cluster) as client:
            for name in fill_common(client.ask, prefix, self.expiries):
                self.wanted[name] = read_key(client.ask, name, self.expiries)
        self.cluster.settle()

    def assert_data_intact(self):
        with Redirected(self.cluster) as client:
            differing = [name for name, value in self.wanted.items() if read_key(client.ask, name, self.expiries) != value]
        self.assertEqual([], differing)
        self.cluster.settle()
        held = [int(server.ask("DBSIZE")) for server in self.cluster.alive()]
        self.assertEqual(2 * len(self.wanted), sum(held), held)
        for server in self.cluster.servers:
            self.assertNotRegex(server.log(), "was dropped|CRITICAL|nknown extension|nvalid .*packet")

    def cli(self, *words):
        done = self.release.run_cli(*words)
        self.assertEqual(0, done.returncode, done.stdout[-2000:])
        return done.stdout

    def reshard(self, source, target, count):
        self.cli("--cluster", "reshard", source.address, "--cluster-from", own_id(source), "--cluster-to", own_id(target),
                 "--cluster-slots", count, "--cluster-yes")
        self.cluster.settle()


@for_each()
class Members(InOneCluster):
    def test_manual_failovers_in_both_directions(self):
        servers = self.form()
        for turn, candidates in enumerate((servers[3:], servers[:3])):
            self.fill(f"turn{turn}")
            for candidate in candidates:
                self.cluster.fail_over_to(candidate)
            self.assert_data_intact()
        self.assert_same_shards()

    def assert_same_shards(self):
        if self.release.version < (7, 0):
            return
        ids = [own_id(server) for server in self.cluster.servers]

        def shards(server):
            return sorted([number for number, node in enumerate(ids) if node in str(shard)]
                          for shard in server.ask("CLUSTER", "SHARDS"))

        for server in self.cluster.servers:
            with contextlib.suppress(AssertionError):
                wait_until(lambda server=server: shards(server) == [[0, 3], [1, 4], [2, 5]], 15)
            self.assertEqual([[0, 3], [1, 4], [2, 5]], shards(server), server.binary)

    def test_automatic_failovers_in_both_directions(self):
        servers = self.form(**{"cluster-node-timeout": 2000})
        self.fill("data")
        for primary, candidate in ((servers[0], servers[3]), (servers[1], servers[4])):
            primary.kill()
            wait_until(lambda candidate=candidate: is_primary(candidate), 40, "the election")
            primary.start()
            if primary.binary == SKEIN:
                self.prepare(primary)
            self.cluster.settle()
            self.assertIs(candidate, self.cluster.primary_of(primary))
            self.assert_data_intact()

    def test_slots_move_in_both_directions(self):
        theirs, skein, *_ = self.form()
        self.fill(f"{{{tag_of_slot(1)}}}")
        self.fill(f"{{{tag_of_slot(5462)}}}")
        self.reshard(theirs, skein, 3)
        self.assertEqual(0, int(theirs.ask("DBSIZE")))
        self.assert_data_intact()
        self.reshard(skein, theirs, 5)
        self.assertEqual(0, int(skein.ask("DBSIZE")))
        self.assert_data_intact()
        self.assertEqual([1, 1], [syncs(server)[0] for server in (theirs, skein)])
        self.assertIn("All 16384 slots covered", self.cli("--cluster", "check", skein.address))

    def test_pubsub_messages_reach_all_nodes(self):
        servers = self.form()
        if self.release.is_valkey:
            # Valkey drops the link and the message if a message from another Valkey arrives before the link's first PING.
            wait_until(lambda: all(str(server.ask("CLUSTER", "LINKS")).count("from") == len(servers) - 1 for server in servers),
                       30, "each member to have been pinged by all others")
        kinds = [("SUBSCRIBE", "PUBLISH", servers)]
        if self.release.version >= (7, 0):
            kinds += [("SSUBSCRIBE", "SPUBLISH", servers[::3])]
        channel = tag_of_slot(1)
        for subscribe, publish, members in kinds:
            for publisher in members:
                subscribers = [self.enterContext(server.connect()) for server in members]
                for subscriber in subscribers:
                    subscriber.ask(subscribe, channel)
                publisher.ask(publish, channel, publisher.address)
                for subscriber in subscribers:
                    # A replica may receive a message twice, over the cluster bus and through replication.
                    while parse_reply(subscriber.read_reply())[1][2][1] != publisher.address.encode():
                        pass

    def test_each_server_starts_from_the_data_directory_of_the_other(self):
        servers = self.form()
        self.fill("data")
        ids = [own_id(server) for server in servers]
        for replica, binary in ((servers[3], self.release.binary), (servers[4], SKEIN), (servers[4], self.release.binary)):
            self.cluster.swap(replica, binary)
            if binary == SKEIN:
                self.prepare(replica)
        self.assertEqual(ids, [own_id(server) for server in servers])
        self.assert_same_shards()
        for replica in servers[3:5]:
            self.cluster.fail_over_to(replica)
        self.assert_data_intact()
        # Redis or Valkey must also restart from the files that it saved in a mixed cluster.
        self.cluster.swap(servers[4], self.release.binary)


@for_each(newer_than_reference())
class Forgetting(InOneCluster):
    def test_cluster_forget_propagates_to_all_nodes(self):
        theirs, skein, _, *replicas = self.form()
        for receiver, gone in ((theirs, replicas[2]), (skein, replicas[0])):
            node = own_id(gone)
            gone.kill()
            receiver.ask("CLUSTER", "FORGET", node)
            wait_until(lambda node=node: all(node not in nodes(server) for server in self.cluster.alive()), 20,
                       f"CLUSTER FORGET to propagate from {receiver.binary}")


@for_each(VALKEYS)
class OpenSlots(InOneCluster):
    def test_promoted_replicas_keep_the_migrating_and_importing_states(self):
        source, target, _, *candidates = self.form(**{"cluster-node-timeout": 3000})
        self.fill("data")
        # Valkey replies once its replica has acknowledged the command, or with an error after the timeout.
        target.ask("CLUSTER", "SETSLOT", 1, "IMPORTING", own_id(source), "TIMEOUT", 5000)
        source.ask("CLUSTER", "SETSLOT", 1, "MIGRATING", own_id(target), "TIMEOUT", 5000)
        self.cluster.settle()
        for candidate, mark in zip(candidates, ("[1->-", "[1-<-")):
            self.cluster.fail_over_to(candidate)
            self.assertIn(mark, "".join(nodes(candidate)[own_id(candidate)]["slots"]), candidate.binary)
        self.assert_data_intact()

    def test_setslot_waits_for_the_valkey_replica(self):
        source, target, _, _, replica, _ = self.form()
        replica.signal(signal.SIGSTOP)
        began = time.monotonic()
        target.ask("CLUSTER", "SETSLOT", 1, "IMPORTING", own_id(source))
        waited = time.monotonic() - began
        replica.signal(signal.SIGCONT)
        self.assertGreater(waited, 0.4)
        target.ask("CLUSTER", "SETSLOT", 2, "IMPORTING", own_id(source))
        wait_until(lambda: "[2-<-" in replica.ask_text("CLUSTER", "NODES"))

    def migrate_remaining_keys(self, source, target):
        """Migrates the keys of open slots, which `--cluster fix` could lose on a Valkey source.

        The tool assigns an open slot to the node with more of its keys before it moves the rest. Skein keeps those keys until
        they are moved, but Valkey deletes them as soon as it learns of the new owner.
        """
        for slot in re.findall(r"\[(\d+)->-", source.ask_text("CLUSTER", "NODES")):
            names = [name for _, name in source.ask("CLUSTER", "GETKEYSINSLOT", slot, 100)]
            if names and f"[{slot}-<-" in target.ask_text("CLUSTER", "NODES"):
                source.ask("MIGRATE", target.host, target.port, "", 0, 20000, "REPLACE", "KEYS", *names)

    def kill_in_a_reshard(self, source, target, victim):
        """Kills a primary during a reshard. A Valkey replica replaces a Skein primary, and vice versa."""
        servers = self.form(**{"cluster-node-timeout": 2000})
        source, target, candidate, victim = (servers[number] for number in (source, target, victim + 3, victim))
        first = 5462 * servers.index(source)
        for slot in range(first, first + 300):
            source.ask("MSET", *(word for number in range(30) for word in (f"{{{tag_of_slot(slot)}}}{number}", slot)))
        self.cluster.settle()
        words = ("--cluster", "reshard", source.address, "--cluster-from", own_id(source), "--cluster-to", own_id(target),
                 "--cluster-slots", 300, "--cluster-yes")
        tool = threading.Thread(target=self.release.run_cli, args=words)
        tool.start()
        wait_until(lambda: int(target.ask("DBSIZE")) > 300, 30, "the first slots to have moved")
        victim.kill()
        tool.join()
        wait_until(lambda: is_primary(candidate), 40, "the election")
        victim.start()
        self.cluster.settle()
        source, target = (candidate if end is victim else end for end in (source, target))
        if source.binary != SKEIN:
            self.migrate_remaining_keys(source, target)
        # A key that was copied but not yet deleted exists on both nodes.
        self.cli("--cluster", "fix", candidate.address, "--cluster-yes", "--cluster-replace")
        self.cluster.settle()
        with Redirected(self.cluster) as client:
            for slot in range(first, first + 300):
                names = [f"{{{tag_of_slot(slot)}}}{number}" for number in range(30)]
                self.assertEqual([str(slot).encode()] * 30, [value for _, value in client.ask("MGET", *names)])
        # The victim may have come back as another shard's replica.
        self.assertEqual(300 * 30, sum(int(server.ask("DBSIZE")) for server in servers if is_primary(server)))

    def test_a_valkey_source_is_killed_in_a_reshard(self):
        self.kill_in_a_reshard(source=0, target=1, victim=0)

    def test_a_skein_target_is_killed_in_a_reshard(self):
        self.kill_in_a_reshard(source=0, target=1, victim=1)

    def test_a_skein_source_is_killed_in_a_reshard(self):
        self.kill_in_a_reshard(source=1, target=0, victim=1)

    def test_a_valkey_target_is_killed_in_a_reshard(self):
        self.kill_in_a_reshard(source=1, target=0, victim=0)


@for_each(["redis-8.6", "redis-8.8", "valkey-9.0", "valkey-9.1"])
class AtomicSlotMigration(InOneCluster):
    """The primaries are Redis or Valkey, and each has a Skein replica."""

    def setUp(self):
        self.servers = self.form([self.release.binary] * 3 + [SKEIN] * 3, enable_debug_command="yes", appendonly="yes",
                                 **{"cluster-node-timeout": 3000})
        self.fill(f"{{{tag_of_slot(450)}}}")
        self.fill("others")

    def start_migration(self, source, target):
        if self.release.is_valkey:
            source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 400, 500, 600, 601, "NODE", own_id(target))
        else:
            target.ask("CLUSTER", "MIGRATION", "IMPORT", 400, 500, 600, 601)

    def keys_of_slot(self):
        return [int(server.ask("CLUSTER", "COUNTKEYSINSLOT", 450)) for server in self.servers]

    def assert_replicas_match(self):
        # Read the expected values again, because Valkey migrates a stream as commands, which lose some of its state.
        with Redirected(self.cluster) as client:
            self.wanted = {name: read_key(client.ask, name, self.expiries) for name in self.wanted}
        self.assertEqual([1, 1, 1], [syncs(server)[0] for server in self.servers[:3]])
        for replica in self.servers[3:]:
            count = replica.ask("DBSIZE")
            replica.wait_rewritten()
            replica.ask("DEBUG", "LOADAOF")
            self.assertEqual(count, replica.ask("DBSIZE"))
        self.cluster.settle()
        for replica in self.servers[3:]:
            self.cluster.fail_over_to(replica)
        self.assert_data_intact()

    def test_replicas_apply_a_completed_migration(self):
        count = self.keys_of_slot()[0]
        self.start_migration(*self.servers[:2])
        wait_until(lambda: self.keys_of_slot() == [0, count, 0] * 2, 30, "the keys to exist only in the target shard")
        self.cluster.settle()
        self.assert_replicas_match()

    def start_slow_migration(self):
        source, target = self.servers[:2]
        if self.release.is_valkey:
            source.ask("DEBUG", "SLOTMIGRATION", "PREVENT-PAUSE", 1)
        else:
            source.ask("CONFIG", "SET", "rdb-key-save-delay", 300_000)
        self.start_migration(source, target)
        wait_until(lambda: self.keys_of_slot()[4] > 0, 30, "the first keys to arrive")

    def fail_over_during_migration(self, shard, is_killed):
        """Checks that the migration aborts: the source shard keeps the slots and the concurrent writes, and no other shard has the keys."""
        primary, candidate = self.servers[shard::3]
        self.start_slow_migration()
        with Redirected(self.cluster) as client:
            for name in list(self.wanted)[:10]:
                client.ask("DEL", name)
                del self.wanted[name]
            name = f"{{{tag_of_slot(450)}}}meanwhile"
            client.ask("SET", name, "v")
            self.wanted[name] = read_key(client.ask, name, self.expiries)
        self.cluster.settle()
        count = self.keys_of_slot()[0]
        if is_killed:
            primary.kill()
            wait_until(lambda: is_primary(candidate), 40, "the election")
            primary.start()
        else:
            self.cluster.fail_over_to(candidate)
        self.servers[0].ask("CONFIG", "SET", "rdb-key-save-delay", 0)
        self.cluster.settle()
        with contextlib.suppress(AssertionError):
            wait_until(lambda: self.keys_of_slot() == [count, 0, 0] * 2, 15)
        self.assertEqual([count, 0, 0] * 2, self.keys_of_slot())
        self.assertIn("All 16384 slots covered", self.cli("--cluster", "check", candidate.address))
        candidate.wait_rewritten()
        held = candidate.ask("DBSIZE")
        candidate.ask("DEBUG", "LOADAOF")
        self.assertEqual(held, candidate.ask("DBSIZE"))
        self.assert_data_intact()

    def test_manual_failover_of_the_source_aborts_the_migration(self):
        self.fail_over_during_migration(0, is_killed=False)

    def test_killing_the_source_aborts_the_migration(self):
        self.fail_over_during_migration(0, is_killed=True)

    def test_manual_failover_of_the_target_aborts_the_migration(self):
        self.fail_over_during_migration(1, is_killed=False)

    def test_killing_the_target_aborts_the_migration(self):
        self.fail_over_during_migration(1, is_killed=True)

    def test_cancelled_migration_leaves_no_keys_on_the_target(self):
        source, target = self.servers[:2]
        before = self.keys_of_slot()
        self.start_slow_migration()
        if self.release.is_valkey:
            source.ask("CLUSTER", "CANCELSLOTMIGRATIONS")
        else:
            target.ask("CLUSTER", "MIGRATION", "CANCEL", "ALL")
        wait_until(lambda: self.keys_of_slot() == before, 30, "the imported keys to be deleted")
        source.ask("CONFIG", "SET", "rdb-key-save-delay", 0)
        self.assert_replicas_match()


@for_each(["valkey-9.0", "valkey-9.1"])
class ValkeyCommands(InOneCluster):
    def test_flushslot(self):
        primary, *_ = self.form()
        self.fill("others")
        primary.ask("SET", tag_of_slot(7), "v")
        primary.ask("CLUSTER", "FLUSHSLOT", 7, "ASYNC")
        self.assert_data_intact()
        self.assertEqual(1, syncs(primary)[0])

    def test_write_to_a_nonzero_database_breaks_replication_and_is_logged(self):
        primary, *_, replica, _, _ = self.form()
        primary.options["cluster-databases"] = 4
        self.cluster.swap(primary, primary.binary)
        if not is_primary(primary):
            self.cluster.fail_over_to(primary)
        with primary.connect() as client:
            client.ask("SELECT", 2)
            client.ask("SET", tag_of_slot(7), "v")
        wait_until(lambda: "SELECT is not allowed in cluster mode" in replica.log(), 20, "the reason")
        wait_until(lambda: replica.info("replication")["master_link_status"] == "down", 20, "the link to break")
        self.assertEqual(0, int(replica.ask("DBSIZE")))


@for_each()
class Tools(InOneCluster):
    def test_cli_cluster_subcommands_work_on_skein(self):
        self.cluster = self.enterContext(Cluster(count=6, repl_diskless_sync_delay=0))
        first, second, *_ = self.cluster.servers
        self.cli("--cluster", "create", *(server.address for server in self.cluster.servers), "--cluster-replicas", 1,
                 "--cluster-yes")
        self.wait_converged()
        with self.release.server() as outside:
            outside.ask("MSET", *(word for number in range(300) for word in (f"key:{number}", number)))
            self.cli("--cluster", "import", first.address, "--cluster-from", outside.address, "--cluster-copy")
        self.assertEqual("7\n", self.cli("-c", "-p", second.port, "GET", "key:7"))

        added, its_replica = (self.cluster.launch().wait_ready() for _ in range(2))
        self.cli("--cluster", "add-node", added.address, first.address)
        self.wait_converged(self.cluster.servers[:-1])
        self.cli("--cluster", "add-node", its_replica.address, first.address, "--cluster-slave", "--cluster-master-id",
                 own_id(added))
        self.wait_converged()
        self.cli("--cluster", "reshard", first.address, "--cluster-from", "all", "--cluster-to", own_id(added),
                 "--cluster-slots", 200, "--cluster-yes")
        self.wait_converged()
        self.assertGreater(int(added.ask("DBSIZE")), 0)

        second.ask("CLUSTER", "SETSLOT", 3000, "IMPORTING", own_id(first))
        first.ask("CLUSTER", "SETSLOT", 3000, "MIGRATING", own_id(second))
        self.assertNotEqual(0, self.release.run_cli("--cluster", "check", first.address).returncode)
        self.cli("--cluster", "fix", first.address, "--cluster-yes")
        self.wait_converged()
        self.cli("--cluster", "rebalance", first.address, "--cluster-weight", f"{own_id(added)}=0")
        self.wait_converged()
        for gone in (its_replica, added):
            self.cli("--cluster", "del-node", first.address, own_id(gone))
            gone.kill()
        self.wait_converged()

        self.cli("--cluster", "set-timeout", first.address, 7000)
        self.assertEqual(6, self.cli("--cluster", "call", first.address, "CONFIG", "GET", "cluster-node-timeout").count("7000"))
        self.assertIn("300 keys in 3", self.cli("--cluster", "info", first.address))
        self.assertIn("All 16384 slots covered", self.cli("--cluster", "check", first.address, "--cluster-search-multiple-owners"))
        self.cli("--cluster", "backup", first.address, first.folder)
        self.assertEqual(3, len(list(first.folder.glob("*-node-*.rdb"))))
        for mode in ("--bigkeys", "--memkeys", "--scan"):
            self.assertIn("key:", self.cli("-p", first.port, mode))

    def wait_converged(self, servers=None):
        self.cluster.wait_replicated()
        self.cluster.wait_agreed(servers)


if __name__ == "__main__":
    unittest.main()
