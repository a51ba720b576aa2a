#!/usr/bin/python3
"""Tests Pub/Sub ordering, slow subscribers, and delivery through replication and the cluster bus between Skein and Redis.

Run with SKEIN_SERVER=redis-server to validate the tests against Redis. tests/integration/testbed/reference.py lists the exceptions.
"""

import contextlib
import os
import socket
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

import redis  # noqa: E402

from testbed import Cluster, Server, reference_binary, server_binary, wait_until  # noqa: E402
from testbed.resp import parse_reply, request_bytes  # noqa: E402
from testbed.clusters import own_id  # noqa: E402


def message_parts(reply):
    """Returns the parts of a message, with strings decoded and integers unchanged."""
    _, parts = parse_reply(reply)
    return [payload.decode() if isinstance(payload, bytes) else payload for _, payload in parts]


class Messages(unittest.TestCase):
    def setUp(self):
        self.server = Server(server_binary()).start()
        self.addCleanup(self.server.stop)

    def subscriber(self, *channels, command="SUBSCRIBE", server=None):
        client = (server or self.server).connect()
        self.addCleanup(client.close)
        client.send(request_bytes(command, *channels))
        for _ in channels:
            client.read_reply()
        return client

    def test_each_publishers_messages_keep_their_order(self):
        subscribers = [self.subscriber("c") for _ in range(20)]
        publishers = [self.server.connect() for _ in range(4)]
        for number, publisher in enumerate(publishers):
            self.addCleanup(publisher.close)
            publisher.send(b"".join(request_bytes("PUBLISH", "c", f"{number}:{i}") for i in range(500)))
        for publisher in publishers:
            for _ in range(500):
                self.assertEqual(b":20\r\n", publisher.read_reply())
        for subscriber in subscribers:
            received = {str(number): [] for number in range(4)}
            for _ in range(2000):
                number, i = message_parts(subscriber.read_reply())[2].split(":")
                received[number].append(int(i))
            self.assertEqual({str(number): list(range(500)) for number in range(4)}, received)

    def test_messages_of_all_sizes(self):
        subscriber = self.subscriber("c")
        other = self.subscriber("*", command="PSUBSCRIBE")
        publisher = self.server.connect()
        self.addCleanup(publisher.close)
        for size in (0, 1, 900, 1000, 1024, 5000, 70_000, 3_000_000):
            message = os.urandom(size)
            self.assertEqual(b":2\r\n", publisher.request("PUBLISH", "c", message))
            self.assertEqual(request_bytes("message", "c", message), subscriber.read_reply())
            self.assertEqual(request_bytes("pmessage", "*", "c", message), other.read_reply())

    def test_output_buffer_limit_disconnects_only_the_slow_subscriber(self):
        self.server.ask("CONFIG", "SET", "client-output-buffer-limit", "pubsub 1mb 0 0")
        slow = self.subscriber("c")
        slow.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        quick = self.subscriber("c")
        publisher = self.server.connect()
        self.addCleanup(publisher.close)
        message = "x" * 10_000
        reached = set()
        for _ in range(2000):
            reached.add(publisher.ask("PUBLISH", "c", message))
            quick.read_reply()
        self.assertEqual({1, 2}, reached)
        # Check CLIENT LIST instead of waiting for EOF, because draining the socket through so small a window takes a minute.
        address = "%s:%d" % slow.socket.getsockname()
        self.assertNotIn(f"addr={address} ", self.server.ask_text("CLIENT", "LIST"))

    def test_messages_reach_subscribers_on_replicas(self):
        for binary in (server_binary(), reference_binary()):
            replica = Server(binary, replicaof=f"127.0.0.1 {self.server.port}").start()
            self.addCleanup(replica.stop)
            wait_until(lambda: replica.info("replication")["master_link_status"] == "up", 15, "the replica's link")
            subscriber = self.subscriber("c", server=replica)
            shard = self.subscriber("s", command="SSUBSCRIBE", server=replica)
            self.server.ask("PUBLISH", "c", "m")
            self.server.ask("SPUBLISH", "s", "n")
            self.assertEqual(["message", "c", "m"], message_parts(subscriber.read_reply()))
            self.assertEqual(["smessage", "s", "n"], message_parts(shard.read_reply()))

    def test_redis_py_subscribes_in_a_thread(self):
        client = redis.Redis(port=self.server.port, decode_responses=True)
        received = []
        subscriber = client.pubsub()
        subscriber.subscribe(news=lambda message: received.append(message["data"]))
        subscriber.psubscribe(**{"s*": lambda message: received.append(message["channel"])})
        thread = subscriber.run_in_thread(sleep_time=0.01)
        try:
            wait_until(lambda: client.publish("news", "first") == 1 and client.publish("sport", "x") == 1, 5, "a subscriber")
            wait_until(lambda: "first" in received and "sport" in received, 5, "both messages")
        finally:
            thread.stop()
            thread.join()
        client.close()


