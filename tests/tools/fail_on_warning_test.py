#!/usr/bin/python3
"""cmake/fail_on_warning.sh with the real compiler and ccache."""

import os
import pathlib
import subprocess
import tempfile
import unittest

STRICT = pathlib.Path(__file__).resolve().parents[2] / "cmake/fail_on_warning.sh"


class FailOnWarning(unittest.TestCase):
    def test_only_a_strict_build_fails_on_a_cached_warning(self):
        for source, expected in (("int f() { return 1; }", [0, 0]), ("void f() { int unused; }", [0, 1]), ("not C++", [1, 1])):
            with self.subTest(source), tempfile.TemporaryDirectory() as folder:
                pathlib.Path(folder, "a.cc").write_text(source)
                runs = [subprocess.run([*launcher, "ccache", "c++", "-Wall", "-c", "a.cc"], cwd=folder, text=True,
                                       capture_output=True, env=os.environ | {"CCACHE_DIR": folder, "LANGUAGE": "en"})
                        for launcher in ([], [STRICT])]
                self.assertEqual(expected, [run.returncode for run in runs])
                self.assertIn(runs[0].stderr, runs[1].stderr)


if __name__ == "__main__":
    unittest.main()
