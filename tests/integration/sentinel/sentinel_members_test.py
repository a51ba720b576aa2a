#!/usr/bin/python3
"""Which servers a Sentinel treats as replicas: members that restart, but neither unrelated servers nor backups."""

import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from sentinel_test import OURS, STOCK, Watched  # noqa: E402
from testbed import wait_until  # noqa: E402


class OneSentinel(Watched):
    sentinels_of = [OURS]
    options = {"repl_diskless_sync_delay": 0}

    def setUp(self):
        super().setUp()
        self.sentinel, = self.sentinels
        self.sentinel.ask("SENTINEL", "SET", "shop", "quorum", 1)
        self.sentinel.ask("SENTINEL", "DEBUG", "info-period", 500, "publish-period", 500)
        self.primary.ask("SET", "ours", "1")
        for replica in self.replicas:
            self.wait_member(replica)

    def listed(self):
        """The fields of SENTINEL REPLICAS, by port."""
        rows = ([text.decode() for _, text in row] for _, row in self.sentinel.ask("SENTINEL", "REPLICAS", "shop"))
        return {int(fields["port"]): fields for fields in (dict(zip(row[::2], row[1::2])) for row in rows)}

    def wait_member(self, server):
        expected = {"runid": self.again(server.info)["run_id"], "flags": "slave", "master-link-status": "ok"}
        wait_until(lambda: expected.items() <= self.listed().get(server.port, {}).items(), 30, "a healthy replica")
        wait_until(lambda: self.again(lambda: server.ask("GET", "ours")), 10, "the primary's data")


class Members(OneSentinel, unittest.TestCase):
    def test_an_unrelated_server_keeps_its_data_until_the_operator_adds_it(self):
        moved, other = self.replicas
        moved.kill()
        self.wait_member(self.launch(replicaof=f"127.0.0.1 {self.primary.port}", replica_priority=0))
        unrelated = self.launch(**self.options)
        unrelated.ask("SET", "theirs", "precious")
        unrelated.ask("CONFIG", "SET", "port", moved.port)
        unrelated.port = moved.port
        wait_until(lambda: "kUnrelatedServer" in self.sentinel.ask_text("SENTINEL", "DOCTOR"), 10, "the finding")
        self.assertEqual("1", self.sentinel.info()["sentinel_unrelated_servers"])
        self.assertIn("unknown replication ID", self.sentinel.log())
        self.primary.kill()
        wait_until(lambda: self.all_say(port=str(other.port)), 30, "the failover")
        self.sentinel.terminate()
        self.sentinel.start()
        wait_until(lambda: "sentinel_unrelated_servers" in self.sentinel.info(), 10, "the finding after a restart")
        wait_until(lambda: "s_down" in self.listed()[unrelated.port]["flags"], 10, "clients to be kept away")
        self.assertEqual(("master", b"precious"), (unrelated.info()["role"], unrelated.ask("GET", "theirs")))
        unrelated.ask("REPLICAOF", "127.0.0.1", other.port)
        self.wait_member(unrelated)
        self.assertNotIn("sentinel_unrelated_servers", self.sentinel.info())

    def test_members_that_restart_as_primaries_are_reconfigured(self):
        replica = self.replicas[0]
        del replica.options["replicaof"]
        for server in (replica, self.primary):
            server.wait_rewritten()
            server.ask("SAVE")
            server.kill()
            wait_until(lambda server=server: self.sentinel.primary()[1] != server.port, 30, "another primary")
            self.wait_member(server.start())


class MembersWithAof(Members):
    options = Members.options | {"appendonly": "yes"}


class StockMembersWithAof(MembersWithAof):
    servers = STOCK


class Backups(OneSentinel, unittest.TestCase):
    def test_a_backup_is_not_a_replica(self):
        self.primary.ask("CONFIG", "SET", "repl-diskless-sync-delay", 600)
        backup = subprocess.Popen(["redis-cli", "-p", str(self.primary.port), "--rdb", self.primary.folder / "backup"],
                                  stderr=subprocess.DEVNULL)
        self.addCleanup(backup.wait)
        self.addCleanup(backup.kill)
        wait_until(lambda: ",port=0," in str(self.sentinel.ask("SENTINEL", "INFO-CACHE", "shop")), 20, "the Sentinel to see it")
        self.assertEqual({replica.port for replica in self.replicas}, set(self.listed()))

    def test_a_backup_that_an_older_version_recorded_is_forgotten(self):
        line = "sentinel known-replica shop 127.0.0.1 0\n"
        self.sentinel.terminate()
        self.sentinel.file.write_text(self.sentinel.file.read_text() + line)
        self.sentinel.start().ask("SENTINEL", "FLUSHCONFIG")
        self.assertNotIn(0, self.listed())
        self.assertNotIn(line, self.sentinel.file.read_text())


if __name__ == "__main__":
    unittest.main()
