#!/usr/bin/python3
"""CLUSTER APPLY on running nodes: validation, precedence, permissions and secrets."""

import hashlib
import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, request_bytes, server_binary, wait_until  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.metrics_port import get, open_metrics_port  # noqa: E402
from testbed.resp import texts  # noqa: E402
from testbed.shared_settings import (BUS_SECRET, SharingTest, accepts, library, listing, setting, sharing_cluster,  # noqa: E402
                                     wait_function)
from testbed.sync import request, wait_finding, wait_log  # noqa: E402


class WithoutTheSetting(SharingTest):
    def test_the_setting_needs_a_signed_bus(self):
        for options, error in (("", "cluster-enabled yes or group-name"), ("--cluster-enabled yes", "cluster-secret"),
                               (f"--cluster-enabled yes --cluster-secret {BUS_SECRET} --cluster-secret-mode accept", "cluster-secret")):
            done = subprocess.run([server_binary(), "--port", "0", "--cluster-settings", "yes", *options.split()],
                                  capture_output=True, text=True, timeout=30, check=False)
            self.assertEqual(1, done.returncode)
            self.assertIn("cluster-settings yes requires " + error, done.stdout + done.stderr)

    def test_apply_is_refused(self):
        for enabled, error in (("no", "cluster support disabled"), ("yes", "cluster-settings")):
            with Server(cluster_enabled=enabled, slowlog_log_slower_than=0) as server:
                self.assert_error(request(server, "CLUSTER", "APPLY", "CONFIG", "SET", "masterauth", "hidden"), error)
                self.assert_error(request(server, "CONFIG", "SET", "cluster-settings", "yes"), "requires")
                self.assertEqual("", setting(server, "masterauth"))
                self.assertNotIn(b"hidden", request(server, "SLOWLOG", "GET", -1))
                self.assertEqual([], list(server.folder.glob("*.settings")))


