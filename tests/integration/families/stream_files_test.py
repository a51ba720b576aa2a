#!/usr/bin/python3
"""Newer versions of Redis and Valkey load the consumer groups in Skein's RDB files, and Skein loads theirs."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from persistence.consumer_groups_test import ORDER, RELEASE, claim, run  # noqa: E402
from testbed import Server  # noqa: E402
from testbed.families import for_each, newer_than_reference  # noqa: E402


def releases(*names):
    return [each for each in newer_than_reference() if each.name in names]


def named_consumers(server):
    return [each for each in run(server, "XINFO STREAM s FULL")[-1][0][-1] if each[1]]


@for_each(releases("redis-7.4", "redis-8.8", "valkey-9.0", "valkey-9.1"))
class ConsumerActivity:
    def test_it_is_loaded_from_a_file_with_field_ttls(self):
        with Server(redis_compat_version="7.4", rdb_format=self.release.family) as skein:
            run(skein, *RELEASE, "XGROUP CREATECONSUMER s g new", "HSETEX h EX 86400 FIELDS 1 f v", "SAVE")
            with Server(self.release.binary, folder=skein.folder, sanitize_dump_payload="yes") as theirs:
                self.assertEqual(named_consumers(theirs), named_consumers(skein))
                self.assertEqual(run(theirs, "XPENDING s g")[:3], run(skein, "XPENDING s g")[:3])


@for_each(releases("redis-8.8"))
class ReleaseOrder:
    def test_skein_loads_it(self):
        with self.release.server() as theirs:
            run(theirs, *RELEASE, "SAVE")
            with Server(folder=theirs.folder) as skein:
                self.assertEqual((claim(theirs), claim(skein)), (ORDER, ORDER))


if __name__ == "__main__":
    unittest.main()
