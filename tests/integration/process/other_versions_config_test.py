#!/usr/bin/python3
"""Configuration files that were written for a current Redis or Valkey."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server  # noqa: E402
from testbed.servers import server_binary  # noqa: E402

SECRET = "cluster-secret 0123456789abcdef"
READ_LOG = "COMMANDLOG GET 10 slow"


def reply(server, line):
    with server.connect() as client:
        return client.request(*line.split()).decode()


def setting(server, name):
    return server.ask("CONFIG", "GET", name)[1][1].decode()


class Case(unittest.TestCase):
    def write(self, lines):
        self.file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-"))) / "skein.conf"
        self.file.write_text("".join(f"{line}\n" for line in lines))

    def start(self, *lines):
        self.write(lines)
        return self.enterContext(Server(folder=self.file.parent, arguments=[self.file]))

    def check(self, status, *lines):
        """Returns the output of --check-config."""
        self.write(lines)
        done = subprocess.run([server_binary(), "--check-config", self.file], cwd=self.file.parent, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def rewrite_and_restart(self, server):
        server.ask("CONFIG", "REWRITE")
        server.terminate()
        server.start()
        return self.file.read_text().splitlines()


class Values(Case):
    def test_the_largest_values_that_valkey_accepts_load(self):
        server = self.start(f"cluster-slot-migration-log-max-len {2**63 - 1}", f"slot-migration-max-failover-repl-bytes {2**64 - 1}")
        self.assertEqual(setting(server, "cluster-slot-migration-log-max-len"), str(2**63 - 1))
        self.assertEqual(setting(server, "slot-migration-max-failover-repl-bytes"), "-1")

    def test_a_cluster_node_restarts_with_unusual_names(self):
        server = self.start("cluster-enabled yes", *(f'{name} "a b,c=d\\n{"e" * 5000}"' for name in
                                                     ("availability-zone", "cluster-announce-human-nodename")))
        identity = server.ask("CLUSTER", "MYID")
        self.rewrite_and_restart(server)
        self.assertEqual(server.ask("CLUSTER", "MYID"), identity)

    def test_an_invalid_value_is_an_error(self):
        for line in ("log-format", "log-format text", "locale-collate xx_YY.UTF-8", "set-max-listpack-value 1kb",
                     "hash-max-listpack-entries many", "tls-auth-clients-user yes", "rdbcompression gzip"):
            self.assertIn(f"skein.conf:1: {line.split()[0]}", self.check(1, line))


class CurrentPeers(Case):
    def test_the_log_says_what_skein_does_instead(self):
        lines = {"rdbcompression lz4": "LZF", "forkless-infrastructure-enabled yes": "Skein never forks",
                 "forkless-policy prefer-forkless": "Skein never forks", "repl-compression zstd": "does not compress",
                 "cluster-replica-no-failover if-empty": "never synced", "hash-min-template-entries 4": "field names",
                 "cluster-bus-port-protected-mode no": "unauthenticated"}
        server = self.start("cluster-enabled yes", *lines)
        for line, instead in lines.items():
            self.assertRegex(server.log(), f"{line.split()[0]} .*{instead}")
        self.assertEqual([setting(server, name) for name in ("rdbcompression", "cluster-replica-no-failover")], ["yes", "no"])
        self.assertLessEqual(set(lines), set(self.rewrite_and_restart(server)))
        server.ask("CONFIG", "SET", "rdbcompression", "no")
        self.assertNotIn("rdbcompression lz4", self.rewrite_and_restart(server))
        self.assertEqual(setting(server, "rdbcompression"), "no")

    def test_lines_that_data_or_security_depend_on_are_errors(self):
        for line in ("preload-file rdb:backup.rdb", "tls-expected-peer-name node", "tls-groups X25519"):
            self.assertIn("Remove the line if that is acceptable", self.check(1, line))

    def test_protected_mode_requires_an_authenticated_bus(self):
        protected = ("cluster-bus-port-protected-mode yes", "cluster-enabled yes")
        self.check(0, protected[0])
        for more in ((), (SECRET, "cluster-secret-mode accept"), ("tls-cluster yes", "tls-cluster-accept-plain yes")):
            self.assertIn("unauthenticated peers", self.check(1, *protected, *more))
        server = self.start(*protected, SECRET)
        self.assertIn("unauthenticated peers", reply(server, "CONFIG SET cluster-secret-mode accept"))
        self.assertEqual(setting(server, "cluster-secret-mode"), "require")
        server.ask("CONFIG", "SET", "cluster-secret", "", "cluster-bus-port-protected-mode", "no")
        self.assertIn("unauthenticated peers", reply(server, "CONFIG SET cluster-bus-port-protected-mode yes"))


class OldRestrictions(Case):
    def test_renaming_slowlog_disables_commandlog(self):
        for name in ('""', "hidden"):
            server = self.start(f"rename-command SLOWLOG {name}")
            self.assertIn("unknown command", reply(server, READ_LOG))
            self.assertIn("COMMANDLOG is disabled", server.log())

    def test_a_line_for_commandlog_keeps_it(self):
        for name in ("COMMANDLOG", "other"):
            server = self.start('rename-command SLOWLOG ""', f"rename-command COMMANDLOG {name}")
            self.assertEqual(reply(server, f"{name} LEN large-reply"), ":0\r\n")
            self.assertNotIn("COMMANDLOG", server.log())

    def test_an_older_command_may_have_the_name_of_a_newer_one(self):
        self.assertEqual(reply(self.start("rename-command KEYS hotkeys"), "HOTKEYS *"), "*0\r\n")

    def test_denying_slowlog_denies_commandlog_unless_a_rule_names_it(self):
        # Whether the rules allow COMMANDLOG GET and COMMANDLOG RESET.
        cases = {"+@all -slowlog": (False, False), "+@admin -slowlog|reset": (True, False), "(+@all -slowlog)": (False, False),
                 "+@all -slowlog +slowlog|get": (True, False), "+@all -slowlog +slowlog": (True, True),
                 "+@all -slowlog +@admin": (True, True), "+@all -slowlog -@all +slowlog": (False, False),
                 "+@all -slowlog +commandlog": (True, True), "+@all +commandlog|get -slowlog": (True, False),
                 "+@all -slowlog -commandlog +slowlog": (False, False), "+commandlog": (True, True), "+slowlog": (False, False)}
        server = self.start(*(f"user u{number} on {rules}" for number, rules in enumerate(cases)))
        self.assertIn("user 'u0' and 1 more deny slowlog|get, so commandlog|get is denied too", server.log())
        for number, rules in enumerate(cases):
            server.ask("ACL", "SETUSER", f"v{number}", *rules.split())
        for _ in range(2):
            for prefix in "uv":
                self.assertEqual(cases, {rules: tuple(reply(server, f"ACL DRYRUN {prefix}{number} {command}") == "+OK\r\n"
                                                      for command in (READ_LOG, "COMMANDLOG RESET slow"))
                                         for number, rules in enumerate(cases)})
            # Redis 7.0 and earlier releases reject a rule for COMMANDLOG, so the server must not add one.
            self.assertRegex("\n".join(self.rewrite_and_restart(server)), r"(?m)^user v0 .* \+@all -slowlog$")

    def test_other_newer_commands_stay_available_with_a_warning(self):
        lines = ('rename-command XDEL ""', "user default on nopass ~* +@all -scan -incrby -cluster|setslot")
        server = self.start(*lines)
        self.assertEqual(reply(server, "XDELEX s IDS 1 1"), "*1\r\n:-1\r\n")
        self.assertEqual(reply(server, "ACL DRYRUN default INCREX n"), "+OK\r\n")
        for output in (server.log(), self.check(0, *lines)):
            for name in ("XDELEX", "XACKDEL", "clusterscan", "hotkeys|get", "increx", "cluster|migrateslots", "cluster|drain"):
                self.assertIn(name, output)
        self.assertNotIn("similar access", self.check(0, lines[0], "rename-command XDELEX XDELEX", 'rename-command XACKDEL ""',
                                                      "user app +@all -scan +clusterscan -hotkeys"))


if __name__ == "__main__":
    unittest.main()
