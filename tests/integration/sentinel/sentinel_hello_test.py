#!/usr/bin/python3
"""A hello message that an application publishes on a monitored server does not change the primary."""

import os
import socket
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from sentinel_stop_test import Stopped  # noqa: E402
from sentinel_test import OURS  # noqa: E402
from testbed import free_port, wait_until  # noqa: E402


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


if __name__ == "__main__":
    unittest.main()
