#!/usr/bin/python3
"""A primary restarts with stale data while the replica that has more is loading its file or is frozen."""

import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, Server, beyond_redis, server_binary, wait_until  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.replication import follow, wait_caught_up  # noqa: E402
from testbed.shards import find_shards  # noqa: E402

KEYS = 2000


class StalePrimary(unittest.TestCase):
    def start_shard(self, replicas, node_timeout=3000):
        """Each node of the shard saves a newer file than the one before it, beginning with the primary."""
        self.cluster = Cluster(count=3 + 3 * replicas, **{
            "cluster-node-timeout": node_timeout, "repl-diskless-sync-delay": 0, "rdbcompression": "no",
            "loading-process-events-interval-bytes": 1024})
        self.addCleanup(self.cluster.stop)
        self.cluster.start().create(replicas=replicas)
        self.cluster.wait_replicated()
        shard = find_shards(self.cluster.servers)[0]
        self.primary, *self.replicas = sorted(shard.servers, key=lambda server: server.info("replication")["role"])
        self.key = shard.tag
        wait_until(lambda: (self.primary.folder / "nodes.conf").read_text().count(f"slave {own_id(self.primary)}") == replicas,
                   20, "the primary to save its replicas")
        self.primary.ask("MSET", *(word for number in range(KEYS) for word in (f"{self.key}{number}", "v" * 2000)))
        for age, server in enumerate([self.primary, *self.replicas]):
            self.primary.ask("SET", self.key, f"{age}" * 1000)
            for replica in self.replicas:
                wait_caught_up(self.primary, replica)
            server.ask("SAVE")

    def restart_shard(self, *, empty=False):
        """The last replica needs 100 s to load, unless the test removes the delay."""
        for server in [*self.replicas, self.primary]:
            server.kill()
        if empty:
            (self.primary.folder / "dump.rdb").unlink()
        for replica in self.replicas[:-1]:
            replica.start()
        self.replicas[-1].options["key-load-delay"] = 100_000_000 // KEYS
        self.replicas[-1].launch()
        wait_until(lambda: self.replicas[-1].info("persistence")["loading"] == "1", 20, "the replica to load")
        self.primary.start()

    def served_value(self):
        def read():
            for server in self.cluster.alive():
                with server.connect() as client:
                    reply = client.request("GET", self.key)
                if reply.startswith(b"$"):
                    return reply[-3:-2].decode()
            return None
        return wait_until(read, 60, "the shard to serve")

    def wait_for_warning(self, state="comparing"):
        wait_until(lambda: "A replica is still loading" in self.primary.log(), 20, "the primary to wait for the load")
        self.assertEqual(state, self.primary.info("everything")["restart_guard_state"])
        self.assertIn("stop the replica", self.primary.ask_text("CLUSTER", "DOCTOR"))

    @beyond_redis
    def test_the_newest_file_wins_although_it_loads_last(self):
        self.start_shard(2, node_timeout=15000)
        self.restart_shard()
        self.wait_for_warning()
        self.replicas[-1].ask("CONFIG", "SET", "key-load-delay", 0)
        self.assertEqual("2", self.served_value())

    @beyond_redis
    def test_an_empty_primary_waits_for_the_load_too(self):
        self.start_shard(2, node_timeout=15000)
        self.restart_shard(empty=True)
        self.wait_for_warning("waiting-for-replica")
        self.replicas[-1].ask("CONFIG", "SET", "key-load-delay", 6_000_000 // KEYS)
        self.assertEqual("2", self.served_value())

    @beyond_redis
    def test_service_resumes_if_the_load_takes_too_long(self):
        self.start_shard(1)
        self.restart_shard()
        self.wait_for_warning()
        self.assertEqual("0", self.served_value())
        self.replicas[-1].kill()

    @beyond_redis
    def test_a_frozen_replica_takes_over_later_if_nothing_was_written(self):
        self.start_shard(1, node_timeout=60000)
        self.replicas[0].signal(signal.SIGSTOP)
        self.primary.kill()
        self.primary.start()
        wait_until(lambda: "servedId" in (self.primary.folder / "nodes.conf").read_text(), 20, "the primary to serve")
        # PINGs to another replica advance the offset by 14 bytes each, but are not writes.
        before = int(self.primary.info("replication")["master_repl_offset"])
        self.primary.ask("CONFIG", "SET", "repl-ping-replica-period", 1)
        with Server(server_binary()) as other:
            follow(other, self.primary)
            wait_until(lambda: int(self.primary.info("replication")["master_repl_offset"]) >= before + 28, 20, "two PINGs")
        self.primary.ask("SAVE")
        position = "{master_replid},{master_repl_offset}"
        wait_until(lambda: position.format(**self.primary.info("replication")) in (self.primary.folder / "nodes.conf").read_text(),
                   20, "the primary to record that nothing was written")
        self.primary.kill()
        self.replicas[0].signal(signal.SIGCONT)
        self.primary.start()
        self.assertEqual("1", self.served_value())


if __name__ == "__main__":
    unittest.main()
