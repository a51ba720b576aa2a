#!/usr/bin/python3
"""Small behaviors that were observed on Redis 7.4.7 and Valkey 9.1."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, request_bytes, wait_until  # noqa: E402

# The rules, and their descriptions under 7.0 and 7.4.
RULES = [
    ("+@all +client|id", "+@all", "+@all +client|id"),
    ("-get", "-@all", "-@all -get"),
    ("+get +set +get", "-@all +get +set", "-@all +set +get"),
    ("+select +select|0", "-@all +select", "-@all +select +select|0"),
    ("+select|A +select|a", "-@all +select|A", "-@all +select|a"),
]


class NewerReplies(unittest.TestCase):
    def test_tracking_covers_unread_keys_of_a_script_only_under_7_0(self):
        for version, keys in (("7.0", "2"), ("7.4", "1")):
            with Server(redis_compat_version=version) as server, server.connect() as client:
                client.ask("CLIENT", "TRACKING", "ON")
                client.ask("EVAL", "return redis.call('get', KEYS[2])", 2, "unread", "read")
                self.assertEqual(server.info("stats")["tracking_total_keys"], keys)
                server.ask("SET", "unread", 1)
                self.assertEqual(server.info("stats")["tracking_total_keys"], "1")

    def test_redundant_acl_rules_are_listed_only_under_7_4(self):
        for column, version in enumerate(("7.0", "7.4")):
            with Server(redis_compat_version=version) as server:
                for rules, *described in RULES:
                    server.ask("ACL", "SETUSER", "app", "reset", *rules.split())
                    self.assertEqual(server.ask("ACL", "GETUSER", "app")[5][1].decode(), described[column])

    def test_waitaof_fails_when_the_aof_is_turned_off(self):
        with Server(appendonly="yes", appendfsync="no") as server, server.connect() as client:
            client.ask("INCR", "n")
            client.send(request_bytes("WAITAOF", 1, 0, 0))
            wait_until(lambda: server.info("clients")["blocked_clients"] == "1")
            server.ask("CONFIG", "SET", "appendonly", "no")
            self.assertIn(b"appendonly is disabled", client.read_reply())
            server.ask("CONFIG", "SET", "appendonly", "yes", "appendfsync", "always")
            client.ask("INCR", "n")
            self.assertEqual(client.request("WAITAOF", 1, 0, 0), b"*2\r\n:1\r\n:0\r\n")

    def test_not_id_ends_at_the_first_word_that_is_no_number(self):
        with Server() as server, server.connect() as client:
            for command in ("LIST", "KILL"):
                self.assertEqual(client.request("CLIENT", command, "NOT-ID", "x"), b"-ERR syntax error\r\n")
                self.assertIn(b"greater than 0", client.request("CLIENT", command, "NOT-ID", 0))
            self.assertIn(b"cmd=client|list", client.ask("CLIENT", "LIST", "NOT-ID", "TYPE", "normal"))


if __name__ == "__main__":
    unittest.main()
