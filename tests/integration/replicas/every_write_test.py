#!/usr/bin/python3
"""Checks after every random command, for each data type, that a Skein replica and a Redis replica match their primary.

Comparing only at the end would miss an incorrectly replicated write that later writes overwrite. SKEIN_WRITES sets the number of
commands per type (default 1500), and SKEIN_SEED sets the random seed.
"""

import os
import random
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from diffing.commands import GROUPS, random_command  # noqa: E402
from diffing.redis8 import DATA_ROWS  # noqa: E402
from diffing.streams import STREAM_KEYS  # noqa: E402
from testbed import sized, wait_until  # noqa: E402
from testbed.replication import follow, makes_minus_zero, server_of  # noqa: E402

COUNT = int(os.environ.get("SKEIN_WRITES", sized(500, 1500)))
SEED = int(os.environ.get("SKEIN_SEED", 1))
TYPES = ("strings", "hashes", "sets", "lists", "zsets", "streams", "bitmaps", "hyperloglogs", "geo", "sort")


def fields_of(reply):
    return {name: value for (_, name), value in zip(reply[::2], reply[1::2])}


def groups_of(client, name):
    """Returns the stream state that DEBUG DIGEST omits: the last ID, and each group's last delivered ID and pending entries."""
    if client.ask("TYPE", name) != b"stream":
        return None
    stream = fields_of(client.ask("XINFO", "STREAM", name, "FULL", "COUNT", 0))
    return stream[b"last-generated-id"], [
        (group[b"name"], group[b"last-delivered-id"], [entry[:2] for _, entry in group[b"pending"][1]])
        for group in (fields_of(each) for _, each in stream[b"groups"][1])]


class EveryWrite(unittest.TestCase):
    def setUp(self):
        primary, *replicas = (self.enterContext(server_of(kind)) for kind in ("skein", "skein", "redis"))
        for replica in replicas:
            follow(replica, primary)
        self.clients = [self.enterContext(server.connect()) for server in (primary, *replicas)]

    def assert_same_data(self, has_streams, after):
        """Retries until all servers agree, because a key may expire between the queries to two servers."""
        seen = []

        def agree():
            seen[:] = [(client.ask("DEBUG", "DIGEST"), has_streams and [groups_of(client, name) for name in sorted(set(STREAM_KEYS))])
                       for client in self.clients]
            return seen[0] == seen[1] == seen[2]
        self.clients[0].ask("WAIT", 2, 0)
        try:
            wait_until(agree, 5, "equal data")
        except AssertionError:
            self.fail(f"seed {SEED}, after {after!r:.400}\n" + "\n".join(
                f"  {who}: {data!r:.1000}" for who, data in zip(("primary", "Skein's replica", "redis's replica"), seen)))

    def test_each_type(self):
        for name in TYPES:
            with self.subTest(name):
                chance = random.Random(f"{name} {SEED}")
                for number in range(COUNT):
                    # A small dataset is faster to compare, and commands empty its keys more often.
                    if number % 300 == 0:
                        self.clients[0].ask("FLUSHALL")
                    words = random_command(GROUPS[name] + DATA_ROWS.get(name, []), chance)
                    if not makes_minus_zero(words):
                        self.clients[0].request(*words)
                        self.assert_same_data(name == "streams", words)


if __name__ == "__main__":
    unittest.main()
