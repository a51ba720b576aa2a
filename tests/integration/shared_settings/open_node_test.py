#!/usr/bin/python3
"""A node without a password gives no rights on nodes that have one, in clusters and groups."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Connection, Server, wait_until  # noqa: E402
from testbed.clusters import info, own_id  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.shared_settings import SHARING, SharingTest, accepts, apply, setting, sharing_cluster, wait_enabled  # noqa: E402
from testbed.sync import pause, request, resume, wait_log  # noqa: E402

GUEST = ("ACL", "SETUSER", "guest", "on", ">x", "~*", "+@all")
FIRST_PASSWORD = ("CONFIG", "SET", "requirepass", "pw", "masterauth", "pw")


def with_own_user(server):
    file = server.folder / "skein.conf"
    file.write_text("user own on >file ~* +@all\n")
    server.arguments = [str(file)]
    return server


class OpenNodeTest(SharingTest):
    def connect(self, server):
        client = self.enterContext(Connection(server.port, server.host))
        client.ask("PING")
        return client

    def assert_restricted(self, client):
        for words in (("CLUSTER", "APPLY", *GUEST), ("CLUSTER", "SETTINGS", "RELEASE", "timeout"), ("CLUSTER", "SETTINGS", "TAKEOVER"),
                      ("CONFIG", "SET", "cluster-settings", "no"), ("CONFIG", "SET", "cluster-secret", "another-bus-secret")):
            self.assert_error(client.request(*words), "verified login, because other nodes have a password")
        self.assertIn(b"(redacted)", client.request("CONFIG", "GET", "cluster-secret"))


class Joining(OpenNodeTest):
    def check_join(self, new, has_seeds=True):
        apply(self.servers[0], *FIRST_PASSWORD)
        wait_until(lambda: not any(accepts(server, "default", "wrong") for server in self.servers))
        pause(*self.servers)
        anonymous = self.connect(with_own_user(new).start())
        anonymous.ask(*GUEST)
        anonymous.ask("ACL", "SETUSER", "own", ">added")
        guest, added, own = self.log_in(new, "guest", "x"), self.log_in(new, "own", "added"), self.log_in(new, "own", "file")
        guest.ask("ACL", "SETUSER", "reader", "on", ">x", "~*", "+get")
        if has_seeds:
            for words in ("REWRITE",), ("SET", "cluster-settings-ignore", "*"):
                self.assert_error(guest.request("CONFIG", *words), "has not joined")
        else:
            anonymous.ask("CLUSTER", "APPLY", *GUEST)
            anonymous.ask("CLUSTER", "APPLY", "ACL", "SETUSER", "reader")
            anonymous.ask("CLUSTER", "SETTINGS", "RELEASE", "user:reader")
            anonymous.ask("CLUSTER", "MEET", self.servers[0].host, self.servers[0].port)
        resume(*self.servers)
        wait_log(new, "Undid the changes")
        self.assertEqual([b""] * 3, [client.read_until_closed() for client in (anonymous, guest, added)])
        for login in ("guest", "x"), ("reader", "x"), ("own", "added"):
            self.assertFalse(any(accepts(server, *login) for server in [new, *self.servers]), login)
        own.ask("CONFIG", "REWRITE")
        own.ask("CLUSTER", "APPLY", "ACL", "SETUSER", "own")
        wait_until(lambda: accepts(self.servers[0], "own", "file"))

    def join_cluster(self, has_seeds):
        cluster = self.enterContext(sharing_cluster())
        self.servers = cluster.servers
        new = Server(**cluster.options | ({} if has_seeds else {"cluster-seeds": None}))
        self.addCleanup(new.stop)
        self.check_join(new, has_seeds)

    def test_a_cluster_through_seeds(self):
        self.join_cluster(True)

    def test_a_cluster_through_meet(self):
        self.join_cluster(False)

    def test_a_group(self):
        group = self.enterContext(Group(data=1, **SHARING))
        self.servers = [group.primary]
        self.check_join(group.add())


class Provisioning(OpenNodeTest):
    """A script closes a new node before it joins, and the other nodes have an administrator that it lacks."""

    def test_the_node_stays_closed_and_keeps_the_scripts_users(self):
        cluster = self.enterContext(sharing_cluster())
        for server in cluster.servers:
            server.ask("ACL", "SETUSER", "other", "on", ">other", "+@all")
        cluster.servers[0].ask(*FIRST_PASSWORD)
        # Until that node announces its password, a new node would find an open cluster.
        wait_until(lambda: "cluster_settings_login_needed" in cluster.servers[1].info())
        for server in cluster.servers[1:]:
            server.ask(*FIRST_PASSWORD)
        for login, rule in ("default", ">pw"), ("admin", "off"), ("admin", "-@all"):
            with self.subTest(rule):
                new = self.enterContext(Server(**cluster.options | {"cluster-seeds": None}))
                new.ask("ACL", "SETUSER", "guest", "on", ">x", "+@read", "+ping")
                new.ask("ACL", "SETUSER", login, "on", ">pw", "+@all")
                script = self.log_in(new, login, "pw")
                script.ask("ACL", "SETUSER", "default", rule)
                script.ask("ACL", "SETUSER", "app", "on", ">x", "+@read", "+ping")
                script.ask("CLUSTER", "MEET", cluster.servers[0].host, cluster.servers[0].port)
                wait_log(new, "Undid the changes")
                self.assertEqual([True, True, False], [accepts(new, *each) for each in ((login, "pw"), ("app", "x"), ("guest", "x"))])
                with Connection(new.port, new.host) as anonymous:
                    self.assertRegex(anonymous.request("ACL", "LIST"), b"^-NO(AUTH|PERM)")


class OpenWitness(OpenNodeTest):
    def setUp(self):
        group = Group(data=2, witnesses=1, password="pw", **SHARING)
        self.witness = with_own_user(group.witnesses[0])
        self.witness.password = self.witness.options["requirepass"] = None
        self.servers = self.enterContext(group).servers
        wait_enabled(self.servers)
        self.change("CONFIG", "SET", "timeout", 900)

    def test_only_users_from_its_files_change_the_group(self):
        anonymous = self.connect(self.witness)
        self.assert_restricted(anonymous)
        self.assertEqual("(redacted)", setting(self.witness, "masterauth"))
        self.log_in(self.witness, "own", "file").ask("CLUSTER", "APPLY", "CONFIG", "SET", "timeout", 800)
        anonymous.ask(*GUEST)
        anonymous.ask("ACL", "SETUSER", "own", ">x")
        anonymous.ask("CONFIG", "SET", "requirepass", "x")
        for user in "guest", "own", "default":
            client = self.log_in(self.witness, user, "x")
            self.assert_restricted(client)
            self.assert_error(client.request("CONFIG", "REWRITE"), "Cannot save users")

        # The witness remembers the protected nodes without hearing from them.
        others = [own_id(server) for server in self.servers[:2]]
        pause(*self.servers[:2])
        self.witness.kill()
        anonymous = self.connect(self.witness.start())
        for other in others:
            self.assert_restricted(anonymous)
            anonymous.request("CLUSTER", "FORGET", other)
        anonymous.ask("CLUSTER", "RESET")
        self.assert_restricted(anonymous)

    def test_the_advice_closes_it(self):
        anonymous = self.connect(self.witness)
        anonymous.ask(*GUEST)
        finding = wait_until(lambda: findings(self.servers[0]).get("kNodeWithoutPassword"))
        self.assertEqual("warning", finding["severity"])
        self.assertIn(self.witness.address, finding["text"])
        self.assertIn("cluster_settings_login_needed", self.witness.info())
        wait_log(self.witness, "can be administered without a password")
        self.change("ACL", "SETUSER", "default")
        self.assertEqual(b"", anonymous.read_until_closed())
        wait_until(lambda: not accepts(self.witness, "guest", "x"))
        self.witness.password = "pw"
        self.change("CONFIG", "SET", "timeout", 800, at=2)
        self.assertNotIn("cluster_settings_login_needed", self.witness.info())
        wait_until(lambda: "kNodeWithoutPassword" not in findings(self.servers[0]))


class FirstPassword(OpenNodeTest):
    def setUp(self):
        self.cluster = self.enterContext(sharing_cluster())
        self.servers = self.cluster.servers

    def test_set_and_removed_with_apply(self):
        self.servers[1].ask(*GUEST)
        new = self.cluster.launch().wait_ready()
        new.ask(*GUEST)
        wait_enabled(self.servers)
        operator, application = map(self.connect, self.servers[:2])
        operator.ask("CLUSTER", "APPLY", *FIRST_PASSWORD)
        wait_until(lambda: b"(redacted)" in application.request("CONFIG", "GET", "masterauth"))
        self.assert_restricted(application)
        for server in self.servers[1], new:
            self.log_in(server, "guest", "x").ask("CLUSTER", "APPLY", "CONFIG", "SET", "timeout", 900)
        operator.ask("CLUSTER", "APPLY", "CONFIG", "SET", "requirepass", "", "masterauth", "")
        wait_until(lambda: application.request("CLUSTER", "APPLY", *GUEST).startswith(b"*"))

    def test_set_on_one_node_after_another(self):
        last = self.servers[-1]
        last.kill()
        with_own_user(last).start()
        wait_enabled(self.servers)
        # The node learns in its next tick that it has joined an open cluster. Only ticks send further pings.
        pings = int(info(last).get("cluster_stats_messages_ping_sent", 0))
        wait_until(lambda: int(info(last).get("cluster_stats_messages_ping_sent", 0)) > pings + 1)
        last.ask("ACL", "DELUSER", "own")
        for server in self.servers:
            client = self.connect(server)
            if server is last:
                wait_until(lambda: "cluster_settings_login_needed" in last.info())
                self.assert_restricted(client)
            client.ask(*FIRST_PASSWORD)
            server.password = "pw"
        # Each node must first hear that the others have the same password.
        wait_until(lambda: client.request("CONFIG", "REWRITE") == b"+OK\r\n")
        for server in self.servers:
            wait_until(lambda server=server: request(server, "CLUSTER", "APPLY", *GUEST).startswith(b"*"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
