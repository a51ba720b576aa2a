#!/usr/bin/python3
"""Shared settings across restarts, reloads, failovers and new nodes, in clusters and groups."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import wait_until  # noqa: E402
from testbed.checksums import crc64  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.resp import texts  # noqa: E402
from testbed.shared_settings import (SHARING, SharingTest, accepts, apply, as_map, library, listing, setting, sharing_cluster,  # noqa: E402
                                     wait_enabled, wait_function)
from testbed.sync import pause, request, resume, wait_info, wait_log  # noqa: E402


class InCluster(SharingTest):
    def setUp(self):
        self.cluster = self.enterContext(sharing_cluster(password="first"))
        self.servers = self.cluster.servers
        self.a, self.b, self.c = self.servers

    def restart_with_file(self, server, text):
        file = server.folder / "skein.conf"
        file.write_text(text)
        server.kill()
        server.arguments = [str(file)]
        server.start()
        return file

    def test_a_lone_node_restarts_with_the_shared_values_and_its_aof(self):
        self.change("CONFIG", "SET", "appendonly", "yes", "appendfsync", "always", "timeout", 900, "save", "900 1", "repl-backlog-size", "2mb")
        self.change("ACL", "SETUSER", "app", "on", ">shared")
        self.change("ACL", "DELUSER", "gone")
        self.c.wait_rewritten()
        self.change("FUNCTION", "LOAD", library("lib", 1))
        wait_function([self.c], "lib", 1)
        next(key for key in range(100) if request(self.c, "SET", key, 1) == b"+OK\r\n")
        for server in self.servers:
            server.kill()
        text = "timeout 5\nuser app on >file\nuser gone on >file\nuser own on >file\n"
        file = self.c.folder / "skein.conf"
        file.write_text(text)
        file.chmod(0o444)
        self.c.arguments = [str(file)]
        self.c.start()
        self.assertEqual(["900", "900 1"], [setting(self.c, name) for name in ("timeout", "save")])
        self.assertEqual((1, "1", "2097152"), (self.c.ask("DBSIZE"), self.c.info()["aof_enabled"], self.c.info()["repl_backlog_size"]))
        self.assertIn(b"lib", request(self.c, "FUNCTION", "LIST"))
        self.assertEqual([False, False, True], [accepts(self.c, user, "file") for user in ("app", "gone", "own")])
        self.assertTrue(accepts(self.c, "app", "shared"))
        self.assertRegex(self.c.log(), 'overrides the configuration for .*"timeout", "user:app", "user:gone"')
        self.assertEqual(text, file.read_text())

        # These are the steps before a downgrade.
        file.chmod(0o644)
        self.c.ask("CONFIG", "REWRITE")
        self.c.options["cluster-settings"] = None
        self.restart_with_file(self.c, file.read_text().replace("cluster-settings yes", ""))
        self.assertEqual(("900", True, False), (setting(self.c, "timeout"), accepts(self.c, "app", "shared"), accepts(self.c, "gone", "file")))

    def test_a_node_starts_with_entries_that_it_cannot_apply_and_passes_them_on(self):
        (self.c.folder / "appendonlydir").write_text("not a directory")
        self.change("ACL", "SETUSER", "app", "on", ">shared", "+getdel")
        self.change("CONFIG", "SET", "timeout", 900, "hz", 20, "appendonly", "yes")
        self.c.kill()
        # The edits imitate a later release's directive and command.
        file = self.c.folder / "nodes.conf.settings"
        body = file.read_bytes()[:-8].replace(b"timeout", b"timenew").replace(b"+getdel", b"+getnew")
        file.write_bytes(body + crc64(body).to_bytes(8, "little"))
        self.restart_with_file(self.c, "user app on >shared\n")
        self.assertEqual(["appendonly", "timenew", "user:app"], listing(self.c)["nodes"][self.c.address]["failed"])
        self.assertEqual(("20", False), (setting(self.c, "hz"), accepts(self.c, "app", "shared")))
        self.assert_error(request(self.c, "CLUSTER", "APPLY", "ACL", "SETUSER", "app", "on"), "cannot parse")
        self.change("ACL", "SETUSER", "app", "reset", "on", ">again", at=2)
        self.assertTrue(accepts(self.c, "app", "again"))
        self.assertIn("timenew", listing(self.a)["names"])

    def test_reloads_skip_shared_names(self):
        self.change("CONFIG", "SET", "timeout", 900)
        for user in ("app", "unlisted"):
            self.change("ACL", "SETUSER", user, "on", ">shared")
        self.change("ACL", "DELUSER", "gone")
        users = self.c.folder / "users.acl"
        users.write_text("user app on >file\n")
        file = self.restart_with_file(self.c, "aclfile users.acl\n")
        file.write_text("aclfile users.acl\ntimeout 500\nhz 20\n")
        users.write_text("user app on >edited\nuser gone on >edited\nuser own on >edited\n")

        def check_users():
            self.assertEqual([False, False, True], [accepts(self.c, user, "edited") for user in ("app", "gone", "own")])
            self.assertTrue(accepts(self.c, "app", "shared") and accepts(self.c, "unlisted", "shared"))

        report = as_map(texts(self.c.ask("CONFIG", "RELOAD")))
        self.assertEqual((["hz", "user own"], ["timeout", "user app", "user gone"]), (report["applied"], report["kept"]))
        check_users()
        self.c.ask("ACL", "LOAD")
        check_users()
        self.assertRegex(self.c.log(), 'ACL LOAD skipped .*"app", "gone"')
        file.write_text(file.read_text() + "cluster-settings-ignore timeout\n")
        self.c.ask("CONFIG", "RELOAD")
        self.assertEqual("500", setting(self.c, "timeout"))

        self.release("user:app", "user:unlisted")
        self.c.ask("CONFIG", "RELOAD")
        check_users()
        self.restart_with_file(self.c, file.read_text())
        self.assertEqual([True, False], [accepts(self.c, user, "edited") for user in ("app", "gone")])

    def test_a_node_that_catches_up_disconnects_revoked_users(self):
        for user in ("rotated", "disabled", "extended"):
            self.change("ACL", "SETUSER", user, "on", ">old", "+ping")
        self.c.kill()
        for words in (("rotated", "<old", ">new"), ("disabled", "off"), ("extended", ">new")):
            self.assertIn(self.c.address, self.change("ACL", "SETUSER", *words))
        pause(self.a, self.b)
        self.c.start()
        rotated, disabled, extended = (self.log_in(self.c, user, "old") for user in ("rotated", "disabled", "extended"))
        resume(self.a, self.b)
        self.assertEqual(b"", rotated.read_until_closed() + disabled.read_until_closed())
        self.assertEqual(b"PONG", extended.ask("PING"))
        self.assertFalse(accepts(self.c, "rotated", "old"))

        # The same holds for a running node that has missed one change.
        self.wait_current()
        pause(self.c)
        self.assertIn(self.c.address, apply(self.a, "ACL", "SETUSER", "extended", "<old"))
        pause(self.b)  # This node may have had the change for less than the 2 s after which it counts as missed.
        resume(self.c)
        self.assertEqual(b"", extended.read_until_closed())
        resume(self.b)

    def test_a_new_shard_gets_everything(self):
        self.change("CONFIG", "SET", "requirepass", "first", "masterauth", "first", "timeout", 900)
        self.change("ACL", "SETUSER", "app", "on", ">shared")
        self.change("FUNCTION", "LOAD", library("lib", 1))
        for server in self.servers:
            server.ask("FUNCTION", "LOAD", library("unshared", 5))
        self.a.ask("CONFIG", "SET", "cluster-settings-ignore", "library:lib")
        self.change("FUNCTION", "LOAD", "REPLACE", library("lib", 2))
        self.cluster.password = None
        new = self.cluster.launch()
        wait_log(new, "Applying version")  # This disconnects the clients that have not logged in.
        wait_until(lambda: accepts(new, "app", "shared"))
        self.assert_error(request(new, "PING"), "NOAUTH")
        new.password = "first"
        self.assertEqual("900", setting(new, "timeout"))
        self.cluster.wait_agreed()
        wait_function([new], "lib", 2)
        self.wait_current()
        self.assertIn("No problems were found", self.a.ask_text("CLUSTER", "REBALANCE", "DRYRUN"))
        slot = next(first for first, _, owner in texts(self.a.ask("CLUSTER", "SLOTS")) if owner[1] == self.a.port)
        self.a.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", new.ask("CLUSTER", "MYID"))
        wait_until(lambda: any(owner[1] == new.port for _, _, owner in texts(new.ask("CLUSTER", "SLOTS"))))
        wait_function([new], "unshared", 5)
        self.assertEqual((1, 2), (self.a.ask("FCALL_RO", "lib", 0), new.ask("FCALL_RO", "lib", 0)))

    def test_a_lost_password_is_replaced(self):
        self.change("FUNCTION", "LOAD", library("lib", 1))
        apply(self.a, "CONFIG", "SET", "requirepass", "lost", "masterauth", "lost")
        wait_until(lambda: accepts(self.c, "default", "lost"))
        self.restart_with_file(self.c, "cluster-settings-ignore user:default\n")
        wait_function([self.c], "lib", 1)  # The node has restarted without data.
        apply(self.c, "ACL", "SETUSER", "default", ">found")
        self.assertFalse(accepts(self.c, "default", "found"))
        self.c.ask("CONFIG", "SET", "cluster-settings-ignore", "")
        for server in self.servers:
            wait_until(lambda: accepts(server, "default", "found"))
            self.assertEqual((True, False), (accepts(server, "default", "lost"), accepts(server, "default", "first")))
        self.a.password = "found"
        self.assertNotIn("kRequirepassIdle", findings(self.a))


class Recovery(SharingTest):
    def test_reloading_a_library_does_not_discard_the_data_of_a_late_replica(self):
        self.servers = self.enterContext(sharing_cluster(6, 1)).servers
        replica = self.servers[-1]
        primary = next(server for server in self.servers if str(server.port) == replica.info()["master_port"])
        self.change("FUNCTION", "LOAD", library("lib", 1))
        next(key for key in range(100) if request(primary, "SET", key, 1) == b"+OK\r\n")
        wait_until(lambda: replica.ask("DBSIZE") == 1)
        replica.ask("SAVE")
        replica.kill()
        primary.kill()
        primary.start()
        wait_until(lambda: request(primary, "FCALL_RO", "lib", 0) == b":1\r\n", 60, "the primary to serve without its data")
        self.assertEqual(0, primary.ask("DBSIZE"))
        replica.start()
        wait_info(primary, master_link_status="up")
        self.assertEqual(1, primary.ask("DBSIZE"))


class InGroup(SharingTest):
    def test_changes_reach_all_roles_and_survive_a_failover(self):
        group = self.enterContext(Group(data=2, witnesses=1, **SHARING))
        self.servers = witness, primary, replica = group.witnesses[0], group.primary, group.replicas[0]
        wait_enabled(self.servers)
        self.change("ACL", "SETUSER", "app", "on", ">shared")
        self.assertTrue(all(accepts(server, "app", "shared") for server in self.servers))
        self.assert_refused("group-name", "CONFIG", "SET", "sync-replication", "no")
        self.change("FUNCTION", "LOAD", library("lib", 1), at=2)
        wait_function([primary, replica], "lib", 1)
        wait_until(lambda: not any(node["failed"] for node in listing(witness)["nodes"].values()))

        # The paused primary cannot load the next version, so its successor must.
        self.enterContext(primary.connect()).ask("CLIENT", "PAUSE", 600_000, "WRITE")
        self.assertLessEqual({primary.address, replica.address}, set(self.change("FUNCTION", "LOAD", "REPLACE", library("lib", 2))))
        self.assertEqual(1, replica.ask("FCALL_RO", "lib", 0))
        primary.kill()
        self.assertIs(replica, group.wait_healthy())
        wait_function([replica], "lib", 2)
        new = group.add().start()
        group.wait_healthy()
        wait_function([new], "lib", 2)
        self.assertTrue(accepts(new, "app", "shared"))

    def test_the_majority_survives_replacing_nodes_within_the_node_timeout(self):
        group = self.enterContext(Group(**SHARING))
        self.servers = [group.primary, *group.replicas]
        wait_enabled(self.servers)
        self.change("CONFIG", "SET", "timeout", 900)
        for old in self.servers[1:]:
            old.kill()
            new = group.add().start()
            wait_until(lambda: listing(group.primary)["nodes"].get(new.address, {}).get("acceptor"), what="the new node to vote")
        apply(group.primary, "CONFIG", "SET", "timeout", 800)
        wait_until(lambda: setting(new, "timeout") == "800")

    def test_dissolving_requires_the_release_of_users_and_directives(self):
        group = self.enterContext(Group(data=1, **SHARING))
        self.servers = [group.primary]
        self.change("FUNCTION", "LOAD", library("lib", 1))
        for name, words in (("timeout", ("CONFIG", "SET", "timeout", 900)), ("user:gone", ("ACL", "DELUSER", "gone"))):
            self.change(*words)
            self.assert_error(request(group.primary, "CLUSTER", "DISSOLVE"), "CLUSTER SETTINGS RELEASE")
            self.release(name)
        group.primary.ask("CLUSTER", "DISSOLVE")
        self.assertEqual(("900", 1), (setting(group.primary, "timeout"), group.primary.ask("FCALL_RO", "lib", 0)))


if __name__ == "__main__":
    unittest.main(verbosity=2)
