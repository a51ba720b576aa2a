#!/usr/bin/python3
"""Configuration, ACL and secret files as people and newer servers write them, and --check-config against a real start."""

import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, free_port  # noqa: E402
from testbed.families import for_each, newer_than_reference  # noqa: E402
from testbed.resp import texts  # noqa: E402

SECRET_LINES = "cluster-enabled yes\ncluster-secret-file secret\n"
SECRET = "0123456789abcdef"


def monitor_line():
    return f"sentinel monitor main 127.0.0.1 {free_port()} 2\n"


class Files:
    def prepare(self, conf, *arguments, binary=None, **files):
        """Returns a server that is not started yet, with the file `conf` and the other files in its directory."""
        server = Server(binary, arguments=["conf", *arguments])
        self.addCleanup(server.stop)
        for name, content in (files | {"conf": conf}).items():
            (server.folder / name).write_bytes(content.encode() if isinstance(content, str) else content)
        return server

    def run_to_end(self, server, *task):
        done = subprocess.run([server.binary, *task, *server.command_line()[1:]], cwd=server.folder, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, errors="replace", timeout=30, check=False)
        return done.returncode, done.stdout

    def assert_accepted(self, server):
        code, output = self.run_to_end(server, "--check-config")
        self.assertEqual((0, []), (code, [line for line in output.splitlines() if "survives the loss" not in line]))

    def assert_refused(self, server, pattern):
        for task in (["--check-config"], []):
            code, output = self.run_to_end(server, *task)
            self.assertEqual(1, code, (task, pattern, output))
            self.assertRegex(output, pattern)
            self.assertNotIn("s3cret", output)


class Encodings(Files, unittest.TestCase):
    FORMS = (lambda text: "\ufeff" + text.replace("\n", "\r\n"), lambda text: ("# comment\n" + text).replace("\n", "\r"))

    def test_bom_and_cr_are_read_and_survive_a_rewrite(self):
        for form in self.FORMS:
            server = self.prepare(form("include more\naclfile users\n"), more=form('rename-command KEYS ""\nhz 20\n'),
                                  users=form("user ann on\nuser bob on\n")).start()
            server.ask("ACL", "LOAD")
            server.ask("CONFIG", "REWRITE")
            server.terminate()
            with server.start().connect() as client:
                self.assertEqual(["ann", "bob", "default"], texts(client.ask("ACL", "USERS")))
                self.assertIn(b"unknown command", client.request("KEYS", "*"))

    def test_a_sentinel_restarts_after_rewriting_such_a_file(self):
        for form in self.FORMS:
            server = self.prepare(form(monitor_line() + "sentinel announce-port 7\n"), "--sentinel").start()
            server.terminate()
            self.assertEqual("1", server.start().info()["sentinel_masters"])

    def test_utf_16_is_named_in_every_file(self):
        for encoding in ("utf-16", "utf-16-le", "utf-16-be"):
            wide = "# comment\nrequirepass s3cret\n".encode(encoding)
            self.assert_refused(self.prepare(wide), "conf.*UTF-16")
            self.assert_refused(self.prepare(b"hz 20\n" + "hz 30\n".encode(encoding)), "conf.*line 2 .*UTF-16")
            for lines in ("include secret", "aclfile secret", SECRET_LINES):
                self.assert_refused(self.prepare(lines, secret=wide), "secret.*UTF-16")

    def test_a_running_server_leaves_a_utf_16_file_alone(self):
        server = self.prepare("hz 20\n").start()
        file, wide = server.folder / "conf", "hz 30\n".encode("utf-16")
        file.write_bytes(wide)
        with server.connect() as client:
            for command in ("RELOAD", "REWRITE"):
                self.assertIn(b"UTF-16", client.request("CONFIG", command))
            self.assertEqual(wide, file.read_bytes())
            file.write_text("hz 30\n")
            self.assertEqual(["hz"], texts(client.ask("CONFIG", "RELOAD"))[1])


