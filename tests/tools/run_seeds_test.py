#!/usr/bin/python3
"""scripts/run-seeds.py counts only fresh seeds that have passed in a row. A shell script stands in for the simulator."""

import json
import pathlib
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
SOURCE = """
TEST(First, Random) { run_seeds(1, run); }
TEST(Fixed, Scenario) { run(1); }
TEST(Second, Random) {
  const auto first = first_seed(1);
}
"""
SIMULATOR = """#!/bin/sh
cd "$(dirname "$0")"
test=${1#*=}
echo "$test $SKEIN_SIM_FIRST_SEED $SKEIN_SIM_SEEDS" >>batches
[ ! -e "$test.missing" ] || exit 0
echo "[  PASSED  ] 1 test."
[ ! -e "$test.fails" ]
"""


class RunSeeds(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "runs").mkdir()
        (self.folder / "runs/a_test.cc").write_text(SOURCE)
        (self.folder / "sim_tests").write_text(SIMULATOR)
        (self.folder / "sim_tests").chmod(0o755)

    def run_seeds(self, seeds, *options):
        folders = (f"--{name}={self.folder}" for name in ("sources", "programs", "logs"))
        return subprocess.run([ROOT / "scripts/run-seeds.py", f"--seeds={seeds}", f"--state={self.folder}/state.json", "--jobs=1",
                               "--minutes=0.02", *folders, *options], capture_output=True, text=True)

    def passed(self):
        return {test: each["passed"] for test, each in json.loads((self.folder / "state.json").read_text()).items()}

    def batches(self, test):
        lines = (line.split() for line in (self.folder / "batches").read_text().splitlines())
        return [range(int(first), int(first) + int(count)) for name, first, count in lines if name == test]

    def test_a_later_run_continues_with_fresh_seeds(self):
        self.assertEqual(self.run_seeds(20).returncode, 0)
        self.assertEqual(self.passed(), {"First.Random": 10, "Second.Random": 10})
        self.assertEqual(self.run_seeds(100).returncode, 0)
        for test, passed in self.passed().items():
            seeds = [seed for batch in self.batches(test) for seed in batch]
            self.assertGreaterEqual(passed, 50)
            self.assertEqual((passed, passed), (len(seeds), len(set(seeds))))

    def test_a_failed_batch_ends_the_count_and_must_pass_without_counting(self):
        self.run_seeds(20)
        (self.folder / "First.Random.fails").touch()
        for _ in range(2):
            self.assertEqual(self.run_seeds(22).returncode, 1)
            self.assertEqual(self.passed()["First.Random"], 0)
        (self.folder / "First.Random.fails").unlink()
        self.assertEqual(self.run_seeds(20).returncode, 0)
        _, *failed, fresh = self.batches("First.Random")
        self.assertEqual(failed, [failed[0]] * 3)
        self.assertGreater(fresh.start, failed[0][-1])
        self.assertEqual(self.passed()["First.Random"], 10)

    def test_a_filter_that_selects_nothing_is_a_failure(self):
        (self.folder / "Second.Random.missing").touch()
        self.assertIn("FAILED: Second.Random", self.run_seeds(20).stdout)

    def test_a_restart_forgets_the_count_of_the_matching_tests(self):
        self.run_seeds(20)
        self.assertEqual(self.run_seeds(20, "--restart=Sec*", "--minutes=0").returncode, 1)
        self.assertEqual(self.passed(), {"First.Random": 10, "Second.Random": 0})
        self.assertEqual(self.run_seeds(20, "--restart=Third*").returncode, 2)


if __name__ == "__main__":
    unittest.main()
