#!/usr/bin/python3
"""The log line of each administrative command that changes something."""

import json
import os
import re
import sys
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, wait_until  # noqa: E402
from testbed.groups import NAME, Group  # noqa: E402
from testbed.replication import wait_caught_up  # noqa: E402
from testbed.resp import Connection  # noqa: E402
from testbed.sentinels import Sentinel  # noqa: E402
from testbed.shared_settings import library, sharing_cluster  # noqa: E402
from testbed.sync import pause, request, wait_log  # noqa: E402

PREFIX = "Administrative command from "
SECRET = "hunter2"


def logged(server):
    """Returns the commands in the log, without their callers."""
    return re.findall(rf"^\S+ [^*]+ \* {PREFIX}.*?\): (.*)$", server.log(), re.MULTILINE)


def address_of(client):
    return re.search(r" addr=(\S+)", client.ask("CLIENT", "INFO").decode(errors="replace"))[1]


class AuditTest(unittest.TestCase):
    def assert_logs(self, server, *cases):
        """Each case is a command, and its text in the log or None. The command's reply does not matter."""
        for words, expected in cases:
            before = len(logged(server))
            reply = request(server, *(words.split() if isinstance(words, str) else words))
            self.assertEqual([expected] if expected else [], logged(server)[before:], (words, reply))
        self.assertNotIn(SECRET, server.log())