class AcrossTheBus(unittest.TestCase):
    """The tests share a cluster of three primaries and their replicas that mixes Skein and Redis."""

    @classmethod
    def setUpClass(cls):
        skein, other = server_binary(), reference_binary()
        cls.cluster = cls.enterClassContext(Cluster([skein, other, skein, skein, other, skein]))
        cls.cluster.create(replicas=1)
        wait_until(cls.messages_reach_all_nodes, 20, "messages to reach all nodes")

    @classmethod
    def messages_reach_all_nodes(cls):
        """A node ignores messages from a peer known only from gossip until that peer has replied to it directly."""
        with contextlib.ExitStack() as connections:
            subscribers = [connections.enter_context(server.connect()) for server in cls.cluster.servers]
            for subscriber in subscribers:
                subscriber.request("SUBSCRIBE", "first")
                subscriber.socket.settimeout(0.5)
            try:
                for server in cls.cluster.servers:
                    server.ask("PUBLISH", "first", "x")
                    for subscriber in subscribers:
                        subscriber.read_reply()
            except TimeoutError:
                return False
        return True

    def subscriber(self, server, command, channel):
        client = server.connect()
        self.addCleanup(client.close)
        client.request(command, channel)
        return client

    def request(self, server, *command):
        with server.connect() as client:
            return client.request(*command)

    def test_publish_on_any_node_reaches_every_node(self):
        subscribers = [self.subscriber(server, "SUBSCRIBE", "c") for server in self.cluster.servers]
        for number, server in enumerate(self.cluster.servers):
            self.assertEqual(1, server.ask("PUBLISH", "c", f"of {number}"))
            for subscriber in subscribers:
                self.assertEqual(["message", "c", f"of {number}"], message_parts(subscriber.read_reply()))

    def test_shard_channels_stay_in_their_shard(self):
        slot = self.cluster.servers[0].ask("CLUSTER", "KEYSLOT", "c")
        owner = next(server for server in self.cluster.servers if b"MOVED" not in self.request(server, "GET", "c"))
        node = own_id(owner)
        replica = next(server for server in self.cluster.servers
                       if server is not owner and node in server.ask_text("CLUSTER", "NODES").split("myself,slave ")[-1][:41])
        subscribers = [self.subscriber(server, "SSUBSCRIBE", "c") for server in (owner, replica)]
        self.assertEqual(1, owner.ask("SPUBLISH", "c", "m"))
        for subscriber in subscribers:
            self.assertEqual(["smessage", "c", "m"], message_parts(subscriber.read_reply()))
        other = next(server for server in self.cluster.servers[:3] if server is not owner)
        self.assertIn(f"MOVED {slot}".encode(), self.request(other, "SSUBSCRIBE", "c"))
        # When the slot moves to another shard, its subscribers receive `sunsubscribe`.
        other.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", node)
        owner.ask("CLUSTER", "SETSLOT", slot, "MIGRATING", own_id(other))
        for server in (other, owner):
            server.ask("CLUSTER", "SETSLOT", slot, "NODE", own_id(other))
        for subscriber in subscribers:
            self.assertEqual(["sunsubscribe", "c", 0], message_parts(subscriber.read_reply()))


if __name__ == "__main__":
    unittest.main()
