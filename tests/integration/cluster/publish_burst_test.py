#!/usr/bin/python3
"""Checks that a burst of Pub/Sub messages reaches every node that reads, and that a frozen node does not stop publishers."""

import contextlib
import os
import signal
import socket
import sys
import threading
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Cluster, reference_binary, request_bytes, wait_until  # noqa: E402
from testbed.servers import server_binary  # noqa: E402
from testbed.sync import has_input  # noqa: E402

MEGABYTE = 1 << 20


def counters(server):
    return dict(line.split(":", 1) for line in server.ask_text("CLUSTER", "INFO").splitlines())


class SlowLink:
    """Forwards connections to a bus port. It carries about 1.6 MB a second towards that port while `is_slow` is set."""

    def __init__(self, port):
        self.is_slow = True
        self.forwarded = 0
        self.longest_pause = 0  # In seconds. A busy machine can make the link stall.
        self._listener = socket.socket()
        self._listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 32768)
        self._listener.bind(("127.0.0.1", 0))
        self._listener.listen()
        self.port = self._listener.getsockname()[1]
        threading.Thread(target=self._accept, args=(port,), daemon=True).start()

    def close(self):
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _accept(self, port):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(self._listener.accept()[0], port), daemon=True).start()

    def _serve(self, caller, port):
        with contextlib.suppress(OSError), caller, socket.create_connection(("127.0.0.1", port)) as node:
            threading.Thread(target=self._pass_answers, args=(node, caller), daemon=True).start()
            while data := caller.recv(16384 if self.is_slow else MEGABYTE):
                began = time.monotonic()
                node.sendall(data)
                self.forwarded += len(data)
                if self.is_slow:
                    time.sleep(0.01)  # This limits the link to about 1.6 MB/s.
                    self.longest_pause = max(self.longest_pause, time.monotonic() - began)

    @staticmethod
    def _pass_answers(node, caller):
        with contextlib.suppress(OSError):
            while data := node.recv(MEGABYTE):
                caller.sendall(data)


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

    def test_a_slow_link_slows_the_publisher_during_one_large_message(self):
        cluster = self.enterContext(Cluster(count=2, client_output_buffer_limit="pubsub 0 0 0", cluster_node_timeout=600_000))
        self.sender, far = cluster.servers
        link = SlowLink(far.port + 10000)
        self.addCleanup(link.close)
        far.ask("CONFIG", "SET", "cluster-announce-bus-port", link.port)
        self.sender.ask("CLUSTER", "MEET", far.host, far.port, link.port)
        wait_until(lambda: self.sender.ask("PUBLISH", "warm-up", "") == 0 and "cluster_stats_messages_publish_received" in counters(far),
                   15, "the link")
        subscriber = self.subscribe(far)
        publisher = self.enterContext(self.sender.connect())
        texts = [b"x" * 40 * MEGABYTE, b"next"]  # The first one alone exceeds the queue limit for a stalled peer.
        publisher.ask("PUBLISH", "news", texts[0])
        wait_until(lambda: link.forwarded > 2 * MEGABYTE, 60, "a part of the message")
        publisher.send(request_bytes("PUBLISH", "news", texts[1]))
        wait_until(lambda: link.forwarded > 3 * MEGABYTE, 60, "another part")
        has_waited, link.is_slow = not has_input(publisher), False
        if not has_waited and link.longest_pause > 0.1:
            self.skipTest("the machine is too busy to keep the link from stalling")
        self.assertTrue(has_waited)
        self.assertEqual(b":0\r\n", publisher.read_reply())
        self.assert_received(subscriber, texts)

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
