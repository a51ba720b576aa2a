#!/usr/bin/python3
"""The settings record on real servers: its file, lost quorums, TLS, and nodes that join or do not take part."""

import os
import shutil
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, wait_until  # noqa: E402
from testbed.clusters import Cluster, nodes, own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.ports import free_port  # noqa: E402
from testbed.shared_settings import BUS_SECRET, SHARING, SharingTest, accepts, apply, sharing_cluster, wait_enabled  # noqa: E402
from testbed.sync import request, wait_info  # noqa: E402
from testbed.tls import usual  # noqa: E402
from testbed.waiting import patience  # noqa: E402

FILE = "nodes.conf.settings"
ADD_USER = ("ACL", "SETUSER", "app", "on", ">app-password")


def wait_finding(server, name, text=""):
    return wait_until(lambda: (found := findings(server).get(name)) and text in found["text"] and found, what=name)


class OneNode(SharingTest):
    def setUp(self):
        self.server = self.enterContext(Server(cluster_enabled="yes", enable_protected_configs="yes", **SHARING))
        self.servers = [self.server]
        self.file = self.server.folder / FILE
        self.assertFalse(self.file.exists())
        self.change(*ADD_USER)

    def test_a_corrupt_or_missing_file_stops_the_start(self):
        self.assertEqual(0o600, self.file.stat().st_mode & 0o777)
        self.server.kill()
        good = self.file.read_bytes()
        for content, reason in (good.replace(b"app", b"apq"), "corrupt"), (b"", "corrupt"), (None, "missing"):
            self.file.unlink()
            if content is not None:
                self.file.write_bytes(content)
            ended = subprocess.run(self.server.command_line(), capture_output=True, text=True, timeout=patience(15))
            self.assertEqual(1, ended.returncode)
            self.assertRegex(ended.stdout, f"{FILE}: the file is {reason}.*Copy that file from another node")

        self.server.options["cluster-settings"] = "no"
        self.assertIn("Ignoring the cluster-wide settings", self.server.start().log())
        self.server.ask("CONFIG", "SET", "cluster-settings", "yes")
        self.change(*ADD_USER)
        self.change("CONFIG", "SET", "timeout", 100)

    def test_the_file_follows_the_directory(self):
        moved = self.server.folder / "moved"
        moved.mkdir()
        self.server.ask("CONFIG", "SET", "dir", str(moved))
        self.assertTrue((moved / FILE).exists())
        self.change("ACL", "SETUSER", "app", ">second")
        for folder in self.server.folder, moved:
            self.server.kill()
            self.server.options["dir"] = folder
            self.assertTrue(accepts(self.server.start(), "app", "second"))

    def test_only_a_hard_reset_ends_the_votes(self):
        self.server.ask("CLUSTER", "RESET", "SOFT")
        self.assertTrue(self.file.exists())
        self.server.ask("CLUSTER", "RESET", "HARD")
        self.assertFalse(self.file.exists())
        wait_info(self.server, cluster_settings_version=0)
        self.server.kill()
        self.assertFalse(accepts(self.server.start(), "app", "app-password"))


