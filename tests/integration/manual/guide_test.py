#!/usr/bin/python3
"""The guide's commands as printed: the `sh` blocks of a page are one script, run in a network of its own.

install.md is packaging/system_test.py's, and start.md runs in the fresh Debian of scripts/test-deep.sh. Also holds the reference's lists of
commands and of INFO's fields to the server.
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, reference_binary, server_binary  # noqa: E402
from testbed.manual import DOCS, script_of  # noqa: E402
from testbed.mounts import is_permitted  # noqa: E402
from testbed.resp import texts  # noqa: E402
from testbed.waiting import patience  # noqa: E402

APART = ("--net", "--pid", "--fork", "--kill-child", "--mount-proc")
ELSEWHERE = {"start", "install"}


@unittest.skipUnless(is_permitted(*APART), "namespaces are not permitted here")
class Guide(unittest.TestCase):
    def walk(self, page):
        with tempfile.TemporaryDirectory(prefix="skein-guide-") as name:
            folder = pathlib.Path(name)
            (folder / "bin").mkdir()
            (folder / "work").mkdir()
            for program in ("server", "sentinel", "check-aof", "check-rdb"):
                (folder / f"bin/skein-{program}").symlink_to(server_binary())
            (folder / "page.sh").write_text("ip link set lo up\n" + script_of(page))
            # Into a file: a daemon that is left running would keep a pipe open.
            with open(folder / "output", "w+") as output:
                done = subprocess.run(["unshare", *APART, "bash", "-ex", folder / "page.sh"], cwd=folder / "work", check=False,
                                      stdin=subprocess.DEVNULL, stdout=output, stderr=output, timeout=patience(120),
                                      env=os.environ | {"PATH": f"{folder}/bin:{os.environ['PATH']}"})
                output.seek(0)
                told = output.read()
        self.assertEqual(0, done.returncode, told[-4000:])
        # redis-cli ends with 0 whatever the server answers.
        self.assertEqual([], re.findall(r"^ERR (?:unknown|syntax|wrong number).*", told, flags=re.MULTILINE))


for each in sorted((DOCS / "guide").glob("*.md")):
    if each.stem not in ELSEWHERE and script_of(each.stem):
        setattr(Guide, "test_" + each.stem.replace("-", "_"), lambda self, page=each.stem: self.walk(page))


class Reference(unittest.TestCase):
    def beyond_redis(self, ask, **options):
        with Server(**options) as skein, Server(reference_binary(), **options) as redis:
            return ask(skein) - ask(redis)

    def test_each_command_that_redis_lacks_is_named(self):
        added = self.beyond_redis(lambda server: {name.upper().replace("|", " ") for name in texts(server.ask("COMMAND", "LIST"))})
        pages = "".join((DOCS / "reference" / name).read_text() for name in ("commands.md", "expiring-fields.md"))
        self.assertTrue(added)
        self.assertEqual([], [name for name in sorted(added) if not re.search(rf"\b{name}\b", pages)])

    def test_each_field_of_info_that_redis_lacks_is_named(self):
        added = self.beyond_redis(lambda server: set(server.info()), cluster_enabled="yes", appendonly="yes")
        # `a_b_c`, `_d` stands for a_b_c and a_b_d.
        named = set()
        for whole, ends in re.findall(r"`([a-z]\w*)`((?:, `_\w+`)*)", (DOCS / "reference/info.md").read_text()):
            named |= {whole, *(whole.rpartition("_")[0] + end for end in re.findall(r"_\w+", ends))}
        self.assertTrue(added)
        self.assertEqual([], sorted(added - named))


if __name__ == "__main__":
    unittest.main(verbosity=2)
