#!/usr/bin/python3
"""A password rotation in three commands under redis-py and ioredis traffic, with one node down throughout."""

import concurrent.futures
import os
import pathlib
import select
import subprocess
import sys
import threading
import unittest

import redis

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import wait_until  # noqa: E402
from testbed.packages import node_packages  # noqa: E402
from testbed.shared_settings import SharingTest, accepts, sharing_cluster  # noqa: E402
from testbed.sync import request, wait_info  # noqa: E402
from testbed.waiting import patience  # noqa: E402


class Rotation(SharingTest):
    def write_with_redis_py(self):
        """Writes over connections that stay open with the old password, and over new ones with the current password."""
        def connect():
            return redis.RedisCluster("127.0.0.1", self.servers[0].port, password=self.password, cluster_error_retry_attempts=1,
                                      socket_timeout=patience(20))
        lasting = connect()
        while not self.stopped.wait(0.02):
            for key in "abc":
                lasting.incr(key)
                with redis.Redis("127.0.0.1", lasting.get_node_from_key(key).port, password=self.password, socket_timeout=patience(20)) as fresh:
                    fresh.incr(key)
            self.rounds += 1

    def write_with(self, password):
        """Switches both clients to the password, and waits until they have written with it."""
        self.password = password
        wanted = self.rounds + 2
        print(password, file=self.ioredis.stdin, flush=True)
        wait_until(lambda: self.redis_py.result() if self.redis_py.done() else self.rounds >= wanted)
        self.assertTrue(select.select([self.ioredis.stdout], [], [], patience(30))[0])
        self.assertEqual("written\n", self.ioredis.stdout.readline())

    def test_no_client_fails_and_no_replica_syncs(self):
        environment = os.environ | {"NODE_PATH": str(node_packages())}
        self.servers = self.enterContext(sharing_cluster(6, 1, password="old")).servers
        *running, down = self.servers
        self.change("CONFIG", "SET", "timeout", 0)  # The first change needs all nodes.
        down.kill()
        wait_until(lambda: all(b":%d\r\n" % down.port not in request(server, "CLUSTER", "SLOTS") for server in running), 30)

        def syncs():
            return [(info["sync_full"], info["sync_partial_ok"]) for info in (server.info("stats") for server in running)]

        before = syncs()
        self.password, self.rounds, self.stopped = "old", 0, threading.Event()
        self.redis_py = self.enterContext(concurrent.futures.ThreadPoolExecutor()).submit(self.write_with_redis_py)
        self.addCleanup(self.stopped.set)
        self.ioredis = self.enterContext(subprocess.Popen(["node", pathlib.Path(__file__).with_name("rotating_client.js"), str(running[0].port)],
                                                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment))
        self.addCleanup(self.ioredis.kill)
        self.write_with("old")
        for at, (command, password) in enumerate((("ACL SETUSER default >new", "old"), ("CONFIG SET masterauth new", "new"),
                                                  ("ACL SETUSER default <old", "new"))):
            self.assertIn(down.address, self.change(*command.split(), at=at))
            for server in self.servers:
                server.password = "new"
            self.write_with(password)
        self.stopped.set()
        self.redis_py.result(patience(30))
        self.ioredis.stdin.close()
        self.assertEqual(0, self.ioredis.wait(patience(30)))
        self.assertEqual(before, syncs())
        self.assertEqual([[]] * 5, [server.ask("ACL", "LOG") for server in running])

        down.start()
        wait_until(lambda: accepts(down, "default", "new"))
        wait_info(down, master_link_status="up")
        self.assertEqual(1, down.ask("DBSIZE"))
        self.assertFalse(any(accepts(server, "default", "old") for server in self.servers))


if __name__ == "__main__":
    unittest.main(verbosity=2)
