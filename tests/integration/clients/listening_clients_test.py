#!/usr/bin/python3
"""Client libraries that listen, while primaries die and slots move: ioredis, node-redis and python3-redis.

None may go deaf without knowing it. Either the library hears again by itself what is published afterwards, or it is
told: by the end of its connection, by `sunsubscribe` when a shard channel's slot leaves, and a client-side cache by the
invalidation of what it holds. With SKEIN_SERVER=redis-server the tests prove themselves.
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
    """A script beside this file, run by node. `said` holds the lines it has printed, each of them JSON."""

    def __init__(self, name, *words):
        self.said = []
        script = pathlib.Path(__file__).resolve().parent / name
        self._process = subprocess.Popen(["node", str(script), *words], text=True, stdin=subprocess.PIPE,
                                         stdout=subprocess.PIPE, env=os.environ | {"NODE_PATH": str(node_packages())})
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self):
        for line in self._process.stdout:
            self.said.append(json.loads(line))

    def ask(self, line):
        """What a script says that speaks only when asked."""
        count = len(self.said)
        self._process.stdin.write(line + "\n")
        self._process.stdin.flush()
        wait_until(lambda: len(self.said) > count, 30, f"an answer to {line}")
        return self.said[count]

    def stop(self):
        self._process.stdin.close()
        try:
            self._process.wait(10)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
        self._reader.join()
        self._process.stdout.close()


class ListeningTest(unittest.TestCase):
    servers = ()

    def script(self, name, *words):
        script = NodeScript(name, *words)
        self.addCleanup(script.stop)
        return script

    def reads(self):
        """How many GETs the servers have answered."""
        rows = [server.info("commandstats").get("cmdstat_get", "calls=0,") for server in self.servers if server.running()]
        return sum(int(re.match(r"calls=(\d+)", row)[1]) for row in rows)

    def wait_cached(self, cache, key, value):
        """Until the cache gives this value and no server is asked for it."""
        answers = []

        def from_the_cache():
            before = self.reads()
            answers.append(cache.ask(key))
            return "error" not in answers[-1] and answers[-1]["value"] == value and self.reads() == before

        try:
            wait_until(from_the_cache, 20)
        except AssertionError:
            self.fail(f"{key} is {value}, and the cache says {answers[-1]}")


class OneServer(ListeningTest):
    def setUp(self):
        self.server = Server().start()
        self.addCleanup(self.server.stop)
        self.servers = [self.server]

    def test_a_cache_is_never_left_with_what_was(self):
        self.server.ask("SET", "k", "first")
        cache = self.script("node_redis_cache.js", "server", self.server.address)
        self.wait_cached(cache, "k", "first")
        self.server.ask("SET", "k", "second")
        self.wait_cached(cache, "k", "second")
        self.server.ask("FLUSHALL")
        self.wait_cached(cache, "k", None)
        self.server.ask("SET", "k", "third", "PX", 300)
        cache.ask("k")  # it holds the value now; that it has expired is for the server to say
        self.wait_cached(cache, "k", None)

    def test_a_cache_forgets_with_its_connection(self):
        """The value changes when nobody is left to be told of it."""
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


class InACluster(ListeningTest):
    """Three primaries and their replicas. Each test leaves six nodes that agree, with whatever roles and slots."""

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
        """The one that a reshard takes first."""
        return int(self.row(primary)["slots"][0].partition("-")[0])

    def owner(self, slot):
        def has(server):
            ranges = [each.partition("-") for each in self.row(server)["slots"]]
            return any(int(first) <= slot <= int(last or first) for first, _, last in ranges)

        return next(server for server in self.cluster.alive() if has(server))

    def kill(self, victim):
        """Returns the replica that has taken its place."""
        heir = self.replica_of(victim)
        victim.kill()
        wait_until(lambda: self.row(heir)["slots"], 30, "the failover")
        self.cluster.wait_agreed()
        return heir

    def change_places(self, primary):
        heir = self.replica_of(primary)
        heir.ask("CLUSTER", "FAILOVER")
        wait_until(lambda: self.row(heir)["slots"] and not self.row(primary)["slots"], 20, "the change of places")
        self.wait_settled()
        return heir

    def reshard(self, source):
        """Takes a hundred slots from it, the first ones."""
        target = next(server for server in self.primaries() if server is not source)
        words = ["reshard", source.address, "--cluster-from", own_id(source), "--cluster-to", own_id(target),
                 "--cluster-slots", 100, "--cluster-yes"]
        self.assertIn("Moving slot ", self.cluster.cli("--cluster", *words))
        self.cluster.wait_agreed()

    def test_ioredis_hears_again(self):
        """It listens on the node that dies, for channels of all three shards; then the heir loses slots too."""
        shard_channels = [f"{{{tag_of_slot(self.first_slot(primary))}}}" for primary in self.primaries()]
        session = self.script("ioredis_listener.js", self.servers[0].address, "news", "new*", *shard_channels)
        expected = {("message", "news"), ("pmessage", "news"), *(("smessage", channel) for channel in shard_channels)}

        def wait_heard(after):
            """Until a message of each channel has come that was sent after this moment, and none of them twice."""
            def heard():
                return [(kind, channel, sent) for kind, channel, sent in list(session.said) if sent > after]

            try:
                wait_until(lambda: {(kind, channel) for kind, channel, _ in heard()} == expected, 30)
            except AssertionError:
                self.fail(f"deaf for {expected - {(kind, channel) for kind, channel, _ in heard()}}")
            messages = heard()
            self.assertEqual(len(set(messages)), len(messages))

        def listened_on():
            return next((server for server in self.servers
                         if "(subscriber)" in server.ask_text("CLIENT", "LIST", "TYPE", "pubsub")), None)

        wait_heard(0)
        victim = wait_until(listened_on)
        if not self.row(victim)["slots"]:
            self.change_places(next(each for each in self.primaries() if self.replica_of(each) is victim))
        self.assertIs(victim, listened_on())
        heir = self.kill(victim)
        wait_heard(time.monotonic())
        self.reshard(heir)
        wait_heard(time.monotonic())

    def test_node_redis_is_told_that_a_channel_moves(self):
        """By the primary and by its replica, in either protocol."""
        source = self.primaries()[0]
        channel = f"{{{tag_of_slot(self.first_slot(source))}}}"
        listeners = [self.script("node_redis_shard_listener.js", server.address, channel)
                     for server in (source, self.replica_of(source))]

        def wait_said(event):
            for listener in listeners:
                wait_until(lambda listener=listener: all([protocol, event, channel] in listener.said for protocol in (2, 3)),
                           20, f"{event} in {listener.said}")

        wait_said("listening")
        source.ask("SPUBLISH", channel, "m")
        wait_said("message")
        self.reshard(source)
        wait_said("moved")
        for listener in listeners:
            self.assertEqual(6, len(listener.said), listener.said)

    def test_redis_py_hears_of_keys(self):
        """On a primary that dies and comes back, and on its replica, that takes over and notices nothing."""
        victim = self.primaries()[0]
        heir = self.replica_of(victim)
        key = f"{{{tag_of_slot(self.first_slot(victim))}}}"
        client = RedisCluster(startup_nodes=[ClusterNode(heir.host, heir.port)])
        self.addCleanup(client.close)
        heard = {victim: [], heir: []}
        errors = {victim: [], heir: []}
        is_back = threading.Event()

        def listen(server):
            def on_error(error, *_):
                errors[server].append(type(error))
                is_back.wait()

            listener = client.pubsub(host=server.host, port=server.port)
            listener.psubscribe(**{f"__keyspace@0__:{key}*": lambda message: heard[server].append(message["channel"])})
            thread = listener.run_in_thread(sleep_time=0.05, daemon=True, exception_handler=on_error)
            self.addCleanup(thread.join)
            self.addCleanup(thread.stop)

        def wait_heard(name, primary, *servers):
            def all_heard():
                primary.ask("SET", key + name, "x")
                return all(f"__keyspace@0__:{key}{name}".encode() in heard[server] for server in servers)

            wait_until(all_heard, 20, f"{name} in {heard}")

        for server in heard:
            listen(server)
        self.addCleanup(is_back.set)
        wait_heard("before", victim, victim, heir)
        self.kill(victim)
        wait_heard("after", heir, heir)
        wait_until(lambda: errors[victim], 10, "the library to be told")
        victim.start()
        is_back.set()
        wait_heard("again", heir, victim, heir)
        self.assertEqual({redis.exceptions.ConnectionError}, set(errors[victim]))
        self.assertEqual([], errors[heir])

    def test_a_cache_is_never_left_with_what_was(self):
        """After a change of places its connection is to a replica, which hears of the write from its primary."""
        primary = self.primaries()[0]
        slot = self.first_slot(primary)
        key = f"{{{tag_of_slot(slot)}}}"
        self.owner(slot).ask("SET", key, "first")
        cache = self.script("node_redis_cache.js", "cluster", *(server.address for server in self.servers))
        self.wait_cached(cache, key, "first")
        heir = self.change_places(primary)
        heir.ask("SET", key, "after the change of places")
        self.wait_cached(cache, key, "after the change of places")
        self.reshard(heir)
        self.owner(slot).ask("SET", key, "after the reshard")
        self.wait_cached(cache, key, "after the reshard")
        # It asks no other node until the one it knows is back and sends it on.
        victim = self.owner(slot)
        self.kill(victim).ask("SET", key, "after the death")
        victim.start()
        self.wait_cached(cache, key, "after the death")


if __name__ == "__main__":
    unittest.main()
