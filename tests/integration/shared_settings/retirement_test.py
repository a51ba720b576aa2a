#!/usr/bin/python3
"""What a node keeps when it leaves its cluster or group, or turns cluster-settings off."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, wait_until  # noqa: E402
from testbed.clusters import nodes, own_id  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.shared_settings import SHARING, SharingTest, accepts, apply, listing, setting, sharing_cluster, wait_enabled  # noqa: E402
from testbed.sync import request, wait_info, wait_log  # noqa: E402

ADD_USER = ("ACL", "SETUSER", "app", "on", ">old", "+@all")
RETIRED = "nodes.conf.settings.retired"


def restart(server, **options):
    server.kill()
    server.options |= {name.replace("_", "-"): value for name, value in options.items()}
    return server.start()


def wait_retired(server):
    old, new = server.folder / RETIRED, server.folder / "nodes.conf.settings"
    wait_until(lambda: old.exists() and old.read_bytes() != new.read_bytes())


class RetirementTest(SharingTest):
    def new_node(self, **options):
        server = self.enterContext(Server(cluster_enabled="yes", **SHARING | options))
        self.addCleanup(server.kill)
        return server

    def new_cluster(self, **options):
        server = self.new_node(**options)
        server.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        return server

    def meet(self, server, member):
        server.ask("CLUSTER", "MEET", member.host, member.port)
        wait_until(lambda: own_id(member) in nodes(server) and own_id(server) in nodes(member))


class Moving(RetirementTest):
    def share(self, *servers):
        self.servers = servers
        wait_enabled(servers)
        self.change(*ADD_USER)
        self.change("CONFIG", "SET", "maxmemory", "100mb")

    def check_moved(self, moved, target):
        self.servers = [target, moved]
        wait_enabled(self.servers)
        self.change("CONFIG", "SET", "timeout", 900)
        self.change("CONFIG", "SET", "timeout", 800, at=1)
        for server in self.servers:
            self.assertEqual(["timeout"], listing(server)["names"])
            wait_until(lambda: setting(server, "maxmemory") == "0" and not accepts(server, "app", "old"))
        self.assertIn(b"user:app", (moved.folder / RETIRED).read_bytes())
        self.assertEqual(0o600, (moved.folder / RETIRED).stat().st_mode & 0o777)

    def test_to_another_cluster(self):
        for how, restarts, has_record in ("SOFT", False, False), ("SOFT", True, True), ("HARD", False, True), ("FORGET", False, False):
            with self.subTest(how=how, restarts=restarts):
                source, target, moved = self.new_cluster(), self.new_cluster(), self.new_node()
                self.meet(moved, source)
                self.share(source, moved)
                words = ("FORGET", own_id(source)) if how == "FORGET" else ("RESET", how)
                source.kill()
                moved.ask("CLUSTER", *words)
                if restarts:
                    restart(moved)
                if has_record:
                    apply(target, "CONFIG", "SET", "timeout", 1000)
                self.meet(moved, target)
                self.check_moved(moved, target)

    def test_with_settings_that_it_has_made_alone(self):
        target, moved = self.new_cluster(), self.new_node()
        self.share(moved)
        self.meet(target, moved)
        self.check_moved(moved, target)

        target, moved = self.new_node(password="pw"), self.new_node()
        self.share(moved)
        self.meet(moved, target)
        wait_retired(moved)
        self.assertEqual([], listing(target)["names"])

    def test_to_another_group(self):
        source, target = (self.enterContext(Group(data=count, **SHARING)) for count in (3, 1))
        self.share(*source.servers)
        moved = source.replicas[0]
        source.crash([source.primary, source.replicas[1]])
        moved.ask("CLUSTER", "RESET")
        restart(moved, cluster_seeds=target.primary.address).ask("CLUSTER", "BOOTSTRAP", "COMMIT")
        self.check_moved(moved, target.primary)

    def test_back_to_a_cluster_that_needs_its_vote(self):
        member, moved = self.new_cluster(), self.new_node()
        self.meet(moved, member)
        self.share(member, moved)
        moved.ask("CLUSTER", "RESET")
        self.assertFalse(accepts(restart(moved), "app", "old"))
        self.meet(moved, member)
        self.change("CONFIG", "SET", "timeout", 900)
        self.assertTrue(accepts(moved, "app", "old"))


class TurningOff(RetirementTest):
    def check_off_and_on(self):
        wait_enabled(self.servers)
        self.change(*ADD_USER)
        last = self.servers[-1]
        self.assertFalse(accepts(restart(last, cluster_settings="no"), "app", "old"))
        last.ask("CONFIG", "SET", "cluster-settings", "yes")
        wait_until(lambda: accepts(last, "app", "old"), what="the other nodes' settings to apply again")
        (last.folder / RETIRED).unlink()
        for server in self.servers:
            server.ask("CONFIG", "SET", "cluster-settings", "no")
            self.assertEqual(1, server.ask("ACL", "DELUSER", "app"))
        wait_retired(last)
        restart(last, cluster_settings="yes")
        for server in self.servers:
            server.ask("CONFIG", "SET", "cluster-settings", "yes")
        wait_enabled(self.servers)
        self.change("CONFIG", "SET", "timeout", 900)
        self.assertFalse(any(accepts(server, "app", "old") for server in self.servers))

    def test_in_a_cluster(self):
        self.servers = self.enterContext(sharing_cluster()).servers
        self.check_off_and_on()

    def test_in_a_group(self):
        self.servers = self.enterContext(Group(data=2, witnesses=1, **SHARING)).servers
        self.check_off_and_on()


class Safeguards(RetirementTest):
    def setUp(self):
        self.server = self.new_cluster()
        apply(self.server, *ADD_USER)
        apply(self.server, "CONFIG", "SET", "appendonly", "yes", "appendfsync", "always", "requirepass", "pw", "masterauth", "pw")
        self.server.password = "pw"
        self.server.wait_rewritten()

    def assert_kept(self, is_kept):
        self.assertEqual((is_kept, is_kept), (not accepts(self.server, "default", "wrong"), setting(self.server, "appendonly") == "yes"))
        self.assertFalse(accepts(self.server, "app", "old"))

    def test_they_stay_until_an_operator_ends_them(self):
        wait_until(lambda: request(self.server, "SET", "key", 1) == b"+OK\r\n")
        for sharing in "no", "yes":
            self.assertEqual(1, restart(self.server, cluster_settings=sharing).ask("DBSIZE"))
            self.assert_kept(True)
        self.assertRegex(self.server.log(), "Keeping the password.*\n.*Keeping appendonly yes")
        file = self.server.folder / "nodes.conf.settings"
        for words in ("CONFIG", "SET", "appendonly", "no"), ("ACL", "SETUSER", "default", "nopass"):
            before = file.read_bytes()
            self.server.ask(*words)
            wait_until(lambda: file.read_bytes() != before)
        self.server.password = None
        restart(self.server)
        self.assert_kept(False)

    def test_they_survive_a_move_but_give_no_rights_elsewhere(self):
        self.server.ask("CLUSTER", "RESET")
        self.meet(self.server, self.new_cluster(password="other"))
        wait_log(self.server, "its own files apply again")
        self.server.ask("CLUSTER", "SAVECONFIG")
        for _ in range(2):
            self.assert_kept(True)
            self.assert_error(request(self.server, "CLUSTER", "APPLY", *ADD_USER), "verified login")
            restart(self.server)
        self.server.password = "other"
        self.assertFalse(accepts(restart(self.server, requirepass="other"), "default", "pw"))

    def test_a_hard_reset_warns(self):
        self.server.ask("CLUSTER", "RESET", "HARD")
        wait_log(self.server, "WITHOUT THE PASSWORD")
        wait_log(self.server, "WITHOUT THE AOF")
        self.assertFalse(accepts(self.server, "default", "wrong"))
        self.server.password = None
        self.server.kill()
        self.server.start()
        self.assertTrue(accepts(self.server, "default", "wrong"))
        self.assertEqual("yes", setting(self.server, "appendonly"), "an AOF that was turned on at runtime stays on after a crash")
        self.server.terminate()
        self.server.start()
        self.assert_kept(False)

    def test_the_retired_file_can_be_put_back(self):
        wait_retired(restart(self.server, cluster_settings="no"))
        self.server.kill()
        (self.server.folder / RETIRED).rename(self.server.folder / "nodes.conf.settings")
        wait_info(restart(self.server, cluster_settings="yes"), cluster_settings_version=2)
        self.assertTrue(accepts(self.server, "app", "old"))


class DataFiles(RetirementTest):
    def check_reset(self, server, *resets):
        wait_until(lambda: request(server, "SET", "key", 1) == b"+OK\r\n")
        server.ask("SAVE")
        saved = (server.folder / "dump.rdb").read_bytes()
        server.ask("DEL", "key")
        for how in resets:
            server.ask("CLUSTER", "RESET", how)
        self.assertNotIn("db0", restart(server, cluster_seeds=None).info())
        self.assertEqual(saved, (server.folder / "dump.rdb.retired").read_bytes())

    def test_a_reset_primary_restarts_empty(self):
        self.check_reset(self.new_cluster(cluster_settings="no"), "HARD")
        self.check_reset(self.new_cluster(appendonly="yes"), "SOFT", "HARD")
        self.check_reset(self.enterContext(Group(data=1)).primary, "HARD")


if __name__ == "__main__":
    unittest.main(verbosity=2)
