#!/usr/bin/python3
"""A short restart costs a group no full sync, and its nodes do not rewrite their AOFs together."""

import os
import sys
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import request_bytes, wait_until  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.groups import Group  # noqa: E402
from testbed.sync import pause, request, wait_reply  # noqa: E402

MEGABYTE = 1 << 20


def overwrite(server, megabytes):
    for _ in range(4 * megabytes):
        server.ask("SET", "key", os.urandom(MEGABYTE // 8).hex())


def stream_memory(server):
    return int(server.info()["mem_total_replication_buffers"])


class Costs(unittest.TestCase):
    def start(self, **options):
        self.group = self.enterContext(Group(appendonly="yes", enable_debug_command="yes", **options))
        self.wait_for_rewrites()
        return self.group

    def wait_for_rewrites(self):
        fields = ("aof_rewrite_in_progress", "aof_rewrite_scheduled")
        wait_until(lambda: all(server.info()[field] == "0" for server in self.group.servers for field in fields), 20, "the rewrites")

    def stop(self, server):
        server.process.terminate()
        server.process.wait(30)
        return self.group.wait_healthy()

    def full_syncs_to_rejoin(self, server):
        before = int(self.group.primary.info()["sync_full"])
        server.start()
        primary = self.group.wait_healthy()
        self.assertEqual(server.ask("DEBUG", "DIGEST"), primary.ask("DEBUG", "DIGEST"))
        return int(primary.info()["sync_full"]) - before

    def test_a_rolling_restart_needs_no_full_sync_despite_a_small_output_limit(self):
        group = self.start(client_output_buffer_limit=["replica", "1mb", 0, 0])
        for server in [*group.replicas, group.primary]:
            overwrite(self.stop(server), 7)
            self.assertEqual(self.full_syncs_to_rejoin(server), 0)
            self.assertEqual(group.primary.info()["client_output_buffer_limit_disconnections"], "0")
        wait_until(lambda: max(map(stream_memory, group.servers)) < 2 * MEGABYTE, 10, "the release of the stream")

    def stop_with_writes_between(self, order):
        for server in order:
            if server is not order[-1]:  # The last node has no quorum.
                wait_until(lambda: any(request(each, "INCR", "counter").startswith(b":") for each in order if each.running()), 30, "a write")
            server.process.terminate()
            server.process.wait(30)

    def full_syncs_to_start_all(self):
        self.group.start()
        self.assertEqual(1, len({server.ask("DEBUG", "DIGEST") for server in self.group.servers}))
        self.assertEqual([], [path for server in self.group.servers for path in server.folder.glob("*.backlog")])
        return sum(int(server.info()["sync_full"]) for server in self.group.servers)

    def test_a_clean_restart_of_all_nodes_needs_no_full_sync(self):
        group = self.start()
        for position in range(3):
            self.stop_with_writes_between([*group.replicas[:position], group.primary, *group.replicas[position:]])
            self.assertEqual(self.full_syncs_to_start_all(), 0)

    def test_a_replica_that_dies_with_more_than_the_backlog_on_its_way_needs_no_full_sync(self):
        group = self.start()
        replica = group.replicas[0]
        group.primary.ask("CONFIG", "SET", "min-sync-replicas", 2)  # The paused replica is then still a member when it dies.
        group.wait_healthy()
        pause(replica)
        with group.primary.connect() as client:
            client.send(request_bytes("SET", "key", "x" * 3 * MEGABYTE))
            wait_until(lambda: group.replicas[1].ask("EXISTS", "key"), 10, "the write")
            replica.kill()
            wait_until(lambda: group.primary.info()["connected_slaves"] == "1", 10, "the link to close")
            group.primary.ask("CONFIG", "SET", "min-sync-replicas", 0)
        self.assertEqual(self.full_syncs_to_rejoin(replica), 0)

    def test_a_damaged_backlog_file_costs_only_full_syncs_which_are_not_delayed_while_writes_wait(self):
        group = self.start(min_sync_replicas=1)
        self.stop_with_writes_between([*group.replicas, group.primary])
        path = group.primary.folder / "nodes.conf.backlog"
        path.write_bytes(path.read_bytes()[:-1])
        for server in group.servers:
            server.options["repl-diskless-sync-delay"] = 3600
        group.primary.start()
        group.replicas[0].start()
        group.replicas[1].start()
        wait_reply(group.primary, "SET key 1", b"+OK")
        self.assertIn("its checksum does not match", group.primary.log())
        self.assertGreater(int(group.primary.info()["sync_full"]), 0)

    def test_a_node_that_reloads_an_old_file_leaves_the_in_sync_set_until_it_has_synced_in_full(self):
        group = self.start()

        def all_have(key):
            # The node refuses reads while it is fenced or loading.
            return group.wait_healthy() and all(request(each, "EXISTS", key) == b":1\r\n" for each in group.servers)

        for role in ("replica", "primary"):
            server = group.primary if role == "primary" else group.replicas[0]
            server.ask("SAVE")
            group.primary.ask("SET", role, 1)
            server.ask("DEBUG", "RELOAD", "NOSAVE")
            wait_until(lambda role=role: all_have(role), 30, "the key to return")

    def test_a_replica_keeps_the_stream_for_the_time_after_its_promotion(self):
        group = self.start()
        absent, successor = group.replicas
        overwrite(self.stop(absent), 4)
        successor.ask("CLUSTER", "FAILOVER")
        wait_until(lambda: group.wait_healthy() is successor, 20, "the failover")
        self.assertEqual(self.full_syncs_to_rejoin(absent), 0)

    def test_the_stream_evicts_no_key_and_is_released_at_its_limit(self):
        group = self.start(maxmemory_policy="allkeys-lru")
        absent = group.replicas[0]
        overwrite(group.primary, 2)
        primary = self.stop(absent)
        primary.ask("CONFIG", "SET", "maxmemory", int(primary.info()["used_memory"]) + 3 * MEGABYTE)
        overwrite(primary, 6)
        self.assertGreater(stream_memory(primary), 6 * MEGABYTE)
        overwrite(primary, 3)
        wait_until(lambda: stream_memory(primary) < 2 * MEGABYTE, 10, "the release of the stream")
        self.assertEqual(primary.info()["evicted_keys"], "0")
        self.assertEqual(self.full_syncs_to_rejoin(absent), 1)

    def test_a_configured_backlog_is_the_limit(self):
        absent = self.start(repl_backlog_size="2mb").replicas[0]
        overwrite(self.stop(absent), 4)
        # If a replica connected before the primary knew that the group had formed, the primary keeps more for ten seconds.
        wait_until(lambda: stream_memory(self.group.primary) < 3 * MEGABYTE, 20, "the backlog to shrink")
        self.assertEqual(self.full_syncs_to_rejoin(absent), 1)

    def test_an_automatic_rewrite_waits_for_that_of_another_node(self):
        group = self.start(auto_aof_rewrite_min_size="1mb", auto_aof_rewrite_percentage=0)
        overwrite(group.primary, 2)
        before = {server: server.info()["aof_rewrites"] for server in group.servers}
        for server in sorted(group.servers, key=lambda each: each.ask("CLUSTER", "MYID")):
            server.ask("CONFIG", "SET", "rdb-key-save-delay", 2_000_000, "auto-aof-rewrite-percentage", 100)
        has_finished, waiting = {}, set()

        def have_all_started():
            for server in group.servers:
                if "aof_rewrite_awaits_peer" in server.info():
                    waiting.add(server)
                if server not in has_finished and server.info()["aof_rewrites"] != before[server]:
                    has_finished[server] = all(earlier.info()["aof_rewrite_in_progress"] == "0" for earlier in has_finished)
            return len(has_finished) == 3

        wait_until(have_all_started, 30, "a rewrite on each node")
        self.assertTrue(all(has_finished.values()), "a rewrite began before the previous one had finished")
        self.assertEqual(len(waiting), 2)
        for server in waiting:
            self.assertEqual(server.log().count("Delaying the automatic AOF rewrite"), 1)
            self.assertNotIn("aof_rewrite_awaits_peer", server.info())

    def test_automatic_saves_beside_an_aof_take_turns(self):
        group = self.start()
        overwrite(group.primary, 2)
        wait_until(lambda: all(time.time() - server.ask("LASTSAVE") > 9 for server in group.servers), 30, "the save point's period")
        for server in sorted(group.servers, key=lambda each: each.ask("CLUSTER", "MYID")):
            server.ask("CONFIG", "SET", "rdb-key-save-delay", 1_500_000, "save", "8 1")
        waiting, savers = set(), set()

        def have_all_started():
            infos = {server: server.info() for server in group.servers}
            waiting.update(server for server, info in infos.items() if "rdb_save_awaits_peer" in info)
            saving = [server for server, info in infos.items() if info["rdb_bgsave_in_progress"] == "1"]
            savers.update(saving)
            # A save may have ended between two INFO calls, so the first one is checked again.
            self.assertLessEqual(sum(server.info()["rdb_bgsave_in_progress"] == "1" for server in reversed(saving)), 1)
            return len(savers) == 3

        wait_until(have_all_started, 30, "a save on each node")
        self.assertEqual(len(waiting), 2)
        self.assertTrue(all("Delaying the automatic save for at most 8 s" in server.log() for server in waiting))

    def test_a_replica_that_cannot_follow_its_new_primary_says_so_and_resumes(self):
        group = self.start(data=5, cluster_node_timeout=2000)
        old, (successor, stuck, *_) = group.primary, group.replicas
        # The replica changes its link only when it has saved nodes.conf.
        obstacle = stuck.folder / f"nodes.conf.tmp-{stuck.pid}"
        obstacle.mkdir()
        pause(old)
        successor.ask("CLUSTER", "FAILOVER", "FORCE")
        wait_until(lambda: "master_stream_paused_seconds" in stuck.info(), 20, "the report of the pause")
        self.assertIn("kStreamPaused", findings(stuck))
        self.assertIn("Not applying the writes of", stuck.log())
        obstacle.rmdir()
        group.wait_healthy(without=[old]).ask("SET", "key", "new")
        self.assertEqual(stuck.ask("DEBUG", "DIGEST"), group.primary.ask("DEBUG", "DIGEST"))
        wait_until(lambda: "master_stream_paused_seconds" not in stuck.info(), 10, "the report to end")
        old.kill()


if __name__ == "__main__":
    unittest.main()
