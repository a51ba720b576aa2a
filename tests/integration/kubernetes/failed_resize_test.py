#!/usr/bin/python3
"""Upgrades of the Helm chart that fail during a resize. Run it through bed.py."""

import unittest

from operations_test import RESTART_PAUSE, TIMEOUT, Operations, eventually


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
        self.verify("fewer replicas", RESTART_PAUSE)  # Each shard restarts without a replica.
        eventually(lambda: self.assert_balanced(3, copies=1))


class RejectedStatefulSet(Operations):
    def shrink_with_an_invalid_request(self):
        """The job empties two pods and Helm applies the ConfigMap, but the StatefulSet keeps its size."""
        self.assertRaisesRegex(AssertionError, "memory limit", self.upgrade, "cluster.shards=2", "resources.requests.memory=3Gi")
        self.assertEqual(6, len(self.pods()))

    def test_a_rollback_and_a_corrected_upgrade_work(self):
        self.deploy()
        self.shrink_with_an_invalid_request()
        self.helm("rollback", "skein", "--wait", TIMEOUT)
        self.verify("rollback")
        eventually(lambda: self.assert_balanced(3), 30)
        self.shrink_with_an_invalid_request()
        self.resize(2)
        self.kubectl("scale", "statefulset/skein", "--replicas=6")
        self.assertRaisesRegex(AssertionError, "without Helm", self.upgrade)


if __name__ == "__main__":
    unittest.main()