class PastedCharacters(Files, unittest.TestCase):
    def test_a_password_keeps_its_bytes_and_gets_a_warning(self):
        for password in ("\u201cs3cret\u201d".encode(), "s3cret\u00a0".encode(), b"\x93s3cret\x94"):
            for server, origin in ((self.prepare(b"\nrequirepass " + password), "conf:2"),
                                   (self.prepare("", "--requirepass", password), "command line"),
                                   (self.prepare("aclfile users", users=b"\nuser default on >" + password), "users:2")):
                self.assertEqual(b"OK", server.start().ask("AUTH", password))
                self.assertRegex(server.log(), f"{origin}: .*non-ASCII")
                self.assertNotIn("s3cret", server.log())
        self.assertEqual(b"OK", self.prepare('requirepass "a\rb"').start().ask("AUTH", "a\rb"))

    def test_comments_and_escapes_get_no_warning(self):
        server = self.prepare('# \u201cquoted\u201d\n# \0\nrequirepass plain # \u00a0\nmasterauth "\\xc2\\xa0"\n')
        self.assert_accepted(server)

    def test_acl_load_warns(self):
        server = self.prepare("aclfile users", users="").start()
        (server.folder / "users").write_bytes("user ann ~a\u00a0-flushall\n# comment\ruser bob on\n".encode())
        server.ask("ACL", "LOAD")
        self.assertRegex(server.log(), "users:1: .*non-ASCII.*\n.*users:2: .*carriage return")

    def test_an_error_names_the_line_and_the_likely_cause(self):
        for line in ("requirepass\u00a0s3cret", "save \u201c\u201d", "user ann \u2013flushall", "include \u2018x\u2019", "logfile \u201c/log\u201d"):
            self.assert_refused(self.prepare(f"\n{line}\n"), "conf:2: .*non-ASCII")
        self.assert_refused(self.prepare("\nhz 20\rtimeout 1\n"), "conf:2: .*carriage return")
        self.assert_refused(self.prepare("aclfile users", users="\nuser\u00a0ann"), "users:2: .*non-ASCII")
        self.assert_refused(self.prepare(monitor_line() + "sentinel auth-pass main\u00a0s3cret", "--sentinel"), "conf:2: .*non-ASCII")

    def test_the_secret_file(self):
        self.assert_refused(self.prepare(SECRET_LINES, secret=f"{SECRET}\n{SECRET}\u00a0\n"), "secret: line 2: .*non-ASCII")
        self.assertEqual(b"PONG", self.prepare(SECRET_LINES, secret=f"\ufeff{SECRET}\r").start().ask("PING"))


class LargeFiles(Files, unittest.TestCase):
    def test_the_wrong_file_is_refused(self):
        for content, size, cause in ((b"REDIS0010", 100, "RDB file"), (b"*2\r\n$6\r\n" * 100_000, 800_000, ":1"), (b"#", 1 << 30, "1 GiB")):
            for line in ("include big", "aclfile big"):
                server = self.prepare(line, big=content)
                os.truncate(server.folder / "big", size)
                self.assert_refused(server, f"big.*{cause}")
                self.assertLess(len(self.run_to_end(server, "--check-config")[1]), 20_000)

    def test_a_large_acl_file_loads(self):
        users = "".join(f"user u{number} on ~{'k' * 2000}\n" for number in range(1000))
        self.assertEqual(1001, len(self.prepare("aclfile users", users=users).start().ask("ACL", "USERS")))


