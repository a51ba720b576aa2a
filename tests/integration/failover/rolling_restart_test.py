#!/usr/bin/python3
"""Tests a rolling restart of a cluster with the AOF enabled, under write load.

Each node resumes from its own AOF. No node needs a full sync, and no acknowledged write is lost.
"""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, wait_until  # noqa: E402
from testbed.replication import syncs  # noqa: E402
from testbed.writers import ClusterWriter  # noqa: E402


class RollingRestartTest(unittest.TestCase):
    def test_no_full_sync_and_no_lost_write(self):
        with Cluster(appendonly="yes") as cluster:
            cluster.create()
            cluster.settle()
            writers = [ClusterWriter(cluster.servers, f"writer{number}").start() for number in range(3)]
            self.addCleanup(lambda: [writer.stop() for writer in writers])
            for server in cluster.servers:
                written = [len(writer.acknowledged) for writer in writers]
                before = {each: syncs(each)[0] for each in cluster.servers if each is not server}
                self.assertEqual(server.terminate(), 0, server.log()[-2000:])
                server.start()
                cluster.settle()
                self.assertEqual(syncs(server)[0], 0, f"{server.address} served a full sync after its restart")
                after = {each: syncs(each)[0] for each in before}
                self.assertEqual(before, after, f"restarting {server.address} caused a full sync\n{server.log()[-3000:]}")
                wait_until(lambda: all(len(writer.acknowledged) > count + 50 for writer, count in zip(writers, written)), 30)
            for writer in writers:
                writer.stop()
            kept = set()
            for server in cluster.servers:
                with server.connect() as client:
                    kept.update(key for _, key in client.ask("KEYS", "*"))
            lost = [key for writer in writers for _, key in writer.acknowledged if key not in kept]
            self.assertEqual(lost, [], f"{len(lost)} of {sum(len(writer.acknowledged) for writer in writers)} writes")


if __name__ == "__main__":
    unittest.main()
