#!/usr/bin/python3
"""BGSAVE CANCEL."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, wait_until  # noqa: E402
from testbed.sync import OK, request, wait_info  # noqa: E402

NOTHING_TO_CANCEL = b"-ERR Background saving is currently not in progress or scheduled\r\n"


class Cancelling(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server(save="3600 1000000", shutdown_on_sigterm="nosave"))
        self.dump = self.server.folder / "dump.rdb"
        self.server.ask("SET", "old", "v")
        self.server.ask("SAVE")
        self.server.ask("MSET", *(word for number in range(1000) for word in (number, number)))
        self.server.ask("CONFIG", "SET", "rdb-key-save-delay", 1_000_000)

    def temporary_files(self):
        return list(self.server.folder.glob("temp-*"))

    def test_the_old_dump_stays_and_the_next_save_works(self):
        server, old = self.server, self.dump.read_bytes()
        self.assertEqual(NOTHING_TO_CANCEL, request(server, "BGSAVE", "CANCEL"))
        server.ask("BGSAVE")
        wait_until(self.temporary_files)
        self.assertEqual(b"Background saving cancelled", server.ask("BGSAVE", "CANCEL"))
        wait_info(server, rdb_bgsave_in_progress=0, rdb_last_bgsave_status="ok", rdb_changes_since_last_save=1000)
        wait_until(lambda: not self.temporary_files(), 15, "the temporary file to be removed")
        self.assertEqual(old, self.dump.read_bytes())
        self.assertEqual(OK, request(server, "SET", "new", "v"))  # After a failed save, this would get MISCONF.

        server.ask("CONFIG", "SET", "rdb-key-save-delay", 0)
        server.ask("BGSAVE")
        wait_info(server, rdb_bgsave_in_progress=0, rdb_changes_since_last_save=0)
        server.kill()
        self.assertEqual(1002, server.start().ask("DBSIZE"))

    def test_a_scheduled_save_is_cancelled_but_an_aof_rewrite_is_not(self):
        server = self.server
        server.ask("BGREWRITEAOF")
        server.ask("BGSAVE", "SCHEDULE")
        self.assertEqual(b"Scheduled background saving cancelled", server.ask("BGSAVE", "CANCEL"))
        self.assertEqual(NOTHING_TO_CANCEL, request(server, "BGSAVE", "CANCEL"))
        self.assertEqual("1", server.info("persistence")["aof_rewrite_in_progress"])

    def test_a_replica_recovers_when_the_save_for_its_full_sync_is_cancelled(self):
        primary = self.server
        primary.ask("CONFIG", "SET", "repl-diskless-sync", "no")
        with Server(replicaof=[primary.host, primary.port]) as replica:
            wait_info(primary, rdb_bgsave_in_progress=1)
            primary.ask("CONFIG", "SET", "rdb-key-save-delay", 0)
            self.assertEqual(b"Background saving cancelled", primary.ask("BGSAVE", "CANCEL"))
            wait_info(replica, master_link_status="up")
            self.assertEqual(1001, replica.ask("DBSIZE"))


if __name__ == "__main__":
    unittest.main()