class CheckConfig(Files, unittest.TestCase):
    def test_it_fails_where_a_start_fails(self):
        for lines, cause in (("unixsocket missing/socket", "No such file"), ("unixsocket secret", "not a socket"),
                             ("unixsocket " + "s" * 200, "too long"), ("logfile .", "Is a directory"),
                             ("appendonly yes\nappenddirname secret", "secret"), (SECRET_LINES, "no secret in it"),
                             ("cluster-enabled yes\ncluster-config-file missing/nodes", "No such file"),
                             ("cluster-enabled yes\ncluster-config-file conf", "damaged")):
            self.assert_refused(self.prepare(lines, secret=""), cause)
        port = free_port()
        for options, cause in (({"port": 0}, "not listen anywhere"), ({"bind": ["127.0.0.1", "127.0.0.1"]}, "already in use"),
                               ({"port": port, "cluster-enabled": "yes", "cluster-port": port}, "cluster bus")):
            server = self.prepare("")
            server.options |= options
            self.assert_refused(server, cause)
        for line in ("paralel-syncs main 1", "parallel-syncs other 1", "notification-script main missing"):
            self.assert_refused(self.prepare(f"{monitor_line()}sentinel {line}\n", "--sentinel"), "conf:2")

    def test_it_writes_nothing_and_passes_beside_the_running_server(self):
        for server in (self.prepare(SECRET_LINES + "unixsocket socket\nlogfile log\nappendonly yes\n", secret=SECRET),
                       self.prepare(monitor_line(), "--sentinel")):
            before = {file: file.read_bytes() for file in server.folder.iterdir()}
            self.assert_accepted(server)
            self.assertEqual(before, {file: file.read_bytes() for file in server.folder.iterdir()})
            self.assert_accepted(server.start())


class NewerNames(Files, unittest.TestCase):
    def test_rules_are_kept_in_order_and_grant_nothing(self):
        rules = "-@all +@json -json.set +xdelex +cluster|myshardid (resetchannels -@all +commandlog -commandlog|reset)"
        server = self.prepare(f"user ann on ~* {rules}\nuser bob +cluster|myshardid -cluster\n").start()
        server.ask("CONFIG", "REWRITE")
        self.assertIn(rules, (server.folder / "conf").read_text())
        self.assertNotIn("myshardid", texts(server.ask("ACL", "LIST"))[1])
        self.assertIn(b"no permissions", server.ask("ACL", "DRYRUN", "ann", "CLUSTER", "NODES"))
        with server.connect() as client:
            for rule in ("-flushal", "-@jsno", "-json.a b"):
                self.assertIn(b"Unknown command", client.request("ACL", "SETUSER", "ann", rule))

    def test_valkeys_name_for_a_sentinel_setting(self):
        server = self.prepare(monitor_line() + "SENTINEL primary-reboot-down-after-period main 500\n", "--sentinel").start()
        self.assertEqual(["sentinel master-reboot-down-after-period main 500"],
                         [line for line in (server.folder / "conf").read_text().splitlines() if "reboot" in line])


@for_each(newer_than_reference())
class ThereAndBack(Files):
    def test_every_directive(self):
        server = self.prepare("enable-debug-command yes\n", binary=self.release.binary).start()
        server.ask("DEBUG", "CONFIG-REWRITE-FORCE-ALL")
        server.terminate()
        skein = Server(port=server.port, folder=server.folder, arguments=["conf"])
        with skein:
            skein.ask("CONFIG", "REWRITE")
        self.assertEqual(b"PONG", server.start().ask("PING"))

    def test_a_restriction_on_every_command_and_category(self):
        server = self.prepare("aclfile users\n", binary=self.release.binary, users="").start()
        with server.connect() as client:
            for name in texts(client.ask("COMMAND", "LIST")) + ["@" + name for name in texts(client.ask("ACL", "CAT"))]:
                client.ask("ACL", "SETUSER", "no-" + name, "+@all", "-" + name)
            client.ask("ACL", "SAVE")
            before = client.ask("ACL", "LIST")
            with Server(aclfile=server.folder / "users") as skein:
                skein.ask("ACL", "SAVE")
            client.ask("ACL", "LOAD")
        self.assertEqual(set(before), set(server.ask("ACL", "LIST")))


if __name__ == "__main__":
    unittest.main(verbosity=2)