class Standalone(AuditTest):
    def test_only_successful_changes_are_logged(self):
        server = self.enterContext(Server(enable_debug_command="yes"))
        self.assert_logs(server, ("FLUSHALL", "FLUSHALL"), ("flushdb async", 'FLUSHDB "async"'), ("SWAPDB 0 1", 'SWAPDB "0" "1"'),
                         ("config set maxmemory 1gb", 'CONFIG SET "maxmemory" "1gb"'), ("ACL DELUSER app", 'ACL DELUSER "app"'),
                         ("ACL LOG RESET", 'ACL LOG "RESET"'), ("SLOWLOG RESET", "SLOWLOG RESET"), ("FUNCTION FLUSH", "FUNCTION FLUSH"),
                         ("CLIENT KILL TYPE pubsub", 'CLIENT KILL "TYPE" "pubsub"'), ("DEBUG POPULATE 1", 'DEBUG "POPULATE" "1"'),
                         ("SCRIPT FLUSH", "SCRIPT FLUSH"), ("SCRIPT FLUSH x", None),
                         *((words, None) for words in ("SET a 1", "DEL a", "CONFIG GET port", "CONFIG SET maxmemory x", "FLUSHALL x", "ACL LOG", "ACL LIST",
                                                       "CLIENT LIST", "SLOWLOG GET", "COMMANDLOG LEN slow", "LATENCY DOCTOR", "HOTKEYS GET",
                                                       "CLUSTER DOCTOR", "CLUSTER SUMMARY", "DEBUG DIGEST", "REPLCONF capa eof")))
        with server.connect() as client:
            client.send(b"SHUTDOWN NOSAVE\r\n")
            self.assertEqual(0, server.wait())
        self.assertEqual('SHUTDOWN "NOSAVE"', logged(server)[-1])
        self.assertNotIn(PREFIX, server.log().splitlines()[-1])

    def test_the_caller_in_transactions_and_scripts_and_after_its_deletion(self):
        server = self.enterContext(Server())
        server.ask("ACL", "SETUSER", "app", "on", "nopass", "+@all", "-swapdb", "~*")
        with server.connect() as client:
            caller = f'user "app" at {address_of(client)} (db 3'
            for words in ("AUTH app any", "SELECT 3", "SWAPDB 0 1", "MULTI", "FLUSHALL", "DISCARD", "MULTI", "FLUSHDB", "CONFIG RESETSTAT", "EXEC",
                          "EVAL redis.pcall('flushall','x');redis.call('flushall') 0", "ACL DELUSER app"):
                client.request(*words.split())
        self.assertEqual([f"{caller}): FLUSHDB", f"{caller}): CONFIG RESETSTAT", f"{caller}, in a script): FLUSHALL", f'{caller}): ACL DELUSER "app"'],
                         re.findall(PREFIX + "(.*)", server.log())[1:])

    def test_secrets_stay_out(self):
        server = self.enterContext(Server(rename_command=["FLUSHALL", SECRET]))
        code = library("lib", f"'{SECRET}'")
        many = ["on"] * 70
        self.assert_logs(server, (SECRET, "FLUSHALL"), (f"CONFIG SET masterauth {SECRET} hz 11", 'CONFIG SET "masterauth" (redacted) "hz" "11"'),
                         (f"ACL SETUSER app on >{SECRET} ~a* <{SECRET} #{'a' * 64} !{'a' * 64}",
                          'ACL SETUSER "app" "on" (redacted) "~a*" (redacted) (redacted) (redacted)'),
                         (["ACL", "SETUSER", "app", *many, f">{SECRET}"], 'ACL SETUSER "app"' + ' "on"' * 61 + " (10 more arguments)"),
                         (f"ACL SETUSER app {SECRET}", None), (f"CONFIG SET {SECRET} masterauth", None),
                         (["FUNCTION", "LOAD", code], f"FUNCTION LOAD ({len(code)} bytes)"))
        short = f"#!lua name=a\nredis.register_function('a', function() end) --{SECRET}"
        self.assert_logs(server, (["FUNCTION", "LOAD", short], f"FUNCTION LOAD ({len(short)} bytes)"))

    def test_a_slow_library_is_logged_once_if_it_loads(self):
        server = self.enterContext(Server())
        slow = library("slow", 1) + "\nfor i = 1, 3000000 do end"
        self.assert_logs(server, (["FUNCTION", "LOAD", slow + " fail()"], None), (["FUNCTION", "LOAD", slow], f"FUNCTION LOAD ({len(slow)} bytes)"))

    def test_a_clients_text_cannot_forge_a_line(self):
        server = self.enterContext(Server(log_format="json"))
        server.ask("ACL", "SETUSER", name := b'a"\x1b\xff', "on", "nopass", "+@all")
        with server.connect() as client:
            client.ask("AUTH", name, "any")
            client.ask("ACL", "DELUSER", f'x\n1:M * {PREFIX}user "root"', 'x" "y', "\u2028", "x" * 100_000)
            expected = rf'{PREFIX}user "a\"\x1b\xff" at {address_of(client)} (db 0): ACL DELUSER (47 bytes) "x\" \"y" "\xe2\x80\xa8" (100000 bytes)'
        self.assertEqual(expected, [json.loads(line)["message"] for line in server.log().splitlines()][-1])

    def test_a_flood_is_counted_and_hides_no_other_command(self):
        server = self.enterContext(Server())
        began = time.monotonic()
        server.ask("EVAL", "for i = 1, 5000 do redis.call('flushdb') end", 0)
        self.assert_logs(server, ("FLUSHALL", "FLUSHALL"))
        lines = logged(server).count("FLUSHDB")
        self.assertTrue(100 <= lines <= 101 + time.monotonic() - began, lines)
        # The summary comes after a quiet period as long as the burst, but the next line brings the count at once.
        wait_until(lambda: server.ask("FLUSHDB") and "about FLUSHDB commands" in server.log(), 30, "the count of suppressed lines")
        self.assertGreaterEqual(sum(map(int, re.findall(r"Rate limit: (\d+) .*FLUSHDB", server.log()))), 5000 - lines)

    def test_raising_the_log_level_is_the_last_line(self):
        self.assert_logs(self.enterContext(Server()), ("CONFIG SET loglevel nothing", 'CONFIG SET "loglevel" "nothing"'), ("FLUSHALL", None),
                         ("CONFIG SET loglevel notice", 'CONFIG SET "loglevel" "notice"'))

    def test_replicas_and_the_aof_do_not_repeat_a_line(self):
        primary = self.enterContext(Server(appendonly="yes", repl_diskless_sync_delay=0))
        replica = self.enterContext(Server(replicaof=[primary.host, primary.port]))
        wait_caught_up(primary, replica)
        primary.ask("SET", "a", 1)
        primary.ask("FLUSHALL")
        primary.ask("EVAL", "redis.call('set', 'a', 1) redis.call('flushdb')", 0)
        wait_caught_up(primary, replica)
        primary.terminate()
        self.assertEqual(0, primary.start().ask("DBSIZE"))
        self.assertEqual((["FLUSHALL", "FLUSHDB"], []), (logged(primary), logged(replica)))


