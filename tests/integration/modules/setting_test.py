#!/usr/bin/python3
"""builtin-modules and loadmodule decide what clients see, and module values behave like those of the core types."""

import os
import re
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.contents import ask_all, replies_to  # noqa: E402
from testbed import wait_until  # noqa: E402
from testbed.modules import CREATORS, ModuleTest  # noqa: E402
from testbed.replication import digest, follow, syncs, wait_caught_up  # noqa: E402
from testbed.resp import texts  # noqa: E402

DISCOVERY = [["MODULE", "LIST"], ["HELLO"], ["INFO", "modules"], ["COMMAND"], ["COMMAND", "LIST"], ["COMMAND", "DOCS", "bf.add", "json.get"],
             ["COMMAND", "INFO", "bf.add", "json.get"], ["ACL", "CAT"], ["ACL", "CAT", "write"]]
BLOOM_TRACE, JSON_TRACE = rb"\nbf\r|=bf,|\nbf\.|\nbloom\r", rb"ReJSON|\njson\.|\njson\r\n(\$5\r\nbloom\r\n)?$"


class Setting(ModuleTest):
    def test_clients_see_only_the_enabled_modules(self):
        server = self.server(builtin_modules=None)
        client = self.enterContext(server.connect())
        for enabled in ("", "bloom", "json bloom", ""):
            _, probe, *replies = replies_to(client, [["CONFIG", "SET", "builtin-modules", enabled], ["JSON.GET", "k"], *DISCOVERY])
            self.assertRegex(probe, rb"^\$-1" if "json" in enabled else
                             rb"^-ERR unknown command 'JSON.GET', with args beginning with: 'k' .*builtin-modules")
            for command, reply in zip(DISCOVERY, replies):
                for name, trace in (("bloom", BLOOM_TRACE), ("json", JSON_TRACE)):
                    self.assertEqual(name in enabled, bool(re.search(trace, reply)), (enabled, command))
        self.assert_error("Unknown Redis command.*builtin-modules", server, "EVAL", "return redis.call('BF.ADD', 'k', 'a')", 0)
        self.assert_error("json, bloom", server, "CONFIG", "SET", "builtin-modules", "search")

    def test_loadmodule_lines_survive_a_rewrite(self):
        server = self.server(builtin_modules=None)
        file = server.folder / "redis.conf"
        file.write_text("loadmodule /opt/redis-stack/lib/rejson.so\nloadmodule ./redisbloom.so INITIAL_SIZE 400\ncf-bucket-size 2\n")
        server.arguments = [file]
        server.terminate()
        self.assertEqual([["name", name, "ver", 80800, "path", "", "args", []] for name in ("ReJSON", "bf")],
                         texts(server.start().ask("MODULE", "LIST")))
        self.assertEqual(11, len(server.ask("COMMAND", "LIST", "FILTERBY", "MODULE", "bf")))
        self.assertEqual("400", texts(server.ask("CONFIG", "GET", "bf-initial-size"))[1])
        server.ask("CONFIG", "REWRITE")
        self.assertNotIn("builtin-modules", file.read_text(), "Redis must still accept the file")
        for wanted in ("bloom", ""):
            server.ask("CONFIG", "SET", "builtin-modules", wanted)
            server.ask("CONFIG", "REWRITE")
            server.terminate()
            self.assertEqual(wanted, texts(server.start().ask("CONFIG", "GET", "builtin-modules"))[1])

    def test_acl_rules_apply_once_a_module_is_enabled(self):
        server = self.server(builtin_modules=None)
        server.ask("ACL", "SETUSER", "default", "-@json", "-@bloom", "+bf.exists")
        server.ask("CONFIG", "SET", "builtin-modules", "json bloom")
        for command in CREATORS:
            self.assert_error("NOPERM", server, *command)
        self.assertEqual(0, server.ask("BF.EXISTS", "k", "a"))

    def test_values_replicate_and_load_without_the_setting(self):
        primary, replica = self.server(), self.server(builtin_modules=None, appendonly="yes", aof_use_rdb_preamble="no")
        for name, key, *rest in CREATORS:
            primary.ask(name, key + ":synced", *rest)
        follow(replica, primary)
        replica.wait_rewritten()
        for command in CREATORS:
            primary.ask(*command)
        wait_caught_up(primary, replica)
        replica.terminate()
        self.assertEqual(digest(primary), digest(replica.start()))
        self.assertEqual(1, syncs(primary)[0])


class OrdinaryValues(ModuleTest):
    def test_generic_commands(self):
        server = self.server()
        for command, kind in zip(CREATORS, ("MBbloom--", "ReJSON-RL")):
            key = command[1]
            server.ask("EVAL", "return redis.call(unpack(ARGV))", 0, *command)
            self.assertEqual(["0", [key]], texts(server.ask("SCAN", 0, "TYPE", kind)))
            self.assertEqual(b"raw", server.ask("OBJECT", "ENCODING", key))
            self.assertIn(b"encoding:raw", server.ask("DEBUG", "OBJECT", key))
            self.assert_error("WRONGTYPE", server, "SORT", key)
            server.ask("COPY", key, "copy")
            self.assertEqual(server.ask("DUMP", key), server.ask("DUMP", "copy"))
            server.ask("PEXPIRE", "copy", 1)
            wait_until(lambda: not server.ask("EXISTS", "copy"))
        server.ask("CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", 1)
        wait_until(lambda: server.ask("DBSIZE") == 0, what="eviction")

    def test_watch_tracking_and_notifications(self):
        server = self.server(notify_keyspace_events="Ed")
        subscriber, client = (self.enterContext(server.connect()) for _ in range(2))
        for command in CREATORS:
            server.ask(*command)
        subscriber.ask("PSUBSCRIBE", "*")
        ask_all(client, [["HELLO", 3], ["CLIENT", "TRACKING", "ON"]])
        for read, write in ((["BF.CARD", "filter"], ["BF.ADD", "filter", "b"]),
                            (["JSON.GET", "document"], ["JSON.NUMINCRBY", "document", "$.a", 1])):
            ask_all(client, [read, ["WATCH", read[1]]])
            server.ask(*write)
            self.assertIn(b"invalidate", client.read_reply())
            self.assertEqual([b"OK", None], ask_all(client, [["MULTI"], ["EXEC"]]))
        self.assertIn(b"__keyevent@0__:json.numincrby", subscriber.read_reply())


if __name__ == "__main__":
    unittest.main()
