#!/usr/bin/python3
"""Checks that a burst of Pub/Sub messages reaches every node that reads, and that a frozen node does not stop publishers."""

import os
import signal
import sys
import threading
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, reference_binary, request_bytes, wait_until  # noqa: E402
from testbed.servers import server_binary  # noqa: E402

MEGABYTE = 1 << 20


def counters(server):
    return dict(line.split(":", 1) for line in server.ask_text("CLUSTER", "INFO").splitlines())


class Bursts(unittest.TestCase):
    def start(self, binaries=None, **options):
        cluster = self.enterContext(Cluster(binaries, count=3, client_output_buffer_limit="pubsub 0 0 0", cluster_node_timeout=60_000, **options))
        cluster.create(replicas=0)
        self.sender, *self.others = cluster.servers
        for other in self.others:
            wait_until(lambda: self.sender.ask("PUBLISH", "warm-up", "") == 0 and "cluster_stats_messages_publish_received" in counters(other),
                       15, "the links")

    def subscribe(self, server):
        subscriber = self.enterContext(server.connect())
        subscriber.ask("SUBSCRIBE", "news")
        return subscriber

    def publish(self, texts):
        with self.sender.connect() as publisher:
            sender = threading.Thread(target=publisher.send, args=(b"".join(request_bytes("PUBLISH", "news", text) for text in texts),))
            sender.start()
            self.assertEqual(publisher.read_exactly(4 * len(texts)), b":0\r\n" * len(texts))
            sender.join()

    def assert_received(self, subscriber, texts):
        expected = b"".join(request_bytes("message", "news", text) for text in texts)
        self.assertTrue(subscriber.socket.makefile("rb").read(len(expected)) == expected)

    def check_burst(self):
        subscribers = [self.subscribe(other) for other in self.others]
        before = [int(counters(other)["cluster_stats_messages_publish_received"]) for other in self.others]
        texts = [str(number) * (1 if number % 1000 else 20_000) for number in range(30_000)]
        self.publish(texts)
        for other, subscriber, count in zip(self.others, subscribers, before):
            self.assert_received(subscriber, texts)
            self.assertGreaterEqual(int(counters(other)["cluster_stats_messages_publish_received"]), count + len(texts))

    def test_skein_and_redis_get_every_message_in_order(self):
        self.start([server_binary(), server_binary(), reference_binary()])
        self.check_burst()

    def test_a_signed_bus_delivers_every_message_in_order(self):
        self.start(cluster_secret="the-secret-of-this-cluster")
        self.check_burst()

    def test_a_slow_node_slows_the_publisher_and_loses_nothing(self):
        self.start(enable_debug_command="yes")
        slow, count, is_done = self.others[0], 600, threading.Event()
        before = int(counters(slow)["cluster_stats_messages_publish_received"])

        def keep_busy():
            with slow.connect() as client:
                while not is_done.is_set():
                    client.ask("DEBUG", "SLEEP", 0.005)

        busy = threading.Thread(target=keep_busy)
        busy.start()
        self.addCleanup(busy.join)
        self.addCleanup(is_done.set)
        self.publish([b"x" * MEGABYTE] * count)  # This is over twice as much as a link may hold.
        wait_until(lambda: int(counters(slow)["cluster_stats_messages_publish_received"]) >= before + count, 30, "all messages")

    def test_a_frozen_node_does_not_stop_the_publisher(self):
        self.start()
        frozen, healthy = self.others
        subscriber = self.subscribe(healthy)
        frozen.signal(signal.SIGSTOP)
        self.addCleanup(frozen.signal, signal.SIGCONT)
        texts = [b"x" * MEGABYTE] * 50
        self.publish(texts)
        self.assert_received(subscriber, texts)


if __name__ == "__main__":
    unittest.main()
