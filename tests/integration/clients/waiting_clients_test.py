#!/usr/bin/python3
"""Blocked clients and subscribers that are disconnected, or whose replica moves to another shard."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, request_bytes  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.migration import MigrationTest  # noqa: E402
from testbed.resp import Closed  # noqa: E402
from testbed.sync import OK, pause, wait_info, wait_reply  # noqa: E402

WORKERS = 600


def has_job(worker):
    try:
        return worker.read_reply().startswith(b"*2")
    except (Closed, ConnectionError):
        return False


class WaitingClients(MigrationTest):
    def push_and_kill(self, server, job_count):
        """Returns how many workers have received a job."""
        workers = [self.enterContext(server.connect()) for _ in range(job_count)]
        for worker in workers:
            worker.send(request_bytes("BLPOP", "b", 0))
        wait_info(server, blocked_clients=str(job_count))
        with server.connect() as producer:
            producer.send(request_bytes("RPUSH", "b", *range(job_count)) + request_bytes("CLIENT", "KILL", "TYPE", "normal"))
            return sum(map(has_job, workers))

    def test_popped_jobs_reach_workers_that_are_killed(self):
        for threads in (1, 2):
            with self.subTest(threads=threads), Server(tcp_backlog=1024, io_threads=threads) as server:
                self.assertEqual(WORKERS, self.push_and_kill(server, WORKERS) + server.ask("LLEN", "b"))

    def test_the_timeout_reaches_clients_behind_many_blocked_ones(self):
        server = self.enterContext(Server(tcp_backlog=1024))
        for _ in range(WORKERS):
            self.enterContext(server.connect()).send(request_bytes("BLPOP", "b", 0))
        wait_info(server, blocked_clients=str(WORKERS))
        idle = self.enterContext(server.connect())
        server.ask("CONFIG", "SET", "timeout", 1)
        with self.assertRaises(Closed):
            idle.read_reply()

    def test_uncommitted_jobs_do_not(self):
        self.start(sync_replication="yes", min_sync_replicas=1, cluster_node_timeout=60000)
        wait_reply(self.source, "SET {b}ready 1", OK)
        pause(self.replica_of[self.source])
        self.assertEqual(0, self.push_and_kill(self.source, 5))

    def test_a_replica_that_changes_shards_tells_its_listeners(self):
        self.start()
        replica = self.replica_of[self.source]
        subscriber, reader = (self.enterContext(replica.connect()) for _ in range(2))
        subscriber.ask("SSUBSCRIBE", "b")
        reader.ask("READONLY")
        reader.send(request_bytes("XREAD", "BLOCK", 0, "STREAMS", "b", "$"))
        wait_info(replica, blocked_clients="1")
        replica.ask("CLUSTER", "REPLICATE", own_id(self.target))
        self.assertIn(b"sunsubscribe", subscriber.read_reply())
        self.assertTrue(reader.read_reply().startswith(b"-MOVED"))


if __name__ == "__main__":
    unittest.main()
