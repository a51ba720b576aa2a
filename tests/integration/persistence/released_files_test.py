#!/usr/bin/python3
"""The files that each release and preview has written open whole. tests/data/releases/README.md describes them."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from testbed import settle, wait_until  # noqa: E402
from testbed.backups import run_tool  # noqa: E402
from testbed.clusters import info  # noqa: E402
from testbed.namespaces import run_on_hosts  # noqa: E402
from testbed.replication import syncs, wait_caught_up  # noqa: E402
from testbed.stored_files import ARCHIVES, RELEASES, TAR, Deployments, read_data, read_node, read_sentinel, read_settings, read_users  # noqa: E402
from testbed.sync import configure, wait_reply  # noqa: E402


class Files:
    release = None

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-")))
        subprocess.run([*TAR, "-xf", ARCHIVES / f"{self.release}.tar.xz", "-C", self.root], check=True)
        self.expected = json.loads((self.root / "expected.json").read_text())
        self.deployments = Deployments(self.release, self.root)
        self.addCleanup(self.deployments.kill)

    def tearDown(self):
        self.assertEqual([], list(self.root.rglob("*.kept-*")))
        self.assertEqual([], [report for server in self.deployments.servers if (report := server.sanitizers_report())])

    def assert_state(self, expected, found):
        self.assertEqual(expected, json.loads(json.dumps(found)))

    def assert_data(self, expected, server):
        found = read_data(server, self.deployments)
        self.assertGreater(len(expected), 7)
        self.assertEqual([], sorted(key for key in expected | found if expected.get(key) != found.get(key)), "these keys differ")

    def test_configuration_acl_file_and_aof(self):
        expected, server = self.expected["standalone"], self.deployments.standalone()
        if self.deployments.has_aof:
            (server.folder / "dump.rdb").unlink()
        self.assert_data(expected["data"], server.start())
        if self.deployments.since("preview-3"):
            self.assert_state(expected["users"], read_users(server))
        self.assert_state(expected["settings"], read_settings(server))

    def test_rdb(self):
        server = self.deployments.standalone()
        shutil.rmtree(server.folder / "appendonlydir", ignore_errors=True)
        server.options["appendonly"] = "no"
        self.assert_data(self.expected["standalone"]["data"], server.start())
        server.ask("SAVE")

    def test_file_of_a_full_sync_and_its_save_record(self):
        server = self.deployments.cache()
        if self.deployments.since("0.4.0"):
            os.removexattr(server.folder, "user.skein.dump.rdb")  # This marker names an inode, so it would show that the file is a copy.
        self.assert_data(self.expected["standalone"]["synced"], server.start())
        if self.deployments.since("0.4.0"):
            self.assertEqual("1", server.info().get("dataset_outdated"))

    def test_cluster_after_a_crash(self):
        expected, servers = self.expected["cluster"], self.deployments.cluster()
        # Each node first runs alone, so that no other can supply what its files have lost.
        for server, state in zip(servers, expected["nodes"], strict=True):
            found = read_node(server.start(), self.deployments)
            # A node that is its record's only acceptor needs nobody to choose the next record.
            if state["record"] and server.info()["sync_acceptors"] == "1" and found["record"] == str(int(state["record"]) + 1):
                found["record"] = state["record"]
            self.assert_state(state, found)
            server.kill()
        self.setUp()
        servers = replica, primary, *voters = self.deployments.cluster()
        for server in primary, *voters:
            server.start()
        if self.deployments.since("0.2.0"):  # Without its seal, the primary would wait for the replica.
            configure([primary], "cluster-node-timeout", 1000)
            wait_reply(primary, "DEL {a}absent", b":0")
            configure([primary], "cluster-node-timeout", 600_000)
        replica.start()
        settle(servers)
        [primary] = [server for server in servers[:2] if server.info()["role"] == "master"]
        wait_reply(primary, "DEL {a}absent", b":0")
        self.assert_data(expected["data"], primary)
        if "users" in expected:
            self.assert_state(expected["users"], read_users(primary))
        if self.deployments.since("0.3.0"):
            for server in servers[:2]:
                server.ask("CONFIG", "SET", "rdbcompression", "no")
                server.ask("SAVE")
                self.assertTrue(expected["earlier_id"].encode() in (server.folder / "dump.rdb").read_bytes(), "the ancestry is lost")


class AofsAndSentinels:
    def test_sentinel(self):
        self.assert_state(self.expected["sentinel"], read_sentinel(self.deployments.sentinel().start()))

    def test_aof_of_commands_after_a_crash(self):
        self.assert_data(self.expected["aof_of_commands"]["data"], self.deployments.aof_of_commands().start())


class Backups:
    def test_backup(self):
        server = self.deployments.lone_node("target").start()
        server.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        wait_until(lambda: info(server)["cluster_state"] == "ok")
        run_tool("--restore", server.address, self.root / "backup")
        self.assert_data(self.expected["backup"]["data"], server)


class Groups:
    def test_group_after_a_clean_stop(self):
        expected, servers = self.expected["group"], self.deployments.group()
        primary, replica = servers[expected["primary"]], servers[1 - expected["primary"]]
        self.assert_state(expected["node"], read_node(primary.start(), self.deployments))
        for server in servers[2], replica:
            server.start()
        settle(servers)
        wait_caught_up(primary, replica)
        for server in primary, replica:
            wait_reply(server, "EXISTS missed", b":1")
            self.assert_data(expected["data"], server)
        self.assert_state(expected["users"], read_users(primary))
        if self.deployments.since("0.4.0"):  # The write that the replica has missed is in the saved backlog.
            self.assertEqual(0, syncs(primary)[0])


def main(namespaces):
    if not namespaces:
        return 0
    for release in RELEASES:
        firsts = {Files: "preview-1", AofsAndSentinels: "preview-2", Backups: "0.1.0", Groups: "0.2.0"}
        parts = [part for part, first in firsts.items() if Deployments(release, None).since(first)]
        name = "From_" + release.replace(".", "_").replace("-", "_")
        globals()[name] = type(name, (*parts, unittest.TestCase), {"release": release})
    return int(not unittest.main(exit=False).result.wasSuccessful())


if __name__ == "__main__":
    sys.exit(run_on_hosts(0, main))
