#!/usr/bin/python3
"""scripts/tidy.py with the real clang-tidy, in a small git repository whose first commit stands for both baselines."""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
UNUSED_PARAMETER = "inline int {}(int unused) {{ return 1; }}\n"


class Tidy(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        shutil.copy(ROOT / ".clang-tidy", self.root)
        self.git("init")
        self.commit({"src/old.cc": '#include "../include/skein/new.h"\n' + UNUSED_PARAMETER.format("old")})
        for baseline in ("8eb3cfa5", "413ed43c"):
            self.git("tag", baseline)
        sources = [self.root / name for name in ("src/old.cc", "src/new.cc", "tests/new_test.cc")]
        commands = [{"directory": str(self.root), "file": str(path), "command": f"clang++-22 -c {path}"} for path in sources]
        self.commit({"src/new.cc": "", "include/skein/new.h": "", "tests/new_test.cc": "",
                     "build/compile_commands.json": json.dumps(commands)})

    def git(self, *arguments):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *arguments], cwd=self.root,
                       check=True, capture_output=True, env=os.environ | {"GIT_CONFIG_GLOBAL": "/dev/null"})

    def commit(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)
        self.git("add", *files)
        self.git("commit", "-m", "change")

    def tidy(self):
        done = subprocess.run([ROOT / "scripts/tidy.py", "build"], cwd=self.root, text=True, capture_output=True,
                              env=os.environ | {"XDG_CACHE_HOME": str(self.root / "cache")})
        return done.returncode, done.stdout + done.stderr

    def test_findings_in_all_new_files_are_reported_after_a_cached_pass(self):
        status, output = self.tidy()
        self.assertEqual(0, status, output)
        names = ("src/new.cc", "include/skein/new.h", "tests/new_test.cc")
        self.commit({name: UNUSED_PARAMETER.format("added") for name in names})
        self.commit({"README.md": "The last commit changes no source."})
        for _ in ("analyzed", "from the cache"):
            status, output = self.tidy()
            self.assertEqual(1, status)
            self.assertIn("3 findings", output)
            for name in names:
                self.assertIn(f"{name}:1:", output)

    def test_a_moved_file_stays_old_after_it_is_rewritten(self):
        self.git("mv", "src/old.cc", "src/moved.cc")
        commands = "build/compile_commands.json"
        self.commit({commands: (self.root / commands).read_text().replace("old.cc", "moved.cc")})
        functions = "".join(UNUSED_PARAMETER.format(f"rewritten_{number}") for number in range(20))
        self.commit({"src/moved.cc": '#include "../include/skein/new.h"\n' + functions})
        status, output = self.tidy()
        self.assertEqual(0, status, output)

    def test_a_file_that_cannot_be_checked_is_an_error(self):
        for name, text, message in (("src/new.cc", "not C++", "could not analyze"), ("src/unused.h", "", "cannot check")):
            self.commit({name: text})
            status, output = self.tidy()
            self.assertEqual(1, status)
            self.assertIn(message, output)


if __name__ == "__main__":
    unittest.main()
