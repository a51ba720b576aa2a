#!/usr/bin/python3
"""Migrates a live six-node cluster to Skein node by node and back, following docs/guide/migrating.md.

ioredis writes throughout, and no acknowledged write may be lost. The test prints the number of errors that ioredis returns to
its caller. As a baseline, it repeats the steps with the cluster's original server instead of Skein.
"""

import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import server_binary, wait_until  # noqa: E402
from testbed.common_data import fill_common, holds_field_expiries, read_key  # noqa: E402
from testbed.families import for_each, release  # noqa: E402
from testbed.mixed import MixedCluster, Redirected, is_primary  # noqa: E402
from testbed.node_writer import NodeWriter  # noqa: E402
from testbed.resp import parse_reply, request_bytes  # noqa: E402
from testbed.servers import REPOSITORY  # noqa: E402
from testbed.slots import slot_of  # noqa: E402

SKEIN = server_binary()


class MigrationSteps:
    def wait_for_writes(self):
        goals = [writer.acknowledged() + 200 for writer in self.writers]
        wait_until(lambda: all(writer.acknowledged() >= goal for writer, goal in zip(self.writers, goals)), 60, "more writes")

    def replace_replicas(self, cluster, binary):
        for replica in [server for server in cluster.servers if not is_primary(server)]:
            replica.options["rdb-format"] = self.release.family if binary == SKEIN else None
            cluster.swap(replica, binary)
            self.wait_for_writes()

    def replace_all(self, cluster, binary):
        self.replace_replicas(cluster, binary)
        for replica in [server for server in cluster.servers if not is_primary(server)]:
            cluster.fail_over_to(replica)
            self.wait_for_writes()
        self.replace_replicas(cluster, binary)
        self.assertEqual({binary}, {server.binary for server in cluster.servers})

    def lost_writes(self, cluster):
        """Returns the keys of acknowledged writes that are missing. It assumes that each shard still has its initial slots."""
        written = [(writer.key(number), number) for writer in self.writers for number in writer.numbers]
        lost = []
        for shard in range(3):
            own = [(key, number) for key, number in written if slot_of(key) // 5462 == shard]
            with next(filter(is_primary, cluster.servers[shard::3])).connect() as client:
                for at in range(0, len(own), 1000):
                    client.send(b"".join(request_bytes("GET", key) for key, _ in own[at:at + 1000]))
                    lost += [key for key, number in own[at:at + 1000] if parse_reply(client.read_reply())[1] != b"%d" % number]
        return lost

    def migrate_and_roll_back(self, binary):
        expiries = holds_field_expiries(self.release)
        with MixedCluster([self.release.binary] * 6) as cluster:
            cluster.form()
            with Redirected(cluster) as client:
                wanted = {name: read_key(client.ask, name, expiries) for name in fill_common(client.ask, field_expiries=expiries)}
            self.writers = [NodeWriter(server, str(server.port)) for server in cluster.servers[:2]]
            try:
                self.wait_for_writes()
                for successor in (binary, self.release.binary):
                    self.replace_all(cluster, successor)
                    with Redirected(cluster) as client:
                        self.assertEqual([], [name for name in wanted if read_key(client.ask, name, expiries) != wanted[name]])
            finally:
                for writer in self.writers:
                    writer.stop()
            lost = self.lost_writes(cluster)
        errors = [writer.errors for writer in self.writers]
        print(f"\n{self.release} to {'Skein' if binary == SKEIN else 'itself'} and back: "
              f"{sum(len(writer.numbers) for writer in self.writers)} writes acknowledged, {len(lost)} lost, "
              f"{sum(sum(each.values()) for each in errors)} client errors {[each for each in errors if each] or ''}", flush=True)
        return lost


class DebianValkey(MigrationSteps, unittest.TestCase):
    """CI runs this test. It downloads Valkey if necessary, so it is never skipped."""

    release = release("valkey-8.1")

    def test_to_skein_and_back(self):
        subprocess.run([REPOSITORY / "scripts/get-families.sh", self.release.name], check=True)
        self.assertEqual([], self.migrate_and_roll_back(SKEIN)[:20])


@for_each(["redis-8.8", "valkey-9.1"])
class Migration(MigrationSteps):
    def test_to_skein_and_back(self):
        lost = self.migrate_and_roll_back(SKEIN)
        self.migrate_and_roll_back(self.release.binary)
        self.assertEqual([], lost[:20])


if __name__ == "__main__":
    unittest.main()
