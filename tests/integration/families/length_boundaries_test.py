#!/usr/bin/python3
"""Length boundaries of all encodings, to and from each version of Redis and Valkey."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed.boundaries import BoundaryTests  # noqa: E402
from testbed.families import for_each  # noqa: E402


@for_each()
class Boundaries(BoundaryTests):
    @property
    def rdb_format(self):
        return self.release.name if self.release.name in ("redis-8.8", "valkey-9.1") else self.release.family

    def peer(self, **options):
        if self.release.version >= (7, 2):
            options["set_max_listpack_value"] = 3_000_000
        return self.release.server(repl_diskless_sync_delay=0, sanitize_dump_payload="yes", **options)


if __name__ == "__main__":
    unittest.main()
