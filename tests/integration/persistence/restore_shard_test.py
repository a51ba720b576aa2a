#!/usr/bin/python3
"""Restores one lost shard by the guide's steps, and directories with discarded or missing dumps."""

import os
import pathlib
import shutil
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, reference_binary, wait_until  # noqa: E402
from testbed.backups import run_tool  # noqa: E402
from testbed.clusters import nodes, own_id  # noqa: E402
from testbed.manual import quoted  # noqa: E402
from testbed.migration import Router  # noqa: E402
from testbed.replication import follow, wait_caught_up  # noqa: E402
from testbed.shards import find_shards  # noqa: E402
from testbed.sync import OK, configure, wait_info, wait_reply  # noqa: E402
from testbed.writers import slot_of  # noqa: E402

KEYS = [f"key:{number}" for number in range(600)]


class WithFolder(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skein-test-")))

    def fill(self, cluster, value):
        with Router(cluster.servers) as router:
            for key in KEYS:
                router.ask("SET", key, value)


class LostShard(WithFolder):
    def restore_shard(self, **options):
        cluster = self.enterContext(Cluster(repl_diskless_sync_delay=0, cluster_node_timeout=2000, **options))
        self.addCleanup(lambda: [server.kill() for server in cluster.servers])
        cluster.create()
        cluster.settle()
        lost = next(shard.servers for shard in find_shards(cluster.servers) if shard.servers[0] is cluster.servers[0])
        survivor = cluster.servers[1]
        cluster.options["cluster-seeds"] = [server.address for server in cluster.servers]
        configure(cluster.servers, "cluster-seeds", " ".join(cluster.options["cluster-seeds"]))
        self.fill(cluster, "old")
        run_tool("--backup", survivor.address, self.folder)
        self.fill(cluster, "new")
        self.assertIn("keys in the given slots", run_tool("--restore", survivor.address, self.folder, "--slots", "0-5460", status=1))
        ids = [own_id(server) for server in lost]
        for server in reversed(lost):
            server.kill()

        wait_until(lambda: all("fail" in nodes(survivor)[each]["flags"] for each in ids), 30, "the lost nodes to be marked")
        for each in ids:
            survivor.ask("CLUSTER", "FORGET", each)
        primary, replica = (cluster.launch(port=server.port).wait_ready() for server in lost)
        wait_until(lambda: all(len(nodes(server)) == 6 for server in cluster.alive()), 60, "the new nodes to be listed")
        wait_reply(primary, quoted("backup", "CLUSTER ADDSLOTSRANGE 0 5460"), OK)
        wait_reply(replica, f"CLUSTER REPLICATE {own_id(primary)}", OK)
        cluster.wait_agreed()
        run_tool("--restore", survivor.address, self.folder, *quoted("backup", "--slots 0-5460").split())

        with Router(cluster.alive()) as router:
            self.assertEqual([b"old" if slot_of(key.encode()) <= 5460 else b"new" for key in KEYS], [router.ask("GET", key) for key in KEYS])
        wait_until(lambda: replica.ask("DBSIZE") == primary.ask("DBSIZE"), 30, "the new replica to sync")

    def test_with_the_defaults(self):
        self.restore_shard()

    def test_with_the_production_settings(self):
        self.restore_shard(sync_replication="yes", cluster_quorum="nodes", appendonly="yes", cluster_failback="yes", cluster_replica_exchange="yes")

    def test_bad_slots_are_refused(self):
        server = self.enterContext(Server())
        server.ask("SAVE")
        for words, text in ((["9-1"], "needs ranges"), (["16384"], "needs ranges"), ([], "required <ranges> missing"), (["0-9"], "needs a cluster")):
            self.assertIn(text, run_tool("--restore", server.address, server.folder, "--slots", *words, status=1))


class Directories(WithFolder):
    def test_a_newer_dump_that_is_marked_as_broken_is_skipped(self):
        source, replica = (self.enterContext(Server(repl_diskless_sync_delay=0)) for _ in range(2))
        follow(replica, source)
        wait_info(replica, master_link_status="up")
        for key, name in (("earlier", "dump.rdb"), ("later", "dump.rdb.broken")):
            source.ask("FLUSHALL")
            source.ask("SET", key, 1)
            wait_caught_up(source, replica)
            source.ask("SAVE")
            shutil.copy(source.folder / "dump.rdb", self.folder / name)

        def restore(path):
            with Server() as target:
                return run_tool("--restore", target.address, path), target.ask("RANDOMKEY")

        output, key = restore(self.folder)
        self.assertEqual((b"earlier", True), (key, "dump.rdb.broken is skipped" in output))
        self.assertEqual(b"later", restore(self.folder / "dump.rdb.broken")[1])
        (self.folder / "dump.rdb.broken").rename(self.folder / "dump.rdb.1")
        output, key = restore(self.folder)
        self.assertEqual((b"later", True), (key, "dump.rdb.1 is restored instead of" in output))

    def test_two_dumps_of_one_redis_shard_do_not_stand_for_a_missing_one(self):
        cluster = self.enterContext(Cluster([reference_binary()] * 3))
        cluster.create(0)
        self.fill(cluster, 1)
        for name, server in zip("abc", (cluster.servers[0], *cluster.servers[:2])):
            server.ask("SAVE")
            shutil.copy(server.folder / "dump.rdb", self.folder / f"{name}.rdb")
        target = self.enterContext(Server())
        self.assertIn("a shard's file may be missing", run_tool("--restore", target.address, self.folder, status=1))
        run_tool("--restore", target.address, self.folder, "--allow-incomplete", status=2)
        target.ask("FLUSHALL")
        run_tool("--restore", target.address, self.folder / "a.rdb")


if __name__ == "__main__":
    unittest.main()
