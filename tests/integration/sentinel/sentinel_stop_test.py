#!/usr/bin/python3
"""Tests graceful shutdown of a primary that Sentinels monitor, and servers on which commands that Sentinel uses are renamed."""

import concurrent.futures
import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from sentinel_test import OURS, STOCK, Watched  # noqa: E402
from testbed import deep, request_bytes, wait_until  # noqa: E402

# These timeouts are so long that no Sentinel marks the primary as down for missed PINGs during a test.
NEVER_DOWN = "sentinel down-after-milliseconds shop 600000\nsentinel failover-timeout shop 60000\n"


class Stopped(Watched):
    options = {"repl_diskless_sync_delay": 0}
    after = NEVER_DOWN

    def setUp(self):
        super().setUp()
        others = str(len(self.sentinels) - 1)
        wait_until(lambda: self.all_say(num_slaves="2", num_other_sentinels=others), 30, "the Sentinels to discover all instances")

    def roles(self):
        return sorted(self.replication(replica)["role"] for replica in self.replicas if replica.running())


class HandsOver(Stopped):
    def test_replica_is_promoted_with_all_acknowledged_writes(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            counted = pool.submit(self.count)
            wait_until(lambda: int(self.primary.ask("GET", "count") or 0) > 100, 10, "the INCR client to make progress")
            self.assertEqual(0, self.primary.terminate(), self.primary.log())
            self.assertIn("as the new primary", self.primary.log())
            self.assertEqual(["master", "slave"], self.roles())
            promoted = self.heir()
            self.assertEqual(str(counted.result(10)).encode(), self.again(lambda: promoted.ask("GET", "count")))
        wait_until(lambda: self.all_say(port=str(promoted.port)), 30, "the Sentinels to report the new primary")
        # The epoch need not be 1, because a leader skips some if another Sentinel has not answered yet.
        self.assertEqual(1, len({sentinel.facts()["config-epoch"] for sentinel in self.sentinels}))
        self.assertEqual(1, sum(sentinel.log().count("+elected-leader") for sentinel in self.sentinels))

    def test_immediately_restarted_old_primary_refuses_writes(self):
        self.assertEqual(0, self.primary.terminate())
        with self.primary.start().connect() as client:
            self.assertTrue(client.request("SET", "key", "lost").startswith(b"-READONLY"))
        self.assertIn("master_resigned_seconds_left", self.replication(self.primary))
        wait_until(lambda: self.replication(self.primary)["role"] == "slave", 30, "the sentinels to make it a replica")
        wait_until(lambda: not list(self.primary.folder.glob(".resigned-*")), 5, "the .resigned file to be deleted")

    def test_disconnected_replica_is_not_promoted(self):
        stale = self.replicas[0]
        stale.ask("CONFIG", "SET", "replica-priority", 1, "masterauth", "wrong", "masteruser", "nobody")
        stale.ask("CLIENT", "KILL", "TYPE", "master")
        self.primary.ask("SET", "key", "last")
        self.assertEqual(0, self.primary.terminate())
        self.assertIn(f"{stale.port}, which has not caught up", self.primary.log())
        self.assertEqual(["slave", "slave"], self.roles())
        for sentinel in self.sentinels:
            wait_until(lambda: "announced that it is shutting down" not in sentinel.log() or "-sdown master" in sentinel.log(), 1,
                       "the Sentinel not to treat the primary as down")
        self.assertEqual(b"OK", self.primary.start().ask("SET", "key", "as before"))


class UnderSkeinSentinels(HandsOver, unittest.TestCase):
    sentinels_of = [OURS] * 3

    def test_handover_succeeds_despite_a_hung_replica_and_a_hung_sentinel(self):
        hung, promoted = self.replicas
        hung.signal(signal.SIGSTOP)
        self.sentinels[0].signal(signal.SIGSTOP)
        self.primary.ask("SET", "key", "last")
        self.assertEqual(0, self.primary.terminate(30))
        wait_until(lambda: self.replication(promoted)["role"] == "master", 30, "the new primary")
        self.assertEqual(b"last", self.again(lambda: promoted.ask("GET", "key")))

    def test_no_handover_without_a_sentinel_quorum(self):
        for sentinel in self.sentinels[1:]:
            sentinel.kill()
        self.sentinels[0].ask("SENTINEL", "SET", "shop", "down-after-milliseconds", 3000)
        wait_until(lambda: self.sentinels[0].log().count("+sdown sentinel") == 2, 20, "the other Sentinels to be marked as down")
        self.assertEqual(0, self.primary.terminate())
        self.assertIn("NOQUORUM", self.primary.log())
        self.assertEqual(["slave", "slave"], self.roles())

    def test_handover_can_be_disabled(self):
        self.primary.ask("CONFIG", "SET", "sentinel-handover-on-shutdown", "no")
        self.assertEqual(0, self.primary.terminate())
        self.assertEqual(["slave", "slave"], self.roles())

    def test_disconnected_unannounced_replica_prevents_the_handover(self):
        self.replicas[0].ask("CONFIG", "SET", "replica-announced", "no", "masterauth", "wrong", "masteruser", "nobody")
        self.replicas[0].ask("CLIENT", "KILL", "TYPE", "master")
        wait_until(lambda: all(len(each.ask("SENTINEL", "REPLICAS", "shop")) == 1 for each in self.sentinels), 20,
                   "the Sentinels to stop listing the replica")
        self.assertEqual(0, self.primary.terminate())
        self.assertIn("replica-announced no", self.primary.log())

    def make_saves_fail(self):
        (self.primary.folder / "dump.rdb").mkdir()
        self.addCleanup((self.primary.folder / "dump.rdb").rmdir)
        self.primary.ask("CONFIG", "SET", "save", "3600 1")
        self.primary.ask("SET", "key", "last")

    def test_primary_that_cannot_save_exits_once_the_new_primary_has_the_data(self):
        self.make_saves_fail()
        self.assertEqual(0, self.primary.terminate())
        self.assertEqual(b"last", self.again(lambda: self.heir().ask("GET", "key")))

    def test_failed_shutdown_save_leaves_the_old_primary_running_as_a_replica(self):
        self.make_saves_fail()
        with self.primary.connect() as client:
            client.send(request_bytes("SHUTDOWN", "SAVE"))
            wait_until(lambda: self.replication(self.primary)["role"] == "slave", 20, "the primary to become a replica")
        self.assertEqual(str(self.heir().port), self.replication(self.primary)["master_port"])

    def test_failed_shutdown_without_handover_withdraws_the_shutdown_announcement(self):
        self.make_saves_fail()
        for sentinel in self.sentinels:
            sentinel.ask("SENTINEL", "SET", "shop", "quorum", 4)
        with self.primary.connect() as client:
            self.assertTrue(client.request("SHUTDOWN").startswith(b"-ERR"))
        wait_until(lambda: all("-sdown master" in sentinel.log() for sentinel in self.sentinels), 1, "the Sentinels to clear SDOWN")
        self.assertEqual(b"OK", self.primary.ask("SET", "key", "on"))

    def test_resigned_primary_accepts_writes_after_replicaof_no_one_failback_or_timeout(self):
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
        wait_until(lambda: not note.exists(), 5, "the .resigned file to be deleted")
        self.assertEqual(b"OK", self.primary.ask("SET", "key", "taken"))
        self.primary.kill()
        note.write_text("")
        os.utime(note, (0, 0))
        self.assertEqual(b"OK", self.primary.start().ask("SET", "key", "long after"))


class UnderRedisSentinels(HandsOver, unittest.TestCase):
    sentinels_of = [STOCK] * 3


@deep
class UnderMixedSentinels(HandsOver, unittest.TestCase):
    sentinels_of = [OURS, STOCK, OURS]


class WithOnePassword(HandsOver, unittest.TestCase):
    sentinels_of = [OURS] * 3
    password = "sesame"
    before = "requirepass sesame\n"
    after = NEVER_DOWN + "sentinel auth-pass shop sesame\n"
    options = Stopped.options | {"password": "sesame"}


class Renamed(Watched):
    """A command is renamed on the servers, but the Sentinel has no matching rename-command directive."""

    sentinels_of = [OURS]
    command = None

    def setUp(self):
        self.options = {"repl_diskless_sync_delay": 0, "rename_command": [self.command, "OTHER"]}
        super().setUp()
        self.sentinels[0].ask("SENTINEL", "SET", "shop", "quorum", 1, "down-after-milliseconds", 1000)

    def test_sentinel_fails_over_and_suggests_rename_command(self):
        sentinel, directive = self.sentinels[0], f"sentinel rename-command shop {self.command} <its name>"
        wait_until(lambda: self.all_say(num_slaves="2"), 30, "the replicas to be known")
        self.primary.kill()
        promoted = wait_until(self.heir, 60, "a new primary")
        other, = (replica for replica in self.replicas if replica is not promoted)
        wait_until(lambda: self.replication(other).get("master_port") == str(promoted.port), 60, "the other replica to be reconfigured")
        self.assertIn(directive, sentinel.log())
        self.assertIn(directive, sentinel.ask_text("SENTINEL", "DOCTOR").split("decisions")[0])
        sentinel.ask("SENTINEL", "SET", "shop", "rename-command", self.command, "OTHER")
        self.assertNotIn("kCommandRefused", sentinel.ask_text("SENTINEL", "DOCTOR"))


class ConfigRenamed(Renamed, unittest.TestCase):
    command = "CONFIG"


class ClientRenamedOnRedisServers(Renamed, unittest.TestCase):
    command = "CLIENT"
    servers = STOCK


class ExecRenamed(Renamed, unittest.TestCase):
    command = "EXEC"


if __name__ == "__main__":
    unittest.main()
