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

    def test_invalid_commands_get_valkeys_errors(self):
        def errors(binary):
            self.start(replicas=0, binaries=[binary] * 3, cluster_failback=None)
            ids = {"source": own_id(self.source), "target": own_id(self.target)}
            return [request(self.source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", *(ids.get(word, word) for word in words.split()))
                    for words in ("5 4 NODE target", "0 16384 NODE target", "-1 4 NODE target", "0 1 2 NODE target", "0 1 2",
                                  "0 5 5 6 NODE target", "0 5 NODE target SLOTSRANGE 5 6 NODE target", "0 9000 NODE target",
                                  "9000 9001 NODE target", "9000 9001 NODE source", "0 5 NODE source", "0 5 NODE x", "NODE target")]

        self.assertEqual(errors(VALKEY.binary), errors(None))

    def test_a_valkey_target_is_refused(self):
        self.start(replicas=0, binaries=[None, VALKEY.binary, None], cluster_failback=None)
        self.assertIn(b"key by key", request(self.source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 9, "NODE", own_id(self.target)))


if __name__ == "__main__":
    unittest.main()
