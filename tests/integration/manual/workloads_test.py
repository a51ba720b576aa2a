#!/usr/bin/python3
"""Every workload of the CPU benchmark runs, and the benchmark rejects a comparison of different work."""

import contextlib
import pathlib
import subprocess
import sys
import unittest

BENCH = pathlib.Path(__file__).resolve().parents[2] / "bench"
sys.path.insert(0, str(BENCH))

from bench_servers import skein_binary  # noqa: E402
from testbed import deep  # noqa: E402
from workload_driver import Run, Same, Suite, WorkloadError, start_suite  # noqa: E402
from workload_report import sorted_ratios  # noqa: E402
from workload_table import SUITES, slow  # noqa: E402


class Workloads(unittest.TestCase):
    @deep
    def test_every_workload_runs_without_errors(self):
        done = subprocess.run([sys.executable, BENCH / "workloads.py", "--check", "--peers"], capture_output=True, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        self.assertEqual(sum(len(suite.workloads) for suite in SUITES), len(done.stdout.splitlines()))

    def test_errors_and_different_work_are_rejected(self):
        with start_suite(Suite("test", ["RPUSH list a"], []), {"one": skein_binary(), "two": skein_binary()}) as servers:
            servers["two"].ask("RPUSH", "list", "b")
            for workload, message in ((slow("", "GET list"), "WRONGTYPE"),
                                      (slow("", "LLEN list"), "the replies differ"),
                                      (slow("", "LRANGE list 0 -1", same=Same.COUNT), "the replies differ"),
                                      (slow("", "SET key value", counter="evicted_keys"), "evicted_keys did not increase"),
                                      (slow("", "LTRIM list 1 1"), "the numbers of keys differ")):
                with self.subTest(workload.operation), contextlib.ExitStack() as cleanup, self.assertRaisesRegex(WorkloadError, message):
                    run = Run(workload, servers, cleanup)
                    run.compare_replies()
                    run.check_outcome()

    def test_each_workload_is_compared_with_its_better_peer(self):
        ratios = sorted_ratios({"a": {"Skein": [1], "Valkey": [2], "Redis": [4], "Baseline": [1]}, "b": {"Skein": [6], "Valkey": [3], "Redis": [2]}})
        self.assertEqual([("b", 3), ("a", 0.5)], list(ratios.items()))


if __name__ == "__main__":
    unittest.main()
