#!/usr/bin/python3
"""DUMP and RESTORE of a document whose text does not fit into the server's address space."""

import os
import pathlib
import resource
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed.modules import ModuleTest  # noqa: E402


class PayloadMemory(ModuleTest):
    def check_under_cap(self, server, spare_megabytes, *command):
        """Checks that the command is refused under the cap, and returns its reply without the cap."""
        if not server.is_sanitized():
            used = int(pathlib.Path(f"/proc/{server.pid}/statm").read_text().split()[0]) * resource.getpagesize()
            limits = resource.prlimit(server.pid, resource.RLIMIT_AS)
            resource.prlimit(server.pid, resource.RLIMIT_AS, (used + (spare_megabytes << 20), limits[1]))
            self.assert_error("OOM", server, *command)
            resource.prlimit(server.pid, resource.RLIMIT_AS, limits)
        return server.ask(*command)

    def test_the_server_refuses_instead_of_exiting(self):
        source, target = self.server(), self.server()
        # The text has 30 MB, which is six times the stored size.
        source.ask("JSON.SET", "k", "$", '""')
        for _ in range(25):
            source.ask("JSON.STRAPPEND", "k", "$", '"' + r"\u0001" * 200_000 + '"')
        payload = self.check_under_cap(source, 40, "DUMP", "k")
        self.check_under_cap(target, 40, "RESTORE", "k", 0, payload)
        self.assertEqual(5_000_000, target.ask("JSON.STRLEN", "k"))


if __name__ == "__main__":
    unittest.main()
