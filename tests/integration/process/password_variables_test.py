#!/usr/bin/python3
"""SKEIN_PASSWORD and SKEIN_PASSWORD_FILE."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Connection, Server, server_binary, wait_until  # noqa: E402
from testbed.waiting import patience  # noqa: E402

PASSWORD = " -hunter2 \"'\\x41 $HOME #\u201c\nport 1 "


def ask(server, *words, password=PASSWORD):
    with Connection(server.port) as client:
        client.ask("AUTH", password)
        return client.ask(*words)


class PasswordVariables(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-")))
        self.secret = self.write("secret", PASSWORD + "\r\n")

    def write(self, name, text):
        (self.folder / name).write_bytes(text.encode())
        return self.folder / name

    def start(self, variable=None, **options):
        server = Server(prefix=["env", variable or f"SKEIN_PASSWORD_FILE={self.secret}"], **options)
        self.addCleanup(server.stop)
        server.launch()

        def needs_password():
            with Connection(server.port) as client:
                return client.request("PING").startswith(b"-NOAUTH")
        wait_until(needs_password)
        return server

    def test_replicas_and_sentinels_log_in_and_nothing_shows_the_password(self):
        primary = self.start(f"SKEIN_PASSWORD={PASSWORD}", repl_diskless_sync_delay=0, set_proc_title="no")
        replica = self.start(replicaof=["127.0.0.1", primary.port])
        wait_until(lambda: b"master_link_status:up" in ask(replica, "INFO"), 30, "the sync")
        files = [self.write(name, f"sentinel monitor main 127.0.0.1 {primary.port} 2\n") for name in "ab"]
        sentinels = [self.start(arguments=[file, "--sentinel"], save=None) for file in files]
        wait_until(lambda: b"slaves=1,sentinels=2" in ask(sentinels[0], "INFO"), 30, "the Sentinels to discover everything")
        for server in primary, replica, *sentinels:
            self.assertNotIn("hunter2", server.log() + pathlib.Path(f"/proc/{server.pid}/cmdline").read_text())
        self.assertNotIn("hunter2", files[0].read_text())

    def test_a_tool_and_a_server_without_a_title_hide_a_password_among_their_arguments(self):
        server = self.enterContext(Server(password="hunter2", set_proc_title="no", repl_diskless_sync_delay=60))
        tool = self.enterContext(subprocess.Popen([server_binary(), "--backup", server.address, self.folder / "backup", "--requirepass", "hunter2"],
                                                  stderr=subprocess.DEVNULL))
        self.addCleanup(tool.kill)
        wait_until(lambda: server.info()["connected_slaves"] == "1", 15, "the tool to wait for its snapshot")
        for pid in server.pid, tool.pid:
            self.assertRegex(pathlib.Path(f"/proc/{pid}/cmdline").read_text(), r"--requirepass \.\.\.\0*$")

    def test_an_error_does_not_repeat_the_password_of_a_url(self):
        for task in ([], ["--check-config"], ["--check-takeover"]):
            done = subprocess.run([server_binary(), *task, "redis://:hunter2@127.0.0.1:1"], capture_output=True, text=True, check=False)
            self.assertIn("127.0.0.1:1 cannot be checked" if "--check-takeover" in task else "...@127.0.0.1:1", done.stderr)
            self.assertNotIn("hunter2", done.stdout + done.stderr)

    def test_a_new_password_applies_after_config_rewrite(self):
        conf = self.write("skein.conf", "hz 20\n")
        server = self.start(arguments=[conf])
        ask(server, "CONFIG", "REWRITE")
        self.assertNotRegex(conf.read_text(), "requirepass|masterauth|user default")
        server.kill()
        server = self.start("SKEIN_PASSWORD=new", arguments=[conf])
        self.assertEqual(b"new", ask(server, "CONFIG", "GET", "masterauth", password="new")[1][1])

    def test_the_configuration_overrides_it_with_a_warning(self):
        server = self.start(arguments=[self.write("skein.conf", "requirepass own\n")])
        self.assertEqual(b"own", ask(server, "CONFIG", "GET", "requirepass", password="own")[1][1])
        self.assertIn("skein.conf:1: WARNING: requirepass overrides SKEIN_PASSWORD", server.log())

    def test_characters_that_editors_add_get_a_warning(self):
        for password, cause in (("\ufeffhunter2", "byte order mark"), ("hunter2 ", "trailing space"), ("hunter2\u00a0", "trailing space"),
                                ("\thunter2", "leading space"), ("\nhunter2", "line break"), ("hunter2 x", None)):
            self.write("secret", password + "\r\n")
            server = self.start()
            ask(server, "PING", password=password)
            warnings = [line for line in server.log().splitlines() if "SKEIN_PASSWORD_FILE" in line]
            self.assertEqual([True] if cause else [], [cause in line for line in warnings])
            self.assertNotIn("hunter2", server.log())

    def test_an_unusable_password_stops_the_start(self):
        (self.folder / "wide").write_text("hunter2", encoding="utf-16")
        for value, file, error in (("", None, "is empty"), (None, "", "is empty"), (None, self.write("blank", "\n"), "is empty"),
                                   ("a", self.secret, "only one"), (None, self.folder / "missing", "No such file"), (None, self.folder / "wide", "UTF-16"),
                                   (None, self.folder, "Is a directory"), (None, self.write("binary", "a\0b"), "zero byte"), ("a" * 16385, None, "at most")):
            variables = {name: text for name, text in (("SKEIN_PASSWORD", value), ("SKEIN_PASSWORD_FILE", file)) if text is not None}
            done = subprocess.run([server_binary(), "--port", "0"], env=os.environ | variables, cwd=self.folder, capture_output=True, text=True,
                                  timeout=patience(10), check=False)
            self.assertEqual(1, done.returncode)
            self.assertRegex(done.stderr, f"(?=.*SKEIN_PASSWORD).*{error}")


if __name__ == "__main__":
    unittest.main()
