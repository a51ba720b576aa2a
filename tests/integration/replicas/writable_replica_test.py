#!/usr/bin/python3
"""A writable replica deletes what expires by its own clients' TTLs, and leaves the rest to its primary."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, wait_until  # noqa: E402


def run(server, commands):
    """In one transaction, so that nothing expires between the commands."""
    with server.connect() as client:
        for command in ("MULTI", *commands.split(";")):
            client.ask(*command.split())
        assert b"\n-" not in client.request("EXEC")


class WritableReplica(unittest.TestCase):
    def setUp(self):
        self.primary = self.enterContext(Server(repl_diskless_sync_delay=0, enable_debug_command="yes"))
        self.replica = self.enterContext(Server(replicaof=f"127.0.0.1 {self.primary.port}", enable_debug_command="yes"))
        wait_until(lambda: self.replica.info()["master_link_status"] == "up", 20, "the link")
        self.replica.ask("CONFIG", "SET", "replica-read-only", "no")

    def test_local_keys_are_freed(self):
        run(self.replica, "SET a 1 PX 50; INCR a; COPY a b; COPY a c; RENAME c d; MOVE b 2; SET a 2 KEEPTTL;"
                          "RPUSH list x; PEXPIRE list 50; SET e 1; GETEX e PX 50; PSETEX f 50 1;"
                          "HSET hash f 1 g 2; HPEXPIRE hash 50 FIELDS 1 f; HPEXPIRE hash 300 FIELDS 1 g;"
                          "HSETEX other PX 50 FIELDS 1 f 1; SELECT 3; SET swapped 1 PX 50; SWAPDB 3 4")
        self.replica.ask("CONFIG", "SET", "replica-read-only", "yes")
        wait_until(lambda: not self.replica.info("keyspace"), 10, "all keys to be freed")
        self.assertEqual("7", self.replica.info("stats")["expired_keys"])

    def test_other_keys_stay(self):
        for server in (self.primary, self.replica):
            server.ask("DEBUG", "SET-ACTIVE-EXPIRE", 0)
        run(self.replica, "SET replaced 1 PX 50; SET kept 1 PX 50; PERSIST kept; SET longer 1 PX 50; EXPIRE longer 1000")
        run(self.primary, "SET replaced 2 PX 50; SET theirs 1 PX 50; SET synced 1")
        wait_until(lambda: self.replica.ask("EXISTS", "synced"), 10, "the primary's writes")
        self.replica.ask("SET", "last", 1, "PX", 100)
        self.replica.ask("DEBUG", "SET-ACTIVE-EXPIRE", 1)
        wait_until(lambda: self.replica.info("stats")["expired_keys"] != "0", 10, "a key to be freed")
        self.assertEqual((0, 5), (self.replica.ask("EXISTS", "last"), self.replica.ask("DBSIZE")))


if __name__ == "__main__":
    unittest.main()
