#!/usr/bin/python3
"""Current versions of redis-py, node-redis and Valkey GLIDE work through failovers of a six-node cluster that reports 7.4.

Each test has its own cluster and creates its client once. The client runs in a driver process, redis_py_driver.py or
node_driver.js, which reads one JSON array `[operation, arguments...]` per line and answers with `{"value": ...}` or
`{"error": "..."}`. To check the expectations against Redis, set SKEIN_SERVER to the absolute path of a redis-server 7.4.
"""

import collections
import concurrent.futures
import itertools
import json
import os
import pathlib
import select
import subprocess
import sys
import threading
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, beyond_redis, wait_until  # noqa: E402
from testbed.clusters import own_id  # noqa: E402
from testbed.packages import conda_package, node_package_version, node_packages  # noqa: E402
from testbed.reference import TESTING_REDIS  # noqa: E402
from testbed.replication import offset, replica_offset, wait_caught_up  # noqa: E402
from testbed.shards import find_shards, healthy_roles  # noqa: E402
from testbed.slots import slot_of  # noqa: E402
from testbed.waiting import patience  # noqa: E402

FOLDER = pathlib.Path(__file__).resolve().parent
REDIS_PY = "7.4.0"


class ClientError(OSError):
    """The client library reported an error. It is an OSError so that wait_until() tries again."""


class Driver:
    """A client library in its own process. Only one thread may call it at a time."""

    def __init__(self, command, environment):
        self._process = subprocess.Popen(command, env=os.environ | environment, text=True, stdin=subprocess.PIPE,
                                         stdout=subprocess.PIPE)

    def call(self, *request):
        print(json.dumps(request), file=self._process.stdin, flush=True)
        if not select.select([self._process.stdout], [], [], patience(60))[0]:
            raise AssertionError(f"the client did not answer {request}")
        line = self._process.stdout.readline()
        if not line:
            raise AssertionError(f"the client exited with status {self._process.wait()} during {request}")
        reply = json.loads(line)
        if "error" in reply:
            raise ClientError(reply["error"])
        return reply["value"]

    def stop(self):
        self._process.kill()
        self._process.communicate()


Write = collections.namedtuple("Write", "number tag key value")


class Workload:
    """Writes a new key to each shard in turn and reads it back, in a background thread, until the `with` block ends."""

    def __init__(self, client, shards):
        self.started = 0  # The number of the latest write that was started.
        self.acknowledged = []
        self.misread = []  # The acknowledged writes for which the read returned something else.
        self.errors = []  # Pairs of a hash tag and an error message.
        self._completed = collections.Counter()
        self._client = client
        self._shards = shards
        self._stop = threading.Event()
        self._thread = concurrent.futures.ThreadPoolExecutor(1)

    def __enter__(self):
        self._result = self._thread.submit(self._run)
        return self

    def __exit__(self, *_):
        self._stop.set()
        self._thread.shutdown()
        self._result.result()

    def _run(self):
        for shard in itertools.cycle(self._shards):
            if self._stop.is_set():
                return
            self.started += 1
            write = Write(self.started, shard.tag, f"{shard.tag}:{self.started}", f"value {self.started}")
            try:
                self._client.call("set", write.key, write.value)
                self.acknowledged.append(write)
                if self._client.call("get", write.key) != write.value:
                    self.misread.append(write)
                self._completed[shard.tag] += 1
            except ClientError as error:
                self.errors.append((shard.tag, str(error)))

    def wait_for_progress(self, shards, count=100):
        """Waits until `count` more keys have been written and read on each of the shards."""
        goals = {shard.tag: self._completed[shard.tag] + count for shard in shards}
        try:
            wait_until(lambda: self._result.done() or all(self._completed[tag] >= goal for tag, goal in goals.items()), 60,
                       "writes and reads to succeed")
        except AssertionError as error:
            error.add_note(f"The last errors were {self.errors[-5:]}")
            raise
        if self._result.done():
            self._result.result()


def roles(shard):
    return wait_until(lambda: healthy_roles(shard.servers, synchronous=False), 30, "the replica to be online")


def get_calls(server):
    statistics = server.info("commandstats").get("cmdstat_get", "calls=0")
    return int(statistics.split(",")[0].removeprefix("calls="))


