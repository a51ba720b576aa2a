#!/usr/bin/python3
"""Tests slow scripts: which commands are served while they run, how they are stopped, and how they affect a cluster."""

import os
import sys
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, deep, request_bytes, wait_until  # noqa: E402
from testbed.clusters import nodes, own_id  # noqa: E402
from testbed.replication import follow, syncs, wait_caught_up  # noqa: E402
from testbed.sync import has_input  # noqa: E402

ENDLESS = "while true do end"
# This loop runs until the Unix time ARGV[1], in seconds.
UNTIL = "repeat local now = redis.call('time') until now[1] + now[2] / 1e6 >= tonumber(ARGV[1]) "
BUSY = b"-BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.\r\n"
SECONDS = float(os.environ.get("SKEIN_SLOW_SCRIPT_SECONDS", 6))  # three node timeouts


class WithScripts(unittest.TestCase):
    def begin(self, server, *requests):
        """Sends the requests, waits until the server reports a slow script, and returns the client."""
        client = self.enterContext(server.connect(timeout=60))
        client.send(b"".join(request_bytes(*words) for words in requests))
        wait_until(lambda: "kSlowScript" in self.findings(server))
        return client

    @staticmethod
    def findings(server):
        return server.ask_text("CLUSTER", "DOCTOR", "JSON")


