#!/usr/bin/python3
"""An AOF that was turned off loses to the snapshots that continue it, and to no other file."""

import os
import shutil
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server  # noqa: E402
from testbed.sync import wait_info  # noqa: E402


class AbandonedAof(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server(appendonly="yes", save="3600 1"))
        self.aof, self.rdb = self.server.folder / "appendonlydir", self.server.folder / "dump.rdb"
        self.server.ask("SET", "k", "old")

    def start(self, appendonly="yes"):
        self.server.options["appendonly"] = appendonly
        self.server.start()

    def write_and_stop(self, value="new"):
        self.server.ask("SET", "k", value)
        self.assertEqual(0, self.server.terminate())

    def turn_off(self):
        self.server.ask("CONFIG", "SET", "appendonly", "no")

    def assert_restarts_with(self, value):
        self.server.kill()
        self.start()
        self.assertEqual(value, self.server.ask_text("GET", "k"))

    def test_the_final_snapshot_wins_and_starts_a_new_aof(self):
        self.turn_off()
        self.write_and_stop()
        self.assert_restarts_with("new")
        self.assertEqual(1, len(list(self.aof.glob("*.kept-*.manifest"))))
        self.server.ask("APPEND", "k", "er")
        self.assert_restarts_with("newer")

    def test_a_snapshot_wins_after_a_crash(self):
        self.turn_off()
        for value in "new", "newer":
            self.server.ask("SET", "k", value)
            self.server.ask("BGSAVE")
            wait_info(self.server, rdb_bgsave_in_progress=0)
        self.assert_restarts_with("newer")

    def test_several_runs_without_the_aof(self):
        self.server.terminate()
        for value in "new", "newer":
            self.start("no")
            self.write_and_stop(value)
        self.assert_restarts_with("newer")

    def test_a_rewrite_while_the_aof_is_off_wins_only_until_the_next_save(self):
        for saves in False, True:
            self.turn_off()
            self.server.ask("SAVE")
            self.server.ask("SET", "k", "rewritten")
            self.server.ask("BGREWRITEAOF")
            self.server.wait_rewritten()
            if saves:
                self.write_and_stop()
            self.assert_restarts_with("new" if saves else "rewritten")

    def test_a_snapshot_that_began_before_the_aof_ended_loses(self):
        self.server.ask("CONFIG", "SET", "rdb-key-save-delay", 500000)
        self.server.ask("BGSAVE")
        self.server.ask("SET", "k", "logged")
        self.turn_off()
        wait_info(self.server, rdb_bgsave_in_progress=0)
        self.assert_restarts_with("logged")

    def test_a_run_that_never_had_the_last_writes_loses(self):
        self.server.terminate()
        self.start()
        self.server.ask("SET", "k", "logged")
        self.server.kill()
        self.start("no")
        self.write_and_stop()
        self.assert_restarts_with("logged")

    def test_a_run_that_began_empty_loses(self):
        self.server.terminate()
        self.rdb.unlink()
        self.start("no")
        self.write_and_stop()
        self.assert_restarts_with("old")

    def test_a_restored_aof_wins_even_with_identical_files(self):
        self.server.terminate()
        backup = shutil.copytree(self.aof, self.server.folder / "backup")
        self.start("no")
        self.write_and_stop()
        shutil.rmtree(self.aof)
        backup.rename(self.aof)
        self.assert_restarts_with("old")

    def test_an_edited_aof_wins(self):
        self.turn_off()
        self.write_and_stop()
        with next(self.aof.glob("*.incr.aof")).open("ab") as file:
            file.write(b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$6\r\nedited\r\n")
        self.assert_restarts_with("edited")

    def test_the_aof_wins_if_the_snapshot_is_gone(self):
        self.turn_off()
        self.write_and_stop()
        self.rdb.unlink()
        self.assert_restarts_with("old")

    def test_a_deleted_directory_is_not_created_again(self):
        self.turn_off()
        shutil.rmtree(self.aof)
        self.write_and_stop()
        self.assertFalse(self.aof.exists())


if __name__ == "__main__":
    unittest.main()
