#!/usr/bin/python3
"""Transfers all common data types between Skein and each Redis and Valkey version by RDB, AOF, MIGRATE and replication."""

import os
import pathlib
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import wait_until  # noqa: E402
from testbed.common_data import assert_holds, fill_server, holds_field_expiries, holds_functions, read_all  # noqa: E402
from testbed.families import for_each  # noqa: E402
from testbed.replication import follow, server_of, syncs, wait_caught_up  # noqa: E402


class Pair:
    """Provides helpers to fill and compare Skein and `release` with the data types that both support."""

    def setUp(self):
        self.expiries = holds_field_expiries(self.release)
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="skein-test-"))
        self.addCleanup(shutil.rmtree, self.folder)

    def peer_server(self, **options):
        return self.release.server(repl_diskless_sync_delay=0, **options)

    def rollback_options(self):
        """Returns the settings that make Skein write files that `release` can load."""
        return {"rdb_format": self.release.family} | ({} if holds_functions(self.release) else {"oldest_peer": "6.2"})

    def fill(self, server, prefix):
        fill_server(server, prefix, self.expiries, holds_functions(self.release))
        return read_all(server, self.expiries)

    def assert_holds(self, server, wanted):
        assert_holds(server, wanted, self.expiries)
        if holds_functions(self.release):
            self.assertIn("answer", str(server.ask("FUNCTION", "LIST")))

    def assert_replicates(self, primary, replica):
        """Checks a full sync, the replication stream and a partial resync."""
        wanted = self.fill(primary, "snapshot")
        follow(replica, primary)
        self.assert_holds(replica, wanted)
        wanted = self.fill(primary, "stream")
        wait_caught_up(primary, replica)
        self.assert_holds(replica, wanted)
        primary.ask("CLIENT", "KILL", "TYPE", "replica")
        wanted = self.fill(primary, "backlog")
        wait_caught_up(primary, replica)
        self.assert_holds(replica, wanted)
        self.assertEqual(syncs(primary), (1, 1))
        self.assertNotIn("CRITICAL", replica.log())


@for_each()
class Files(Pair):
    def test_rdb_round_trip(self):
        with self.peer_server(folder=self.folder) as theirs:
            wanted = self.fill(theirs, "theirs")
            theirs.ask("SAVE")
        with server_of("skein", folder=self.folder, **self.rollback_options()) as skein:
            self.assert_holds(skein, wanted)
            wanted = self.fill(skein, "ours")
            skein.ask("DEBUG", "RELOAD")
            self.assert_holds(skein, wanted)
        with self.peer_server(folder=self.folder) as theirs:
            self.assert_holds(theirs, wanted)

    def aof_round_trip(self, preamble):
        options = {"folder": self.folder, "appendonly": "yes", "aof_use_rdb_preamble": preamble}

        def write(server, who):
            """Writes a base and an incremental AOF. The base has no function library, which would make Skein use RDB format."""
            fill_server(server, f"{who}:base", self.expiries)
            server.ask("BGREWRITEAOF")
            server.wait_rewritten()
            return self.fill(server, f"{who}:increment")

        with self.peer_server(**options) as theirs:
            write(theirs, "theirs")
            # Without an RDB preamble, the peer's base omits deleted pending entries, so expect the data that the peer reloads.
            theirs.terminate()
            wanted = read_all(theirs.start(), self.expiries)
        with server_of("skein", **options, **self.rollback_options()) as skein:
            self.assert_holds(skein, wanted)
            if self.release.version < (7, 0):
                return  # Redis 6.2 has no multi-part AOF, so a rollback needs an RDB file.
            skein.ask("FUNCTION", "FLUSH")
            wanted = write(skein, "ours")
        with self.peer_server(**options) as theirs:
            self.assert_holds(theirs, wanted)

    def test_aof_round_trip(self):
        self.aof_round_trip("yes")

    def test_aof_round_trip_without_rdb_preamble(self):
        self.aof_round_trip("no")

    def test_migrate_round_trip(self):
        with self.peer_server() as theirs, server_of("skein", **self.rollback_options()) as skein:
            wanted = self.fill(theirs, "k")
            for source, target in ((theirs, skein), (skein, theirs)):
                with source.connect() as client:
                    for database in (0, 9):
                        client.ask("SELECT", database)
                        names = [name for _, name in client.ask("KEYS", "*")]
                        client.ask("MIGRATE", target.host, target.port, "", database, 20000, "KEYS", *names)
                assert_holds(target, wanted, self.expiries)


