#!/usr/bin/python3
"""scripts/run-seeds.py counts only fresh seeds without a breach, and adds up their misses. A shell script stands in for the simulator."""

import json
import pathlib
import runpy
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
SCRIPT = runpy.run_path(str(ROOT / "scripts/run-seeds.py"))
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
[ ! -e "$test.misses" ] || seq -f "Best-effort miss in seed %.0f: a worse choice" "$(cat "$test.misses")"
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

    def test_misses_add_up_across_batches_and_do_not_restart_the_count(self):
        (self.folder / "First.Random.misses").write_text("5")
        for seeds in (20, 40):
            result = self.run_seeds(seeds)
            self.assertIn("MISS: First.Random, seed 5: a worse choice", result.stdout)
            self.assertEqual((result.returncode, self.passed()["First.Random"]), (0, seeds // 2))
        (self.folder / "First.Random.misses").write_text("1")
        for _ in range(2):
            result = self.run_seeds(60)
            self.assertIn("First.Random  TOO MANY MISSES", result.stdout)
            self.assertEqual((result.returncode, self.passed()["First.Random"]), (1, 30))
        self.assertEqual(self.run_seeds(60, "--restart=First*").returncode, 0)

    def test_a_long_count_allows_misses_in_proportion(self):
        progress = SCRIPT["Progress"](next_seed=1, passed=10_000, misses=["miss"] * 20)
        self.assertFalse(progress.has_too_many_misses())
        progress.misses.append("miss")
        self.assertTrue(progress.has_too_many_misses())

    def test_synchronous_tests_get_two_thirds_of_the_time_also_after_a_restart(self):
        tests = [f"SyncSeeds.Test{i}" for i in range(4)] + [f"Seeds.Test{i}" for i in range(26)]
        count = SCRIPT["Count"](self.folder / "state.json", tests, goal=20_000, batch_seconds=10)
        for _ in range(2):
            while test := count.choose_test(set()):
                batch = count.plan_batch(test)
                count.record(test, batch, SCRIPT["PassedBatch"](batch[1] * (0.2 if test.startswith("Sync") else 0.05), []))
            seconds = [count.tests[test].cpu_seconds for test in tests]
            self.assertAlmostEqual(sum(seconds[:4]) / sum(seconds), 2 / 3, delta=0.02)
            self.assertTrue(20_000 <= count.total() < 20_500, count.total())
            count.tests[tests[0]].restart()

    def test_each_synchronous_suite_has_a_random_test(self):
        suites = {test.partition(".")[0] for test in SCRIPT["find_random_tests"](ROOT / "tests/sim")}
        self.assertLessEqual(SCRIPT["SYNCHRONOUS_SUITES"], suites)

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
