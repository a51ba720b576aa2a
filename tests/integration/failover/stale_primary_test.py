#!/usr/bin/python3
"""An asynchronous primary restarts with stale data while the replica that has more is loading its file or is frozen."""

import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, beyond_redis, deep, wait_until  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.replication import wait_caught_up  # noqa: E402
from testbed.shards import find_shards  # noqa: E402

KEYS = 2000


class StalePrimary(unittest.TestCase):
    def start_shard(self, replicas, node_timeout=3000):
        """Each node of the shard saves a newer file than the one before it, beginning with the primary."""
        self.cluster = Cluster(count=3 + 3 * replicas, **{
            "cluster-node-timeout": node_timeout, "repl-diskless-sync-delay": 0, "rdbcompression": "no",
            "loading-process-events-interval-bytes": 1024, "sync-replication": "no"})
        self.addCleanup(self.cluster.stop)
        self.cluster.start().create(replicas=replicas)
        self.cluster.settle()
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

    def wait_for_warning(self, *states):
        wait_until(lambda: "A replica is still loading" in self.primary.log(), 20, "the primary to wait for the load")
        self.assertIn(self.primary.info("everything")["restart_guard_state"], states)
        self.assertEqual("waiting-for-load", self.primary.info("everything")["recovery_state"])
        self.assertRegex(self.primary.ask_text("CLUSTER", "DOCTOR"), f"{self.replicas[-1].address}.*stop the replica")

    @beyond_redis
    def test_the_newest_file_wins_although_it_loads_last(self):
        self.start_shard(2, node_timeout=15000)
        self.restart_shard()
        # If the first replica reports before the last one answers, the primary already knows that it is outdated.
        self.wait_for_warning("comparing", "waiting-for-replica")
        self.replicas[-1].ask("CONFIG", "SET", "key-load-delay", 0)
        self.assertEqual("2", self.served_value())

    @beyond_redis
    @deep
    def test_an_empty_primary_waits_for_the_load_too(self):
        self.start_shard(2, node_timeout=15000)
        self.restart_shard(empty=True)
        self.wait_for_warning("waiting-for-replica")
        self.replicas[-1].ask("CONFIG", "SET", "key-load-delay", 6_000_000 // KEYS)
        self.assertEqual("2", self.served_value())

    @beyond_redis
    @deep
    def test_service_resumes_when_the_loading_replica_is_stopped(self):
        self.start_shard(1)
        self.restart_shard()
        self.wait_for_warning("comparing")
        self.replicas[-1].kill()
        self.assertEqual("0", self.served_value())

    @beyond_redis
    @deep
    def test_an_older_file_with_more_keys_is_not_waited_for(self):
        self.start_shard(1, node_timeout=60000)
        self.primary.ask("FLUSHDB")
        self.primary.ask("SET", self.key, 9)
        self.primary.ask("SAVE")
        self.restart_shard()
        self.assertEqual("9", self.served_value())
        self.assertEqual("1", self.replicas[-1].info("persistence")["loading"])
        self.replicas[-1].kill()

    @beyond_redis
    def test_a_primary_hands_over_while_it_loads_an_older_file(self):
        self.start_shard(1, node_timeout=60000)
        self.primary.kill()
        self.primary.options["key-load-delay"] = 100_000_000 // KEYS
        self.primary.launch()
        wait_until(lambda: self.replicas[0].info("replication")["role"] == "master", 20, "the replica to take over")
        self.assertEqual("1", self.primary.info("persistence")["loading"])
        self.primary.ask("CONFIG", "SET", "key-load-delay", 0)
        wait_until(lambda: self.primary.info("replication").get("master_link_status") == "up", 30, "the primary to resync")
        self.assertEqual(KEYS + 1, self.primary.ask("DBSIZE"))
        self.assertEqual("1", self.served_value())

    @beyond_redis
    @deep
    def test_a_frozen_replica_takes_over_later_if_nothing_was_written(self):
        self.start_shard(1, node_timeout=60000)
        self.replicas[0].signal(signal.SIGSTOP)
        for _ in range(2):
            self.primary.kill()
            self.primary.start()
            wait_until(lambda: "cluster_state:ok" in self.primary.ask_text("CLUSTER", "INFO"), 20, "the primary to serve")
            self.assertEqual(b"0" * 1000, self.primary.ask("GET", self.key))
            self.assertEqual("open", self.primary.info("everything")["recovery_state"])
            self.primary.ask("SAVE")
        self.replicas[0].signal(signal.SIGCONT)
        wait_until(lambda: self.primary.info("replication")["role"] == "slave", 30, "the replica to take over")
        self.assertEqual("1", self.served_value())


if __name__ == "__main__":
    unittest.main()
