#!/usr/bin/python3
"""Tests CONFIG RELOAD, SIGUSR2 and --check-config, and that SIGHUP does not reload the configuration."""

import os
import signal
import socket
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, free_port, wait_until  # noqa: E402
from testbed.resp import Closed, texts  # noqa: E402


class Reload(unittest.TestCase):
    def start(self, *lines, users=None, **options):
        self.server = Server(**options)
        self.addCleanup(self.server.stop)
        self.file = self.server.folder / "skein.conf"
        self.users = self.server.folder / "users.acl"
        self.server.arguments = [self.file]
        self.write(*lines)
        if users is not None:
            self.users.write_text(users)
            self.server.options["aclfile"] = self.users
        self.client = self.server.start().connect()
        self.addCleanup(self.client.close)

    def write(self, *lines):
        self.file.write_text("".join(line + "\n" for line in lines))

    def get(self, name):
        return texts(self.client.ask("CONFIG", "GET", name))[1]

    def reload(self):
        """Runs CONFIG RELOAD. Returns the settings that were applied, that kept their runtime value, and that need a restart."""
        return tuple(texts(self.client.ask("CONFIG", "RELOAD"))[1::2])

    def test_changed_lines_are_applied_and_other_runtime_values_are_kept(self):
        self.start("maxmemory 1gb", "timeout 100", "hz 20", "databases 4", "slowlog-max-len 5")
        self.assertEqual(([], [], []), self.reload())
        self.client.ask("CONFIG", "SET", "timeout", "200", "slowlog-max-len", "6")
        self.write("maxmemory 2gb", "timeout 100", "databases 8", "slowlog-max-len 7", "rename-command KEYS K", "dbfilename other.rdb")
        restart = ["databases", "dbfilename", "rename-command"]
        self.assertEqual((["hz", "maxmemory", "slowlog-max-len"], ["timeout"], restart), self.reload())
        self.assertEqual(["10", str(2 << 30), "7", "200", "4"], [self.get(name) for name in ("hz", "maxmemory", "slowlog-max-len", "timeout", "databases")])
        self.assertEqual(([], ["timeout"], restart), self.reload())

    def test_sync_replication_auto_is_reloaded_and_rewritten(self):
        self.start("sync-replication no")
        self.write("sync-replication auto")
        self.assertEqual((["sync-replication"], [], []), self.reload())
        self.assertEqual("auto", self.get("sync-replication"))
        for value in "no", "auto":
            self.client.ask("CONFIG", "SET", "sync-replication", value)
            self.client.ask("CONFIG", "REWRITE")
            self.restart()
            self.assertEqual(value, self.get("sync-replication"))

    def restart(self):
        self.server.terminate()
        self.client = self.server.start().connect()
        self.addCleanup(self.client.close)

    def test_an_aof_with_a_new_path_waits_for_the_restart(self):
        for name in ("appendfilename", "appenddirname"):
            self.start("save 3600 1", save=None)
            self.write('save ""', "appendonly yes", f"{name} orders", "hz 20")
            self.assertEqual((["hz"], [], ["save", "appendonly", name]), self.reload())
            self.client.ask("SET", "order", "paid")
            self.client.ask("CONFIG", "REWRITE")
            self.restart()
            self.assertEqual(["", "yes", "orders"], [self.get(each) for each in ("save", "appendonly", name)])
            self.assertEqual(b"paid", self.client.ask("GET", "order"))

    def test_aof_is_enabled_immediately_if_its_path_is_unchanged(self):
        self.start()
        self.write("appendonly yes", "databases 4")
        self.assertEqual((["appendonly"], [], ["databases"]), self.reload())
        self.assertNotIn("move the files", self.server.log())
        self.write("appendonly yes", "appenddirname other")
        self.reload()
        self.assertIn("under the new appenddirname: move the files", self.server.log())

    def test_rewrite_keeps_edits_that_need_a_restart(self):
        self.start("databases 4", "tcp-backlog 100", "syslog-ident old")
        self.write("databases 8", "dbfilename new.rdb", "syslog-ident typo")
        pending = self.reload()
        self.write("databases 8", "dbfilename new.rdb", "syslog-ident new")
        self.client.ask("CONFIG", "SET", "hz", "30")
        for _ in range(2):
            self.client.ask("CONFIG", "REWRITE")
        self.assertEqual(pending, self.reload())
        self.restart()
        self.assertEqual(["8", "511", "new.rdb", "new", "30"],
                         [self.get(name) for name in ("databases", "tcp-backlog", "dbfilename", "syslog-ident", "hz")])

    def test_a_relative_dir_option_still_works_after_a_rewrite(self):
        self.start()
        (self.server.folder / "data").mkdir()
        self.server.options["dir"] = "data"
        for _ in range(2):
            self.restart()
            self.client.ask("CONFIG", "REWRITE")
            self.assertEqual(str(self.server.folder / "data"), self.get("dir"))

    def test_a_promotion_overrides_a_pending_replicaof(self):
        self.start(f"replicaof 127.0.0.1 {free_port()}")
        self.write(f"replicaof 127.0.0.2 {free_port()}")
        self.assertEqual(["replicaof"], self.reload()[2])
        self.client.ask("REPLICAOF", "NO", "ONE")
        self.client.ask("CONFIG", "REWRITE")
        self.assertIn("replaced edits in the file with the running values: replicaof", self.server.log())
        self.restart()
        self.assertEqual("", self.get("replicaof"))

    def test_rewrite_keeps_a_pending_switch_between_aclfile_and_user_lines(self):
        self.start("user ann on")
        self.users.write_text("user bob on\n")
        for line, user in ((f"aclfile {self.users}", "bob"), ("user cat on", "cat")):
            self.write(line)
            self.reload()
            self.client.ask("CONFIG", "REWRITE")
            self.restart()
            self.assertEqual([user, "default"], texts(self.client.ask("ACL", "USERS")))

    def test_command_line_overrides_the_file(self):
        self.start("hz 20", hz=30)
        self.write("hz 40")
        self.assertEqual(([], [], []), self.reload())

    def test_lines_written_by_rewrite_do_not_count_as_edits(self):
        self.start("hz 20")
        self.client.ask("CONFIG", "SET", "hz", "30")
        self.client.ask("ACL", "SETUSER", "ann", "on")
        self.client.ask("CONFIG", "REWRITE")
        self.client.ask("CONFIG", "SET", "hz", "40")
        self.client.ask("ACL", "DELUSER", "ann")
        self.assertEqual(([], ["hz", "user ann"], []), self.reload())

    def test_included_file_still_applies_after_a_rewrite(self):
        self.start()
        shared = self.server.folder / "shared.conf"
        shared.write_text("maxmemory 1gb\ncluster-seeds a:1 b:1\n")
        self.write(f"include {shared}")
        self.reload()
        self.client.ask("CONFIG", "REWRITE")
        shared.write_text("maxmemory 2gb\ncluster-seeds a:1 c:1\n")
        self.assertEqual((["maxmemory", "cluster-seeds"], [], []), self.reload())
        self.client.ask("CONFIG", "SET", "cluster-seeds", "a:1 d:1")
        self.client.ask("CONFIG", "REWRITE")
        self.server.terminate()
        self.assertEqual("a:1 d:1", texts(self.server.start().ask("CONFIG", "GET", "cluster-seeds"))[1])

    def test_reload_changes_nothing_if_any_line_fails(self):
        with socket.create_server(("127.0.0.1", free_port())) as taken:
            self.start(users="")
            self.server.terminate()
            del self.server.options["port"]
            self.write(f"port {self.server.port}")
            self.client = self.server.start().connect()
            self.addCleanup(self.client.close)
            for line, user, message in (("maxmemori 1", "", "skein.conf:3: maxmemori: unknown directive"),
                                     ("", "user bob +nothing\n", "users.acl:2"),
                                     (f"port {taken.getsockname()[1]}", "", "port: Unable to listen"),
                                     (f"tls-port {free_port()}", "", "Unable to update TLS")):
                self.write(f"port {self.server.port}", "hz 50", line)
                self.users.write_text("user ann on\n" + user)
                self.assertIn(message, self.client.request("CONFIG", "RELOAD").decode())
                self.assertEqual(("10", ["default"]), (self.get("hz"), texts(self.server.ask("ACL", "USERS"))))
        self.write(f"port {self.server.port}", "hz 50")
        self.assertEqual((["hz", "user ann"], [], []), self.reload())

    def test_acl_users_are_reloaded_individually(self):
        self.start(users="user ann on >a +@all ~*\nuser bob on >b +@all ~*\nuser cat on >c +@all ~*\n")
        self.client.ask("ACL", "SETUSER", "ann", ">also")
        self.client.ask("ACL", "SETUSER", "dan", "on")
        with self.server.connect() as bob, self.server.connect() as cat:
            bob.ask("AUTH", "bob", "b")
            cat.ask("AUTH", "cat", "c")
            self.users.write_text("user ann on >a +@all ~*\nuser bob on >b +ping\n")
            self.assertEqual((["user bob", "user cat"], ["user ann", "user dan"], []), self.reload())
            self.assertIn(b"NOPERM", bob.request("GET", "k"))
            self.assertRaises((Closed, OSError), cat.request, "PING")
            self.assertEqual(b"OK", bob.ask("AUTH", "ann", "also"))

    def test_new_password_takes_effect_and_is_not_logged(self):
        self.start()
        self.client.ask("ACL", "SETUSER", "default", "-flushall")
        self.write("requirepass hush-hush")
        self.assertEqual((["requirepass", "user default"], [], []), self.reload())
        with self.server.connect() as new_client:
            self.assertIn(b"NOAUTH", new_client.request("PING"))
            self.assertEqual(b"OK", new_client.ask("AUTH", "hush-hush"))
            self.assertIn(b"NOPERM", new_client.request("FLUSHALL"))
        self.assertNotIn("hush", self.server.log())

    def test_requirepass_that_would_have_no_effect_is_refused(self):
        self.start(users="user default on nopass +@all ~* -flushall\n")
        self.write("requirepass new")
        self.assertIn(b"requires no password. Change that line", self.client.request("CONFIG", "RELOAD"))
        self.assertEqual("", self.get("requirepass"))

    def test_a_file_that_was_emptied_is_refused(self):
        self.start("hz 20", users="user ann on\n")
        for file in (self.file, self.users):
            file.write_text("")
            self.assertIn(f"{file.name}: the file is empty", self.client.request("CONFIG", "RELOAD").decode())
            file.write_text("# nothing\n" if file == self.file else "user bob on\n")
        self.assertEqual(["hz", "user ann", "user bob"], sorted(self.reload()[0]))

    def test_output_buffer_limits_are_reloaded_per_client_class(self):
        name = "client-output-buffer-limit"
        self.start(f"{name} normal 100000 0 0")
        self.client.ask("CONFIG", "SET", name, "replica 9 8 7")
        self.write(f"{name} normal 200000 0 0")
        self.assertEqual(([name], [name], []), self.reload())
        self.assertIn("normal 200000 0 0 slave 9 8 7 ", self.get(name))
        self.assertEqual(([], [name], []), self.reload())

    def test_maxclients_lowered_at_startup_does_not_prevent_a_reload(self):
        self.start("maxclients 10000", prefix=["prlimit", "--nofile=200:200"])
        self.write("maxclients 10000", "hz 50")
        self.assertEqual(["hz"], self.reload()[0])

    def test_usr2_reloads_and_hup_does_not(self):
        self.start("hz 20")
        self.client.ask("CONFIG", "SET", "timeout", "200")
        self.write("hz 30")
        self.server.signal(signal.SIGHUP)
        wait_until(lambda: "Received SIGHUP" in self.server.log())
        self.assertEqual("20", self.get("hz"))
        self.server.signal(signal.SIGUSR2)
        wait_until(lambda: "CONFIG RELOAD: applied: hz; kept the values set at runtime: timeout" in self.server.log())
        self.assertEqual("30", self.get("hz"))

    def test_file_overrides_defaults_from_the_environment(self):
        self.start("hz 30", prefix=["env", "SKEIN_DEFAULTS=protected-mode no\nhz 20"])
        self.assertEqual(["no", "30"], [self.get("protected-mode"), self.get("hz")])
        self.client.ask("CONFIG", "SET", "protected-mode", "yes")
        self.client.ask("CONFIG", "REWRITE")
        self.server.terminate()
        self.assertEqual("yes", texts(self.server.start().ask("CONFIG", "GET", "protected-mode"))[1])

    def test_check_config_reports_every_line_that_would_prevent_startup(self):
        self.start("hz 20")

        def check():
            return subprocess.run([self.server.binary, "--check-config", self.file], capture_output=True, text=True, check=False)
        self.assertEqual((0, ""), (check().returncode, check().stderr))
        self.write("hz fast", "port 1", "user ann +nothing", "loadmodule x.so", "rename-command NOTHING n")
        self.assertEqual(1, check().returncode)
        self.assertEqual({"1", "3", "4", "5"}, {line.split(":")[1] for line in check().stderr.splitlines()})
        self.write("hz 20", "\ufeffport 1")
        self.assertIn("non-ASCII character", check().stderr)
        for lines in (["logfile nowhere/log"], ["tls-port 1", "tls-cert-file nowhere", "tls-key-file nowhere"]):
            self.write(*lines)
            self.assertEqual((1, True), (check().returncode, "nowhere" in check().stderr))


if __name__ == "__main__":
    unittest.main(verbosity=2)
