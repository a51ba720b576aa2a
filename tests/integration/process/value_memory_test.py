#!/usr/bin/python3
"""Tests the memory that values and tracked keys take. tests/bench/type_memory.py compares it with other servers."""

import os
import pathlib
import re
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, request_bytes  # noqa: E402


class ValueMemory(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server(enable_debug_command="yes", slowlog_log_slower_than=-1))
        self.client = self.enterContext(self.server.connect())

    def usage(self, key):
        return self.client.ask("MEMORY", "USAGE", key)

    def used_memory(self):
        return int(self.server.info("memory")["used_memory"])

    def test_used_memory_covers_the_pages_of_large_values(self):
        if self.server.is_sanitized():
            self.skipTest("the sanitizer allocates")
        self.client.ask("DEBUG", "POPULATE", 5000, "key", 17000)
        self.client.ask("DEBUG", "MALLCTL", "epoch", 1)
        self.assertLess(self.client.ask("DEBUG", "MALLCTL", "stats.active"), 1.1 * self.used_memory())

    def test_huge_pages_are_requested_only_with_disable_thp_no(self):
        if self.server.is_sanitized():
            self.skipTest("the sanitizer allocates")

        def requested_megabytes(server):
            server.ask("DEBUG", "POPULATE", 50_000, "key", 1000)
            mappings = re.findall(r"(?s)\nSize: +(\d+).*?VmFlags:([^\n]*)", pathlib.Path(f"/proc/{server.pid}/smaps").read_text())
            return sum(int(size) for size, flags in mappings if " hg" in flags) // 1024

        self.assertEqual(0, requested_megabytes(self.server))
        with Server(enable_debug_command="yes", disable_thp="no") as server:
            self.assertEqual(pathlib.Path("/sys/kernel/mm/transparent_hugepage").exists(), requested_megabytes(server) > 40)

    def test_common_field_names_are_shared_but_not_dumped(self):
        fields = [word for number in range(10) for word in (f"a-common-field-name-{number}", number)]
        for key in range(100, 200):
            self.client.ask("HSET", key, *fields)
        self.assertLess(self.usage(199), self.usage(100) / 3)
        self.assertEqual(self.client.ask("DUMP", 100), self.client.ask("DUMP", 199))
        self.client.ask("DEBUG", "RELOAD")
        self.assertEqual(self.usage(199), self.usage(100))
        self.assertEqual(request_bytes(*fields), self.client.request("HGETALL", 100))

    def test_a_shorter_string_frees_memory(self):
        for before, after in ((4000, 2100), (200, 110), (30000, 17000)):
            self.client.ask("SET", "old", "x" * before)
            self.client.ask("DEL", "new")
            self.client.ask("MSET", "old", "y" * after, "new", "y" * after)
            self.assertEqual(self.usage("new"), self.usage("old"))

    def test_a_shortened_list_frees_memory_and_keeps_its_ttl(self):
        elements = [b"%050d" % i for i in range(150)]
        self.client.ask("RPUSH", "old", *elements)
        self.client.ask("EXPIREAT", "old", 9000000000)
        # Between 1.5 and 2 kB, a list keeps the form that it has.
        for length in (100, 45, 28, 12, 7, 2):
            self.client.ask("LTRIM", "old", 0, length - 1)
            self.client.ask("RESTORE", "new", 99000, self.client.ask("DUMP", "old"), "REPLACE")
            self.assertEqual(self.usage("new"), self.usage("old"))
            self.assertEqual(request_bytes(*elements[:length]), self.client.request("LRANGE", "old", 0, -1))
        self.assertEqual(9000000000, self.client.ask("EXPIRETIME", "old"))

    def test_growing_values_have_little_spare_capacity(self):
        for _ in range(60):
            self.client.ask("APPEND", "string", "x" * 17)
            self.client.ask("XADD", "stream", "*", "field", "x" * 50)
        self.assertLess(self.usage("string"), 1200)
        self.assertLess(self.usage("stream"), 5000)

    def test_fields_survive_each_change_in_the_width_of_their_lengths(self):
        lengths = (65536, 65535, 257, 256, 255, 254, 127, 126, 125, 0)
        for length in lengths + lengths[::-1]:
            fields = {b"n" * name: os.urandom(length) for name in lengths}
            self.client.ask("HSET", "hash", *(part for pair in fields.items() for part in pair))
            self.assertEqual(request_bytes(*fields.values()), self.client.request("HMGET", "hash", *fields))

    def test_a_tracked_key_is_small(self):
        self.client.ask("CLIENT", "TRACKING", "ON")
        before = self.used_memory()
        for first in range(0, 20000, 200):
            self.client.ask("EXISTS", *(b"key:%012d" % i for i in range(first, first + 200)))
        self.assertEqual(20000, int(self.server.info("stats")["tracking_total_keys"]))
        self.assertLess((self.used_memory() - before) / 20000, 80)


if __name__ == "__main__":
    unittest.main()
