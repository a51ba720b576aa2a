#!/usr/bin/python3
"""Tests persistence and replication of functions and script effects, scripts in AOFs of older servers, and Lua memory."""

import hashlib
import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, reference_binary, request_bytes, wait_until  # noqa: E402
from testbed.replication import follow, wait_caught_up  # noqa: E402


def library(name, result):
    return f"#!lua name={name}\nredis.register_function('{name}', function() return {result} end)"


def results(server, *names):
    with server.connect() as client:
        return [client.request("FCALL", name, 0)[:2] for name in names]


class ScriptPersistence(unittest.TestCase):
    def start(self, binary=None, **options):
        return self.enterContext(Server(binary, **{"repl_diskless_sync_delay": 0, **options}))

    def test_libraries_in_base_and_incremental_aof_survive_a_crash_and_load_in_redis(self):
        for preamble in ("yes", "no"):
            server = self.start(appendonly="yes", appendfsync="always", aof_use_rdb_preamble=preamble)
            for name in "abc":
                server.ask("FUNCTION", "LOAD", library(name, 1))
            server.ask("BGREWRITEAOF")
            server.wait_rewritten()
            server.ask("FUNCTION", "LOAD", "REPLACE", library("a", 2))
            server.ask("FUNCTION", "DELETE", "b")
            server.ask("FUNCTION", "LOAD", library("d", 4))
            for server.binary in (server.binary, reference_binary()):
                server.kill()
                self.assertEqual([b":2", b"-E", b":1", b":4"], results(server.start(), *"abcd"))

    def test_shutdown_saves_when_the_only_change_is_a_library(self):
        server = self.start(save=[3600, 1])
        server.ask("FUNCTION", "LOAD", library("a", 1))
        self.assertEqual("1", server.info("persistence")["rdb_changes_since_last_save"])
        server.terminate()
        self.assertEqual([b":1"], results(server.start(), "a"))

    def test_full_sync_replaces_the_libraries_of_the_replica(self):
        for ours_leads, load in ((True, "disabled"), (False, "disabled"), (False, "swapdb"), (False, "on-empty-db")):
            primary = self.start(None if ours_leads else reference_binary())
            replica = self.start(reference_binary() if ours_leads else None, repl_diskless_load=load)
            replica.ask("FUNCTION", "LOAD", library("own", 0))
            primary.ask("FUNCTION", "LOAD", library("a", 1))
            follow(replica, primary)
            primary.ask("FUNCTION", "LOAD", library("b", 2))
            wait_caught_up(primary, replica)
            replica.ask("REPLICAOF", "NO", "ONE")
            self.assertEqual([b"-E", b":1", b":2"], results(replica, "own", "a", "b"))

    def test_set_repl_selects_aof_and_replica_propagation(self):
        server, replica = self.start(appendonly="yes", appendfsync="always"), self.start()
        follow(replica, server)
        names = ["NONE", "AOF", "REPLICA", "ALL"]
        server.ask("EVAL", "for _, name in ipairs(KEYS) do redis.set_repl(redis['REPL_' .. name]) redis.call('set', name, 1) end", 4, *names)
        server.ask("EVAL", "redis.set_repl(redis.REPL_AOF) redis.call('incr', 'AOF')", 0)
        wait_caught_up(server, replica)
        self.assertEqual([None, None, b"1", b"1"], [value for _, value in replica.ask("MGET", *names)])
        server.kill()
        self.assertEqual([None, b"2", None, b"1"], [value for _, value in server.start().ask("MGET", *names)])

    def test_paused_replica_delays_replicated_writes(self):
        server, replica = self.start(), self.start()
        follow(replica, server)
        replica.ask("CLIENT", "PAUSE", 600000, "WRITE")
        server.ask("EVAL", "redis.call('set', 'k', 1)", 0)
        wait_until(lambda: replica.info("replication")["slave_read_repl_offset"] == server.info("replication")["master_repl_offset"])
        self.assertIsNone(replica.ask("GET", "k"))
        replica.ask("CLIENT", "UNPAUSE")
        wait_until(lambda: replica.ask("GET", "k") == b"1")

    def test_scripts_in_the_aof_of_an_older_server_are_replayed(self):
        add, double = "return redis.call('incrby', KEYS[1], ARGV[1])", "redis.call('set', 'n', 2 * redis.call('get', 'n'))"
        server = Server(appendonly="yes", lua_eval_cache_limit=1, rename_command=["INCRBY", "add"])
        self.addCleanup(server.stop)
        (server.folder / "appendonly.aof").write_bytes(b"".join(request_bytes(*words) for words in (
            ("EVAL", add, 1, "n", 1), ("SCRIPT", "LOAD", double), ("MULTI",), ("EVALSHA", hashlib.sha1(double.encode()).hexdigest(), 0),
            ("EVALSHA", hashlib.sha1(add.encode()).hexdigest(), 1, "n", 5), ("EXEC",), ("SCRIPT", "FLUSH"))))
        self.assertEqual(b"7", server.start().ask("GET", "n"))
        self.assertEqual("0", server.info("memory")["number_of_cached_scripts"])

    def test_lua_memory_causes_no_eviction_and_has_its_own_limit(self):
        server = self.start(maxmemory_policy="allkeys-random", lua_memory_limit="64mb")
        server.ask("SET", "k", "v")
        server.ask("CONFIG", "SET", "maxmemory", int(server.info("memory")["used_memory"]) + 10_000_000)
        server.ask("FUNCTION", "LOAD", "#!lua name=l\nlocal held = {} redis.register_function('hold', function() "
                                       "for i = 1, 30000 do held[#held + 1] = ('%05d'):format(#held):rep(200) end end)")
        with server.connect() as client:
            client.ask("FCALL", "hold", 0)
            client.ask("SET", "other", "v")
            self.assertEqual(2, client.ask("DBSIZE"))
            self.assertGreater(int(server.info("memory")["used_memory_vm_functions"]), 30_000_000)
            self.assertIn(b"not enough memory", client.request("EVAL", "local t = {} for i = 1, 1e9 do t[i] = {} end", 0))
            self.assertEqual(1, client.ask("EVAL", "for i = 1, 40 do local garbage = ('x'):rep(2^23) .. i end return 1", 0))


if __name__ == "__main__":
    unittest.main()