class ClientTests:
    """The tests for every client. A subclass provides `version` and `start_driver()`."""

    clears_cache_on_disconnect = True

    def setUp(self):
        self.client = self.start_driver()
        self.addCleanup(self.client.stop)

    def start_cluster(self, compat_version="7.4"):
        # Without full coverage, the other shards stay available while one has no primary. The validity factor lets a
        # replica be promoted however long a test delays the election.
        self.cluster = Cluster(redis_compat_version=None if TESTING_REDIS else compat_version, repl_diskless_sync_delay=0,
                               cluster_require_full_coverage="no", cluster_replica_validity_factor=0)
        self.addCleanup(self.cluster.stop)
        self.cluster.start().create(replicas=1)
        self.cluster.wait_replicated()
        self.shards = sorted(find_shards(self.cluster.servers), key=lambda shard: slot_of(shard.tag.strip("{}")))
        self.assertEqual([2, 2, 2], [len(shard.servers) for shard in self.shards])
        self.primaries = {shard.tag: roles(shard).primary for shard in self.shards}
        # This shard fails over. Its primary is the only address that the client is given, and where GLIDE's scan begins.
        self.shard = self.shards[0]

    def connect(self, cache, **options):
        seed = self.primaries[self.shard.tag]
        options |= {"host": seed.host, "port": seed.port, "cache": cache, "timeout_ms": int(patience(2000))}
        self.assertEqual(self.version, self.client.call("connect", options))

    def wait_promoted(self, replica):
        wait_until(lambda: replica.info("replication")["role"] == "master", 60, "the replica to be promoted")
        self.cluster.wait_agreed(timeout=60)
        self.primaries[self.shard.tag] = replica

    def kill_primary(self):
        """Kills the primary once its replica has all writes, and waits for the promotion."""
        primary, replica = roles(self.shard)
        wait_caught_up(primary, replica)
        primary.kill()
        self.wait_promoted(replica)

    def fail_over_manually(self):
        replica = roles(self.shard).replica
        replica.ask("CLUSTER", "FAILOVER")
        self.wait_promoted(replica)
        self.assertIs(replica, roles(self.shard).primary)

    def read(self, key):
        """Returns the result of the first read that does not fail."""
        return wait_until(lambda: [self.client.call("get", key)], 60, f"a read of {key} to succeed")[0]

    def assert_present(self, writes):
        """Checks the writes on the primaries themselves, because the client could answer from its cache."""
        for tag, primary in self.primaries.items():
            own = [write for write in writes if write.tag == tag]
            values = primary.ask("MGET", *(write.key for write in own))
            self.assertEqual([], [write.key for write, value in zip(own, values) if value != ("$", write.value.encode())])

    def test_workload_continues_when_a_primary_is_killed(self):
        self.start_cluster()
        self.connect(cache=True)
        primary, replica = roles(self.shard)
        # The election is delayed so that the client is certain to run while the shard has no primary.
        replica.ask("CONFIG", "SET", "cluster-replica-no-failover", "yes")
        with Workload(self.client, self.shards) as workload:
            workload.wait_for_progress(self.shards)
            last_replicated = workload.acknowledged[-1].number
            written = offset(primary)
            wait_until(lambda: replica_offset(replica) >= written, 30, "the replica to receive the writes")
            primary.kill()
            last_before_kill = workload.started
            wait_until(lambda: any(tag == self.shard.tag for tag, _ in workload.errors), 60, "a request to the shard to fail")
            workload.wait_for_progress(self.shards[1:], count=2)
            replica.ask("CONFIG", "SET", "cluster-replica-no-failover", "no")
            self.wait_promoted(replica)
            workload.wait_for_progress(self.shards)
            primary.start()
            self.assertIs(primary, roles(self.shard).replica)
            workload.wait_for_progress(self.shards)

        # Replication is asynchronous, so the killed primary's last writes may be lost.
        def must_survive(write):
            return write.tag != self.shard.tag or not last_replicated < write.number <= last_before_kill

        self.assertEqual([], list(filter(must_survive, workload.misread)))
        self.assert_present(list(filter(must_survive, workload.acknowledged)))

    def test_workload_loses_nothing_in_manual_failovers(self):
        self.start_cluster()
        self.connect(cache=True)
        with Workload(self.client, self.shards) as workload:
            workload.wait_for_progress(self.shards)
            for _ in range(2):
                self.fail_over_manually()
                workload.wait_for_progress(self.shards)
        self.assertEqual([], workload.misread)
        self.assert_present(workload.acknowledged)

    def write_directly(self, shard, value):
        """Changes the shard's cached key on another connection than the client's."""
        self.primaries[shard.tag].ask("SET", f"{shard.tag}:cached", value)

    def wait_cached(self, shard, value):
        """Waits until the client returns the value repeatedly without sending a GET to any server."""
        key = f"{shard.tag}:cached"

        def served_from_cache():
            before = [get_calls(server) for server in self.cluster.alive()]
            self.assertEqual([value] * 20, [self.client.call("get", key) for _ in range(20)])
            return before == [get_calls(server) for server in self.cluster.alive()]

        wait_until(lambda: self.client.call("get", key) == value, 30, f"the client to return {value!r} for {key}")
        wait_until(served_from_cache, 30, f"{key} to be served from the cache")

    def check_caching_and_invalidation(self, label):
        """Leaves the value `label` in the client's cache for every shard."""
        for shard in self.shards:
            for value in (f"{label}, first value", label):
                self.write_directly(shard, value)
                self.wait_cached(shard, value)

    def test_cache_is_invalidated_after_a_primary_is_killed(self):
        self.start_cluster()
        self.connect(cache=True)
        self.check_caching_and_invalidation("before the failover")
        self.kill_primary()
        # The new primary does not know what the client has cached, so it sends no invalidation for this write.
        self.write_directly(self.shard, "changed")
        if self.clears_cache_on_disconnect:
            self.assertEqual("changed", self.read(f"{self.shard.tag}:cached"))
        else:
            # Such a client answers from its cache without noticing the failover, so a miss has to make it reconnect.
            self.assertIsNone(self.read(f"{self.shard.tag}:missing"))
        self.check_caching_and_invalidation("after the failover")

    def test_cache_is_invalidated_after_manual_failovers(self):
        self.start_cluster()
        self.connect(cache=True)
        self.check_caching_and_invalidation("before the failovers")
        for number in range(2):
            self.fail_over_manually()
            # The client is still connected to the old primary, which sends the invalidation when it replicates the write.
            self.check_caching_and_invalidation(f"after failover {number}")


