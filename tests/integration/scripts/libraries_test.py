#!/usr/bin/python3
"""Tests queue, lock and rate limit libraries that depend on Lua scripts, on a standalone server and on a cluster.

The Node.js programs are in node/ and check their own results. applications_test.py tests complete applications.
"""

import concurrent.futures
import logging
import os
import pathlib
import select
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

import redis  # noqa: E402
from redis.cluster import RedisCluster  # noqa: E402

from testbed import Cluster, Server, wait_until  # noqa: E402
from testbed.packages import node_packages  # noqa: E402
from testbed.waiting import patience  # noqa: E402

PROGRAMS = pathlib.Path(__file__).resolve().parent / "node"

# python3-redis writes every MOVED it follows to the log as if it were an error.
logging.disable(logging.CRITICAL)
# It also makes incomplete copies of node objects, whose __del__ then raises an exception.
sys.unraisablehook = lambda _: None


def script_counts(servers):
    """Returns how many script and function calls succeeded, got NOSCRIPT, and failed for another reason."""
    calls = failed = unknown = 0
    for server in servers:
        for name, text in server.info("commandstats", "errorstats").items():
            row = dict(pair.split("=") for pair in text.split(","))
            if name.startswith(("cmdstat_eval", "cmdstat_fcall")):
                calls += int(row["calls"])
                failed += int(row["failed_calls"])
            elif name == "errorstat_NOSCRIPT":
                unknown += int(row["count"])
    return calls - failed, unknown, failed - unknown


class ScriptsTest(unittest.TestCase):
    """Subclasses provide `servers` and `kind` ("single" or "cluster"), which is passed to the programs."""

    def setUp(self):
        for server in self.servers:
            server.ask("CONFIG", "RESETSTAT")

    def assert_scripts_ran(self):
        """A library may swallow a script's error, or fall back to plain commands, and still get its result."""
        succeeded, _, failed = script_counts(self.servers)
        self.assertGreater(succeeded, 0)
        self.assertEqual(0, failed)

    def python_client(self):
        server = self.servers[0]
        client = (RedisCluster if self.kind == "cluster" else redis.Redis)(server.host, server.port)
        self.addCleanup(client.close)
        return client

    def node(self, name, in_pause=None):
        """Runs a Node.js program to completion. Calls `in_pause` when the program prints a line and waits for input."""
        environment = os.environ | {"NODE_PATH": str(node_packages())}
        with subprocess.Popen(["node", PROGRAMS / f"{name}.js", self.servers[0].address, self.kind], env=environment, text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
            try:
                if in_pause and select.select([process.stdout], [], [], patience(30))[0] and process.stdout.readline():
                    in_pause()
                output, errors = process.communicate("\n" if in_pause else None, patience(30))
            except subprocess.TimeoutExpired:
                process.kill()
                output, errors = "", "it did not end\n" + process.communicate()[1]
            finally:
                process.kill()
        self.assertEqual("ok\n", output, errors)
        self.assert_scripts_ran()


class Libraries:
    """Holds the tests of libraries that also support Redis Cluster."""

    def test_bullmq(self):
        self.node("bullmq")

    def test_bull(self):
        self.node("bull")

    def test_redlock(self):
        self.node("redlock")

    def test_redis_semaphore(self):
        self.node("redis_semaphore")

    def test_rate_limiter_flexible(self):
        self.node("rate_limiter_flexible")

    def test_express_rate_limit(self):
        self.node("express_rate_limit")

    def test_fastify_rate_limit(self):
        self.node("fastify_rate_limit")

    def test_ioredis_define_command(self):
        self.node("ioredis_commands")

    def test_node_redis_functions(self):
        self.node("node_redis_functions")

    def test_redis_py_register_script(self):
        client = self.python_client()
        add = client.register_script("return {KEYS[1], redis.call('INCRBY', KEYS[1], ARGV[1])}")
        for number in range(20):
            self.assertEqual([b"py:%d" % number, number], add([f"py:{number}"], [number]))
        client.script_flush()
        self.assertEqual([b"py:1", 3], add(["py:1"], [2]))
        self.assert_scripts_ran()

    def test_redis_py_lock(self):
        client = self.python_client()
        lock = client.lock("py:lock", timeout=60)
        with lock:
            self.assertFalse(client.lock("py:lock").acquire(blocking=False))
            lock.extend(600)
            self.assertGreater(client.ttl("py:lock"), 60)
            lock.reacquire()
            self.assertLessEqual(client.ttl("py:lock"), 60)

        def count(_):
            with client.lock("py:lock", sleep=0.005, blocking_timeout=patience(15)):
                client.set("py:guarded", int(client.get("py:guarded") or 0) + 1)

        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            list(threads.map(count, range(40)))
        self.assertEqual(b"40", client.get("py:guarded"))
        self.assert_scripts_ran()


class OneNodeTest(ScriptsTest):
    kind = "single"

    @classmethod
    def setUpClass(cls):
        server = Server()
        cls.addClassCleanup(server.stop)
        cls.servers = [server.start()]


class OneNode(Libraries, OneNodeTest):
    def test_bee_queue(self):
        self.node("bee_queue")

    def test_rsmq(self):
        self.node("rsmq")

    def test_node_resque(self):
        self.node("node_resque")


class ClusterTest(ScriptsTest):
    kind = "cluster"
    replicas = 0

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(count=3 * (1 + cls.replicas), repl_diskless_sync_delay=0)
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start().create(replicas=cls.replicas)
        cls.servers = cls.cluster.servers


class ThreePrimaries(Libraries, ClusterTest):
    pass


class AfterFailover(ClusterTest):
    """A replica receives a script's effects but not its source, so it replies NOSCRIPT after promotion. Functions are replicated."""

    replicas = 1

    def replace_primaries(self):
        self.cluster.settle()
        for replica in [server for server in self.servers if server.info("replication")["role"] == "slave"]:
            replica.ask("CLUSTER", "FAILOVER")
            wait_until(lambda replica=replica: replica.info("replication")["role"] == "master", 20, "the promotion")
            self.cluster.wait_agreed()
        for server in self.servers:
            server.ask("CONFIG", "RESETSTAT")

    def assert_noscript_occurred(self):
        """Without a NOSCRIPT error the test proves nothing. ioredis never gets one, because it sends the source on each new connection."""
        self.assert_scripts_ran()
        self.assertGreater(script_counts(self.servers)[1], 0)

    def test_ioredis_node_redis_and_bullmq(self):
        self.node("through_failover", in_pause=self.replace_primaries)
        self.assert_noscript_occurred()

    def test_redis_py(self):
        client = self.python_client()
        count = client.register_script("return redis.call('INCR', KEYS[1])")
        self.assertEqual([1] * 10, [count([f"py:{number}"]) for number in range(10)])
        library = "#!lua name=reading\nredis.register_function('read', function(keys) return redis.call('GET', keys[1]) end)"
        client.execute_command("FUNCTION LOAD", library, target_nodes=RedisCluster.PRIMARIES)
        lock = client.lock("py:lock")
        self.assertTrue(lock.acquire(blocking=False))

        self.replace_primaries()
        self.assertEqual([2] * 10, [count([f"py:{number}"]) for number in range(10)])
        self.assertEqual(b"2", client.fcall("read", 1, "py:0"))
        lock.release()
        self.assertFalse(lock.locked())
        self.assert_noscript_occurred()


if __name__ == "__main__":
    unittest.main()
