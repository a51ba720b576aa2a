#!/usr/bin/python3
"""Keys that were on disk before their slot moved are on disk afterwards, and loaded keys are not discarded without a copy."""

import os
import shutil
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, wait_until  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.migration import MigrationTest, Router, fill, hidden_keys, jobs, own_slots, start_migration, wait_finished  # noqa: E402
from testbed.node_views import shards_entry  # noqa: E402
from testbed.slots import tag_of_slot  # noqa: E402
from testbed.sync import pause, request, resume, wait_reply  # noqa: E402

KEY = f"{{{tag_of_slot(5)}}}:5"  # The tests move slots 0 to 99.


def ask_file(path, *command):
    """Runs a command on the data in an RDB file."""
    server = Server()
    shutil.copy(path, server.folder / "dump.rdb")
    with server:
        return server.ask(*command)


class Durability(MigrationTest):
    def start_with_saved_keys(self, replicas=0, **options):
        self.start(replicas, **({"save": "3600 1"} | options))
        fill(self.source, 10, range(101))
        self.source.ask("SAVE")

    def kill_all(self):
        for server in self.servers:
            server.kill()

    def assert_kept(self, server, logged_keys, keys_in_copy):
        wait_until(lambda: f"Discarding {logged_keys} keys" in server.log(), 30, "the log line")
        (copy,) = server.folder.glob("dump.rdb.kept-*")
        self.assertIn(copy.name, server.log())
        self.assertIn("kKeptCopies", findings(server))
        self.assertNotIn("kKeptCopyUnwritten", findings(server))
        self.assertNotIn("kept_copy_error", server.info())
        self.assertEqual(keys_in_copy, ask_file(copy, "DBSIZE"))
        wait_until(lambda: hidden_keys(server) == server.ask("CLUSTER", "COUNTKEYSINSLOT", 5) == 0, 30, "the deletion")

    def test_all_nodes_are_killed_right_after_a_migration(self):
        self.start_with_saved_keys(replicas=1)
        replica = self.replica_of[self.target]
        replica.ask("CONFIG", "SET", "rdb-key-save-delay", 500)
        self.migrate(0, 99)
        self.kill_all()
        self.assertEqual(1000, ask_file(replica.folder / "dump.rdb", "DBSIZE"))
        for server in self.servers:
            server.start()
        self.wait_settled()
        with Router(self.servers) as router:
            self.assertEqual(b"value-5", router.ask("GET", KEY))
        self.assertEqual(1000, self.target.ask("DBSIZE"))
        self.assert_kept(self.source, 1000, 1010)

    def test_the_target_saves_again_if_the_source_saves_newer_writes(self):
        self.start_with_saved_keys(save="")
        self.target.ask("CONFIG", "SET", "rdb-key-save-delay", 3000)
        start_migration(self.source, self.target, 0, 99)
        wait_until(lambda: self.target.info()["rdb_saves"] == "1", 30, "the target to start saving")
        self.target.ask("CONFIG", "SET", "rdb-key-save-delay", 0)
        pause(self.target)
        with self.source.connect() as client:
            client.ask("SET", KEY, "newer")
            client.ask("SAVE")
        self.assertIn("target has not saved", jobs(self.source)[0]["message"])
        resume(self.target)
        self.assertEqual("success", wait_finished(self.source)["state"])
        self.kill_all()
        self.assertEqual(b"newer", ask_file(self.target.folder / "dump.rdb", "GET", KEY))

    def test_a_target_that_cannot_save_gets_no_slots_and_still_accepts_writes(self):
        self.start_with_saved_keys()
        obstacle = self.target.folder / "dump.rdb"
        obstacle.mkdir()
        start_migration(self.source, self.target, 0, 99)
        self.assertIn("could not save its RDB file", wait_finished(self.source)["message"])
        self.assertEqual(b"value-5", self.source.ask("GET", KEY))
        self.assertEqual(b"OK", self.target.ask("SET", tag_of_slot(6000), 1))
        self.target.ask("CONFIG", "SET", "save", "")
        self.migrate(100, 100)
        self.assertIn("has persistence turned off", self.source.log())
        obstacle.rmdir()
        self.migrate(0, 99)
        self.assertEqual(1011, ask_file(obstacle, "DBSIZE"))

    def test_a_cache_writes_no_file_and_a_key_by_key_import_is_saved(self):
        self.start(replicas=0)
        fill(self.source, 5, [5, 200])
        self.migrate(200, 200)
        self.assertEqual("0", self.target.info()["rdb_saves"])
        third = self.primaries[2]
        third.ask("CONFIG", "SET", "save", "3600 1")
        third.ask("CLUSTER", "SETSLOT", 5, "IMPORTING", own_id(self.source))
        self.source.ask("MIGRATE", third.host, third.port, KEY, 0, 60_000)
        third.ask("CLUSTER", "SETSLOT", 5, "NODE", own_id(third))
        wait_until((third.folder / "dump.rdb").exists, 30, "the save")
        self.assertEqual(b"value-5", ask_file(third.folder / "dump.rdb", "GET", KEY))

    def test_keys_from_an_old_aof_stay_until_their_copy_is_written(self):
        self.start(replicas=0, appendonly="yes", appendfsync="always")
        fill(self.source, 10, range(101))
        aof, old = self.source.folder / "appendonlydir", self.source.folder / "old"
        shutil.copytree(aof, old)
        self.migrate(0, 99)
        self.kill_all()
        shutil.rmtree(aof)
        old.rename(aof)
        # This name is too long for the suffix of a copy.
        self.source.options["dbfilename"] = "d" * 240
        self.source.options["enable-protected-configs"] = "yes"
        for server in self.servers:
            server.start()
        wait_reply(self.target, f"GET {KEY}", b"$7\r\nvalue-5")
        self.assertIn("Cannot keep a copy of 1000 keys", self.source.log())
        self.assertEqual(1000, hidden_keys(self.source))
        self.assertIn("kKeptCopyUnwritten", findings(self.source))
        self.source.ask("CONFIG", "SET", "dbfilename", "dump.rdb")
        self.assert_kept(self.source, 1000, 1000)

    def test_loaded_keys_are_kept_if_a_claim_takes_their_slot_but_not_if_they_migrate(self):
        self.start_with_saved_keys()
        self.source.kill()
        self.source.start()
        self.cluster.wait_agreed()
        self.migrate(50, 99)
        self.wait_settled()
        self.assertNotIn("kKeptCopies", findings(self.source))
        self.target.ask("CLUSTER", "SETSLOT", 5, "IMPORTING", own_id(self.source))
        self.target.ask("CLUSTER", "SETSLOT", 5, "NODE", own_id(self.target))
        self.assert_kept(self.source, 10, 10)

    def test_keys_that_were_never_saved_are_kept_if_a_claim_takes_their_slot(self):
        self.start(replicas=0)
        fill(self.source, 10, range(10))
        self.target.ask("CLUSTER", "SETSLOT", 5, "IMPORTING", own_id(self.source))
        self.target.ask("CLUSTER", "SETSLOT", 5, "NODE", own_id(self.target))
        self.assert_kept(self.source, 10, 10)
        self.assertIn("kNewerDataDiscarded", findings(self.source))

    def test_nodes_that_change_shards_keep_no_copy_of_keys_that_are_still_served(self):
        self.start_with_saved_keys(replicas=1)
        third = self.primaries[2]
        moved = self.replica_of[third]
        # The replica keeps a copy if a bus link to its primary is newer than the last data that its cluster module has noticed.
        wait_until(lambda: str(moved.ask("CLUSTER", "LINKS")).count(own_id(third)) == 2, 30, "bus links in both directions")
        fill(third, 1)
        offset = int(third.info()["master_repl_offset"])
        wait_until(lambda: shards_entry(self.target, own_id(moved))["replication-offset"] >= offset, 30, "the replica to announce its offset")
        moved.ask("CONFIG", "SET", "cluster-allow-replica-migration", "no")
        moved.ask("CLUSTER", "REPLICATE", own_id(self.target))
        slots = sorted(own_slots(self.source))
        self.migrate(slots[0], slots[-1])
        for server in (moved, self.source, self.replica_of[self.source]):
            wait_until(lambda server=server: server.info()["master_replid"] in (each.info()["master_replid"] for each in (self.target, third)), 30, "the sync")
            self.assertFalse({"kKeptCopies", "kNewerDataDiscarded"} & set(findings(server)), server.log())

    def lose_keys_without_a_copy(self):
        # This name is too long for the suffix of a copy.
        self.start_with_saved_keys(**{"dbfilename": "d" * 240, "enable-protected-configs": "yes"})
        self.source.kill()
        self.source.start()
        self.cluster.wait_agreed()
        for old, new in (self.source, self.target), (self.target, self.source):
            new.ask("CLUSTER", "SETSLOT", 5, "IMPORTING", own_id(old))
            new.ask("CLUSTER", "SETSLOT", 5, "NODE", own_id(new))
            wait_reply(old, f"GET {KEY}", b"-MOVED")
        wait_reply(self.source, f"GET {KEY}", b"$-1")
        self.assertEqual(1000, self.source.ask("DBSIZE"))
        self.assertIn("Cannot keep a copy of 10 keys", self.source.log())
        self.assertIn("File name too long", self.source.info()["kept_copy_error"])
        self.assertIn("kKeptCopyUnwritten", findings(self.source))

    def test_a_node_without_persistence_exits_although_its_copy_is_unwritten(self):
        self.lose_keys_without_a_copy()
        wait_reply(self.source, "SAVE", b"+OK")  # A background snapshot may be retrying the copy.
        self.source.ask("CONFIG", "SET", "save", "")
        self.assertEqual(0, self.source.terminate())

    def test_keys_that_a_claim_takes_wait_in_memory_until_their_copy_is_written(self):
        self.lose_keys_without_a_copy()
        # If a shutdown kills a save just after its rename, that dump is kept too, which fails first with this name.
        wait_reply(self.source, "SAVE", b"+OK")
        # The final save replaces the only file that has the keys.
        self.assertIn(b"kept copy of discarded keys", request(self.source, "SHUTDOWN", "NOW"))
        self.assertEqual(b"OK", self.source.ask("SET", tag_of_slot(6), 1))
        self.source.ask("CONFIG", "SET", "dbfilename", "dump.rdb")
        self.assert_kept(self.source, 10, 10)
        self.assertEqual(b"value-5", ask_file(self.source.info()["kept_copy"], "GET", KEY))


if __name__ == "__main__":
    unittest.main()
