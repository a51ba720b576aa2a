#!/usr/bin/python3
"""Tests activedefrag with real servers. Sanitizer builds move every allocation, but have no allocator statistics."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, wait_until  # noqa: E402
from testbed.findings import findings  # noqa: E402

EAGER = {"active_defrag_ignore_bytes": "2mb", "active_defrag_cycle_min": 60, "active_defrag_cycle_max": 75,
         "enable_debug_command": "yes"}
# Creates values of every kind, and then deletes three of four keys and members.
FRAGMENT = """
local count = 40000
for i = 1, count do
  local value = string.rep('v', i * 7919 % 400)
  redis.call('SET', 'string' .. i, value, 'EX', 1000)
  redis.call('HSET', 'hash' .. i, 'field', i)
  redis.call('HSET', 'large hash', i, value)
  redis.call('SADD', 'large set', value .. i)
  redis.call('ZADD', 'large zset', i * 7919 % count, value .. i)
  if i % 3 == 0 then
    redis.call('HEXPIRE', 'hash' .. i, 1000, 'FIELDS', 1, 'field')
    redis.call('HEXPIRE', 'large hash', 1000, 'FIELDS', 1, i)
  end
end
for i = 1, count do
  if i % 4 ~= 0 then
    local value = string.rep('v', i * 7919 % 400)
    redis.call('DEL', 'string' .. i, 'hash' .. i)
    redis.call('HDEL', 'large hash', i)
    redis.call('SREM', 'large set', value .. i)
    redis.call('ZREM', 'large zset', value .. i)
  end
end
"""
# For each kind of value with parts in standard containers: a number of keys, and the Lua code that creates key i.
SMALL_VALUES = {
    "small hashes with field TTLs": (120000, "redis.call('HSETEX', i, 'EX', 9000, 'FIELDS', 1, 'token', 7)"),
    "hash tables with field TTLs": (40000, "redis.call('HSETEX', i, 'EX', 9000, 'FIELDS', 2, 'token', text, 'user', 7)"),
    "sorted sets": (30000, "redis.call('ZADD', i, 1, text, 2, 'b')"),
    "streams": (15000, """redis.call('XADD', i, 1, 'f', text) redis.call('XGROUP', 'CREATE', i, text, 0)
                          redis.call('XREADGROUP', 'GROUP', text, text, 'STREAMS', i, '>')"""),
}


class Defrag(unittest.TestCase):
    def start(self, **options):
        # On a busy machine the script would fill the slow log, whose entries are never moved. They would keep 2 MB in use.
        self.server = self.enterContext(Server(busy_reply_threshold=0, slowlog_log_slower_than=-1, **EAGER | options))
        with self.server.connect(timeout=300) as client:
            client.ask("EVAL", FRAGMENT, 0)

    def figure(self, name):
        return float(self.server.info()[name])

    def wait_for_a_pass(self):
        keys = self.server.ask("DBSIZE")
        wait_until(lambda: self.figure("active_defrag_key_hits") + self.figure("active_defrag_key_misses") >= keys, 60, "a pass")

    def test_memory_is_freed_and_clients_see_no_change(self):
        self.start()
        digest, changes = self.server.ask("DEBUG", "DIGEST"), self.figure("rdb_changes_since_last_save")
        watcher = self.enterContext(self.server.connect())
        watcher.ask("WATCH", "string4", "hash12", "large hash")
        if not self.server.is_sanitized():
            wait_until(lambda: self.figure("allocator_frag_ratio") > 2, 10, "fragmentation")
            wait_until(lambda: "activedefrag yes" in findings(self.server).get("kMemoryFragmented", {}).get("cure", ""), 10, "advice")
        self.assertEqual(0, self.figure("active_defrag_hits"))

        self.server.ask("CONFIG", "SET", "activedefrag", "yes")
        self.wait_for_a_pass()
        if not self.server.is_sanitized():
            wait_until(lambda: self.figure("allocator_frag_ratio") < 1.2, 60, "the fragmentation to fall")
        wait_until(lambda: self.figure("active_defrag_running") == 0, 60, "defragmentation to stop")
        self.assertNotIn("kMemoryFragmented", findings(self.server))
        self.assertGreater(self.figure("active_defrag_hits"), 20_000)
        self.assertEqual((digest, changes), (self.server.ask("DEBUG", "DIGEST"), self.figure("rdb_changes_since_last_save")))
        watcher.ask("MULTI")
        self.assertEqual(b"*0\r\n", watcher.request("EXEC"))
        self.server.ask("CONFIG", "SET", "activedefrag", "no")
        wait_until(lambda: self.figure("active_defrag_running") == 0, 10, "the last pass to be abandoned")
        self.server.ask("CONFIG", "RESETSTAT")
        self.assertEqual((0, 0), (self.figure("active_defrag_hits"), self.figure("total_active_defrag_time")))

    def test_every_part_of_a_value_moves(self):
        for kind, (count, create) in SMALL_VALUES.items():
            with self.subTest(kind), Server(busy_reply_threshold=0, slowlog_log_slower_than=-1, **EAGER) as self.server:
                sanitized = self.server.is_sanitized()
                with self.server.connect(timeout=300) as client:
                    for step in (create, "if math.random(4) ~= 1 then redis.call('DEL', i) end"):
                        client.ask("EVAL", f"local text = string.rep('x', 100) for i = 1, {500 if sanitized else count} do {step} end", 0)
                digest = self.server.ask("DEBUG", "DIGEST")
                self.server.ask("CONFIG", "SET", "activedefrag", "yes")
                self.wait_for_a_pass()
                if not sanitized:
                    wait_until(lambda: self.figure("allocator_frag_ratio") <= 1.25, 20, "the fragmentation to fall")
                self.assertEqual(digest, self.server.ask("DEBUG", "DIGEST"))

    def test_it_pauses_during_a_snapshot_and_resumes(self):
        self.start(hz=100, rdb_key_save_delay=100_000)
        self.server.ask("BGSAVE")
        self.server.ask("CONFIG", "SET", "activedefrag", "yes")
        started = self.figure("server_time_usec")
        wait_until(lambda: self.figure("server_time_usec") > started + 300_000, 10, "30 cron ticks")
        self.assertEqual((1, 0), (self.figure("rdb_bgsave_in_progress"), self.figure("active_defrag_misses")))
        self.server.ask("CONFIG", "SET", "rdb-key-save-delay", 0)
        self.server.ask("BGSAVE", "CANCEL")
        self.wait_for_a_pass()

    def test_a_script_that_has_paused_sees_nothing_move(self):
        self.start()
        slow = "local t = redis.call('TIME')[1] while redis.call('TIME')[1] - t < 2 do redis.call('GET', 'string4') end"
        with self.server.connect() as client:
            client.send(b'MULTI\r\nCONFIG SET activedefrag yes\r\nEVAL "%s" 0\r\nINFO stats\r\nEXEC\r\n' % slow.encode())
            self.assertIn(b"active_defrag_misses:0\r\n", [client.read_reply() for _ in range(5)][-1])
        self.wait_for_a_pass()


if __name__ == "__main__":
    unittest.main()
