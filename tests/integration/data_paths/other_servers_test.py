#!/usr/bin/python3
"""The writes of the paths test must give a Redis or Valkey replica the same data as its Skein primary.

Two Skein servers usually break a tie in the same way, so only another implementation shows that a write is ambiguous.
SKEIN_SEED sets the seed (1), and SKEIN_EPISODES multiplies the writes (1).
"""

import os
import sys
import unittest
from random import Random

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from data_paths.dataset import databases  # noqa: E402
from data_paths.workload import Workload  # noqa: E402
from diffing.contents import differences, read_values  # noqa: E402
from testbed import Server, reference_binary  # noqa: E402
from testbed.families import for_each, newer_than_reference  # noqa: E402
from testbed.replication import OPTIONS, follow, syncs, wait_caught_up  # noqa: E402

SEED = int(os.environ.get("SKEIN_SEED", 1))
ROUNDS = 10
# Hashes and streams have features that depend on the replica's version. families/each_write_test.py covers them.
GROUPS = {b"string", b"bitmap", b"list", b"set", b"sorted-set", b"geo", b"generic", b"hyperloglog"}


def read_data(server):
    with server.connect() as client:
        return {(db, name): (kind, value) for db in databases(client) for name, kind, _, value in read_values(client)
                if kind not in (b"hash", b"stream")}


class ReplicaSteps:
    def compare_with(self, binary):
        with Server(**OPTIONS) as primary, Server() as sink, Server(binary) as replica, primary.connect() as client:
            client.ask("CONFIG", "SET", "oldest-peer", "7.0")  # With hash field TTLs, any SORT BY is propagated by value.
            follow(replica, primary)
            workload = Workload(Random(SEED), sink, in_cluster=False, tick=lambda: None, groups=GROUPS)
            for _ in range(ROUNDS):
                workload.write_keys(client)
            # These servers use the real clock, and no key may expire during the comparison.
            for _ in databases(client):
                client.ask("EVAL", "for _, key in ipairs(redis.call('KEYS', '*')) do redis.call('PERSIST', key) end", 0)
            wait_caught_up(primary, replica)
            found = differences(read_data(primary), read_data(replica))
            lines = [f"{len(found)} keys differ with SKEIN_SEED={SEED}"]
            for (_, name), ours, theirs in found[:3]:
                lines += [f"{name}\n  primary {ours!r:.400}\n  replica {theirs!r:.400}",
                          *(f"    {command!r:.400}" for command in workload.history_of(name) if name in command)]
            self.assertEqual(0, len(found), "\n".join(lines))
            self.assertEqual([], [line for line in replica.log().splitlines() if "CRITICAL" in line])
            self.assertEqual((1, 0), syncs(primary))


class Reference(ReplicaSteps, unittest.TestCase):
    def test_replica_has_the_same_data(self):
        self.compare_with(reference_binary())


# Redis 6.2.6 fails an assertion on some ordinary calls of ZRANGESTORE.
@for_each(newer_than_reference())
class OtherVersion(ReplicaSteps):
    def test_replica_has_the_same_data(self):
        self.compare_with(self.release.binary)


if __name__ == "__main__":
    unittest.main()
