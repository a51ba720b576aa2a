#!/usr/bin/python3
"""scripts/report-tests.py and testbed/runner.py, with real unittest and ctest runs of a made-up test file."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
GOOGLETEST_SKIP = "[ RUN      ] Bucket.Fits\nbucket_test.cc:44: Skipped\nother size classes\n[  SKIPPED ] Bucket.Fits (0 ms)"


def unittest_file(*bodies):
    classes = [f"class Case{number}(unittest.TestCase):\n def test_it(self): {body}\n" for number, body in enumerate(bodies)]
    return f"import unittest, testbed\n{''.join(classes)}unittest.main()"


class Report(unittest.TestCase):
    def report(self, program, build="release", **environment):
        environment = os.environ | {"CI": "true", "PYTHONPATH": str(ROOT / "tests/integration")} | environment
        with tempfile.TemporaryDirectory() as name:
            folder = pathlib.Path(name)
            (folder / "test.py").write_text(program)
            (folder / "CTestTestfile.cmake").write_text(f"add_test(unit_keyspace {ROOT}/scripts/print-cpu-time.sh {sys.executable} -B test.py)")
            script = (f". scripts/test-steps.sh; results={folder}; run_ctest {build}.test --test-dir {folder} >/dev/null 2>&1;"
                      f"scripts/report-tests.py {folder}/*.xml")
            done = subprocess.run(["bash", "-c", script], cwd=ROOT, env=environment, text=True, capture_output=True)
        return done.returncode, done.stdout

    def test_the_exit_status_follows_the_tests(self):
        self.assertEqual(0, self.report(unittest_file("pass"))[0])
        self.assertEqual(1, self.report(unittest_file("self.fail()"))[0])

    def test_a_failure_is_listed_with_its_cause(self):
        self.assertIn("release/unit_keyspace: AssertionError: no vote", self.report(unittest_file("self.fail('no vote')"))[1])
        program = "print('bucket_test.cc:44: Failure\\nValue of: fits'); exit(1)"
        self.assertIn("release/unit_keyspace: bucket_test.cc:44: Failure Value of: fits", self.report(program)[1])

    def test_an_unlisted_skip_after_long_output_is_printed_and_fails_only_in_ci(self):
        program = unittest_file("print('x' * 100000, flush=True); self.skipTest('no disk')")
        for ci, expected in (("true", 1), ("", 0)):
            status, output = self.report(program, CI=ci)
            self.assertEqual(expected, status)
            self.assertIn("release/unit_keyspace Case0.test_it: no disk", output)

    def test_a_listed_skip_is_allowed_only_in_its_build(self):
        for build, expected in (("asan", 0), ("release", 1)):
            status, output = self.report(f"print({GOOGLETEST_SKIP!r})", build)
            self.assertEqual(expected, status)
            self.assertIn(f"{build}/unit_keyspace Bucket.Fits: other size classes", output)

    def test_exemptions_are_added_up(self):
        program = "for count in (2, 40): print(f'  exempted {count:7} x leader stalled')"
        self.assertIn("42 x release/unit_keyspace: leader stalled", self.report(program)[1])

    def test_the_cpu_time_includes_children(self):
        program = "import os, time\nif os.fork(): os.wait()\nelse:\n while time.process_time() < 0.6: pass"
        self.assertRegex(self.report(program)[1], r"Most CPU time:\n +1 s  release/unit_keyspace")

    def test_a_short_run_omits_deep_methods_and_classes(self):
        program = unittest_file(*["self.skipTest('ran')"] * 3).replace(
            "unittest.main()", "testbed.deep(Case0)\ntestbed.deep(Case1.test_it)\nclass Case3(Case0): pass\nunittest.main()")
        outputs = [self.report(program, SKEIN_SHORT=short)[1] for short in ("", "1")]
        self.assertEqual([[0, 1, 2, 3], [2, 3]], [[number for number in range(4) if f"Case{number}." in output] for output in outputs])

    def test_each_class_runs_in_exactly_one_shard(self):
        program = unittest_file(*["self.skipTest('ran')"] * 3)
        outputs = [self.report(program, SKEIN_SHARD=shard)[1] for shard in ("1/2", "2/2")]
        self.assertEqual([[0, 2], [1]], [[number for number in range(3) if f"Case{number}." in output] for output in outputs])


if __name__ == "__main__":
    unittest.main()