class OtherModes(AuditTest):
    def test_cluster(self):
        server = self.enterContext(sharing_cluster(rename_command=["CONFIG", SECRET])).servers[0]
        self.assert_logs(server, ("CLUSTER SAVECONFIG", "CLUSTER SAVECONFIG"), ("CLUSTER SETSLOT 1 STABLE", 'CLUSTER SETSLOT "1" "STABLE"'),
                         (f"CLUSTER APPLY {SECRET} SET hz 11", 'CLUSTER APPLY (redacted) "SET" "hz" "11"'),
                         (f"CLUSTER APPLY ACL SETUSER app on >{SECRET} +get", 'CLUSTER APPLY "ACL" "SETUSER" "app" "on" (redacted) "+get"'),
                         (f"CLUSTER APPLY ACL SETUSER app {SECRET}", None), ("CLUSTER SETTINGS RELEASE hz", 'CLUSTER SETTINGS "RELEASE" "hz"'),
                         *((words, None) for words in (f"CLUSTER APPLY {SECRET} SET hz x", "CLUSTER SETTINGS LIST", "CLUSTER REBALANCE STATUS",
                                                       "CLUSTER REBALANCE DRYRUN", "CLUSTER DRAIN DRYRUN", "CLUSTER GETSLOTMIGRATIONS")))
        wait_log(server, "user:app")

    def test_a_shared_change_is_logged_although_its_client_leaves_before_the_reply(self):
        server, other, frozen = self.enterContext(sharing_cluster()).servers
        server.ask("CLUSTER", "APPLY", "CONFIG", "SET", "hz", 11)
        before = len(logged(server))
        pause(frozen)  # The reply waits for this node.
        with server.connect() as client:
            client.send(b"CLUSTER APPLY ACL SETUSER app on\r\n")
            wait_until(lambda: other.ask("ACL", "GETUSER", "app"), 10, "the user on another node")
        self.assertEqual(['CLUSTER APPLY "ACL" "SETUSER" "app" "on"'], logged(server)[before:])

    def test_discovery_port(self):
        group = self.enterContext(Group())
        with Connection(group.replicas[0].options["group-discovery-port"]) as client:
            client.ask("SENTINEL", "MASTERS")
            client.ask("SENTINEL", "FAILOVER", NAME)
            self.assertIn(f'user "default" at {address_of(client)} ', group.replicas[0].log())
        self.assertEqual([f'SENTINEL FAILOVER "{NAME}"'], logged(group.replicas[0]))

    def test_sentinel(self):
        primary, sentinel = self.enterContext(Server()), self.enterContext(Sentinel())
        self.assert_logs(sentinel, (f"SENTINEL MONITOR shop {primary.host} {primary.port} 1", f'SENTINEL MONITOR "shop" "{primary.host}" "{primary.port}" "1"'),
                         (f"SENTINEL SET shop auth-pass {SECRET}", 'SENTINEL SET "shop" "auth-pass" (redacted)'),
                         (f"SENTINEL SET shop quorum 2 auth-pas {SECRET}", 'SENTINEL SET "shop" "quorum" "2" (redacted) (redacted)'),
                         (f"SENTINEL CONFIG SET sentinel-pass {SECRET}", 'SENTINEL CONFIG "SET" "sentinel-pass" (redacted)'),
                         (f"ACL SETUSER app >{SECRET}", 'ACL SETUSER "app" (redacted)'),
                         ("SENTINEL DEBUG ping-period 777 bogus 1", 'SENTINEL DEBUG "ping-period" "777" "bogus" "1"'),
                         *((words, None) for words in ("SENTINEL MASTERS", "SENTINEL CONFIG GET *", "SENTINEL DEBUG", "SENTINEL HELP",
                                                       f"SENTINEL IS-MASTER-DOWN-BY-ADDR {primary.host} {primary.port} 0 *")))


if __name__ == "__main__":
    unittest.main()