@for_each()
class Replication(Pair):
    """Replication needs no compatibility settings on Skein."""

    def test_skein_as_replica(self):
        with self.peer_server(repl_backlog_size="20mb") as theirs, server_of("skein") as skein:
            self.assert_replicates(theirs, skein)

    def test_skein_as_primary(self):
        with server_of("skein", repl_backlog_size="20mb") as skein, self.peer_server(repl_diskless_load="swapdb") as theirs:
            self.assert_replicates(skein, theirs)
            self.assertNotIn("does not understand", theirs.log())
            lowered = None if self.expiries else "7.0" if holds_functions(self.release) else "6.2"
            self.assertEqual(skein.info("replication").get("oldest_peer"), lowered)

    def test_disk_based_sync_with_passwords_and_a_different_rdb_format(self):
        other, magic = ("redis", b"REDIS0012") if self.release.is_valkey else ("valkey", b"VALKEY080")
        with server_of("skein", rdb_format=other, repl_diskless_sync="no", password="secret") as skein, \
                self.peer_server(password="secret") as theirs:
            wanted = self.fill(skein, "k")
            skein.ask("SAVE")
            follow(theirs, skein)
            self.assert_holds(theirs, wanted)
            self.assertEqual((skein.folder / "dump.rdb").read_bytes()[:9], magic if self.expiries else b"REDIS0010")

    def test_restore_payloads_in_a_different_rdb_format_are_replicated(self):
        with server_of("skein") as skein, self.peer_server() as theirs, \
                server_of("skein", rdb_format="redis" if self.release.is_valkey else "valkey") as source:
            follow(theirs, skein)
            fill_server(source, "k", self.expiries)
            source.ask("MIGRATE", skein.host, skein.port, "", 0, 20000, "KEYS", *(name for _, name in source.ask("KEYS", "*")))
            wait_caught_up(skein, theirs)
            assert_holds(theirs, read_all(skein, self.expiries), self.expiries)
            self.assertEqual(syncs(skein), (1, 0))

    def test_failover_to_skein_and_back(self):
        with self.peer_server() as theirs, server_of("skein") as skein:
            self.fill(theirs, "first")
            follow(skein, theirs)
            for number, (old, new) in enumerate(((theirs, skein), (skein, theirs))):
                wait_caught_up(old, new)
                old.ask("FAILOVER")
                wait_until(lambda old=old: old.info("replication").get("master_link_status") == "up", 20, "the handover")
                wanted = self.fill(new, f"round{number}")
                wait_caught_up(new, old)
                self.assert_holds(old, wanted)
            self.assertEqual(syncs(skein)[0], 0)

    def test_replica_is_refused_only_if_it_lacks_field_expiration(self):
        with server_of("skein") as skein, self.peer_server() as theirs:
            fill_server(skein, field_expiries=True)
            theirs.ask("SET", "own", "data")
            theirs.ask("REPLICAOF", skein.host, skein.port)
            if self.expiries:
                wait_caught_up(skein, theirs)
            else:
                wait_until(lambda: "with fields that expire" in theirs.log(), 10, "the reason in the replica's log")
                self.assertEqual(theirs.ask("GET", "own"), b"data")
            self.assertNotIn("oldest_peer", skein.info("replication"))


if __name__ == "__main__":
    unittest.main()
