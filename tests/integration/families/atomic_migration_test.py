#!/usr/bin/python3
"""valkey-cli moves slots atomically between Skein nodes, and a Valkey node is refused as the target."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed.clusters import own_id  # noqa: E402
from testbed.families import needs, release  # noqa: E402
from testbed.migration import MigrationTest, digest, fill, jobs, own_slots  # noqa: E402
from testbed.sync import request  # noqa: E402

VALKEY = release("valkey-9.1")


@needs(VALKEY)
class WithValkey(MigrationTest):
    def run_cli(self, *words):
        done = VALKEY.run_cli("--cluster", *words, "--cluster-yes", "--cluster-use-atomic-slot-migration")
        self.assertEqual(0, done.returncode, done.stdout)
        self.wait_settled()

    def test_reshard_and_rebalance(self):
        self.start()
        for primary in self.primaries:
            fill(primary, 2)
        before = digest(self.primaries)
        self.run_cli("reshard", self.source.address, "--cluster-from", own_id(self.source), "--cluster-to", own_id(self.target),
                     "--cluster-slots", 1000)
        self.assertEqual(4461, len(own_slots(self.source)))
        self.run_cli("rebalance", self.source.address)
        self.assertEqual([5461, 5461, 5462], sorted(len(own_slots(primary)) for primary in self.primaries))
        self.assertEqual(before, digest(self.primaries))
        self.assertEqual({("EXPORT", "success"), ("IMPORT", "success")}, {(job["operation"], job["state"]) for job in jobs(self.source)})

    def test_a_valkey_target_is_refused(self):
        self.start(replicas=0, binaries=[None, VALKEY.binary, None], cluster_failback=None)
        self.assertIn(b"key by key", request(self.source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 9, "NODE", own_id(self.target)))


if __name__ == "__main__":
    unittest.main()
