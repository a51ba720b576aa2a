#!/usr/bin/python3
"""Tests ACL users at startup, in configuration and ACL files, and with the AOF, replicas, Sentinels and client libraries."""

import hashlib
import os
import pathlib
import stat
import subprocess
import sys
import tempfile
import unittest

import redis

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Connection, Server, free_port, reference_binary, wait_until  # noqa: E402

ADMIN = "user admin on >root ~* &* +@all\n"
NOAUTH = b"-NOAUTH Authentication required.\r\n"


class WithFiles(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.conf = self.folder / "skein.conf"
        self.acl = self.folder / "users.acl"

    def server(self, text=None, binary=None, more=(), **options):
        if text is not None:
            self.conf.write_text(text)
        server = Server(binary, folder=self.folder, arguments=[self.conf, *more], **options)
        self.addCleanup(server.stop)
        return server

    def client(self, server, *login):
        connection = self.enterContext(Connection(server.port))
        if login:
            connection.ask("AUTH", *login)
        return connection


class AtStart(WithFiles):
    def test_acl_error_prevents_startup_and_is_logged_without_the_password(self):
        self.acl.write_text(ADMIN + "user a on Secret\n")
        for text, message in [("\nuser a on Secret\n", "skein.conf:2: user: Error in rule 2: Syntax error"),
                           ("user a >Secret +nosuch\n", "'+nosuch'"), ("user a\nuser a\n", "Duplicate user"),
                           ("user >Secret bad\n", "Syntax error"),
                           ("user a (+get\n", "Unmatched parenthesis"), ("aclfile users.acl\n", "users.acl:2: Syntax error"),
                           ("aclfile nosuch.acl\n", "No such file"), ("aclfile users.acl\nuser a on\n", "cannot be combined")]:
            server = self.server(text).launch()
            self.assertEqual(1, server.wait(), text)
            self.assertIn(message, server.log())
            self.assertNotIn("Secret", server.log())

    def test_requirepass_applies_if_the_aclfile_has_no_default_user(self):
        self.acl.write_text(ADMIN)
        server = self.server("aclfile users.acl\nrequirepass secret\n").start()
        self.client(server, "secret").ask("ACL", "LOAD")
        self.assertEqual(NOAUTH, self.client(server).request("PING"))
        self.assertIn("does not define the default user", server.log())

    def test_requirepass_overrides_the_nopass_line_that_acl_save_wrote(self):
        self.acl.touch()
        server = self.server("aclfile users.acl\n").start()
        server.ask("ACL", "SAVE")
        self.conf.write_text("aclfile users.acl\nrequirepass secret\n")
        server.ask("CONFIG", "RELOAD")
        self.assertEqual(NOAUTH, self.client(server).request("PING"))
        server.kill()
        self.assertEqual(NOAUTH, self.client(server.start()).request("PING"))
        self.assertNotIn(b"has no effect", self.client(server, "secret").request("CLUSTER", "DOCTOR"))
        self.assertIn("although users.acl gives it nopass", server.log())

    def test_default_user_line_overrides_requirepass_with_a_warning(self):
        server = self.server(f"requirepass new\nuser default on #{hashlib.sha256(b'old').hexdigest()} ~* &* +@all\n").start()
        self.assertIn(b"WRONGPASS", self.client(server).request("AUTH", "new"))
        self.assertIn(b"requirepass is set but has no effect", self.client(server, "old").request("CLUSTER", "DOCTOR"))
        self.assertIn("requirepass has no effect", server.log())

    def test_aof_loads_completely_when_the_default_user_is_disabled(self):
        server = self.server(ADMIN + "user default off -@all\nappendonly yes\nappendfsync always\n").start()
        admin = self.client(server, "admin", "root")
        for number in range(100):
            for call in (["MULTI"], ["SET", f"t{number}", 1], ["INCR", "count"], ["EXEC"]):
                admin.ask(*call)
            admin.ask("EVAL", "redis.call('SET', KEYS[1], 1) redis.call('INCR', 'count')", 1, f"s{number}")
        server.kill()
        admin = self.client(server.start(), "admin", "root")
        wait_until(lambda: not admin.request("DBSIZE").startswith(b"-LOADING"))
        self.assertEqual((201, b"200"), (admin.ask("DBSIZE"), admin.ask("GET", "count")))


class SavingUsers(WithFiles):
    def test_config_rewrite_writes_users_that_skein_and_redis_load(self):
        server = self.server(ADMIN + "user gone on\nrename-command GET FETCH\n").start()
        admin = self.client(server, "admin", "root")
        admin.ask("ACL", "SETUSER", "app", "on", ">pw", "~it's", "+get", "(+set ~a &\\x)")
        admin.ask("ACL", "SETUSER", "default", "reset")
        admin.ask("ACL", "DELUSER", "gone")
        users = admin.ask("ACL", "LIST")
        admin.ask("CONFIG", "REWRITE")
        server.kill()
        for binary in (None, reference_binary()):
            with self.server(binary=binary) as again:
                loaded = self.client(again, "admin", "root").ask("ACL", "LIST")
                if binary:  # Since 7.2, Redis lists the default sanitize-payload flag for every user.
                    users, loaded = (str(lines).replace(" sanitize-payload", "") for lines in (users, loaded))
                self.assertEqual(users, loaded)

    def test_users_of_included_files_and_of_options_are_not_declared_twice(self):
        self.acl.write_text("user kept on nopass +ping\nuser changed on nopass\nuser removed on\n")
        server = self.server("include users.acl\n", more=["--user", "option", "on"]).start()
        for call in (["SETUSER", "changed", "off"], ["SETUSER", "option", "+get"], ["DELUSER", "removed"]):
            server.ask("ACL", *call)
        users = server.ask("ACL", "LIST")
        for _ in range(2):
            server.ask("CONFIG", "REWRITE")
            server.kill()
            self.assertEqual(users, server.start().ask("ACL", "LIST"))

    def test_acl_save_keeps_the_file_mode_and_creates_new_files_as_0600(self):
        self.acl.write_text(ADMIN)
        self.acl.chmod(0o640)
        server = self.server("aclfile users.acl\n").start()
        for mode in (0o640, 0o600):
            server.ask("ACL", "SAVE")
            self.assertEqual(mode, stat.S_IMODE(self.acl.stat().st_mode))
            self.assertIn("user admin on #", self.acl.read_text())
            self.acl.unlink()

    def test_config_rewrite_warns_of_unsaved_acl_changes(self):
        self.acl.write_text("user default on nopass ~* &* +@all\n")
        server = self.server("aclfile users.acl\n").start()
        admin = self.client(server)
        for call in (["CONFIG", "SET", "requirepass", "secret"], ["CONFIG", "REWRITE"], ["ACL", "SAVE"], ["CONFIG", "REWRITE"]):
            admin.ask(*call)
        self.assertEqual(1, server.log().count("Run ACL SAVE"))

    def test_a_mounted_file_is_written_in_place(self):
        mounted = self.folder / "mounted"
        mounted.write_text(ADMIN)
        self.acl.touch()
        prefix = ["unshare", "--mount", "sh", "-c", 'mount --bind mounted users.acl && exec "$@"', "-"]
        if subprocess.run([*prefix, "true"], cwd=self.folder, capture_output=True).returncode != 0:
            self.skipTest("nothing can be mounted here")
        server = self.server("aclfile users.acl\n", prefix=prefix).start()
        server.ask("ACL", "SETUSER", "new")
        server.ask("ACL", "SAVE")
        self.assertEqual([text.decode() for _, text in server.ask("ACL", "LIST")], mounted.read_text().splitlines())
        self.assertEqual([], list(self.folder.glob("users.acl.*")))

    def test_partly_written_aclfile_loads_from_its_backup_or_prevents_startup(self):
        self.acl.write_text("\0ser admin on >root ~* &* +@all\n")
        self.assertEqual(1, self.server("aclfile users.acl\n").launch().wait())
        (self.folder / "users.acl.whole").write_text(ADMIN + "user default off\n")
        server = self.server().start()
        self.assertEqual(NOAUTH, self.client(server).request("PING"))
        self.client(server, "admin", "root").ask("ACL", "SAVE")
        self.assertTrue(self.acl.read_text().startswith("user admin "))


class OtherServers(WithFiles):
    def test_masteruser_needs_three_permissions_and_a_missing_one_is_logged(self):
        for binary in (None, reference_binary()):
            with Server(binary, repl_diskless_sync_delay=0) as primary, Server(masteruser="repl", masterauth="pw") as replica:
                primary.ask("ACL", "SETUSER", "repl", "on", ">pw", "+replconf", "+ping")
                admin = self.client(replica)
                admin.ask("REPLICAOF", primary.host, primary.port)
                # ACLs do not apply to the replication stream.
                admin.ask("ACL", "SETUSER", "default", "-@write")
                wait_until(lambda: "masteruser lacks +psync" in replica.log())
                primary.ask("ACL", "SETUSER", "repl", "+psync")
                wait_until(lambda: replica.info("replication")["master_link_status"] == "up")
                writer = self.client(primary)
                for call in (["MULTI"], ["SET", "a", 1], ["SET", "b", 1], ["EXEC"]):
                    writer.ask(*call)
                wait_until(lambda: writer.ask("WAIT", 1, 100) == 1)
                self.assertEqual(2, admin.ask("DBSIZE"))

    def test_an_application_cannot_publish_a_hello_even_from_a_script_or_transaction(self):
        server = self.enterContext(Server())
        server.ask("ACL", "SETUSER", "app", "on", ">pw", "allchannels", "+@all", "-@admin")
        app = self.client(server, "app", "pw")
        hello = ("PUBLISH", "__sentinel__:hello", "text")
        self.assertIn(b"NOPERM", app.request(*hello))
        self.assertIn("only users with +slaveof or +replicaof may publish", server.log())
        self.assertIn(b"can't publish", app.request("EVAL", "return redis.call(unpack(ARGV))", 0, *hello))
        app.ask("MULTI")
        self.assertIn(b"NOPERM", app.request(*hello))

    def test_sentinel_logs_missing_permissions_and_persists_its_own_users(self):
        primary = self.enterContext(Server())
        primary.ask("ACL", "SETUSER", "watch", "on", ">pw", "+client", "+subscribe", "+publish", "+ping", "+multi", "+slaveof", "+config", "+exec")
        port = free_port()
        sentinel = self.server(f"{ADMIN}user default off\nsentinel monitor m 127.0.0.1 {primary.port} 1\n"
                               "sentinel auth-user m watch\nsentinel auth-pass m pw\n", more=["--sentinel"], port=port).start()
        wait_until(lambda: "the permission &__sentinel__:hello" in sentinel.log() and "the permission +info" in sentinel.log())
        self.assertEqual(NOAUTH, self.client(sentinel).request("SENTINEL", "MASTERS"))
        admin = self.client(sentinel, "admin", "root")
        admin.ask("ACL", "SETUSER", "app", "on", ">pw", "+sentinel|get-master-addr-by-name")
        admin.ask("SENTINEL", "FLUSHCONFIG")
        sentinel.kill()
        app = self.client(sentinel.start(), "app", "pw")
        self.assertEqual(str(primary.port).encode(), app.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "m")[1][1])
        self.assertIn(b"NOPERM", app.request("SENTINEL", "FAILOVER", "m"))


