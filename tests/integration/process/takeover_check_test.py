#!/usr/bin/python3
"""Tests --check-takeover, and the errors for commands that only newer Redis and Valkey versions have."""

import os
import re
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from modules.peers_test import ScriptedServer  # noqa: E402
from testbed import Server, free_port, reference_binary, server_binary, wait_until  # noqa: E402
from testbed.common_data import fill_common, holds_field_expiries, read_key  # noqa: E402
from testbed.families import for_each, needs, newer_than_reference, release  # noqa: E402
from testbed.resp import request_bytes, texts  # noqa: E402
from testbed.tls import tls_server  # noqa: E402

KEEP_THE_DEFAULT_VERSION = "Leave redis-compat-version unset"
SELECT_THE_NEWER_VERSION = "`--redis-compat-version 7.4`"


def check(address, *words, **environment):
    done = subprocess.run([server_binary(), "--check-takeover", address, *map(str, words)], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, env=os.environ | environment, timeout=120, check=False)
    return done.returncode, done.stdout


class ReferenceRedis(unittest.TestCase):
    def test_default_server_passes_and_is_not_modified(self):
        with Server(reference_binary()) as redis:
            redis.ask("SET", "k", "v")
            code, report = check(redis.address)
            self.assertEqual(0, code, report)
            self.assertIn("Redis 7.0.15, mode standalone", report)
            self.assertIn(KEEP_THE_DEFAULT_VERSION, report)
            self.assertEqual("1", redis.info("persistence")["rdb_changes_since_last_save"])

    def test_config_file_supplies_the_password_and_is_checked_line_by_line(self):
        redis = Server(reference_binary())
        self.addCleanup(redis.stop)
        file = redis.folder / "redis.conf"
        file.write_text("requirepass secret\nmasteruser copier\nmasterauth c\nuser copier on >c +psync\n")
        redis.arguments = [file]
        redis.start()
        self.assertEqual(2, check(redis.address)[0])
        self.assertIn("set REDISCLI_AUTH", check(redis.address)[1])
        self.assertIn("WRONGPASS", check(redis.address, REDISCLI_AUTH="wrong")[1])
        code, report = check(redis.address, REDISCLI_AUTH="secret")
        self.assertEqual(2, code)
        self.assertIn(f'with "{file}" after the address', report)
        self.assertEqual(0, check(redis.address, file)[0])
        file.write_text("loadmodule json.so\nrequirepass secret\nimport-mode yes\n")
        code, report = check(redis.address, file)
        self.assertEqual(1, code)
        self.assertIn("redis.conf:1: loadmodule", report)
        self.assertIn("redis.conf:3: import-mode", report)

    def test_a_server_that_reports_7_4_needs_that_version(self):
        with Server(redis_compat_version="7.4") as server:
            self.assertIn(SELECT_THE_NEWER_VERSION, check(server.address)[1])

    def test_as_a_named_user(self):
        with Server(reference_binary()) as redis, redis.connect() as client:
            client.ask("ACL", "SETUSER", "admin", "on", ">a", "+@all", "~*")
            client.ask("ACL", "SETUSER", "default", "off")
            self.assertEqual(0, check(f"admin@{redis.address}", REDISCLI_AUTH="a")[0])

    def test_function_that_calls_os_clock_passes(self):
        with Server(reference_binary()) as redis:
            redis.ask("FUNCTION", "LOAD", "#!lua name=timed\nredis.register_function('now', function() return os.clock() end)")
            code, report = check(redis.address)
            self.assertEqual(0, code, report)

    def test_a_library_is_reported_exactly_when_it_fails_in_skein(self):
        with Server(reference_binary()) as redis, Server() as skein, skein.connect() as client:
            for body, works in (("return cjson.newer(true)", False), ("local cjson = cjson return 'a'..cjson . newer()", False),
                                ("redis.setresp(3) return cjson.encode({redis.call('ping'), math.pi, cjson.null})", True),
                                ("-- os.time()\n--[=[ ]] os.time() ]=] return 'it\\'s os.time' .. [[os.time]]", True),
                                ("return os.time()", False),
                                ("local server = {os = {name = 1}} return server.os.name", True)):
                for server in (redis, skein):
                    server.ask("FUNCTION", "LOAD", "REPLACE", f"#!lua name=app\nredis.register_function('f', function() {body} end)")
                self.assertEqual(works, not client.request("FCALL", "f", "0").startswith(b"-"), body)
                code, output = check(redis.address)
                self.assertEqual(0 if works else 1, code, output)

    def test_a_masteruser_that_cannot_request_a_failover(self):
        with Server(reference_binary(), cluster_enabled="yes", masteruser="copier") as redis:
            redis.ask("ACL", "SETUSER", "copier", "on", ">c", "+psync", "+replconf", "+ping")
            code, output = check(redis.address)
            self.assertEqual((0, True), (code, 'masteruser "copier" lacks +cluster|failover' in output))
            redis.ask("ACL", "SETUSER", "copier", "+cluster|failover")
            self.assertNotIn("masteruser", check(redis.address)[1])

    def test_sentinel_config_is_checked_in_sentinel_mode(self):
        sentinel = Server(reference_binary())
        self.addCleanup(sentinel.stop)
        file = sentinel.folder / "sentinel.conf"
        file.write_text(f"sentinel monitor mine 127.0.0.1 {free_port()} 1\n")
        sentinel.arguments = [file, "--sentinel"]
        code, report = check(sentinel.start().address, file)
        self.assertEqual(0, code, report)

    def test_unreadable_settings_are_reported_as_not_checked(self):
        with Server(reference_binary(), rename_command=["CONFIG", "OTHER"]) as redis:
            code, report = check(redis.address)
            self.assertEqual(2, code)
            self.assertIn("Not checked:\n- settings: CONFIG failed with", report)

    def test_over_tls(self):
        with tls_server(reference_binary()) as redis:
            self.assertIn("check whether that port requires TLS", check(redis.address)[1])
            words = [word for name, value in redis.options.items() if name.startswith("tls-") for word in (f"--{name}", value)]
            self.assertEqual(0, check(redis.address, *words)[0])

    def test_unreachable_or_malformed_address(self):
        self.assertEqual(2, check(f"127.0.0.1:{free_port()}")[0])
        self.assertIn("is not host:port", check("127.0.0.1")[1])


