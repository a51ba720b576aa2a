#!/usr/bin/python3
"""Runs random commands on Skein with each Redis and Valkey version as its replica, which must get the same data without errors.

SKEIN_WRITES sets the number of commands per data type (default 1500), and SKEIN_SEED sets the random seed.
"""

import os
import random
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.commands import GROUPS, random_command  # noqa: E402
from diffing.redis8 import DATA_ROWS  # noqa: E402
from testbed import wait_until  # noqa: E402
from testbed.common_data import read_all  # noqa: E402
from testbed.families import for_each  # noqa: E402
from testbed.replication import follow, makes_minus_zero, server_of, syncs  # noqa: E402

COUNT = int(os.environ.get("SKEIN_WRITES", 1500))
SEED = int(os.environ.get("SKEIN_SEED", 1))
TYPES = ("strings", "hashes", "sets", "lists", "zsets", "streams", "bitmaps", "geo", "sort")
# The data is compared often, because later writes could hide a difference.
COMPARED_EVERY = 25


def values(server):
    found = {name: each[:2] for name, each in read_all(server).items()}
    for kind, value in found.values():
        for group in value[2] if kind == "stream" else ():
            # Only Skein hides the consumer with the empty name, which owns the entries that XNACK has released.
            group[3][:] = [consumer for consumer in group[3] if consumer]
    return found


@for_each()
class EachWrite:
    def assert_same_data(self, primary, replica, after):
        """Retries the comparison, because a key may expire between the reads of the two servers."""
        seen = []

        def agree():
            ours, theirs = values(primary), values(replica)
            seen[:] = [(name, ours.get(name), theirs.get(name)) for name in {*ours, *theirs} if ours.get(name) != theirs.get(name)]
            return not seen
        try:
            wait_until(agree, 2, "equal data")
        except AssertionError:
            self.fail(f"seed {SEED}: {seen[:1]!r:.2000}\nafter {after!r:.4000}")

    def test_number_formats_that_newer_servers_reject_are_replicated(self):
        with server_of("skein") as primary, self.release.server() as replica, primary.connect() as client:
            follow(replica, primary)
            for number in ("0x10", "0X1p-2", " 1", "\t1", "", "1\0x", "\0", "+.5", "1e-310", "Infinity"):
                for words in (("FLUSHALL",), ("ZADD", "z", -1, "a", 0.3, "b", 17, "c"), ("ZADD", "z", number, "d"),
                              ("ZINCRBY", "z", number, "a"), ("ZUNIONSTORE", "u", 1, "z", "WEIGHTS", number),
                              ("ZRANGESTORE", "r", "z", f"({number}", "inf", "BYSCORE"), ("ZREMRANGEBYSCORE", "z", "-inf", number),
                              ("GEOADD", "g", 1, 1, "a"), ("GEOADD", "g", number, 1, "b"),
                              ("GEORADIUS", "g", 1, 1, number, "km", "STORE", "near"),
                              ("RPUSH", "l", 7, number, 0.4), ("SORT", "l", "STORE", "sorted"), ("WAIT", 1, 0)):
                    client.request(*words)
                self.assert_same_data(primary, replica, number)
            self.assertNotIn("CRITICAL", replica.log())

    def test_each_type(self):
        with server_of("skein") as primary, self.release.server() as replica, primary.connect() as client:
            follow(replica, primary)
            for name in TYPES:
                with self.subTest(name):
                    rng = random.Random(f"{name} {SEED}")
                    for number in range(0, COUNT, COMPARED_EVERY):
                        if number % 300 == 0:
                            client.ask("FLUSHALL")
                        commands = [random_command(GROUPS[name] + DATA_ROWS.get(name, []), rng) for _ in range(COMPARED_EVERY)]
                        done = [words for words in commands if not makes_minus_zero(words) and client.request(*words)[:1] != b"-"]
                        client.ask("WAIT", 1, 0)
                        self.assert_same_data(primary, replica, done)
            self.assertEqual([line for line in replica.log().splitlines() if "CRITICAL" in line][:5], [])
            self.assertEqual(syncs(primary), (1, 0))


if __name__ == "__main__":
    unittest.main()