class Clients(WithFiles):
    def test_the_keys_of_a_slot_are_listed_only_if_the_user_may_read_them(self):
        server = self.server("cluster-enabled yes\nuser app on >secret ~{a}app:* +@all\n").start()
        server.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        wait_until(lambda: "cluster_state:ok" in server.ask_text("CLUSTER", "INFO"), 10, "the cluster to serve")
        app, listing = self.client(server, "app", "secret"), ("CLUSTER", "GETKEYSINSLOT", server.ask("CLUSTER", "KEYSLOT", "a"), 10)
        server.ask("SET", "{a}app:1", 1)
        self.assertEqual([("$", b"{a}app:1")], app.ask(*listing))
        server.ask("SET", "{a}other", 1)
        self.assertRegex(app.request(*listing), b"^-NOPERM")
        self.assertEqual(2, len(server.ask(*listing)))

    def test_redis_py_creates_a_user_and_authenticates_as_it(self):
        server = self.server("").start()
        admin = self.enterContext(redis.Redis(port=server.port))
        admin.acl_setuser("app", enabled=True, passwords=["+pw"], categories=["+@string"], commands=["-append"], keys=["app:*"])
        self.assertEqual(["-append"], admin.acl_getuser("app")["commands"])
        app = self.enterContext(redis.Redis(port=server.port, username="app", password="pw"))
        self.assertTrue(app.set("app:1", 1))
        self.assertRaises(redis.exceptions.NoPermissionError, app.get, "other")
        self.assertEqual("other", admin.acl_log()[0]["object"])

    def test_a_restricted_user_learns_only_the_names_of_its_own_keys(self):
        server = self.server("user app on >x ~app:* &* +@all\n").start()
        app, inbox = self.client(server, "app", "x"), self.client(server, "app", "x")
        app.ask("CLIENT", "TRACKING", "ON", "REDIRECT", inbox.ask("CLIENT", "ID"), "BCAST")
        inbox.ask("SUBSCRIBE", "__redis__:invalidate")
        for setting in (None, "no"):
            if setting:
                server.ask("CONFIG", "SET", "acl-filter-keys", setting)
            server.ask("MSET", "app:own", 1, "token", 1)
            for reply in (inbox.read_reply(), app.request("SCAN", 0)):
                self.assertEqual((True, setting == "no"), (b"app:own" in reply, b"token" in reply))

    def test_failed_login_logging_is_rate_limited(self):
        server = self.server("requirepass secret\n").start()
        unauthenticated = self.client(server)
        for number in range(3000):
            unauthenticated.request("AUTH", f"Secret{number}", "default")
        self.assertTrue(0 < server.log().count("Login from") < 100)
        self.assertNotIn("Secret", server.log())
        self.assertIn(b"acl_access_denied_auth:3000", self.client(server, "secret").ask("INFO", "stats"))


if __name__ == "__main__":
    unittest.main()