class Running(SharingTest):
    @classmethod
    def setUpClass(cls):
        cls.servers = cls.enterClassContext(sharing_cluster(password="first")).servers
        cls.a, cls.b, cls.c = cls.servers

    def settings(self, name):
        return [setting(server, name) for server in self.servers]

    def test_directives(self):
        self.a.ask("CONFIG", "SET", "hash-max-listpack-value", 1)
        self.change("CONFIG", "SET", "maxmemory", "1gb", "HASH-max-ziplist-entries", 7, "builtin-modules", "bloom", at=1)
        self.assertEqual(["1073741824"] * 3, self.settings("maxmemory"))
        self.assertEqual(["1", "64", "64"], self.settings("hash-max-listpack-value"))
        self.assertIn(b"bf.add", request(self.c, "COMMAND", "LIST"))
        self.assertIn("hash-max-listpack-entries", listing(self.c)["names"])
        self.assertRegex(self.c.log(), r'version \d+ .* user "default" at 127.0.0.1:\d+; changed .*"maxmemory"')
        self.assert_locked(self.c, "CONFIG", "SET", "hz", 11, "maxmemory", "2gb")
        self.assertEqual("10", setting(self.c, "hz"))
        self.c.ask("CONFIG", "SET", "maxmemory", "1024mb")
        self.release("maxmemory", "hash-max-ziplist-entries")
        self.c.ask("CONFIG", "SET", "maxmemory", 0)
        self.assertEqual(["1073741824", "1073741824", "0"], self.settings("maxmemory"))
        self.assert_error(request(self.a, "CLUSTER", "SETTINGS", "RELEASE", "maxmemory"), "not shared")

    def test_an_ignored_name_is_local(self):
        self.change("CONFIG", "SET", "timeout", 1000)
        self.assert_error(request(self.c, "CONFIG", "SET", "cluster-settings-ignore", "timeuot"), "must be a directive")
        self.c.ask("CONFIG", "SET", "timeout", 2000, "cluster-settings-ignore", "timeout")
        self.change("CONFIG", "SET", "timeout", 3000, at=2)
        self.assertEqual(["3000", "3000", "2000"], self.settings("timeout"))
        wait_until(lambda: listing(self.a)["nodes"][self.c.address]["ignored"] == ["timeout"])
        wait_finding(self.c, "kSettingsIgnored")
        self.c.ask("CONFIG", "SET", "cluster-settings-ignore", "")
        wait_until(lambda: setting(self.c, "timeout") == "3000")

    def test_users(self):
        self.b.ask("ACL", "SETUSER", "app", "on", ">one", "~app:*", "+ping", "(+get", "~other)")
        self.change("ACL", "SETUSER", "app", ">two", at=1)
        self.assertEqual(1, len({request(server, "ACL", "GETUSER", "app") for server in self.servers}))
        client = self.log_in(self.c, "app", "one")
        self.c.ask("ACL", "SETUSER", "app", "on", ">two")
        self.assert_locked(self.c, "ACL", "SETUSER", "app", ">three")
        self.assert_locked(self.c, "ACL", "DELUSER", "app")
        self.c.ask("ACL", "SETUSER", "stray", "on", ">one")
        self.change("ACL", "DELUSER", "app", "stray")
        self.assertEqual(b"", client.read_until_closed())
        self.assertFalse(accepts(self.c, "stray", "one"))
        self.assertEqual(0, self.c.ask("ACL", "DELUSER", "app"))
        self.assert_locked(self.c, "ACL", "SETUSER", "app")
        self.assertIn("user:app", listing(self.c)["deleted"])
        self.change("CONFIG", "SET", "requirepass", "first")
        self.c.ask("CONFIG", "SET", "requirepass", "first")
        for password in ("other", ""):
            self.assert_locked(self.c, "CONFIG", "SET", "requirepass", password)

    def test_concurrent_changes_of_one_user_are_all_kept(self):
        clients = [self.enterContext(server.connect()) for server in self.servers * 2]
        for number, client in enumerate(clients):
            client.send(request_bytes("CLUSTER", "APPLY", "ACL", "SETUSER", "busy", "on", f">p{number}") + request_bytes("PING"))
        confirmed = [number for number, client in enumerate(clients) if client.read_reply().startswith(b"*4")]
        self.assertGreater(len(confirmed), 1)
        self.assertEqual({b"+PONG\r\n"}, {client.read_reply() for client in clients})
        wait_until(lambda: all(accepts(server, "busy", f"p{number}") for server in self.servers for number in confirmed))

    def test_libraries(self):
        self.change("FUNCTION", "LOAD", library("lib", 1))
        wait_function(self.servers, "lib", 1)
        old = self.b.ask("FUNCTION", "DUMP")
        self.assert_refused("already exists", "FUNCTION", "LOAD", library("lib", 2))
        self.assert_refused("Function lib already exists", "FUNCTION", "LOAD", library("other", 2, "lib"))
        self.change("FUNCTION", "LOAD", "REPLACE", library("lib", 2))
        wait_function(self.servers, "lib", 2)
        for words in (["FLUSH"], ["DELETE", "lib"], ["LOAD", "REPLACE", library("lib", 3)], ["RESTORE", old, "REPLACE"], ["RESTORE", old, "FLUSH"]):
            self.assert_locked(self.b, "FUNCTION", *words)
        self.b.ask("FUNCTION", "LOAD", "REPLACE", library("lib", 2))
        self.b.ask("FUNCTION", "RESTORE", self.b.ask("FUNCTION", "DUMP"), "FLUSH")
        self.change("FUNCTION", "DELETE", "lib")
        wait_function(self.servers, "lib", None)
        self.assert_locked(self.b, "FUNCTION", "LOAD", library("lib", 2))

    def test_a_node_reports_a_failure_and_recovers(self):
        self.c.ask("FUNCTION", "LOAD", library("own", 1, "clash"))
        (self.c.folder / "appendonlydir").write_text("not a directory")
        self.assertIn(self.c.address, self.change("CONFIG", "SET", "appendonly", "yes", "lfu-log-factor", 9))
        self.assertIn(self.c.address, self.change("FUNCTION", "LOAD", library("clash", 2)))
        self.assertEqual((["yes", "yes", "no"], ["9"] * 3), (self.settings("appendonly"), self.settings("lfu-log-factor")))
        self.assertEqual(["appendonly", "library:clash"], listing(self.a)["nodes"][self.c.address]["failed"])
        wait_finding(self.c, "kSettingsNotApplied")
        wait_log(self.c, "is not in effect on this node: Function clash already exists")
        self.c.ask("FUNCTION", "DELETE", "own")
        wait_function(self.servers, "clash", 2)
        (self.c.folder / "appendonlydir").unlink()
        self.c.ask("CONFIG", "SET", "appendonly", "yes")
        wait_until(lambda: "kSettingsNotApplied" not in findings(self.c))

    def test_bad_changes_are_refused(self):
        for error, command in (
                ("runs only", "FLUSHALL"), ("runs only", "CONFIG"), ("runs only", "FUNCTION FLUSH"), ("runs only", "CLUSTER APPLY ACL SETUSER a"),
                ("wrong number", "ACL SETUSER"), ("syntax", "CONFIG SET hz 20 timeout"), ("Unknown option", "CONFIG SET hz 20 nosuch 1"),
                ("memory value", "CONFIG SET hz 20 maxmemory much"), ("at least 500", "CONFIG SET cluster-node-timeout 499"),
                ("sync-replication", "CONFIG SET cluster-quorum nodes"), ("nosuch", "ACL SETUSER bad on +nosuch"),
                ("parenthesis", "ACL SETUSER bad (+get"), ("cannot be removed", "ACL DELUSER default"),
                ("not found", "FUNCTION DELETE nosuch"), ("metadata", "FUNCTION LOAD x"), ("Unknown option", "FUNCTION LOAD NOW x")):
            with self.subTest(command):
                self.assert_refused(error, *command.split())
        self.assert_refused("compiling", "FUNCTION", "LOAD", "#!lua name=bad\n(")
        self.assert_refused("timeout", "FUNCTION", "LOAD", "#!lua name=bad\nwhile true do end")
        self.assertEqual(["10"] * 3, self.settings("hz"))
        self.assertNotIn("bad", texts(self.a.ask("ACL", "USERS")))
        self.assert_error(request(self.a, "CONFIG", "SET", "cluster-secret", ""), "requires cluster-secret")
        self.assert_error(request(self.a, "EVAL", "return redis.call('cluster', 'apply', 'acl', 'setuser', 'a')", 0), "not allowed")
        with self.a.connect() as client:
            client.ask("MULTI")
            client.ask("CLUSTER", "SETTINGS", "TAKEOVER")
            self.assertIn(b"cannot be part of a transaction", client.request("EXEC"))
            client.ask("MULTI")
            self.assert_refused("inside a transaction", "ACL", "SETUSER", "a", client=client)

    def test_node_local_directives_are_refused(self):
        names = texts(self.a.ask("CONFIG", "GET", "*port", "*bind*", "*announce*", "tls-*", "cluster-secret*", "cluster-settings*", "*file", "*filename"))[::2]
        self.assertGreater(len(names), 50)
        for name in names + ["dir", "databases", "availability-zone", "replicaof", "replica-priority", "cluster-replica-no-failover",
                             "cluster-witness", "group-name", "cluster-link-sendbuf-limit"]:
            with self.subTest(name):
                self.assert_error(request(self.a, "CLUSTER", "APPLY", "CONFIG", "SET", name, setting(self.a, name)), "node-local")

    def test_the_size_limit(self):
        padding = "\n--" + "x" * 600_000
        self.change("FUNCTION", "LOAD", library("large", 1) + padding)
        for size in (1, 2):
            self.assert_refused("1 MiB", "FUNCTION", "LOAD", library("larger", 1) + padding * size)
        self.assert_error(request(self.a, "FCALL_RO", "larger", 0), "not found")
        self.change("FUNCTION", "DELETE", "large")

    def test_lock_outs_are_refused(self):
        self.change("ACL", "SETUSER", "admin", "on", ">admin", "+@all")
        admin = self.log_in(self.a, "admin", "admin")
        for rule in ("off", "resetpass", "<admin", "-cluster|apply", "-acl", "-@dangerous", "reset"):
            self.assert_refused("lock you out", "ACL", "SETUSER", "admin", rule, client=admin)
        self.assert_refused("lock you out", "ACL", "DELUSER", "admin", client=admin)
        for command in ("ACL SETUSER default off", "ACL SETUSER default >other <first", "ACL SETUSER default -psync", "ACL SETUSER default -replconf",
                        "CONFIG SET requirepass other", "CONFIG SET masterauth other", "CONFIG SET masteruser nosuch"):
            self.assert_refused("lock the replicas out", *command.split(), client=admin)
        self.change("ACL", "DELUSER", "admin")

    def test_the_caller_needs_both_permissions(self):
        self.a.ask("ACL", "SETUSER", "limited", "on", ">p", "+@all", "-@dangerous", "+config|set")
        client = self.log_in(self.a, "limited", "p")
        self.assert_refused(r"NOPERM.*cluster\|apply", "CONFIG", "SET", "lfu-decay-time", 2, client=client)
        self.a.ask("ACL", "SETUSER", "limited", "-@all", "+cluster")
        for command in ("CONFIG SET hz 20", "ACL SETUSER limited +@all", "ACL DELUSER a", "FUNCTION LOAD x", "FUNCTION DELETE a"):
            self.assert_refused("NOPERM.*" + r"\|".join(command.lower().split()[:2]), *command.split(), client=client)
        self.assertIn(b"function|delete", request(self.a, "ACL", "LOG", 1))
        self.a.ask("ACL", "SETUSER", "limited", "+config|set")
        client.ask("CLUSTER", "APPLY", "CONFIG", "SET", "lfu-decay-time", 2)
        for command in ("RELEASE lfu-decay-time user:a", "RELEASE requirepass", "RELEASE library:a", "TAKEOVER"):
            self.assert_error(client.request("CLUSTER", "SETTINGS", *command.split()), "NOPERM")
        client.ask("CLUSTER", "SETTINGS", "RELEASE", "lfu-decay-time")


