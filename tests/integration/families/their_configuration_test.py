#!/usr/bin/python3
"""Tests that Skein loads the config file of each Redis and Valkey version, and that they load it after Skein's CONFIG REWRITE."""

import os
import pathlib
import re
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server  # noqa: E402
from testbed.families import FOLDER, for_each, newer_than_reference  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402

# These directives of a packaged config file are specific to the host.
HOST_DIRECTIVES = ("daemonize", "pidfile", "logfile", "dir", "bind", "port", "supervised")
# The tests have no server of these versions.
ONLY_DOCUMENTED = {"redis-8.10", "redis-8.12", "valkey-9.2"}


def settings(server):
    words = [(word or b"").decode() for _, word in server.ask("CONFIG", "GET", "*")]
    return dict(zip(words[::2], words[1::2]))


@for_each(newer_than_reference())
class Configuration:
    def setUp(self):
        self.file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-"))) / "server.conf"

    def server(self, binary=None):
        return Server(binary, folder=self.file.parent, arguments=[self.file])

    def test_every_directive_is_known(self):
        with self.release.server() as theirs, Server() as skein:
            ours = settings(skein)
            later = {name: value for name, value in settings(theirs).items() if name not in ours}
        self.file.write_text("".join(f'{name} "{value}"\n' for name, value in later.items()))
        with self.server() as skein:
            warned = [line for line in skein.log().splitlines() if "has no effect here" in line]
        self.assertEqual([], warned)

    def test_release_has_the_directives_that_skein_attributes_to_it(self):
        rows = re.findall(r'\("([a-z0-9-]+)", "([^"]+)"', (REPOSITORY / "src/config/later_directives.cc").read_text())
        releases = {name: seen_in.lower().replace(" and ", ",").replace(" ", "-").split(",") for name, seen_in in rows}
        self.assertLessEqual(set(sum(releases.values(), [])), {each.name for each in newer_than_reference()} | ONLY_DOCUMENTED)
        with self.release.server() as theirs:
            if not theirs.ask("COMMAND", "LIST", "FILTERBY", "PATTERN", "cf.*"):
                # These directives come with Redis's Bloom module, which Debian does not package.
                releases = {name: seen_in for name, seen_in in releases.items() if not name.startswith("cf-")}
            self.assertEqual([], [name for name, seen_in in releases.items()
                                  if self.release.name in seen_in and not theirs.ask("CONFIG", "GET", name)])

    def test_rewritten_config_file_round_trip(self):
        shipped = next((FOLDER / self.release.name).rglob(f"{self.release.family}.conf"), None)
        lines = shipped.read_text().splitlines() if shipped else []
        self.file.write_text("".join(f"{line}\n" for line in lines if line.partition(" ")[0] not in HOST_DIRECTIVES))
        changes = {"masterauth": "secret", "slowlog-max-len": "77", "set-max-listpack-entries": "9"}
        with self.server(self.release.binary) as theirs:
            for name, value in changes.items():
                theirs.ask("CONFIG", "SET", name, value)
            theirs.ask("ACL", "SETUSER", "shop", "on", ">word", "~shop:*", "+@read", "(~other +set)")
            theirs.ask("CONFIG", "REWRITE")
        with self.server() as skein:
            self.assertEqual(changes, {name: settings(skein)[name] for name in changes})
            self.assertEqual(b"OK", skein.ask("ACL", "DRYRUN", "shop", "SET", "other", "v"))
            skein.ask("CONFIG", "SET", "maxmemory", 10**9)
            skein.ask("CONFIG", "REWRITE")
        with self.server(self.release.binary) as theirs:
            found = settings(theirs)
            self.assertEqual(changes | {"maxmemory": str(10**9)}, {name: found[name] for name in (*changes, "maxmemory")})
            self.assertEqual(b"OK", theirs.ask("ACL", "DRYRUN", "shop", "GET", "shop:1"))


if __name__ == "__main__":
    unittest.main()