class OneNode(WithScripts):
    def setUp(self):
        self.server = self.enterContext(Server(busy_reply_threshold=20, appendonly="yes", repl_diskless_sync_delay=0))
        self.addCleanup(self.server.kill)

    def test_script_kill_stops_every_kind_of_runaway_script(self):
        for script in (ENDLESS,
                       "while true do pcall(function() while true do end end) end",
                       "xpcall(function() while true do end end, function() while true do end end)",
                       "while true do coroutine.resume(coroutine.create(function() while true do end end)) end",
                       "string.find(('a'):rep(9999), ('.-'):rep(9) .. 'b')",
                       "string.gsub(('a'):rep(9999), ('a*'):rep(9) .. 'b', '')",
                       "local s = ('x'):rep(2^24) while true do local t = s .. 'y' end",
                       "local t = {} for i = 1, 1e5 do t[i] = '' end while true do table.concat(t) end",
                       "table.insert({}, -2^31, 1) table.insert({}, -2^31, 1) table.insert({}, -2^31, 1)",
                       "local s, t = ('x'):rep(2^23), {} for i = 1, 1e5 do t[i] = s end table.sort(t)",
                       "local t = {} for i = 1, 15 do t = {t, t, t, t, t, t} end cjson.encode(t)",
                       "local t = {} for i = 1, 15 do t = {t, t, t, t, t, t} end cmsgpack.pack(t)",
                       "local t = {} t[1], t[2] = t, t return t",
                       "local s = ('\\0'):rep(1e6) while true do local less = s < s end",
                       "local s, t = ('\\0'):rep(1e6), {} for i = 1, 300 do t[i] = s end string.format(('%q'):rep(300), unpack(t))",
                       "while true do collectgarbage() end"):
            with self.subTest(script=script), self.server.connect() as other:
                client = self.begin(self.server, ("EVAL", script, 0))
                self.assertEqual(BUSY, other.request("GET", "k"))
                self.assertEqual(BUSY, other.request("FUNCTION", "KILL"))
                other.ask("SCRIPT", "KILL")
                self.assertRegex(client.read_reply(), b"^-ERR .*Script killed by user")
                self.assertEqual(2, client.ask("EVAL", "return 2", 0))

    def test_transaction_continues_after_its_script_is_killed(self):
        client = self.begin(self.server, ("MULTI",), ("SET", "a", 1), ("EVAL", ENDLESS, 0), ("INCR", "a"), ("EXEC",))
        self.server.ask("SCRIPT", "KILL")
        replies = [client.read_reply() for _ in range(5)]
        self.assertRegex(replies[-1], b"^[*]3\r\n[+]OK\r\n-ERR Script killed.*\r\n:2\r\n$")

    def test_script_that_has_written_needs_shutdown_nosave_and_is_not_persisted(self):
        self.server.ask("SET", "before", 1)
        self.begin(self.server, ("MULTI",), ("SET", "first", 1), ("EVAL", "redis.call('set', 'half', 1) " + ENDLESS, 0),
                   ("SET", "behind", 1), ("EXEC",))
        self.assertIn("SHUTDOWN NOSAVE", self.findings(self.server))
        with self.server.connect() as other:
            self.assertTrue(other.request("SCRIPT", "KILL").startswith(b"-UNKILLABLE"))
            self.assertEqual(BUSY, other.request("SHUTDOWN"))
            other.send(request_bytes("SHUTDOWN", "NOSAVE"))
            self.assertEqual(0, self.server.wait())
        self.assertEqual([("$", b"before")], self.server.start().ask("KEYS", "*"))

    def test_shutdown_does_not_rewrite_the_aof_from_a_half_finished_script(self):
        self.server.ask("MSET", "from", 100, "to", 0)
        self.server.ask("SAVE")
        self.begin(self.server, ("EVAL", "redis.call('decrby', 'from', 100) " + ENDLESS, 0))
        for path in self.server.folder.glob("appendonlydir/*.incr.aof"):
            path.unlink()
        self.enterContext(self.server.connect()).send(request_bytes("SHUTDOWN", "NOSAVE"))
        self.server.wait()
        self.assertIn("while a script is still writing", self.server.log())

    def test_script_write_is_not_readable_before_it_is_in_the_aof(self):
        self.server.ask("CONFIG", "SET", "appendfsync", "always", "auto-aof-rewrite-percentage", 0, "busy-reply-threshold", 0)
        # The first write starts an fsync that overlaps the script. The large writes make the next fsync slow.
        megabytes = 5 if self.server.is_sanitized() else 100  # A sanitized server would exceed the AOF's timeout of 10 seconds.
        script = "redis.call('set', 'k', 1) " + UNTIL + f"for i = 1, {megabytes} do redis.call('set', 'large', ('x'):rep(2^20)) end"
        self.begin(self.server, ("SET", "other", 1), ("EVAL", script, 0, time.time() + 1))
        self.assertEqual(b"1", self.server.ask("GET", "k"))
        self.server.kill()
        self.assertEqual(b"1", self.server.start().ask("GET", "k"))

    def test_push_before_the_timeout_serves_blpop_and_slowlog_omits_fast_inner_calls(self):
        waiter = self.enterContext(self.server.connect())
        waiter.send(request_bytes("BLPOP", "q", 1))
        wait_until(lambda: self.server.info("clients")["blocked_clients"] == "1")
        self.server.ask("EVAL", "redis.call('rpush', 'q', 'x') " + UNTIL + "for i = 1, 1e7 do end redis.call('get', 'k')", 0, time.time() + 1.2)
        self.assertEqual(b"*2\r\n$1\r\nq\r\n$1\r\nx\r\n", waiter.read_reply())
        self.assertNotIn("b'get'", str(self.server.ask("SLOWLOG", "GET")))

    def test_oom_still_applies_after_a_slow_script_in_a_transaction(self):
        self.server.ask("CONFIG", "SET", "maxmemory", 1)
        with self.server.connect() as client:
            for words in (("MULTI",), ("EVAL", UNTIL, 0, time.time() + 0.2), ("EVAL", "return redis.call('set', 'k', 1)", 0)):
                client.ask(*words)
            self.assertIn(b"-OOM", client.request("EXEC"))

    def test_other_clients_wait_without_busy_errors_when_the_threshold_is_zero(self):
        self.server.ask("CONFIG", "SET", "busy-reply-threshold", 0)
        client = self.begin(self.server, ("EVAL", ENDLESS, 0))
        others = [self.enterContext(self.server.connect()) for _ in range(2)]
        others[0].send(request_bytes("PING"))
        others[1].send(request_bytes("FUNCTION", "STATS"))
        self.server.ask("SCRIPT", "KILL")
        self.assertEqual([b"-", b"+", b"*"], [each.read_reply()[:1] for each in (client, *others)])

    def test_script_kill_works_during_a_write_pause_and_on_a_disconnected_replica(self):
        self.server.ask("CLIENT", "PAUSE", 600000, "WRITE")
        for _ in range(2):
            client = self.begin(self.server, ("EVAL_RO", ENDLESS, 0))
            self.server.ask("SCRIPT", "KILL")
            self.assertIn(b"killed by user", client.read_reply())
            self.server.ask("CLIENT", "UNPAUSE")
            self.server.ask("REPLICAOF", "127.0.0.1", 1)

    def test_replication_links_survive_a_slow_script(self):
        replica = self.enterContext(Server(repl_timeout=2))
        self.server.ask("CONFIG", "SET", "repl-ping-replica-period", 1, "repl-timeout", 3)
        follow(replica, self.server)
        for server, script in ((self.server, "redis.call('set', 'a', 1) " + UNTIL), (replica, UNTIL)):
            self.assertIsNone(server.ask("EVAL", script, 0, time.time() + 5))
        wait_caught_up(self.server, replica)
        self.assertEqual((1, 0), tuple(syncs(self.server)))

    def test_slow_function_load_and_restore_are_propagated_intact(self):
        """While the library loads, the server reads other requests into the buffer that had its arguments."""
        replica = self.enterContext(Server())
        follow(replica, self.server)
        library = "#!lua name=slow\nfor i = 1, 3000000 do end redis.register_function('f', function() return 1 end)"
        timeout = b"FUNCTION LOAD timeout"  # A busy machine can exceed the limit of 500 ms.

        def send_amid_other_requests(*words):
            with self.server.connect() as client, self.server.connect() as other:
                client.send(request_bytes(*words))
                while not has_input(client):
                    other.request("ECHO", "Z" * 300)
                reply = client.read_reply()
            self.assertTrue(timeout in reply or not reply.startswith(b"-"), reply)
            return timeout not in reply

        wait_until(lambda: send_amid_other_requests("FUNCTION", "LOAD", library), 30)
        payload = self.server.ask("FUNCTION", "DUMP")
        self.server.ask("FUNCTION", "FLUSH")
        wait_until(lambda: send_amid_other_requests("FUNCTION", "RESTORE", payload), 30)
        wait_caught_up(self.server, replica)
        self.assertEqual((1, 0), tuple(syncs(self.server)))
        self.server.kill()
        self.server.start()
        self.assertEqual([payload] * 2, [server.ask("FUNCTION", "DUMP") for server in (self.server, replica)])

    def test_full_sync_waits_for_a_running_function_before_replacing_libraries(self):
        """CVE-2026-23631."""
        primary = self.enterContext(Server(repl_diskless_sync_delay=0))
        for server, body in ((primary, "return 'theirs'"), (self.server, ENDLESS)):
            server.ask("FUNCTION", "LOAD", f"#!lua name=l\nredis.register_function{{function_name = 'f', flags = {{'no-writes'}}, "
                                           f"callback = function() {body} end}}")
        client = self.begin(self.server, ("REPLICAOF", primary.host, primary.port), ("FCALL", "f", 0))
        self.assertIn(b"duration_ms", str(self.server.ask("FUNCTION", "STATS")).encode())
        self.server.ask("FUNCTION", "KILL")
        self.assertEqual([b"+", b"-"], [client.read_reply()[:1] for _ in range(2)])
        wait_caught_up(primary, self.server)
        self.assertEqual(b"theirs", self.server.ask("FCALL", "f", 0))


