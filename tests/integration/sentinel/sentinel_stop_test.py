#!/usr/bin/python3
"""A primary under Sentinels is stopped in order, and servers that do not take all that a Sentinel sends."""

import concurrent.futures
import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from sentinel_test import OURS, STOCK, Watched  # noqa: E402
from testbed import request_bytes, wait_until  # noqa: E402

# No Sentinel finds the primary down by its silence within a test.
NEVER_DOWN = "sentinel down-after-milliseconds shop 600000\nsentinel failover-timeout shop 60000\n"


class Stopped(Watched):
    options = {"repl_diskless_sync_delay": 0}
    after = NEVER_DOWN

    def setUp(self):
        super().setUp()
        others = str(len(self.sentinels) - 1)
        wait_until(lambda: self.all_say(num_slaves="2", num_other_sentinels=others), 30, "the sentinels to know everybody")

    def roles(self):
        return sorted(self.replication(replica)["role"] for replica in self.replicas if replica.running())


class HandsOver(Stopped):
    def test_a_replica_has_its_place_and_all_it_has_acknowledged(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            counted = pool.submit(self.count)
            wait_until(lambda: int(self.primary.ask("GET", "count") or 0) > 100, 10, "somebody who counts")
            self.assertEqual(0, self.primary.terminate(), self.primary.log())
            self.assertIn("as the new primary", self.primary.log())
            self.assertEqual(["master", "slave"], self.roles())
            heir = self.heir()
            self.assertEqual(str(counted.result(10)).encode(), self.again(lambda: heir.ask("GET", "count")))
        wait_until(lambda: self.all_say(port=str(heir.port), config_epoch="1"), 30, "the sentinels to name the heir")

    def test_started_again_at_once_it_takes_no_write_that_would_be_lost(self):
        self.assertEqual(0, self.primary.terminate())
        with self.primary.start().connect() as client:
            self.assertTrue(client.request("SET", "key", "lost").startswith(b"-READONLY"))
        self.assertIn("master_resigned_seconds_left", self.replication(self.primary))
        wait_until(lambda: self.replication(self.primary)["role"] == "slave", 30, "the sentinels to make it a replica")
        wait_until(lambda: not list(self.primary.folder.glob(".resigned-*")), 5, "its note to go")

    def test_a_replica_that_was_cut_off_is_not_promoted(self):
        stale = self.replicas[0]
        stale.ask("CONFIG", "SET", "replica-priority", 1, "masterauth", "wrong", "masteruser", "nobody")
        stale.ask("CLIENT", "KILL", "TYPE", "master")
        self.primary.ask("SET", "key", "last")
        self.assertEqual(0, self.primary.terminate())
        self.assertIn(f"{stale.port}, which has not caught up", self.primary.log())
        self.assertEqual(["slave", "slave"], self.roles())
        for sentinel in self.sentinels:
            wait_until(lambda: "announced that it is shutting down" not in sentinel.log() or "-sdown master" in sentinel.log(), 1, "no haste")
        self.assertEqual(b"OK", self.primary.start().ask("SET", "key", "as before"))


class UnderOurs(HandsOver, unittest.TestCase):
    sentinels_of = [OURS] * 3

    def test_a_replica_that_hangs_and_a_sentinel_that_hangs_do_not_prevent_it(self):
        hung, heir = self.replicas
        hung.signal(signal.SIGSTOP)
        self.sentinels[0].signal(signal.SIGSTOP)
        self.primary.ask("SET", "key", "last")
        self.assertEqual(0, self.primary.terminate(30))
        wait_until(lambda: self.replication(heir)["role"] == "master", 30, "the heir")
        self.assertEqual(b"last", self.again(lambda: heir.ask("GET", "key")))

    def test_a_minority_of_sentinels_is_not_asked(self):
        for sentinel in self.sentinels[1:]:
            sentinel.kill()
        self.sentinels[0].ask("SENTINEL", "SET", "shop", "down-after-milliseconds", 3000)
        wait_until(lambda: self.sentinels[0].log().count("+sdown sentinel") == 2, 20, "the others to be down")
        self.assertEqual(0, self.primary.terminate())
        self.assertIn("NOQUORUM", self.primary.log())
        self.assertEqual(["slave", "slave"], self.roles())

    def test_it_may_be_switched_off(self):
        self.primary.ask("CONFIG", "SET", "sentinel-handover-on-shutdown", "no")
        self.assertEqual(0, self.primary.terminate())
        self.assertEqual(["slave", "slave"], self.roles())

    def test_nor_is_one_promoted_that_was_cut_off_and_is_not_listed(self):
        self.replicas[0].ask("CONFIG", "SET", "replica-announced", "no", "masterauth", "wrong", "masteruser", "nobody")
        self.replicas[0].ask("CLIENT", "KILL", "TYPE", "master")
        wait_until(lambda: all(len(each.ask("SENTINEL", "REPLICAS", "shop")) == 1 for each in self.sentinels), 20, "it to hide")
        self.assertEqual(0, self.primary.terminate())
        self.assertIn("replica-announced no", self.primary.log())

    def spoil_the_disk(self):
        (self.primary.folder / "dump.rdb").mkdir()
        self.addCleanup((self.primary.folder / "dump.rdb").rmdir)
        self.primary.ask("CONFIG", "SET", "save", "3600 1")
        self.primary.ask("SET", "key", "last")

    def test_a_primary_that_cannot_save_ends_once_its_heir_has_the_data(self):
        self.spoil_the_disk()
        self.assertEqual(0, self.primary.terminate())
        self.assertEqual(b"last", self.again(lambda: self.heir().ask("GET", "key")))

    def test_one_that_was_to_save_stays_as_a_replica(self):
        self.spoil_the_disk()
        with self.primary.connect() as client:
            client.send(request_bytes("SHUTDOWN", "SAVE"))
            wait_until(lambda: self.replication(self.primary)["role"] == "slave", 20, "the primary to follow")
        self.assertEqual(str(self.heir().port), self.replication(self.primary)["master_port"])

    def test_one_that_stays_the_primary_takes_its_goodbye_back(self):
        self.spoil_the_disk()
        for sentinel in self.sentinels:
            sentinel.ask("SENTINEL", "SET", "shop", "quorum", 4)
        with self.primary.connect() as client:
            self.assertTrue(client.request("SHUTDOWN").startswith(b"-ERR"))
        wait_until(lambda: all("-sdown master" in sentinel.log() for sentinel in self.sentinels), 1, "the sentinels to hear it")
        self.assertEqual(b"OK", self.primary.ask("SET", "key", "on"))

    def test_it_takes_writes_again_when_it_is_told_to_or_its_heir_follows_it(self):
        self.primary.terminate()
        for sentinel in self.sentinels:
            sentinel.kill()
        note, = self.primary.folder.glob(".resigned-*")
        text = note.read_text()
        self.assertIn("kResigned", self.primary.start().ask_text("CLUSTER", "DOCTOR"))
        self.primary.ask("REPLICAOF", "NO", "ONE")
        self.assertEqual(b"OK", self.primary.ask("SET", "key", "taken"))
        self.primary.kill()
        note.write_text(text)
        self.primary.start()
        self.heir().ask("REPLICAOF", "127.0.0.1", self.primary.port)
        wait_until(lambda: not note.exists(), 5, "its note to go")
        self.assertEqual(b"OK", self.primary.ask("SET", "key", "taken"))
        self.primary.kill()
        note.write_text("")
        os.utime(note, (0, 0))
        self.assertEqual(b"OK", self.primary.start().ask("SET", "key", "long after"))


class UnderStockOnes(HandsOver, unittest.TestCase):
    sentinels_of = [STOCK] * 3


class UnderBothKinds(HandsOver, unittest.TestCase):
    sentinels_of = [OURS, STOCK, OURS]


class WithOnePassword(HandsOver, unittest.TestCase):
    sentinels_of = [OURS] * 3
    password = "sesame"
    before = "requirepass sesame\n"
    after = NEVER_DOWN + "sentinel auth-pass shop sesame\n"
    options = Stopped.options | {"password": "sesame"}


class Renamed(Watched):
    """The Sentinel has not been told of it."""

    sentinels_of = [OURS]
    command = None

    def setUp(self):
        self.options = {"repl_diskless_sync_delay": 0, "rename_command": [self.command, "OTHER"]}
        super().setUp()
        self.sentinels[0].ask("SENTINEL", "SET", "shop", "quorum", 1, "down-after-milliseconds", 1000)

    def test_it_fails_over_and_names_the_directive(self):
        sentinel, directive = self.sentinels[0], f"sentinel rename-command shop {self.command} <its name>"
        wait_until(lambda: self.all_say(num_slaves="2"), 30, "the replicas to be known")
        self.primary.kill()
        heir = wait_until(self.heir, 60, "an heir")
        other, = (replica for replica in self.replicas if replica is not heir)
        wait_until(lambda: self.replication(other).get("master_port") == str(heir.port), 60, "the other one to follow")
        self.assertIn(directive, sentinel.log())
        self.assertIn(directive, sentinel.ask_text("SENTINEL", "DOCTOR").split("decisions")[0])
        sentinel.ask("SENTINEL", "SET", "shop", "rename-command", self.command, "OTHER")
        self.assertNotIn("kCommandRefused", sentinel.ask_text("SENTINEL", "DOCTOR"))


class ConfigRenamed(Renamed, unittest.TestCase):
    command = "CONFIG"


class ClientRenamedAtStockServers(Renamed, unittest.TestCase):
    command = "CLIENT"
    servers = STOCK


class ExecRenamed(Renamed, unittest.TestCase):
    command = "EXEC"


if __name__ == "__main__":
    unittest.main()
