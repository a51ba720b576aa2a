#!/usr/bin/python3
"""Runs the guide's first page and scripts/test.sh on minimal Debian systems with the toolchain, as a user who has sudo."""

import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed.debian import Root  # noqa: E402
from testbed.manual import script_of  # noqa: E402

ADD_USER = """
apt-get -qq update
apt-get -qq -y --no-install-recommends install sudo
useradd --create-home user
echo 'user ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/user
chown -R user /skein
"""


class FreshSystem(unittest.TestCase):
    def check(self, suite):
        root = Root(suite)
        self.addCleanup(root.remove)
        root.install_toolchain()
        root.take_sources()
        root.run(ADD_USER)

        def run_as_user(script):
            command = root.entered("runuser", "-u", "user", "--", "bash", "-ec", f"time {{ {script}\n}}", folder="/skein")
            self.assertEqual(0, subprocess.run(command, stdin=subprocess.DEVNULL).returncode, script)

        run_as_user(script_of("start"))
        objects = {path: path.stat().st_mtime for path in (root.path / "skein/build/release").rglob("*.o")}
        self.assertTrue(objects)
        run_as_user("scripts/test.sh")
        self.assertEqual([], [path for path, time in objects.items() if path.stat().st_mtime != time], "compiled twice")
        self.assertEqual([], [name for name in ("g++", "cmake", "clang-22", "npm", "lintian") if (root.path / "usr/bin" / name).exists()])
        self.assertEqual([], list((root.path / "etc/systemd/system").glob("*.wants/redis*")), "enabled at boot")

    def test_debian_12(self):
        self.check("bookworm")

    def test_debian_13(self):
        self.check("trixie")


if __name__ == "__main__":
    unittest.main(verbosity=2)
