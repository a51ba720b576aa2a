#!/usr/bin/python3
"""Hash fields expire while they are written to: a replica and the append-only file come to what the primary has."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.expiring_fields import assert_replica_keeps_up, fields_of  # noqa: E402
from testbed.replication import digest, server_of  # noqa: E402


class ExpiringFields(unittest.TestCase):
    def test_replica_and_file_agree_with_the_primary(self):
        primary = self.enterContext(server_of("skein", appendonly="yes"))
        replica = self.enterContext(server_of("skein"))
        assert_replica_keeps_up(self, primary, replica, rounds=4, calls=1500, views=(fields_of, digest))
        self.assertGreater(int(primary.info("stats")["expired_subkeys"]), 100)
        expected = fields_of(primary)
        for base in (None, "yes", "no"):
            if base:
                primary.ask("CONFIG", "SET", "aof-use-rdb-preamble", base)
                primary.ask("BGREWRITEAOF")
                primary.wait_rewritten()
            primary.terminate()
            primary.start()
            self.assertEqual(expected, fields_of(primary), f"with a preamble: {base}")


if __name__ == "__main__":
    unittest.main()