class ThreeNodes(SharingTest):
    def setUp(self):
        self.cluster = self.enterContext(sharing_cluster())
        self.servers = self.cluster.servers
        self.change(*ADD_USER)

    def test_a_copied_file_a_lost_quorum_and_a_takeover(self):
        first, second, third = self.servers
        third.kill()
        self.assertIn(third.address, self.change("ACL", "DELUSER", "app"))
        wait_finding(first, "kSettingsBehind", third.address)
        shutil.copy(first.folder / FILE, third.folder)
        self.assertFalse(accepts(third.start(), "app", "app-password"))

        second.kill()
        third.kill()
        self.assert_refused(f"NOQUORUM.*{second.address}", *ADD_USER)
        self.assertIn("TAKEOVER", wait_finding(first, "kSettingsNoQuorum", second.address)["cure"])
        first.ask("CLUSTER", "SETTINGS", "TAKEOVER")
        self.assertEqual(1, first.log().count('): CLUSTER SETTINGS "TAKEOVER"'))
        self.change("ACL", "SETUSER", "later", "on", ">password")
        for server in second, third:
            wait_info(server.start(), cluster_settings_version=4)
            self.assertTrue(accepts(server, "later", "password"))
            self.assertFalse(accepts(server, "app", "app-password"))
        wait_until(lambda: not any(name.startswith("kSettings") for name in findings(first)))

    def test_a_new_node_gets_no_data_before_the_record(self):
        first = self.servers[0]
        self.cluster.options |= {"cluster-seeds": None, "cluster_settings": "no"}
        new = self.cluster.launch().wait_ready()
        new.ask("CLUSTER", "MEET", first.host, first.port)
        for server in first, new:
            self.assertEqual("critical", wait_finding(server, "kSettingsNotApplied", str(new.port))["severity"])
        self.assertIn(new.address, apply(first, *ADD_USER))
        self.assertFalse((new.folder / FILE).exists())

        (new.folder / FILE).mkdir()  # The node cannot save the record now.
        new.ask("CONFIG", "SET", "cluster-settings", "yes")
        wait_info(new, ready=0, not_ready_reason="settings")
        wait_until(lambda: own_id(first) in nodes(new) and "Cannot save the cluster-wide settings" in new.log())
        self.assert_error(request(new, "CLUSTER", "SETSLOT", 0, "IMPORTING", own_id(first)), "TRYAGAIN")
        self.assert_error(request(new, "CLUSTER", "SYNCSLOTS", "ESTABLISH", "SOURCE", own_id(first), "NAME", "a" * 40,
                                  "SLOTSRANGE", 0, 0), "TRYAGAIN")
        new.ask("CLUSTER", "REPLICATE", own_id(first))
        wait_until(lambda: "slave" in nodes(first)[own_id(new)]["flags"])
        self.assertEqual("0", first.info()["sync_full"])
        (new.folder / FILE).rmdir()
        wait_info(new, ready=1, master_link_status="up")
        self.assertTrue(accepts(new, "app", "app-password"))


class AtRuntime(SharingTest):
    def test_the_first_change_can_follow_the_secret_at_once(self):
        cluster = self.enterContext(Cluster(count=2, cluster_secret_mode="accept"))
        first, second = self.servers = cluster.servers
        second.ask("CLUSTER", "MEET", first.host, first.port)
        wait_until(lambda: own_id(second) in nodes(first) and own_id(first) in nodes(second))
        for change in ("cluster-secret", BUS_SECRET), ("cluster-secret-mode", "require"):
            for server in self.servers:
                server.ask("CONFIG", "SET", *change)
        first.ask("CONFIG", "SET", "cluster-settings", "yes")
        self.assert_refused(f"cluster-settings yes on every node.*{second.address}", *ADD_USER)
        second.ask("CONFIG", "SET", "cluster-settings", "yes")
        self.change(*ADD_USER)
        self.assertTrue(accepts(second, "app", "app-password"))


class WithTls(SharingTest):
    def test_a_node_with_tls_sends_the_record_only_over_tls(self):
        self.servers = [self.enterContext(Server(cluster_enabled="yes", **SHARING, **usual().directives)) for _ in range(2)]
        first, new = self.servers
        self.change(*ADD_USER)
        first.ask("CONFIG", "SET", "tls-replication", "yes")
        self.assert_refused("tls-cluster yes", *ADD_USER)
        new.ask("CLUSTER", "MEET", first.host, first.port)
        wait_enabled(self.servers)
        wait_until(lambda: "kSettingsBehind" in new.log())
        self.assertIn("tls-cluster", findings(first)["kSettingsBehind"]["cure"])
        self.assertFalse((new.folder / FILE).exists())
        for server in self.servers:
            server.ask("CONFIG", "SET", "tls-port", free_port((server.host,)), "tls-cluster", "yes")
        wait_info(new, cluster_settings_version=1)
        self.change("ACL", "DELUSER", "app", at=1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
