#!/usr/bin/python3
"""Tests replication of expiring hash fields in both directions between Skein and each server that supports them."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.expiring_fields import assert_replica_keeps_up  # noqa: E402
from testbed.families import for_each  # noqa: E402
from testbed.replication import OPTIONS, server_of  # noqa: E402


@for_each(["redis-7.4", "redis-8.0", "redis-8.6", "redis-8.8", "valkey-9.0", "valkey-9.1"])
class ExpiringFields:
    def assert_replicates(self, primary, replica):
        assert_replica_keeps_up(self, primary, replica, rounds=10, calls=2000)

    def test_as_primary(self):
        self.assert_replicates(self.enterContext(server_of("skein")), self.enterContext(self.release.server(**OPTIONS)))

    def test_as_replica(self):
        self.assert_replicates(self.enterContext(self.release.server(**OPTIONS)), self.enterContext(server_of("skein")))


if __name__ == "__main__":
    unittest.main()