class RedisPy(ClientTests, unittest.TestCase):
    version = REDIS_PY

    def start_driver(self):
        return Driver([sys.executable, FOLDER / "redis_py_driver.py"], {"PYTHONPATH": str(conda_package("redis-py", REDIS_PY))})

    @beyond_redis
    def test_cache_is_refused_without_the_directive(self):
        self.start_cluster(compat_version=None)
        with self.assertRaisesRegex(ClientError, "client-side caching is supported by Redis 7.4 or later"):
            self.connect(cache=True)
        self.connect(cache=False)
        self.client.call("set", "key", "value")
        self.assertEqual("value", self.client.call("get", "key"))


def node_driver(name):
    return Driver(["node", FOLDER / "node_driver.js", name], {"NODE_PATH": str(node_packages())})


class NodeRedis(ClientTests, unittest.TestCase):
    version = node_package_version("redis")

    def start_driver(self):
        return node_driver("node-redis")


class ValkeyGlide(ClientTests, unittest.TestCase):
    """Uses GLIDE's Node.js binding. The cluster logic is in a core that all its bindings share."""

    version = node_package_version("@valkey/valkey-glide")
    # GLIDE keeps the entries from a killed primary until their keys change again. It does so with Redis and Valkey too.
    clears_cache_on_disconnect = False

    def start_driver(self):
        return node_driver("valkey-glide")

    def scan_page(self):
        return wait_until(lambda: self.client.call("scan", "wanted:*"), 60, "a page of the scan")

    def finish_scan(self):
        keys = set()
        for _ in range(1000):
            page = self.scan_page()
            keys.update(page["keys"])
            if page["finished"]:
                return keys
        self.fail("the scan did not finish")

    def test_cluster_scan_returns_every_key_across_failovers(self):
        self.start_cluster()
        self.connect(cache=False)
        wanted = {f"wanted:{number}" for number in range(600)}
        for key in (*wanted, *(f"other:{number}" for number in range(100))):
            self.client.call("set", key, "value")
        self.assertEqual(wanted, self.finish_scan())
        for fail_over in (self.fail_over_manually, self.kill_primary):
            first = self.scan_page()
            self.assertFalse(first["finished"])
            self.assertEqual(1, self.primaries[self.shard.tag].ask("EXISTS", first["keys"][0]))
            fail_over()
            self.assertEqual(wanted, self.finish_scan().union(first["keys"]))

    @beyond_redis
    def test_reads_prefer_the_replica_in_the_clients_zone(self):
        self.start_cluster()
        # GLIDE falls back to any replica, so the shard needs a second replica to show that the zone decides.
        primary, remote = roles(self.shard)
        local = self.cluster.launch().wait_ready()
        self.cluster.cli("--cluster", "add-node", local.address, primary.address, "--cluster-slave", "--cluster-master-id",
                         own_id(primary))
        for server in self.cluster.servers:
            server.ask("CONFIG", "SET", "availability-zone", "near" if server in (primary, local) else "far")
        self.write_directly(self.shard, "value")
        wait_caught_up(primary, local, remote)
        self.cluster.wait_agreed()

        def only_reader():
            """Returns the server that answered all of 20 reads, or None if several did."""
            before = {server: get_calls(server) for server in self.cluster.alive()}
            for _ in range(20):
                self.assertEqual("value", self.client.call("get", f"{self.shard.tag}:cached"))
            return next((server for server, calls in before.items() if get_calls(server) == calls + 20), None)

        self.connect(cache=False, zone="near")
        wait_until(lambda: only_reader() is local, 60, "reads to go to the replica in the client's zone")
        local.ask("CLUSTER", "FAILOVER")
        self.wait_promoted(local)
        wait_caught_up(local, primary, remote)
        # The redirection of this write tells the client that the roles have changed.
        self.client.call("set", f"{self.shard.tag}:other", "value")
        wait_until(lambda: only_reader() is primary, 90, "reads to go to the old primary, which is now the zone's replica")


if __name__ == "__main__":
    unittest.main()
