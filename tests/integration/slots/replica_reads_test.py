#!/usr/bin/python3
"""While a slot moves key by key, the source's replica redirects the readers of moved keys, and stops when the migration ends."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import reference_binary, wait_until  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.releases import PREVIOUS  # noqa: E402
from testbed.replication import wait_caught_up  # noqa: E402
from testbed.slots import slot_of  # noqa: E402
from testbed.sync import SyncTest, pause, resume, wait_reply  # noqa: E402

SLOT = slot_of("u")
NIL = b"$-1\r\n"


class ReplicaReads(SyncTest):
    def open_slot(self, source=None, replica=None, target=None, sync_replication=None):
        """Moves one of the slot's three keys. The first arguments are binaries."""
        self.launch([source, replica, target], sync_replication=sync_replication, cluster_failback=None, appendonly="yes")
        self.form()
        [self.target] = self.voters
        self.ask = f"-ASK {SLOT} {self.target.address}\r\n".encode()
        wait_reply(self.primary, "MSET {u}moved 1 {u}stays 2", b"+OK")
        self.primary.ask("RPUSH", "{u}list", "moved")
        self.target.ask("CLUSTER", "SETSLOT", SLOT, "IMPORTING", own_id(self.primary))
        self.primary.ask("CLUSTER", "SETSLOT", SLOT, "MIGRATING", own_id(self.target))
        self.migrate("{u}moved")

    def migrate(self, *keys):
        self.primary.ask("MIGRATE", self.target.host, self.target.port, "", 0, 60_000, "KEYS", *keys)
        wait_caught_up(self.primary, self.replica)

    def read(self, *commands):
        """Returns the replica's reply to the last command."""
        with self.replica.connect() as client:
            client.ask("READONLY")
            return [client.request(*command.split()) for command in commands][-1]

    def wait_read(self, reply):
        wait_until(lambda: self.read("GET {u}moved") == reply, 30, f"{reply} from the replica")

    def check_redirections(self):
        self.wait_read(self.ask)
        self.assertEqual(b"$1\r\n2\r\n", self.read("GET {u}stays"))
        self.assertEqual(self.ask, self.read("MULTI", "GET {u}moved"))
        self.assertRegex(self.read("MGET {u}moved {u}stays"), b"^-TRYAGAIN")
        self.assertRegex(self.read("SORT_RO {u}list BY nosort GET {u}*"), b"^-TRYAGAIN")
        self.assertEqual(NIL, self.read("GET other-slot"))
        for commands in (["SET {u}moved 1"], ["READWRITE", "GET {u}moved"]):
            self.assertEqual(f"-MOVED {SLOT} {self.primary.address}\r\n".encode(), self.read(*commands))

    def finish(self):
        self.migrate("{u}stays", "{u}list")
        for server in (self.target, self.primary):
            server.ask("CLUSTER", "SETSLOT", SLOT, "NODE", own_id(self.target))
        self.wait_read(self.ask.replace(b"ASK", b"MOVED"))

    def test_a_synchronous_replica_redirects_until_the_slot_has_moved(self):
        self.open_slot(sync_replication="yes")
        self.check_redirections()
        self.finish()

    def test_the_target_may_run_redis(self):
        self.open_slot(target=reference_binary())
        self.check_redirections()
        self.finish()

    def test_a_redis_replica_keeps_its_link(self):
        self.open_slot(replica=reference_binary())
        self.assertEqual(NIL, self.read("GET {u}moved"))
        self.finish()
        self.assertEqual("1", self.primary.info()["sync_full"])

    def test_the_replica_of_a_redis_source_does_not_know_of_the_migration(self):
        self.open_slot(source=reference_binary())
        self.assertEqual(NIL, self.read("GET {u}moved"))
        self.finish()

    @unittest.skipUnless(PREVIOUS, "SKEIN_PREVIOUS is not set")
    def test_the_source_may_run_an_earlier_release(self):
        self.open_slot(source=PREVIOUS)
        self.check_redirections()
        self.finish()

    def test_the_replica_follows_restarts_failovers_and_a_cancellation_that_it_has_missed(self):
        self.open_slot()
        self.replica.terminate()
        self.replica.start()
        self.wait_read(self.ask)
        wait_caught_up(self.primary, self.replica)
        self.fail_over()
        self.wait_read(self.ask)
        pause(self.replica)
        self.primary.ask("CLIENT", "KILL", "TYPE", "replica")
        self.primary.ask("CLUSTER", "SETSLOT", SLOT, "STABLE")
        resume(self.replica)
        self.wait_read(NIL)


if __name__ == "__main__":
    unittest.main()