@for_each()
class DefaultConfiguration:
    def test_check_passes(self):
        for cluster in ("no", "yes"):
            with self.release.server(cluster_enabled=cluster) as server:
                code, report = check(server.address)
                self.assertEqual(0, code, report)
                self.assertEqual(self.release.version >= (7, 2), SELECT_THE_NEWER_VERSION in report)

    def test_the_advice_allows_a_rollback(self):
        expiries = holds_field_expiries(self.release)
        with self.release.server() as server:
            with server.connect() as client:
                names = [*fill_common(client.ask, field_expiries=expiries), "boundary"]
                client.ask("XADD", "boundary", "1-1", "f", "x" * 16378)
                expected = [read_key(client.ask, name, expiries) for name in names]
            advice = " ".join(re.findall(r"`(--.*?)`", check(server.address)[1])).split()
            for binary, arguments in ((server_binary(), advice), (self.release.binary, ["--sanitize-dump-payload", "yes"])):
                server.ask("SAVE")
                server.terminate()
                server.binary, server.arguments = binary, arguments
                server.start()
            with server.connect() as client:
                self.assertEqual(expected, [read_key(client.ask, name, expiries) for name in names])


class FeaturesInUse(unittest.TestCase):
    def assert_reports(self, status, text, *arguments):
        code, output = check(*arguments)
        self.assertEqual(status, code, output)
        self.assertIn(text, output)

    def scripted(self, info, *settings):
        """Returns the address of an empty server with this INFO and these settings."""
        replies = dict.fromkeys(("ACL", "FUNCTION", "MODULE", "COMMAND"), b"*0\r\n")
        server = ScriptedServer(replies | {"INFO": f"${len(info)}\r\n{info}\r\n".encode(), "CONFIG": request_bytes(*settings)})
        return f"{server.host}:{server.port}"

    @needs("redis-8.8")
    def test_types_commands_and_settings_of_redis(self):
        with release("redis-8.8").server(maxmemory_policy="allkeys-lrm") as server, server.connect() as client:
            client.ask("MSET", *(word for number in range(3000) for word in (f"k{number}", "v")))
            client.ask("ARSET", "array", "0", "v")
            client.ask("XDELEX", "jobs", "IDS", "1", "1-1")
            client.ask("SELECT", "3")
            client.ask("VADD", "vectors", "VALUES", "2", "1", "1", "one")
            code, report = check(server.address)
        self.assertEqual(1, code)
        for line in ('1 keys of type "array", such as "array"', '1 keys of type "vectorset", such as "vectors"',
                     'command "arset", with 1 calls', 'setting maxmemory-policy "allkeys-lrm"'):
            self.assertIn(line, report)
        self.assertNotIn("xdelex", report)

    @needs("valkey-9.1")
    def test_databases_in_a_cluster_of_valkey(self):
        with release("valkey-9.1").server(cluster_enabled="yes", cluster_databases=4) as server:
            setting = 'setting cluster-databases "4"'
            self.assert_reports(1, setting, server.address)
            file = server.folder / "new.conf"
            file.write_text(f"dir {server.folder}\ncluster-enabled yes\ncluster-databases 4\n")
            self.assert_reports(1, "new.conf:3: cluster-databases", server.address, file)
            file.write_text(f"dir {server.folder}\ncluster-enabled yes\n")
            self.assert_reports(0, setting, server.address, file)
            for rule in ("db=0", "resetdbs", "(+get db=1,2)"):
                server.ask("ACL", "SETUSER", "ann", "reset", rule)
                self.assert_reports(1, "rules db= and resetdbs", server.address, file)
            server.ask("ACL", "SETUSER", "ann", "clearselectors", "db=0", "alldbs")
            self.assert_reports(0, setting, server.address, file)
            server.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
            with server.connect() as client:
                client.ask("SELECT", 2)
                self.assert_reports(1, "1 clients have selected another database", server.address, file)
                wait_until(lambda: client.request("SET", "k", "v") == b"+OK\r\n", 15, "the node to serve")
            self.assert_reports(1, "1 keys in db2", server.address, file)

    @needs("redis-8.8")
    def test_idempotent_producers(self):
        with release("redis-8.8").server() as server:
            server.ask("XADD", "jobs", "*", "f", "v")
            self.assert_reports(0, 'command "xadd"', server.address)
            server.ask("XADD", "jobs", "IDMPAUTO", "producer", "*", "f", "v")
            self.assert_reports(1, 'stream "jobs" receives XADD with IDMP', server.address)
            server.ask("XCFGSET", "jobs", "IDMP-DURATION", 1)  # This forgets the tracked IDs.
            server.ask("CONFIG", "RESETSTAT")
            server.ask("XADD", "jobs", "*", "f", "v")
            self.assert_reports(2, 'stream "jobs" once received', server.address)
            server.ask("ACL", "SETUSER", "default", "-xinfo")
            self.assert_reports(2, "streams: XINFO failed", server.address)

    def test_an_option_is_reported_only_if_the_server_has_it_and_the_command_is_used(self):
        for version, command, calls, status in (("valkey_version:8.0.1", "bitcount", 1, 2), ("valkey_version:10.0.0", "geosearch", 1, 2),
                                                ("valkey_version:9.0.0", "bitcount", 0, 0), ("valkey_version:8.1.0", "geosearch", 1, 0),
                                                ("redis_version:8.8.0", "bitcount", 1, 0)):
            with self.subTest(version=version, command=command):
                address = self.scripted(f"{version}\r\ncmdstat_{command}:calls={calls}")
                self.assert_reports(status, f'Not checked:\n- command "{command}"' if status else "Nothing was found", address)

    def test_files_in_another_compression_are_not_approved(self):
        self.assert_reports(2, "data files: Skein cannot load", self.scripted("valkey_version:9.2.0", "rdbcompression", "lz4"))

    def test_a_database_rule_in_a_file_is_named(self):
        with Server(reference_binary()) as redis:
            file, users = redis.folder / "new.conf", redis.folder / "users.acl"
            users.write_text("user ann on (+get db=1)\n")
            for line in ("user ann on resetdbs", f"aclfile {users}"):
                file.write_text(line + "\n")
                self.assert_reports(1, "rules db= and resetdbs", redis.address, file)

    @needs("valkey-9.1")
    def test_a_library_that_does_not_load(self):
        with release("valkey-9.1").server() as server:
            server.ask("FUNCTION", "LOAD", "#!lua name=app\nlocal v = redis.VALKEY_VERSION_NUM + 1 redis.register_function('f', function() end)")
            self.assertIn('library "app" does not load in Skein', check(server.address)[1])


class NewerCommands(unittest.TestCase):
    def test_explanation_is_appended_to_the_redis_error(self):
        with Server() as skein, Server(reference_binary()) as redis, skein.connect() as ours, redis.connect() as theirs:
            for words, reason in ((("XCFGSET", "s"), b"(a command of Redis 8.6 that Skein does not have)"),
                                  (("ft.info", "k"), b"(a command of the search module that Skein does not have)"),
                                  (("CLIENT", "import-source", "on"), b" (a command of Valkey 8.1 that Skein does not have)"),
                                  (("XDELE",), b"")):
                self.assertEqual(theirs.request(*words)[:-2] + reason + b"\r\n", ours.request(*words))


@for_each(newer_than_reference())
class AllCommands:
    def test_every_command_is_implemented_or_reported_as_unsupported(self):
        with self.release.server() as server, Server() as skein, skein.connect() as client:
            names = {name.lower() for name in texts(server.ask("COMMAND", "LIST"))} - set(texts(client.ask("COMMAND", "LIST")))
            self.assertEqual([], [name for name in names if b"Skein does not have" not in client.request(*name.split("|"))])


if __name__ == "__main__":
    unittest.main(verbosity=2)
