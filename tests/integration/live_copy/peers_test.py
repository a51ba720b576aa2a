#!/usr/bin/python3
"""Copies from a real Redis 6.2, and from a Redis 8.8 with a type that Skein lacks, which scripts/get-families.sh installs."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.contents import ask_all, pairs  # noqa: E402
from live_copy.copy_test import FENCE_COMMAND, Pair, fill, is_fenced  # noqa: E402
from testbed import Server  # noqa: E402
from testbed.families import needs, release  # noqa: E402
from testbed.live_copy import assert_equal_data, fill_large_keys, pipeline, run_copy  # noqa: E402

SCRIPT = ("EVAL", "return redis.call('INCR', KEYS[1])", 1, "counter")


@needs("redis-6.2")
class Redis6(Pair):
    def setUp(self):
        self.source = self.enterContext(release("redis-6.2").server())
        self.target = self.enterContext(Server())
        fill(self.source)

    def test_all_types_and_a_late_consumer_group(self):
        fill_large_keys(self.source)
        fill_large_keys(self.source, "medium", 1000)
        pipeline(self.source, (("SET", f"lease:{i}", i, "PX", 900_000 + i) for i in range(3000)))
        copy = self.start("--fence").following()
        for stream in ("large:stream", "medium:stream"):
            self.source.ask("XGROUP", "CREATE", stream, "late", "$")
        copy.cut_over().finish()
        assert_equal_data([self.source], [self.target])
        with self.target.connect() as client:
            lags = [{group[b"name"]: group[b"lag"] for group in map(pairs, groups)}
                    for groups in ask_all(client, [["XINFO", "GROUPS", f"{size}:stream"] for size in ("large", "medium")])]
        self.assertEqual([each[b"late"] for each in lags], [0, 0])

    def test_scripts_rule_out_the_fence(self):
        self.source.ask(*SCRIPT)
        self.source.ask("CONFIG", "RESETSTAT")
        self.assertRegex(self.refusal("--fence"), "has run scripts.*omit --fence")
        copy = self.start().following()
        self.source.ask(*SCRIPT)
        self.finish(copy)

    def test_a_script_during_the_cutover_lifts_the_fence(self):
        source = self.intercept(self.source, (FENCE_COMMAND, lambda: self.source.ask(*SCRIPT)))
        self.assertIn("has run scripts", run_copy(source, self.target, "--fence", status=1))
        self.assertFalse(is_fenced(self.source))

    def test_a_script_before_the_exit_fails_the_copy(self):
        self.target.ask("CONFIG", "SET", "save", "3600 1")
        target = self.intercept(self.target, (b"BGSAVE", lambda: self.source.ask(*SCRIPT)))
        self.assertIn("has run a script since the cutover", run_copy(self.source, target, "--fence", status=1))

    def test_it_cannot_be_a_target(self):
        self.source.ask("FLUSHALL")
        self.assertIn("must be Redis 7.0 or later", run_copy(self.target, self.source, status=1))


@needs("valkey-9.1")
class Valkey9(unittest.TestCase):
    def test_a_field_expiry_that_would_be_shortened_needs_allow_incomplete(self):
        with release("valkey-9.1").server() as source, Server() as target:
            source.ask("HSETEX", "hash", "PXAT", 2 ** 50, "FIELDS", 1, "field", "value")
            self.assertRegex(run_copy(source, target, status=1), '"hash".*year 4199.*--allow-incomplete')
            run_copy(source, target, "--resume", "--allow-incomplete", status=2)
            self.assertEqual(b"value", target.ask("HGET", "hash", "field"))


@needs("redis-8.8")
class Redis8(unittest.TestCase):
    def test_the_plan_finds_a_vector_set(self):
        with release("redis-8.8").server() as source, Server() as target:
            pipeline(source, [("VADD", "vectors", "VALUES", 2, 1, 0, "a"), ("SET", "key", 1)])
            self.assertRegex(run_copy(source, target, status=1), '"vectors" in database 0 has the type "vectorset".*Nothing was written')
            run_copy(source, target, "--exclude", "vectors")
            self.assertEqual(target.ask("DBSIZE"), 1)


if __name__ == "__main__":
    unittest.main()