class InACluster(WithScripts):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(**{"cluster-node-timeout": 2000, "repl-diskless-sync-delay": 0, "busy-reply-threshold": 500}))
        self.cluster.create()
        self.cluster.settle()
        self.primary = self.cluster.servers[0]  # This node owns the key "b".
        self.id = own_id(self.primary)
        self.replica = next(server for server in self.cluster.servers if nodes(server)[own_id(server)]["master"] == self.id)

    def assert_no_failover(self):
        self.assertEqual("master", self.primary.info("replication")["role"])
        self.assertEqual("0", self.replica.ask_text("CLUSTER", "INFO").partition("auth-req_sent:")[2][:1] or "0")
        self.assertNotIn("fail", str(nodes(self.replica)[self.id]["flags"]))

    def test_slow_script_causes_no_failover_and_its_write_is_replicated(self):
        client = self.begin(self.primary, ("EVAL", "redis.call('set', KEYS[1], 1) " + UNTIL + "return 7", 1, "b", time.time() + SECONDS))
        with self.primary.connect() as other:
            self.assertEqual(BUSY, other.request("GET", "b"))
        self.assertEqual(b":7\r\n", client.read_reply())
        self.assert_no_failover()
        wait_caught_up(self.primary, self.replica)
        self.assertEqual(1, self.replica.ask("DBSIZE"))

    @deep
    def test_long_transaction_of_short_scripts_causes_no_failover(self):
        short = ("local function now() local t = redis.call('time') return t[1] + t[2] / 1e6 end "
                 "local last = now() + 0.005 repeat until now() > last return redis.call('incr', KEYS[1])")
        count = int(SECONDS / 0.005)
        with self.primary.connect(timeout=90) as client:
            client.send(request_bytes("MULTI") + request_bytes("EVAL", short, 1, "b") * count + request_bytes("EXEC"))
            self.assertTrue([client.read_reply() for _ in range(count + 2)][-1].endswith(b":%d\r\n" % count))
        self.assert_no_failover()

    def test_manual_failover_discards_a_running_scripts_write_without_acknowledging_it(self):
        self.primary.ask("SET", "b", "before")
        client = self.begin(self.primary, ("EVAL", "redis.call('set', KEYS[1], 'half') " + UNTIL, 1, "b", time.time() + SECONDS))
        self.assertIn("CLUSTER FAILOVER at a replica", self.findings(self.primary))
        self.replica.ask("CLUSTER", "FAILOVER")
        wait_until(lambda: self.replica.info("replication")["role"] == "master")
        self.assertIn("kSlowScript", self.findings(self.primary))
        self.assertEqual(b"", client.read_until_closed())
        self.cluster.wait_agreed()
        wait_caught_up(self.replica, self.primary)
        for server in (self.replica, self.primary):
            with server.connect() as reader:
                reader.ask("READONLY")
                self.assertEqual(b"before", reader.ask("GET", "b"))

    def test_write_is_not_acknowledged_if_the_slot_moves_during_the_script(self):
        client = self.begin(self.primary, ("EVAL", "redis.call('set', KEYS[1], 1) " + UNTIL, 1, "b", time.time() + SECONDS / 2))
        taker = self.cluster.servers[1]
        taker.ask("CLUSTER", "SETSLOT", 3300, "IMPORTING", self.id)
        taker.ask("CLUSTER", "SETSLOT", 3300, "NODE", own_id(taker))
        self.assertEqual(b"", client.read_until_closed())

    @deep
    def test_script_completes_even_if_the_cluster_goes_down(self):
        script = "redis.call('incr', KEYS[1]) " + UNTIL + "return redis.call('incr', KEYS[1])"
        self.begin(self.primary, ("EVAL", script, 1, "b", time.time() + SECONDS))
        for server in self.cluster.servers[2:]:
            if server is not self.replica:
                server.kill()
        wait_until(lambda: "kSlowScript" not in self.findings(self.primary), 2 * SECONDS)
        self.assertIn("cluster_state:fail", self.primary.ask_text("CLUSTER", "INFO"))
        self.assertIn("calls=2,", self.primary.info("commandstats")["cmdstat_incr"])

    @deep
    def test_a_replica_answers_a_slow_script(self):
        with self.replica.connect() as client:
            client.ask("READONLY")
            self.assertEqual(0, client.ask("EVAL_RO", UNTIL + "return redis.call('exists', KEYS[1])", 1, "b", time.time() + 0.3))

    def test_add_node_copies_libraries_to_the_new_primary(self):
        for server in self.cluster.servers[:3]:
            server.ask("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 5 end)")
        new = self.cluster.launch().wait_ready()
        self.cluster.cli("--cluster", "add-node", new.address, self.primary.address)
        self.assertEqual(5, new.ask("FCALL", "f", 0))


if __name__ == "__main__":
    unittest.main()