class OwnCluster(SharingTest):
    def test_renamed_commands(self):
        self.servers = self.enterContext(sharing_cluster(arguments=["--rename-command", "CONFIG", "", "--rename-command", "ACL", "USERS"])).servers
        self.assert_refused("runs only", "CONFIG", "SET", "hz", 20)
        self.assert_refused("runs only", "ACL", "SETUSER", "app")
        self.assert_refused("lock you out", "USERS", "SETUSER", "default", "-acl")
        self.assert_error(request(self.servers[0], "CLUSTER", "SETTINGS", "TAKEOVER"), "rename-command")
        self.change("USERS", "SETUSER", "app", "on", ">p")
        self.assertTrue(accepts(self.servers[2], "app", "p"))

    def test_no_secret_is_shown(self):
        self.servers = self.enterContext(sharing_cluster(password="first", loglevel="debug", slowlog_log_slower_than=0, slowlog_max_len=1000,
                                                         commandlog_request_larger_than=0, commandlog_reply_larger_than=0,
                                                         enable_debug_command="yes", use_exit_on_panic="yes")).servers
        first, secret = self.servers[0], "s3cr3t"
        digest = hashlib.sha256(secret.encode()).hexdigest()
        monitor = self.enterContext(first.connect())
        monitor.ask("MONITOR")
        self.change("ACL", "SETUSER", "default", ">" + secret)
        self.change("ACL", "SETUSER", "limited", "on", "#" + digest, "+cluster")
        self.change("CONFIG", "SET", "masterauth", secret, "timeout", 999)
        shown = []
        for client in (self.enterContext(first.connect()), self.log_in(first, "limited", secret)):
            for command in ("ACL SETUSER a <?", "ACL SETUSER a ?", "ACL SETUSER a (>?", "ACL SETUSR a >?", "AUTH ?", "?", "CONFIG SET masterauht ?",
                            "CONFIG SET requirepass ?2", "CONFIG SET cluster-secret ?", "CONFIG SET masterauth ? hz x"):
                shown.append(client.request("CLUSTER", "APPLY", *command.replace("?", secret).split()))
                self.assert_error(shown[-1], "ERR|NOPERM")
        self.assertIn(["CLUSTER", "APPLY", "CONFIG", "SET", "masterauth", "(redacted)", "timeout", "999"],
                      [entry[3] for entry in texts(first.ask("SLOWLOG", "GET", -1))])
        first.ask("ECHO", "the end")
        while b"the end" not in shown[-1]:
            shown.append(monitor.read_reply())
        for server in self.servers:
            shown += [repr(server.ask(*command.split())).encode() for command in (
                "SLOWLOG GET -1", "COMMANDLOG GET -1 large-request", "COMMANDLOG GET -1 large-reply", "ACL LOG", "INFO everything", "CLIENT LIST",
                "CLUSTER SETTINGS LIST", "CLUSTER DOCTOR", "CLUSTER SUMMARY")]
            port = open_metrics_port(server)
            for path in ("/metrics", "/status.json"):
                response = get(port, path, "default:first")
                self.assertEqual(200, response.status)
                shown.append(response.text.encode())
        self.enterContext(first.connect()).send(request_bytes("DEBUG", "PANIC"))
        first.wait()
        for text in [each.decode() for each in shown] + [server.log() for server in self.servers]:
            self.assertNotRegex(text, f"{secret}|{digest[:16]}|{BUS_SECRET}")


if __name__ == "__main__":
    unittest.main(verbosity=2)
