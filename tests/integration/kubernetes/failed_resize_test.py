#!/usr/bin/python3
"""An upgrade of the Helm chart whose resize job fails. Run it through bed.py."""

import unittest

from operations_test import Operations, eventually


class RefusedDrain(Operations):
    def test_no_pod_is_removed_and_the_next_upgrade_works(self):
        self.deploy()
        first_pods = self.pod_uids()
        self.assertRaisesRegex(AssertionError, "separate upgrades", self.upgrade, "cluster.shards=2", "cluster.replicas=2")

        for pod in self.pods().values():
            self.ask(pod, "ACL", "SETUSER", "skein-node", "-cluster|syncslots")
        self.assertRaisesRegex(AssertionError, "pre-upgrade", self.upgrade, "cluster.shards=2", "cluster.resizeStallSeconds=20")
        self.assertIn("Problem:", self.kubectl("logs", "job/skein-resize"))
        self.verify("a failed drain")
        self.assert_balanced(3)
        for pod in self.pods().values():
            self.ask(pod, "ACL", "SETUSER", "skein-node", "+@all")

        self.assertEqual(first_pods, self.pod_uids())

        self.upgrade("cluster.replicas=0")
        self.verify("fewer replicas")
        eventually(lambda: self.assert_balanced(3, copies=1))


if __name__ == "__main__":
    unittest.main()
