#!/usr/bin/python3
"""Tests the plan of --copy, its selection of keys, and sources that imitate managed services."""

import itertools
import os
import re
import shutil
import sys
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from live_copy.copy_test import LIBRARY, Pair, fill, is_fenced  # noqa: E402
from testbed import Cluster, Server, reference_binary, wait_until  # noqa: E402
from testbed.backups import load_balancer  # noqa: E402
from testbed.groups import ask_in  # noqa: E402
from testbed.live_copy import MARKER, Copy, assert_equal_data, fill_large_keys, pipeline, run_copy  # noqa: E402


def dry_run(source, target, *options, status=0):
    with Copy(source, target, "--dry-run", *options) as copy:
        assert copy.wait() == status and copy.state is None, copy.output
        return copy.output


class Plan(Pair):
    def test_a_dry_run_names_the_differences_and_writes_nothing(self):
        pipeline(self.source, [("CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "notify-keyspace-events", "Ex"), ("ACL", "SETUSER", "shop")])
        self.target.ask("CONFIG", "SET", "maxmemory", "100mb")
        self.enterContext(self.source.connect()).ask("SELECT", 3)
        output = dry_run(self.source, self.target, "--fence")
        for row in (f"Source: +{self.source.address}, Redis 7.0", f"Target: +{self.target.address}, Skein", "Data: +300 keys, about",
                    "Memory: +the keys fit", "Method: +scan", "Pause: +about a second", "Fence: .*1 client .* 127.0.0.1, to database 3",
                    "maxmemory-policy is allkeys-lru at the source, and noeviction at", 'notify-keyspace-events is "Ex" at the source',
                    'lacks these users.*"shop"', "Result: +nothing blocks"):
            self.assertRegex(output, row)
        self.assertEqual(self.target.info()["rdb_changes_since_last_save"], "0")
        self.assertFalse(is_fenced(self.source))

    def test_keys_that_cannot_fit_are_refused(self):
        pipeline(self.source, (("SET", f"big:{i}", "x" * 10_000) for i in range(2000)))
        self.target.ask("CONFIG", "SET", "maxmemory", "16mb")
        self.assertRegex(self.refusal(), "need at least 20.* do not fit the target's maxmemory")
        self.assertRegex(dry_run(self.source, self.target, "--exclude", "big:1*"), "1189 keys, about 9.*(\n.*)*leave 1111 keys behind\n.*keys fit")

    def test_keys_that_are_smaller_at_the_target_are_copied(self):
        self.source.ask("EVAL", "for i = 1, 100000 do redis.call('SET', 'k' .. i, i) end", 0)
        self.target.ask("CONFIG", "SET", "maxmemory", int(self.target.info()["used_memory"]) + 5_500_000)
        self.assertIn("may not fit", run_copy(self.source, self.target, "--fence"))

    def test_the_way_back_shows_all_obstacles_before_the_flush(self):
        self.target.ask("CONFIG", "SET", "builtin-modules", "json")
        self.source.ask("FUNCTION", "LOAD", LIBRARY % ("old", "f", 1))
        run_copy(self.source, self.target, "--fence")
        self.assertRegex(dry_run(self.target, self.source, "--fence", status=1), "2 obstacles:\n.*has 300 keys.*\n.*refuses writes")
        pipeline(self.target, [("JSON.SET", "doc", "$", "1"), ("HSETEX", "h", "EX", 999, "FIELDS", 1, "f", 1), ("FUNCTION", "FLUSH")])
        output = dry_run(self.target, self.source, "--fence", status=1)
        for text in ("5 obstacles", 'key "doc"', "hash fields with TTLs", 'library "old"', "lacks commands that the source has run: hsetex, json.set"):
            self.assertIn(text, output)

    def test_a_dry_run_keeps_the_fence_of_an_interrupted_copy(self):
        self.start("--fence").following().kill()
        self.target.ask("APPEND", MARKER, f"unfenced {self.source.info()['run_id']} 0 10\n")
        self.source.ask("CONFIG", "SET", "min-replicas-to-write", 1000)
        dry_run(self.source, self.target, "--fence", "--resume")
        self.assertTrue(is_fenced(self.source))
        self.assertIn("Lifting the fence", run_copy(self.source, self.target, "--fence", "--resume"))


class Selection(Pair):
    def test_filters_apply_to_the_scan_the_changes_and_a_rescan(self):
        selection = ("--match", "key:1*", "--match", "new:*", "--exclude", "*7")
        fill(self.source, db=2)
        copy = self.start("--fence-all", *selection).following()
        pipeline(self.source, [("MSET", "new:1", 1, "new:7", 1, "other", 1), ("RENAME", "key:10", "gone"), ("RENAME", "key:20", "new:20")])
        wait_until(lambda: self.target.ask("EXISTS", "new:20"))
        copy.kill()
        self.assertRegex(self.refusal("--resume"), 'has selected --match "key:1.*but this one selects all keys')
        self.target.ask("SET", "key:2", "not selected")
        self.finish(self.start("--resume", "--fence-all", *selection).following(), *selection)

    def test_the_fence_does_not_stop_other_applications_unasked(self):
        self.assertIn("--fence-all", self.refusal("--fence", "--exclude", "key:1"))
        for selection, db in ((("--source-db", 0), 1), (("--exclude", "other"), 0)):
            copy = self.start("--fence", *selection).following()
            ask_in(self.source, db, "SET", "other", 1)
            self.assertIn("--fence-all", copy.finish(1))
            self.target.ask("FLUSHALL")
            self.assertIn("--fence-all", self.refusal("--fence", *selection))
            ask_in(self.source, db, "DEL", "other")

    def test_databases_merge_into_a_cluster(self):
        cluster = self.enterContext(Cluster(count=3))
        cluster.create(replicas=0)
        pipeline(self.source, [("SET", f"two:{i}", i, "EX", 9999) for i in range(50)] + [("RPUSH", "large", *["x" * 100] * 1000)], db=2)
        copy = self.start("--source-db", "0,2,5", "--fence", target=cluster.servers[0]).following()
        pipeline(self.source, [("MOVE", "key:1", 5), ("DEL", "key:2"), ("SELECT", 2), ("MOVE", "two:1", 0), ("SET", "key:2", "again")])
        self.source.ask("CONFIG", "RESETSTAT")
        copy.wait_for("state=following.*state=scanning.*state=following")
        pipeline(self.source, [("MOVE", "key:3", 5), ("SELECT", 2), ("RPUSH", "large", 1), ("DEL", "two:2")])
        copy.cut_over().finish()
        assert_equal_data([self.source], cluster.servers, "--source-db", "0,2,5")

    def test_a_name_in_two_databases_fails_the_copy(self):
        copy = self.start("--source-db", "0,2", "--fence").following()
        ask_in(self.source, 2, "SET", "key:7", "twin")
        self.assertIn('"key:7" is in the databases 0 and 2', copy.cut_over().finish(1))
        self.target.ask("FLUSHALL")
        self.assertIn('"key:7" is in the databases 0 and 2', self.refusal("--source-db", "0,2", "--fence"))
        self.assertIn("DB index is out of range", self.refusal("--source-db", "0,99"))
        dry_run(self.source, self.target, "--source-db", "0,2", "--exclude", "key:7")

    def test_rule_8_only_selected_keys_delay_the_cutover(self):
        selection = ("--source-db", 0, "--exclude", "provider:*")
        self.keep_running(("INCR", "provider:time"))
        self.keep_running(("INCR", "key:1"), ("RPUSH", "jobs", 1), ("BRPOP", "jobs", 1), db=1)
        stop = self.keep_running(("INCR", "mine"))
        copy = self.start(*selection).following().cut_over()
        copy.wait_for('keep changing: "mine"')
        stop()
        copy.finish()
        assert_equal_data([self.source], [self.target], *selection)

    def test_a_quick_copy_still_watches_the_selected_keys_for_the_quiet_time(self):
        started = time.monotonic()
        run_copy(self.source, self.target, "--exclude", "key:2")
        self.assertGreaterEqual(time.monotonic() - started, 2)

    def test_rule_9_a_selected_key_changes_during_the_last_pass(self):
        selection = ("--exclude", "key:2")
        # The libraries are read for the plan, the scan, the catch-up, and the last pass.
        steps = [(b"WITHCODE", lambda: None)] * 3 + [(b"WITHCODE", lambda: self.source.ask("SET", "key:1", "late"))]
        self.assertIn("a selected key was written", run_copy(self.intercept(self.source, *steps), self.target, *selection))
        assert_equal_data([self.source], [self.target], *selection)


class ManagedServices(Pair):
    def remove_commands(self, *names):
        config = self.source.folder / "managed.conf"
        config.write_text("".join(f'rename-command {name} ""\n' for name in names))
        self.source = self.enterContext(Server(reference_binary(), arguments=[config]))
        fill(self.source)

    def test_without_config_acl_memory_and_client_list(self):
        self.remove_commands("CONFIG", "MEMORY")
        fill_large_keys(self.source)
        pipeline(self.source, [("SET", "empty", ""), ("ACL", "SETUSER", "default", "-client|list", "-acl")])
        dumped = set()
        source = load_balancer(itertools.repeat(self.source), lambda data: dumped.update(re.findall(rb"DUMP\r\n\$\d+\r\n(\S+)", data)))
        copy = self.start(source=self.enterContext(source)).following()
        pipeline(self.source, [("DEL", "key:1"), ("HSET", "hash", "f", 1), ("SADD", "set", 1)])
        output = self.finish(copy)
        for text in ("Not checked: notify-keyspace-events", "Not checked: the users", "may miss busy job workers", "estimated from lengths"):
            self.assertIn(text, output)
        self.assertEqual([key for key in dumped if key.startswith(b"large")], [])
        self.assertIn(b"hash", dumped)

    def test_downtime_is_advised_only_if_it_helps(self):
        self.remove_commands("CLIENT", "CONFIG", "MEMORY")
        self.target.ask("SET", "mine", 1)
        self.assertNotIn("stop the writers", dry_run(self.source, self.target, "--fence", status=1).lower())
        self.target.ask("FLUSHALL")
        self.assertRegex(dry_run(self.source, self.target, "--fence", status=1), "stop the writers and use --cutover\n.*omit --fence")
        self.assertIn("Pause:       the whole scan", run_copy(self.source, self.target))
        assert_equal_data([self.source], [self.target])

    def test_cluster_is_refused_with_any_error(self):
        refusal = b"-ERR This instance has cluster support disabled"
        with load_balancer(itertools.repeat(self.source), edit_reply=lambda data: data.replace(refusal, b"-DENIED Not in your plan")) as source:
            run_copy(source, self.target, "--fence")
        assert_equal_data([self.source], [self.target])

    def test_a_source_that_cannot_save(self):
        folder = self.source.folder / "lost"
        folder.mkdir()
        self.source = self.enterContext(Server(reference_binary(), dir=folder, save="3600 1"))
        fill(self.source)
        shutil.rmtree(folder)
        self.source.ask("BGSAVE")
        wait_until(lambda: self.source.info()["rdb_last_bgsave_status"] == "err")
        self.assertNotIn("warning", run_copy(self.source, self.target, "--fence", "--stall-timeout", 5))
        assert_equal_data([self.source], [self.target])


if __name__ == "__main__":
    unittest.main()
