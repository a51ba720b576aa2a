#!/usr/bin/python3
"""An event that affects many clients is spread over event loop iterations, and still reaches every client."""

import contextlib
import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, request_bytes, wait_until  # noqa: E402
from testbed.servers import UNFORCED  # noqa: E402

COUNT = 800


class Crowds(unittest.TestCase):
    def start(self, *request, **options):
        self.server = self.enterContext(Server(hz=1, dynamic_hz="no", **options))
        self.admin = self.enterContext(self.server.connect())
        self.crowd = [self.enterContext(self.server.connect()) for _ in range(COUNT)]
        for client in self.crowd:
            client.send(request_bytes(*request))

    def figure(self, name):
        return int(self.admin.ask_text("INFO").split(f"\n{name}:")[1].split()[0])

    def replies(self):
        return [client.read_reply() for client in self.crowd]

    @contextlib.contextmanager
    def assert_spread(self):
        before = self.figure("eventloop_cycles")
        yield
        self.assertGreaterEqual(self.figure("eventloop_cycles") - before, COUNT // 128)

    def test_messages_arrive_in_order(self):
        self.start("SUBSCRIBE", "news")
        self.replies()
        with self.assert_spread():
            for text in "ab":
                self.assertEqual(COUNT, self.admin.ask("PUBLISH", "news", text))
            for text in "ab":
                self.assertEqual({request_bytes("message", "news", text)}, set(self.replies()))

    def test_delayed_messages_do_not_add_up_to_the_output_buffer_limit(self):
        # Output that waits for a busy I/O thread does count towards the limit.
        self.start("SUBSCRIBE", "news", client_output_buffer_limit="pubsub 10000 0 0", prefix=UNFORCED)
        self.replies()
        for _ in range(8):
            self.assertEqual(COUNT, self.admin.ask("PUBLISH", "news", "v" * 6000))

    def test_blocked_clients_are_served_atomically_and_answered_later(self):
        self.start("BLPOP", "jobs", 0)
        wait_until(lambda: self.figure("blocked_clients") == COUNT)
        with self.assert_spread():
            self.admin.send(request_bytes("RPUSH", "jobs", *range(COUNT)) + request_bytes("LLEN", "jobs"))
            self.assertEqual([b":%d\r\n" % COUNT, b":0\r\n"], [self.admin.read_reply(), self.admin.read_reply()])
            self.assertEqual(COUNT, len(set(self.replies())))

    def test_one_fsync_releases_all_replies(self):
        self.start("BLPOP", "jobs", 0, appendonly="yes", appendfsync="always")
        wait_until(lambda: self.figure("blocked_clients") == COUNT)
        self.admin.ask("RPUSH", "jobs", *range(COUNT))
        self.assertEqual(COUNT, len(set(self.replies())))

    def test_clients_are_killed_while_they_wait_to_be_answered(self):
        self.start("BLPOP", "jobs", 0)
        wait_until(lambda: self.figure("blocked_clients") == COUNT)
        with self.assert_spread():
            self.admin.send(request_bytes("RPUSH", "jobs", *range(COUNT)) + request_bytes("CLIENT", "KILL", "TYPE", "normal"))
            self.assertEqual([b":%d\r\n" % COUNT] * 2, [self.admin.read_reply(), self.admin.read_reply()])
            for client in self.crowd:
                client.read_until_closed()
        self.assertEqual(1, self.figure("connected_clients"))


if __name__ == "__main__":
    unittest.main()
