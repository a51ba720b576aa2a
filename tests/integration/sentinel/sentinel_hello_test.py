#!/usr/bin/python3
"""Tests which hello messages a Sentinel trusts, and that a restarted Sentinel waits for one."""

import os
import socket
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from sentinel_stop_test import Stopped  # noqa: E402
from sentinel_test import OURS, STOCK  # noqa: E402
from testbed import Server, free_port, wait_until  # noqa: E402
from testbed.resp import texts  # noqa: E402
from testbed.sentinels import Sentinel  # noqa: E402


class Hellos(Stopped, unittest.TestCase):
    sentinels_of = [OURS] * 2

    def publish(self, primary_port, epoch):
        """Poses as the second Sentinel, and returns when the first one has read the message."""
        other = self.sentinels[1]
        self.primary.ask("PUBLISH", "__sentinel__:hello",
                         f"127.0.0.1,{other.port},{other.ask_text('SENTINEL', 'MYID')},{epoch},shop,127.0.0.1,{primary_port},{epoch}")
        wait_until(lambda: f"+new-epoch {epoch}" in self.sentinels[0].log(), 20, "the Sentinel to read the message")

    def test_it_needs_confirmation_by_info(self):
        listener = self.enterContext(socket.create_server(("127.0.0.1", free_port())))
        listener.setblocking(False)
        for epoch, port in enumerate((listener.getsockname()[1], self.replicas[0].port), 1):
            self.publish(port, epoch)
            self.assertEqual(self.primary.port, self.sentinels[0].primary()[1])
        self.assertRaises(BlockingIOError, listener.accept)
        self.primary.ask("FAILOVER", "TO", "127.0.0.1", self.replicas[0].port)

        def has_followed():
            self.publish(self.replicas[0].port, 3)
            return self.sentinels[0].primary()[1] == self.replicas[0].port

        wait_until(has_followed, 30, "the Sentinel to follow a true message")


class OpenSentinel(unittest.TestCase):
    """The Sentinel has the servers' password, but none of its own."""

    def test_it_follows_a_direct_hello_to_an_unknown_server_only_after_confirmation(self):
        old, new = (self.enterContext(Server(password="secret")) for _ in range(2))
        sentinel = self.enterContext(Sentinel(text=f"sentinel monitor shop 127.0.0.1 {old.port} 2\nsentinel auth-pass shop secret\n"))
        peer = free_port()

        def has_followed():
            sentinel.ask("PUBLISH", "__sentinel__:hello", f"127.0.0.1,{peer},{'a' * 40},1,shop,127.0.0.1,{new.port},1")
            return sentinel.primary()[1] == new.port

        wait_until(lambda: sentinel.facts()["runid"], 20, "the primary to answer")
        self.assertFalse(has_followed() or has_followed() or has_followed())
        self.assertEqual(1, sentinel.log().count("names the unknown server"))
        old.ask("REPLICAOF", "127.0.0.1", new.port)
        wait_until(has_followed, 20, "the Sentinel to follow a true message")


class RestartedSentinel(Stopped, unittest.TestCase):
    sentinels_of = [OURS, STOCK]

    def test_it_names_the_new_primary_or_after_a_timeout_the_saved_one(self):
        ours, other = self.sentinels

        def first_answer():
            return int(texts(ours.start().ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "shop"))[1])

        ours.ask("SENTINEL", "FLUSHCONFIG")
        ours.kill()
        wait_until(lambda: self.fails_over(other), 30, "the failover to start")
        wait_until(lambda: other.primary()[1] != self.primary.port, 30, "a new primary")
        promoted = other.primary()[1]
        self.assertEqual(promoted, first_answer())
        other.kill()
        ours.kill()
        self.assertEqual(promoted, first_answer())
        wait_until(lambda: "No other Sentinel has confirmed" in ours.log(), 20, "the warning")

    @staticmethod
    def fails_over(sentinel):
        with sentinel.connect() as client:
            return client.request("SENTINEL", "FAILOVER", "shop") == b"+OK\r\n"


if __name__ == "__main__":
    unittest.main()
