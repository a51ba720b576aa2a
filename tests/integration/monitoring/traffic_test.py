#!/usr/bin/python3
"""HOTKEYS and COMMANDLOG with real connections, with and without I/O threads."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server, request_bytes, wait_until  # noqa: E402
from testbed.migration import named  # noqa: E402
from testbed.resp import texts  # noqa: E402
from testbed.sync import wait_info  # noqa: E402

LARGE = b"x" * 2_000_000


class OneThread(unittest.TestCase):
    threads = 1

    def setUp(self):
        self.server = self.enterContext(Server(io_threads=self.threads))
        self.client = self.enterContext(self.server.connect())

    def hot_keys(self):
        return named(texts(self.client.ask("HOTKEYS", "GET"))[0])

    def take_log(self, kind):
        """Returns the size and the command name of each entry, oldest first, and empties the log."""
        entries = texts(self.client.ask("COMMANDLOG", "GET", -1, kind))
        self.client.ask("COMMANDLOG", "RESET", kind)
        return [(entry[2], entry[3][0]) for entry in reversed(entries)]

    def test_hot_keys_among_many_cold_ones(self):
        self.client.ask("SET", "wide", "x" * 5000)
        self.client.ask("HOTKEYS", "START", "METRICS", 2, "CPU", "NET", "COUNT", 2)
        clients = [self.enterContext(self.server.connect()) for _ in range(8)]
        total = 0
        for turn in range(20):
            for number, client in enumerate(clients):
                keys = ["wide", *["frequent"] * 50, *(f"cold:{turn}:{number}:{each}" for each in range(49))]
                requests = b"".join(request_bytes("GET", key) for key in keys)
                client.send(requests)
                total += len(requests)
            total += sum(len(client.read_reply()) for client in clients for _ in range(100))
        self.client.ask("HOTKEYS", "STOP")
        report = self.hot_keys()
        self.assertEqual(["wide", "frequent"], report["by-net-bytes"][::2])
        self.assertAlmostEqual(total, report["total-net-bytes"], delta=200)
        # The order by CPU time is not checked, because one preemption can outweigh all commands.
        self.assertEqual(2, len(report["by-cpu-time-us"][::2]))
        self.client.ask("GET", "wide")
        self.assertEqual(report, self.hot_keys())
        self.client.ask("HOTKEYS", "RESET")
        self.assertIsNone(self.client.ask("HOTKEYS", "GET"))

    def test_a_session_ends_after_its_duration(self):
        self.client.ask("HOTKEYS", "START", "METRICS", 1, "CPU", "DURATION", 1)
        wait_until(lambda: self.hot_keys()["tracking-active"] == 0, 15, "the session to end")
        self.assertGreaterEqual(self.hot_keys()["collection-duration-ms"], 1000)

    def test_large_requests_and_replies_in_a_pipeline(self):
        # The first pair has one large value, and the second pair has many small ones.
        commands = [("SET", "k", LARGE), ("GET", "k"), ("PING",), ("RPUSH", "list", *["y" * 20] * 50_000), ("LRANGE", "list", 0, -1),
                    ("LLEN", "list")]
        self.client.send(b"".join(request_bytes(*command) for command in commands))
        replies = [len(self.client.read_reply()) for _ in commands]
        self.assertEqual([(len(request_bytes(*commands[at])), commands[at][0]) for at in (0, 3)], self.take_log("large-request"))
        self.assertEqual([(replies[1], "GET"), (replies[4], "LRANGE")], self.take_log("large-reply"))

    def test_the_large_reply_of_a_blocked_client(self):
        with self.server.connect() as blocked:
            blocked.send(request_bytes("BLPOP", "list", 0))
            wait_info(self.server, blocked_clients=1)
            self.client.ask("RPUSH", "list", LARGE)
            self.assertEqual([(len(blocked.read_reply()), "BLPOP")], self.take_log("large-reply"))

    def test_thresholds_lengths_and_passwords(self):
        self.client.ask("CONFIG", "SET", "commandlog-request-larger-than", 200, "commandlog-large-request-max-len", 2,
                        "commandlog-reply-larger-than", -1)
        self.client.ask("CLIENT", "SETNAME", "shop")
        self.client.ask("SET", "k", LARGE)
        self.client.ask("GET", "k")
        self.client.ask("ECHO", "x" * 200)
        self.client.request("AUTH", "ann", "password" * 50)
        self.client.ask("ECHO", "small")
        auth, echo = texts(self.client.ask("COMMANDLOG", "GET", -1, "large-request"))
        self.assertEqual([["AUTH", "(redacted)", "(redacted)"], self.client.local_address, "shop"], auth[3:])
        self.assertEqual("ECHO", echo[3][0])
        self.assertEqual([], self.take_log("large-reply"))


class FourThreads(OneThread):
    threads = 4


class LatencyTracking(unittest.TestCase):
    def test_it_can_be_off_from_the_start(self):
        with Server(latency_tracking="no") as server:
            self.assertEqual({}, server.info("latencystats"))
            server.ask("CONFIG", "SET", "latency-tracking", "yes")
            server.ask("PING")
            self.assertIn("latency_percentiles_usec_ping", server.info("latencystats"))


if __name__ == "__main__":
    unittest.main()
