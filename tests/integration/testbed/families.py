"""Provides Redis and Valkey versions other than the reference version, each in a directory under $SKEIN_FAMILIES.

`scripts/test-deep.sh families` puts them there, as redis-8.8/bin/redis-server or valkey-9.1/bin/valkey-server.
A test is skipped if its version is not installed. For example:

    @for_each(newer_than_reference())
    class Follows:                       # becomes Follows_redis_7_2, Follows_valkey_9_1, ...
        def test_it(self):
            with self.release.server(appendonly="yes") as primary: ...
"""

import dataclasses
import os
import pathlib
import subprocess
import sys
import unittest

from .servers import REPOSITORY, Server
from .waiting import patience

FOLDER = pathlib.Path(os.environ.get("SKEIN_FAMILIES") or REPOSITORY / "build" / "families").resolve()


@dataclasses.dataclass(frozen=True)
class Release:
    family: str     # "redis" or "valkey"
    version: tuple  # (8, 6)

    @property
    def name(self):
        return f"{self.family}-{self.version[0]}.{self.version[1]}"

    def __str__(self):
        return self.name

    @property
    def is_valkey(self):
        return self.family == "valkey"

    def tool(self, kind):
        """Returns the path of this release's "server", "cli", "check-rdb", "check-aof" or "benchmark" program."""
        return str(FOLDER / self.name / "bin" / f"{self.family}-{kind}")

    @property
    def binary(self):
        return self.tool("server")

    @property
    def present(self):
        return os.access(self.binary, os.X_OK)

    def server(self, **options):
        """Returns a Server for this release without starting it. `options` are passed to Server."""
        return Server(self.binary, **options)

    def run_cli(self, *words, given=None, timeout=90):
        """Runs this release's redis-cli or valkey-cli and returns the CompletedProcess without checking its exit status."""
        return subprocess.run([self.tool("cli"), *(str(word) for word in words)], input=given or "", text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=patience(timeout), check=False)


RELEASES = (
    *(Release("redis", version) for version in ((6, 2), (7, 2), (7, 4), (8, 0), (8, 6), (8, 8))),
    *(Release("valkey", version) for version in ((8, 1), (9, 0), (9, 1))),
)


def release(name):
    """Returns the release with a name such as "valkey-9.1", even if it is not installed."""
    return {each.name: each for each in RELEASES}[name]


def newer_than_reference():
    return [each for each in RELEASES if each.version > (7, 0)]


def needs(*releases):
    """Skips a test or class unless all `releases` (Release objects or names) are installed."""
    missing = [str(each) for each in releases if not release(str(each)).present]
    return unittest.skipIf(missing, f"{', '.join(missing)} is not in {FOLDER}")


def for_each(releases=RELEASES):
    """Generates one TestCase per release (a Release or a name) from a plain class, and sets `self.release` in each."""
    def multiply(tests):
        for each in (release(str(given)) for given in releases):
            name = f"{tests.__name__}_{each.family}_{each.version[0]}_{each.version[1]}"
            case = type(name, (tests, unittest.TestCase), {"release": each, "__module__": tests.__module__})
            setattr(sys.modules[tests.__module__], name, needs(each)(case))
        return tests
    return multiply
