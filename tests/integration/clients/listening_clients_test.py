#!/usr/bin/python3
"""Tests Pub/Sub and client-side caching in ioredis, node-redis and redis-py during failovers and resharding.

No client may silently stop receiving messages. Either the library resubscribes by itself, or the server notifies it by closing
the connection, sending `sunsubscribe` when a shard channel's slot moves, or invalidating its cached keys. Run with
SKEIN_SERVER=redis-server to validate the tests against Redis.
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import threading
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

import redis  # noqa: E402
from redis.cluster import ClusterNode, RedisCluster  # noqa: E402

from testbed import Cluster, Server, request_bytes, wait_until  # noqa: E402
from testbed.clusters import nodes, own_id  # noqa: E402
from testbed.packages import node_packages  # noqa: E402
from testbed.replication import link_is_up  # noqa: E402
from testbed.slots import tag_of_slot  # noqa: E402


class NodeScript:
    """Runs a Node.js script from this directory. `output` holds the lines that it has printed, parsed as JSON."""

    def __init__(self, name, *words):
        self.output = []
        script = pathlib.Path(__file__).resolve().parent / name
        self._process = subprocess.Popen(["node", str(script), *words], text=True, stdin=subprocess.PIPE,
                                         stdout=subprocess.PIPE, env=os.environ | {"NODE_PATH": str(node_packages())})
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self):
        for line in self._process.stdout:
            self.output.append(json.loads(line))

    def ask(self, line):
        """Sends a line to the script and returns its next line of output."""
        count = len(self.output)
        self._process.stdin.write(line + "\n")
        self._process.stdin.flush()
        wait_until(lambda: len(self.output) > count, 30, f"an answer to {line}")
        return self.output[count]

    def stop(self):
        self._process.stdin.close()
        try:
            self._process.wait(10)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
        self._reader.join()
        self._process.stdout.close()


class ClientLibraryTest(unittest.TestCase):
    servers = ()

    def script(self, name, *words):
        script = NodeScript(name, *words)
        self.addCleanup(script.stop)
        return script

    def reads(self):
        """Returns the number of GETs that the running servers have executed."""
        rows = [server.info("commandstats").get("cmdstat_get", "calls=0,") for server in self.servers if server.running()]
        return sum(int(re.match(r"calls=(\d+)", row)[1]) for row in rows)

    def wait_cached(self, cache, key, value):
        """Waits until the cache returns this value without sending a GET to any server."""
        answers = []

        def is_cache_hit():
            before = self.reads()
            answers.append(cache.ask(key))
            return "error" not in answers[-1] and answers[-1]["value"] == value and self.reads() == before

        try:
            wait_until(is_cache_hit, 20)
        except AssertionError:
            self.fail(f"{key} is {value}, but the cache returned {answers[-1]}")


class OneServer(ClientLibraryTest):
    def setUp(self):
        self.server = Server().start()
        self.addCleanup(self.server.stop)
        self.servers = [self.server]

    def test_cache_does_not_keep_stale_values(self):
        self.server.ask("SET", "k", "first")
        cache = self.script("node_redis_cache.js", "server", self.server.address)
        self.wait_cached(cache, "k", "first")
        self.server.ask("SET", "k", "second")
        self.wait_cached(cache, "k", "second")
        self.server.ask("FLUSHALL")
        self.wait_cached(cache, "k", None)
        self.server.ask("SET", "k", "third", "PX", 300)
        cache.ask("k")  # The value is now cached, so the server must invalidate it when it expires.
        self.wait_cached(cache, "k", None)

    def test_cache_is_cleared_on_reconnect(self):
        """The value changes while the client is disconnected and cannot receive the invalidation."""
        self.server.ask("SET", "k", "old")
        cache = self.script("node_redis_cache.js", "server", self.server.address)
        self.wait_cached(cache, "k", "old")
        with self.server.connect() as other:
            other.send(request_bytes("CLIENT", "KILL", "TYPE", "normal") + request_bytes("SET", "k", "new"))
            self.assertEqual([b":1\r\n", b"+OK\r\n"], [other.read_reply(), other.read_reply()])

        def after_reconnecting():
            answer = cache.ask("k")
            return answer if answer["connections"] == 2 else None

        self.assertEqual("new", wait_until(after_reconnecting, 20)["value"])
        self.wait_cached(cache, "k", "new")
        self.server.ask("SET", "k", "newer")
        self.wait_cached(cache, "k", "newer")


class InACluster(ClientLibraryTest):
    """The tests share three primaries and their replicas. A test may change roles and slots, but the nodes must converge."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(count=6, notify_keyspace_events="KEA", repl_diskless_sync_delay=0).start()
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.create(replicas=1)
        cls.servers = cls.cluster.servers

    def setUp(self):
        for server in self.servers:
            if not server.running():
                server.start()
        self.wait_settled()

    def wait_settled(self):
        self.cluster.wait_agreed(timeout=60)
        for server in self.cluster.alive():
            if self.row(server)["master"] != "-":
                wait_until(lambda server=server: link_is_up(server), 30, f"the link of {server.address}")

    def row(self, server):
        return nodes(server)[own_id(server)]

    def primaries(self):
        return [server for server in self.cluster.alive() if self.row(server)["slots"]]

    def replica_of(self, primary):
        return next(server for server in self.cluster.alive() if self.row(server)["master"] == own_id(primary))

    def first_slot(self, primary):
        """Returns the primary's lowest slot, which a reshard moves first."""
        return int(self.row(primary)["slots"][0].partition("-")[0])

    def owner(self, slot):
        def owns_slot(server):
            ranges = [each.partition("-") for each in self.row(server)["slots"]]
            return any(int(first) <= slot <= int(last or first) for first, _, last in ranges)

        return next(server for server in self.cluster.alive() if owns_slot(server))

    def kill(self, victim):
        """Kills the primary and returns the replica that is promoted."""
        replica = self.replica_of(victim)
        victim.kill()
        wait_until(lambda: self.row(replica)["slots"], 30, "the failover")
        self.cluster.wait_agreed()
        return replica

    def manual_failover(self, primary):
        replica = self.replica_of(primary)
        replica.ask("CLUSTER", "FAILOVER")
        wait_until(lambda: self.row(replica)["slots"] and not self.row(primary)["slots"], 20, "the manual failover")
        self.wait_settled()
        return replica

    def reshard(self, source):
        """Moves the first 100 slots of `source` to another primary."""
        target = next(server for server in self.primaries() if server is not source)
        words = ["reshard", source.address, "--cluster-from", own_id(source), "--cluster-to", own_id(target),
                 "--cluster-slots", 100, "--cluster-yes"]
        self.assertIn("Moving slot ", self.cluster.cli("--cluster", *words))
        self.cluster.wait_agreed()

    def test_ioredis_resubscribes_in_resp2(self):
        self.check_ioredis_resubscribes_after_failover_and_reshard(protocol=2)

    def test_ioredis_resubscribes_in_resp3(self):
        self.check_ioredis_resubscribes_after_failover_and_reshard(protocol=3)

    def check_ioredis_resubscribes_after_failover_and_reshard(self, protocol):
        """ioredis subscribes to channels of all three shards. Its node is killed, and then the new primary loses slots."""
        shard_channels = [f"{{{tag_of_slot(self.first_slot(primary))}}}" for primary in self.primaries()]
        session = self.script("ioredis_listener.js", str(protocol), self.servers[0].address, "news", "new*", *shard_channels)
        expected = {("message", "news"), ("pmessage", "news"), *(("smessage", channel) for channel in shard_channels)}

        def wait_received(after):
            """Waits for a message on each channel that was sent after the given time, and checks that there are no duplicates."""
            def received():
                return [(kind, channel, sent) for kind, channel, sent in list(session.output) if sent > after]

            try:
                wait_until(lambda: {(kind, channel) for kind, channel, _ in received()} == expected, 30)
            except AssertionError:
                self.fail(f"no message for {expected - {(kind, channel) for kind, channel, _ in received()}}")
            messages = received()
            self.assertEqual(len(set(messages)), len(messages))

        def node_with_subscriber():
            return next((server for server in self.servers
                         if "(subscriber)" in server.ask_text("CLIENT", "LIST", "TYPE", "pubsub")), None)

        wait_received(0)
        victim = wait_until(node_with_subscriber)
        if not self.row(victim)["slots"]:
            self.manual_failover(next(each for each in self.primaries() if self.replica_of(each) is victim))
        self.assertIs(victim, node_with_subscriber())
        replica = self.kill(victim)
        wait_received(time.monotonic())
        self.reshard(replica)
        wait_received(time.monotonic())

    def test_node_redis_is_notified_when_a_shard_channel_moves(self):
        """Both the primary and its replica notify their subscribers, in RESP2 and RESP3."""
        source = self.primaries()[0]
        channel = f"{{{tag_of_slot(self.first_slot(source))}}}"
        subscribers = [self.script("node_redis_shard_listener.js", server.address, channel)
                       for server in (source, self.replica_of(source))]

        def wait_for_event(event):
            for subscriber in subscribers:
                wait_until(lambda subscriber=subscriber: all([protocol, event, channel] in subscriber.output for protocol in (2, 3)),
                           20, f"{event} in {subscriber.output}")

        wait_for_event("listening")
        source.ask("SPUBLISH", channel, "m")
        wait_for_event("message")
        self.reshard(source)
        wait_for_event("moved")
        for subscriber in subscribers:
            self.assertEqual(6, len(subscriber.output), subscriber.output)

    def test_redis_py_receives_keyspace_events_across_a_failover(self):
        """The subscriber on the killed primary reconnects after the restart. The one on the promoted replica sees no error."""
        victim = self.primaries()[0]
        replica = self.replica_of(victim)
        key = f"{{{tag_of_slot(self.first_slot(victim))}}}"
        # As in Redis, CLUSTER SLOTS omits a replica until it has received a write.
        victim.ask("SET", key, "x")
        wait_until(lambda: own_id(replica) in str(replica.ask("CLUSTER", "SLOTS")))
        client = RedisCluster(startup_nodes=[ClusterNode(replica.host, replica.port)])
        self.addCleanup(client.close)
        received = {victim: [], replica: []}
        errors = {victim: [], replica: []}
        is_back = threading.Event()

        def subscribe(server):
            def on_error(error, *_):
                errors[server].append(type(error))
                is_back.wait()

            subscriber = client.pubsub(host=server.host, port=server.port)
            subscriber.psubscribe(**{f"__keyspace@0__:{key}*": lambda message: received[server].append(message["channel"])})
            thread = subscriber.run_in_thread(sleep_time=0.05, daemon=True, exception_handler=on_error)
            self.addCleanup(thread.join)
            self.addCleanup(thread.stop)

        def wait_received(name, primary, *servers):
            def all_received():
                primary.ask("SET", key + name, "x")
                return all(f"__keyspace@0__:{key}{name}".encode() in received[server] for server in servers)

            wait_until(all_received, 20, f"{name} in {received}")

        for server in received:
            subscribe(server)
        self.addCleanup(is_back.set)
        wait_received("before", victim, victim, replica)
        self.kill(victim)
        wait_received("after", replica, replica)
        wait_until(lambda: errors[victim], 10, "the library to report the disconnect")
        victim.start()
        is_back.set()
        wait_received("again", replica, victim, replica)
        self.assertEqual({redis.exceptions.ConnectionError}, set(errors[victim]))
        self.assertEqual([], errors[replica])

    def test_cache_does_not_keep_stale_values(self):
        """After a manual failover the client is connected to a replica, which must send invalidations for replicated writes."""
        primary = self.primaries()[0]
        slot = self.first_slot(primary)
        key = f"{{{tag_of_slot(slot)}}}"
        self.owner(slot).ask("SET", key, "first")
        cache = self.script("node_redis_cache.js", "cluster", *(server.address for server in self.servers))
        self.wait_cached(cache, key, "first")
        replica = self.manual_failover(primary)
        replica.ask("SET", key, "after the change of places")
        self.wait_cached(cache, key, "after the change of places")
        self.reshard(replica)
        self.owner(slot).ask("SET", key, "after the reshard")
        self.wait_cached(cache, key, "after the reshard")
        # The client tries no other node until the old primary restarts and redirects it.
        victim = self.owner(slot)
        self.kill(victim).ask("SET", key, "after the death")
        victim.start()
        self.wait_cached(cache, key, "after the death")


if __name__ == "__main__":
    unittest.main()
