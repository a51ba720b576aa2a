#!/usr/bin/python3
"""A small hash with a long value stays packed, but looks like Redis's hash table to clients and in files."""

import os
import random
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, reference_binary  # noqa: E402

JOB = [word for number in range(10) for word in (f"field{number}", 1_700_000_000_000)] + ["data", "x" * 100]


def describe(client, key):
    words = [word for _, word in client.ask("HGETALL", key)]
    return sorted(zip(words[::2], words[1::2])), client.ask("OBJECT", "ENCODING", key), words and client.ask("DUMP", key)[0]


class WideHashes(unittest.TestCase):
    def setUp(self):
        self.client = self.enterContext(self.enterContext(Server(enable_debug_command="yes")).connect())

    def test_is_smaller_than_a_table_unless_the_limit_was_changed(self):
        ask = self.client.ask
        ask("HSET", "a", *JOB)
        ask("RESTORE", "b", 0, ask("DUMP", "a"))
        ask("CONFIG", "SET", "hash-max-listpack-value", 63)
        ask("HSET", "c", *JOB)
        for key in "ab":
            self.assertLess(ask("MEMORY", "USAGE", key), 0.75 * ask("MEMORY", "USAGE", "c"))
            self.assertIn(b"number of elements: 11", ask("DEBUG", "HTSTATS-KEY", key))

    def test_a_field_ttl_keeps_the_encoding(self):
        self.client.ask("HSET", "a", *JOB)
        before = describe(self.client, "a")
        self.client.ask("HEXPIRE", "a", 1000, "FIELDS", 1, "data")
        self.client.ask("HSETEX", "b", "EX", 1000, "FIELDS", 11, *JOB)
        for key in "ab":
            self.assertEqual(before[:2], describe(self.client, key)[:2])
            self.assertEqual(b"*1\r\n:1\r\n", self.client.request("HPERSIST", key, "FIELDS", 1, "data"))
        self.assertEqual(before, describe(self.client, "a"))

    def test_random_edits_around_the_limits_match_redis(self):
        redis = self.enterContext(self.enterContext(Server(reference_binary())).connect())
        chance = random.Random(1)
        for _ in range(1000):
            fields = chance.choices([*range(45), "f" * 65], k=chance.choice([1, 1, 2, 6, 34]))
            pairs = [word for field in fields for word in (field, "7" * chance.choices([1, 64, 65, 900], [40, 4, 3, 1])[0])]
            command = chance.choice([["HSET", "a", *pairs]] * 4 + [["HDEL", "a", *fields], ["HINCRBY", "a", fields[0], 500], ["DEL", "a"],
                                                                   ["RESTORE", "a", 0, self.client.ask("DUMP", "a") or "", "REPLACE"]])
            self.assertEqual(redis.request(*command), self.client.request(*command), command)
            self.assertEqual(describe(redis, "a"), describe(self.client, "a"), command)


if __name__ == "__main__":
    unittest.main()
